// Lets token authenticators look up the objects that a token is bound to.
import type { StoredEntry } from '../../storage/cache/entry.ts';
import { getOrCompute } from '../../../runtime/collections/collections.ts';

/** Finds a core/v1 object by `name` or `namespace/name`. Returns undefined if it does not exist. */
export type FindObject = (
  plural: string,
  path: string,
) => StoredEntry | Promise<StoredEntry | undefined> | undefined;

export interface BoundObjectState {
  readonly uid: string;
  readonly deletionTimestamp: string | undefined;
}

/**
 * Caches the state per entry, because it is needed for every request with a bound token, and
 * reading a Pod's metadata can mean scanning a megabyte of managedFields.
 */
const stateCache = new WeakMap<StoredEntry, BoundObjectState>();

export function getBoundObjectState(entry: StoredEntry): BoundObjectState {
  return getOrCompute(stateCache, entry, () => {
    const { uid = '', deletionTimestamp } = entry.metadata;
    return { uid, deletionTimestamp };
  });
}
