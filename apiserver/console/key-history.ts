// Computes the recent history of one key as field-level diffs. Memory use is bounded, regardless of
// the length of the history and the size of the values.
import type { KeyValue, KeyValueStore, WatchEvent } from '../../store/index.js';
import { laterTurn } from '../../runtime/scheduler/yield.js';
import { changesOf, withoutOwners } from './request-details.js';
import { isTakenApart, kindOf, objectOf } from './stored-value.js';
import type { FieldChange } from './events.js';

export interface PastChange {
  readonly revision: number;
  readonly type: 'put' | 'delete';
  readonly changes: readonly FieldChange[];
}

interface PastEvent {
  readonly revision: number;
  readonly type: 'put' | 'delete';
  /** The previous value: undefined if the key did not exist, and empty if the value is unknown. */
  readonly before: Uint8Array | undefined;
  readonly after: Uint8Array;
}

const changesMax = 200;
const bytesMax = 8 << 20;
/** The number of bytes to parse before yielding to the event loop. */
const stepBytes = 256 * 1024;
const nothing = new Uint8Array(0);

/**
 * Returns up to 200 of the latest changes between revisions `oldest` and `last`, oldest first.
 * Large values reduce the number.
 */
export async function keyHistory(
  store: KeyValueStore,
  key: Uint8Array,
  oldest: number,
  last: number,
): Promise<readonly PastChange[]> {
  const stop = new AbortController();
  const newest = new Newest();
  const query = { key, startRevision: oldest, progress: true };
  for await (const { revision, events } of store.watch(query, stop.signal)) {
    if (revision <= last) for (const event of events) newest.add(revision, event);
    if (revision >= last) break;
  }
  stop.abort();
  const past: PastChange[] = [];
  let unseenBytes = 0;
  for (const event of newest.events) {
    past.push(pastOf(event));
    unseenBytes += bytesOf(event);
    if (unseenBytes < stepBytes) continue;
    unseenBytes = 0;
    await laterTurn();
  }
  return past;
}

class Newest {
  readonly events: PastEvent[] = [];
  #bytes = 0;
  #last: Uint8Array | undefined;

  /**
   * Takes the previous value from the preceding event, so that the store does not have to look it
   * up.
   */
  add(revision: number, { type, kv }: WatchEvent): void {
    const before = type === 'put' && kv.version === 1 ? undefined : (this.#last ?? nothing);
    const after = keptOf(kv);
    this.#last = after;
    const event = { revision, type, before, after };
    this.events.push(event);
    this.#bytes += bytesOf(event);
    while (this.events.length > changesMax || this.#bytes > bytesMax) {
      const oldest = this.events.shift();
      this.#bytes -= oldest ? bytesOf(oldest) : 0;
    }
  }
}

const bytesOf = ({ before, after }: PastEvent): number => (before?.length ?? 0) + after.length;

/** Drops a value that is too large to parse. Only the fact that it existed is needed. */
const keptOf = ({ value }: KeyValue): Uint8Array => (isTakenApart(value) ? value : nothing);

function pastOf({ revision, type, before: old, after: now }: PastEvent): PastChange {
  const before = old === undefined ? {} : withoutOwners(objectOf(old));
  const after = type === 'delete' ? {} : withoutOwners(objectOf(now));
  const kind = kindOf(after) ?? kindOf(before);
  return { revision, type, changes: before && after ? changesOf(kind, before, after) : [] };
}
