// Deduplicates large events that watchers replay from the backend. Watchers that start at the same
// revision share one copy of each, for as long as any of them holds it.
import type { WatchEvent } from '../../kv.ts';
import type { KeyChange } from '../mvcc/recent-revisions.ts';
import { parseRevisionKey } from '../mvcc/revision.ts';
import { decodeKeyValue, tombstoneKeyValue } from '../codec.ts';
import { keyToString } from '../../backend/sorted-map.ts';
import type { BucketEntry } from '../../backend/backend.ts';

const maxEntries = 1_000;
/** Smaller values are not worth a lookup. */
const largeBytes = 16 * 1024;

export class ReplayCache {
  readonly #large = new Map<string, WeakRef<KeyChange>>();

  decode(entry: BucketEntry): KeyChange {
    if (entry.value.length < largeBytes) return toKeyChange(entry);
    const name = keyToString(entry.key);
    const known = this.#large.get(name)?.deref();
    if (known !== undefined) return known;
    const event = toKeyChange(entry);
    this.#large.delete(name);
    this.#large.set(name, new WeakRef(event));
    const [oldest] = this.#large.keys();
    if (this.#large.size > maxEntries && oldest !== undefined) this.#large.delete(oldest);
    return event;
  }
}

function toKeyChange({ key, value }: BucketEntry): KeyChange {
  const { main, tombstone } = parseRevisionKey(key);
  const kv = decodeKeyValue(value);
  const event: WatchEvent = tombstone
    ? { type: 'delete', kv: tombstoneKeyValue(kv.key, main) }
    : { type: 'put', kv };
  return { key: keyToString(kv.key), event, eventWithPrevious: undefined };
}
