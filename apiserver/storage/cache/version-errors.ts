// The error for a revision that the server has not reached. It uses apimachinery's message and
// cause, which client-go checks before it falls back.
import { ApiError } from '../../apimachinery/api-error.js';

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
