// Lists the keys that match a filter. If too many match, they are grouped by key prefix.
import type { Memory } from '../state/event-store.js';
import { shortKey } from '../captions/format.js';
import { stateAt } from '../state/key-history.js';

export interface Listed {
  /** A key, or a key prefix with a trailing slash. */
  readonly key: string;
  /** The number of keys and their total size. `bytes` is 0 if any size is unknown. */
  readonly count: number;
  readonly bytes: number;
}

/** Above this many matches, keys are grouped by prefix. */
const linesMax = 40;

const belongs = (key: string, filter: string): boolean =>
  filter.endsWith('/') ? shortKey(key).startsWith(filter) : key.includes(filter);

export function registryList(memory: Memory, revision: number, filter: string): readonly Listed[] {
  const found: Listed[] = [];
  for (const past of memory.registry.keys.values()) {
    const last = past.states.at(-1);
    const state = last !== undefined && last.revision <= revision ? last : stateAt(past, revision);
    if (state?.isDeleted === false && belongs(past.key, filter))
      found.push({ key: past.key, count: 1, bytes: state.bytes });
  }
  const inOrder = (list: Listed[]): Listed[] => list.sort((a, b) => (a.key < b.key ? -1 : 1));
  if (found.length <= linesMax) return inOrder(found);
  // Group by the next path segment below the open prefix, or below the root.
  const depth = '/registry/'.length + (filter.endsWith('/') ? filter.length : 0);
  const folders = new Map<string, Listed>();
  for (const { key, bytes } of found) {
    const end = key.indexOf('/', depth);
    const folder = end < 0 ? key : key.slice(0, end + 1);
    const known = folders.get(folder);
    folders.set(folder, {
      key: folder,
      count: (known?.count ?? 0) + 1,
      bytes: bytes === 0 || known?.bytes === 0 ? 0 : (known?.bytes ?? 0) + bytes,
    });
  }
  return inOrder([...folders.values()]);
}
