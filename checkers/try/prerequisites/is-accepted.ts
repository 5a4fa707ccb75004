// A stand-in is made from the project's own names and labels, which may be invalid.
import { ApiError } from '../../../apiserver/apimachinery/api-error.ts';

/** Resolves to false if the server rejects the object for its content. Any other error is thrown. */
export async function isAccepted(write: Promise<unknown>): Promise<boolean> {
  try {
    await write;
    return true;
  } catch (error) {
    // A 403 comes from one of the project's admission policies, and a 404 from an older release.
    if (error instanceof ApiError && [400, 403, 404, 422].includes(error.code)) return false;
    throw error;
  }
}
