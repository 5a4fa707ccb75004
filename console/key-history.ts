// Computes the recent history of one key as field-level diffs. Memory use is bounded, regardless of
// the length of the history and the size of the values.
import type { KeyValue, KeyValueStore, WatchEvent } from '../store/index.js';
import { yieldToEventLoop } from '../runtime/scheduler/yield.js';
import { diffObjects, withoutManagedFields } from './request-details.js';
import { isSmallEnoughToParse, getKind, parseStoredObject } from './stored-value.js';
import type { FieldChange } from './events.js';

export interface HistoryEntry {
  readonly revision: number;
  readonly type: 'put' | 'delete';
  readonly changes: readonly FieldChange[];
}

interface HistoryEvent {
  readonly revision: number;
  readonly type: 'put' | 'delete';
  /** The previous value: undefined if the key did not exist, and empty if the value is unknown. */
  readonly before: Uint8Array | undefined;
  readonly after: Uint8Array;
}

const maxChanges = 200;
const maxBytes = 8 << 20;
/** The number of bytes to parse before yielding to the event loop. */
const bytesPerYield = 256 * 1024;
const unknownValue = new Uint8Array(0);

/**
 * Returns up to 200 of the latest changes between revisions `oldest` and `last`, oldest first.
 * Large values reduce the number.
 */
export async function keyHistory(
  store: KeyValueStore,
  key: Uint8Array,
  oldest: number,
  last: number,
): Promise<readonly HistoryEntry[]> {
  const stop = new AbortController();
  const recent = new RecentEvents();
  const query = { key, startRevision: oldest, progress: true };
  for await (const { revision, events } of store.watch(query, stop.signal)) {
    if (revision <= last) for (const event of events) recent.add(revision, event);
    if (revision >= last) break;
  }
  stop.abort();
  const history: HistoryEntry[] = [];
  let bytesSinceYield = 0;
  for (const event of recent.events) {
    history.push(toHistoryEntry(event));
    bytesSinceYield += bytesOf(event);
    if (bytesSinceYield < bytesPerYield) continue;
    bytesSinceYield = 0;
    await yieldToEventLoop();
  }
  return history;
}

class RecentEvents {
  readonly events: HistoryEvent[] = [];
  #bytes = 0;
  #last: Uint8Array | undefined;

  /**
   * Takes the previous value from the preceding event, so that the store does not have to look it
   * up.
   */
  add(revision: number, { type, kv }: WatchEvent): void {
    const before = type === 'put' && kv.version === 1 ? undefined : (this.#last ?? unknownValue);
    const after = retainedValue(kv);
    this.#last = after;
    const event = { revision, type, before, after };
    this.events.push(event);
    this.#bytes += bytesOf(event);
    while (this.events.length > maxChanges || this.#bytes > maxBytes) {
      const oldest = this.events.shift();
      this.#bytes -= oldest ? bytesOf(oldest) : 0;
    }
  }
}

const bytesOf = ({ before, after }: HistoryEvent): number => (before?.length ?? 0) + after.length;

/** Drops a value that is too large to parse. Only the fact that it existed is needed. */
const retainedValue = ({ value }: KeyValue): Uint8Array =>
  isSmallEnoughToParse(value) ? value : unknownValue;

function toHistoryEntry({
  revision,
  type,
  before: oldValue,
  after: newValue,
}: HistoryEvent): HistoryEntry {
  const before = oldValue === undefined ? {} : withoutManagedFields(parseStoredObject(oldValue));
  const after = type === 'delete' ? {} : withoutManagedFields(parseStoredObject(newValue));
  const kind = getKind(after) ?? getKind(before);
  return { revision, type, changes: before && after ? diffObjects(kind, before, after) : [] };
}
