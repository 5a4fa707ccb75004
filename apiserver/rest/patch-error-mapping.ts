// Maps errors from the patch functions to API responses.
import { ApiError, badRequest } from '../apimachinery/api-error.js';

/**
 * kube-apiserver returns some invalid patches as 500 without a reason. They are client errors, so
 * this returns the same message as a 400.
 */
export async function mapPatchErrors<T>(patching: () => Promise<T> | T): Promise<T> {
  try {
    return await patching();
  } catch (error) {
    const isUnclassified = error instanceof ApiError && error.code === 500 && error.reason === '';
    throw isUnclassified ? badRequest(error.message) : error;
  }
}
