// The error for a webhook call that the concurrency limiter rejects.
import { ApiError, tooManyRequests } from '../apimachinery/api-error.ts';

const retryAfterSeconds = 1;

export const queueFullError = (): ApiError =>
  tooManyRequests('too many calls are queued for a webhook', retryAfterSeconds);

/**
 * Returns true if a call was rejected because the queue was full. The webhook did not fail, so this
 * error must never fail open.
 */
export const isQueueFull = (error: unknown): error is ApiError =>
  error instanceof ApiError && error.reason === 'TooManyRequests';
