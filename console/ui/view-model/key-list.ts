// Lists the keys that match a filter. If too many match, they are grouped by key prefix. A filter
// also finds the deleted keys whose history has not been compacted.
import type { EventStore } from '../state/event-store.ts';
import { isInternalKey } from '../../key-categories.ts';
import { shortKey } from '../captions/format.ts';
import { lastIndexAtMost } from '../state/monotonic-series.ts';

export interface KeyListItem {
  /** A key, or a key prefix with a trailing slash. */
  readonly key: string;
  /** The number of existing keys and their total size. `bytes` is 0 if any size is unknown. */
  readonly count: number;
  readonly bytes: number;
}

/** Above this many matches, keys are grouped by prefix. */
const maxUngroupedKeys = 40;

/** The filter may have the root, as in `/registry/pods/`, or leave it out. */
const hasPrefix = (key: string, filter: string): boolean =>
  key.startsWith(filter) || shortKey(key).startsWith(filter);

/** Deleted keys come last, after the server's own records. */
const rankOf = ({ key, count }: KeyListItem): number =>
  count === 0 ? 2 : Number(isInternalKey(key));

const sortByKey = (list: KeyListItem[]): KeyListItem[] =>
  list.sort((a, b) => rankOf(a) - rankOf(b) || (a.key < b.key ? -1 : 1));

const hasUnknownSize = ({ count, bytes }: KeyListItem): boolean => count > 0 && bytes === 0;

export function listMatchingKeys(
  eventStore: EventStore,
  revision: number,
  filter: string,
): readonly KeyListItem[] {
  const containing: KeyListItem[] = [];
  for (const { key, states } of eventStore.keyHistories.keys.values()) {
    const state = states[lastIndexAtMost(states, revision, (each) => each.revision)];
    if (state === undefined || !key.includes(filter)) continue;
    if (!state.isDeleted) containing.push({ key, count: 1, bytes: state.bytes });
    else if (filter !== '' && state.revision > eventStore.oldestRevision)
      containing.push({ key, count: 0, bytes: 0 });
  }
  // `pods/` opens that prefix, and leaves out the keys that have the word further on.
  const below = filter.endsWith('/') ? containing.filter(({ key }) => hasPrefix(key, filter)) : [];
  const found = below.length > 0 ? below : containing;
  if (found.length <= maxUngroupedKeys) return sortByKey(found);
  // Group by the next path segment below the open prefix, or below the root.
  const depth = below.length > 0 ? Math.max(1, shortKey(filter).length) : 1;
  const groups = new Map<string, KeyListItem>();
  for (const item of found) {
    const { key, count, bytes } = item;
    const end = key.indexOf('/', key.length - shortKey(key).length + depth);
    const prefix = end < 0 ? key : key.slice(0, end + 1);
    const known = groups.get(prefix) ?? { key: prefix, count: 0, bytes: 0 };
    groups.set(prefix, {
      key: prefix,
      count: known.count + count,
      bytes: hasUnknownSize(item) || hasUnknownSize(known) ? 0 : known.bytes + bytes,
    });
  }
  return sortByKey([...groups.values()]);
}
