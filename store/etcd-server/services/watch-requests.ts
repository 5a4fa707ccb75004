// Validates a WatchCreateRequest and converts it to a store query.
import { StoreError } from '../../errors.ts';
import { unbounded, type WatchQuery } from '../../kv.ts';
import type { WatchCreateRequest } from '../messages.ts';
import { keyRangeOf } from './kv-requests.ts';

const filterNoPut = 0;
const filterNoDelete = 1;

/** Returns the cancel reason if the request is invalid. */
export function validateWatchRequest(
  { key, range_end, start_revision, watch_id }: WatchCreateRequest,
  isTaken: (id: bigint) => boolean,
): string | undefined {
  const isOpen = range_end.length === 1 && range_end[0] === 0;
  const first = key.length === 0 ? unbounded : key;
  if (range_end.length > 0 && !isOpen && Buffer.compare(first, range_end) >= 0)
    return 'mvcc: watcher range is empty';
  if (start_revision < 0) return new StoreError('compacted').message;
  if (watch_id !== 0n && isTaken(watch_id))
    return 'mvcc: duplicate watch ID provided on the WatchStream';
  return undefined;
}

export function toWatchQuery(request: WatchCreateRequest): WatchQuery {
  const { key, range_end, start_revision, filters, prev_kv } = request;
  return {
    // An empty key means the smallest possible key.
    ...keyRangeOf(key.length === 0 ? unbounded : key, range_end),
    startRevision: start_revision,
    prevKv: prev_kv,
    noPut: filters.includes(filterNoPut),
    noDelete: filters.includes(filterNoDelete),
  };
}
