// Turns an expected failure, such as a missing file or text that does not parse, into a default.
import { AssertionError } from 'node:assert';

/** Node.js gives a `code` to its errors about bad input, such as an invalid URL or path. */
const isBug = (error: unknown): boolean =>
  error instanceof AssertionError ||
  ((error instanceof TypeError || error instanceof ReferenceError) && !('code' in error));

/** Returns `fallback` if `use` throws. The error of a bug is thrown again, so that it is noticed. */
export function fallBackOnError<T>(fallback: T, use: () => T): T {
  try {
    return use();
  } catch (error) {
    if (isBug(error)) throw error;
    return fallback;
  }
}
