// The consistency requirement of a read, and the starting point of a watch.
import type { StoredEntry } from './entry.ts';

/** How stale a read may be. `fresh` reflects every write acknowledged before the call. */
export type ReadVersion =
  | { readonly type: 'fresh' }
  | { readonly type: 'any' }
  | { readonly type: 'at-least'; readonly revision: number };

export type WatchStart =
  | {
      readonly type: 'state';
      readonly version: ReadVersion;
      readonly endBookmark: boolean;
      /** The initial state, if the cache does not hold it (see `historicalState` in lists.ts). */
      readonly entries?: Iterable<StoredEntry>;
    }
  | { readonly type: 'now' }
  | { readonly type: 'after'; readonly revision: number };
