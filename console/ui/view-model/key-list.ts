// Lists the keys that match a filter. If too many match, they are grouped by key prefix.
import type { EventStore } from '../state/event-store.ts';
import { isInternalKey } from '../../key-categories.ts';
import { shortKey } from '../captions/format.ts';
import { stateAt } from '../state/key-history.ts';

export interface KeyListItem {
  /** A key, or a key prefix with a trailing slash. */
  readonly key: string;
  /** The number of keys and their total size. `bytes` is 0 if any size is unknown. */
  readonly count: number;
  readonly bytes: number;
}

/** Above this many matches, keys are grouped by prefix. */
const maxUngroupedKeys = 40;

/** The filter may have the root, as in `/registry/pods/`, or leave it out. */
const hasPrefix = (key: string, filter: string): boolean =>
  key.startsWith(filter) || shortKey(key).startsWith(filter);

export function listMatchingKeys(
  eventStore: EventStore,
  revision: number,
  filter: string,
): readonly KeyListItem[] {
  const containing: KeyListItem[] = [];
  for (const history of eventStore.keyHistories.keys.values()) {
    const last = history.states.at(-1);
    const state =
      last !== undefined && last.revision <= revision ? last : stateAt(history, revision);
    if (state?.isDeleted === false && history.key.includes(filter))
      containing.push({ key: history.key, count: 1, bytes: state.bytes });
  }
  // `pods/` opens that prefix, and leaves out the keys that have the word further on.
  const below = filter.endsWith('/') ? containing.filter(({ key }) => hasPrefix(key, filter)) : [];
  const found = below.length > 0 ? below : containing;
  const sortByKey = (list: KeyListItem[]): KeyListItem[] =>
    list.sort(
      (a, b) =>
        Number(isInternalKey(a.key)) - Number(isInternalKey(b.key)) || (a.key < b.key ? -1 : 1),
    );
  if (found.length <= maxUngroupedKeys) return sortByKey(found);
  // Group by the next path segment below the open prefix, or below the root.
  const depth = below.length > 0 ? Math.max(1, shortKey(filter).length) : 1;
  const groups = new Map<string, KeyListItem>();
  for (const { key, bytes } of found) {
    const end = key.indexOf('/', key.length - shortKey(key).length + depth);
    const prefix = end < 0 ? key : key.slice(0, end + 1);
    const known = groups.get(prefix);
    groups.set(prefix, {
      key: prefix,
      count: (known?.count ?? 0) + 1,
      bytes: bytes === 0 || known?.bytes === 0 ? 0 : (known?.bytes ?? 0) + bytes,
    });
  }
  return sortByKey([...groups.values()]);
}
