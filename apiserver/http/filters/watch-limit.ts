// Refuses a watch while the server is short of connections or memory. Other requests end soon, so
// they are still served.
import { tooManyRequests, type ApiError } from '../../apimachinery/api-error.ts';
import type { RequestContext } from '../request-context.ts';

const retryAfterSeconds = 5;

export const tooManyWatches = (shortage: 'connections' | 'memory'): ApiError =>
  tooManyRequests(
    `Too many watches: the server is short of ${shortage}, please try again later.`,
    retryAfterSeconds,
  );

/** @throws ApiError 429. */
export function checkWatchLimit({ memory, isOverConnectionLimit }: RequestContext): void {
  if (memory.watches.isExhausted) throw tooManyWatches('memory');
  if (isOverConnectionLimit) throw tooManyWatches('connections');
}
