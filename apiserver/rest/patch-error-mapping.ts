// What the patch functions throw, as this server answers it.
import { ApiError, badRequest } from '../apimachinery/api-error.js';

/**
 * The real server does not classify some misfits of a patch and lets them out as 500 without a reason. What a
 * caller sends is never our failure: the same words, as a 400.
 */
export async function callersFault<T>(patching: () => Promise<T> | T): Promise<T> {
  try {
    return await patching();
  } catch (error) {
    const isUnclassified = error instanceof ApiError && error.code === 500 && error.reason === '';
    throw isUnclassified ? badRequest(error.message) : error;
  }
}
