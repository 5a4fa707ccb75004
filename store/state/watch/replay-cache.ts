// Deduplicates large events that watchers replay from the backend. Watchers that start at the same
// revision share one copy of each, for as long as any of them holds it.
import type { WatchEvent } from '../../kv.js';
import type { RowEvent } from '../mvcc/recent-revisions.js';
import { parseRowKey } from '../mvcc/revision.js';
import { decodeKeyValue, tombstoneOf } from '../codec.js';
import { keyText } from '../../backend/sorted-map.js';
import type { TableRow } from '../../backend/backend.js';

const rowsMax = 1_000;
/** Smaller values are not worth a lookup. */
const largeBytes = 16 * 1024;

export class ReplayedRows {
  readonly #large = new Map<string, WeakRef<RowEvent>>();

  eventOf(row: TableRow): RowEvent {
    if (row.value.length < largeBytes) return toRowEvent(row);
    const name = keyText(row.key);
    const known = this.#large.get(name)?.deref();
    if (known !== undefined) return known;
    const event = toRowEvent(row);
    this.#large.delete(name);
    this.#large.set(name, new WeakRef(event));
    const [oldest] = this.#large.keys();
    if (this.#large.size > rowsMax && oldest !== undefined) this.#large.delete(oldest);
    return event;
  }
}

function toRowEvent({ key, value }: TableRow): RowEvent {
  const { main, tombstone } = parseRowKey(key);
  const kv = decodeKeyValue(value);
  const event: WatchEvent = tombstone
    ? { type: 'delete', kv: tombstoneOf(kv.key, main) }
    : { type: 'put', kv };
  return { key: keyText(kv.key), event, eventWithPrevious: undefined };
}
