// Describes a caught value, which JavaScript does not require to be an Error.

export const errorMessage = (error: unknown): string =>
  error instanceof Error ? error.message : String(error);

/**
 * Returns a system error's code, such as `ENOENT`. It avoids instanceof, because the error may come
 * from another realm.
 */
export function errorCode(error: unknown): string | undefined {
  if (typeof error !== 'object' || error === null || !('code' in error)) return undefined;
  return typeof error.code === 'string' ? error.code : undefined;
}
