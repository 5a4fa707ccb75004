// The errors for a revision that the server has not reached or no longer serves. They use
// apimachinery's messages and causes, which client-go checks before it falls back.
import { ApiError, gone } from '../../apimachinery/api-error.ts';

export function tooLargeVersion(requested: number, current: number): ApiError {
  return new ApiError(
    504,
    'Timeout',
    `Timeout: Too large resource version: ${requested}, current: ${current}`,
    {
      details: {
        causes: [{ reason: 'ResourceVersionTooLarge', message: 'Too large resource version' }],
        retryAfterSeconds: 1,
      },
    },
  );
}

export const tooOldVersion = (requested: number, oldest: number): ApiError =>
  gone(`too old resource version: ${requested} (${oldest})`);
