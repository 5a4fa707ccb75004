// Computes the recent history of one key as field-level diffs. Memory use is bounded, regardless of
// the length of the history and the size of the values.
import { diffObjects, withoutManagedFields } from './request-details.js';
import {
  isSmallEnoughToParse,
  parseStoredObject,
  readHistory,
  yieldBeforeParsing,
  type ConsoleStore,
} from './stored-value.js';
import type { FieldChange } from './events.js';
import type { HistoryEntry } from './api-types.js';

interface HistoryEvent {
  readonly revision: number;
  readonly type: 'put' | 'delete';
  /** The previous value: undefined if the key did not exist, and empty if the value is unknown. */
  readonly before: Uint8Array | undefined;
  readonly after: Uint8Array;
}

const maxChanges = 200;
const maxBytes = 8 << 20;
const unknownValue: Uint8Array = new Uint8Array(0);

/**
 * Returns up to 200 of the latest changes between revisions `oldest` and `last`, oldest first.
 * Large values reduce the number.
 */
export async function keyHistory(
  store: ConsoleStore,
  key: Uint8Array,
  oldest: number,
  last: number,
): Promise<readonly HistoryEntry[]> {
  const recent: HistoryEvent[] = [];
  let bytes = 0;
  let previous = unknownValue;
  for await (const events of readHistory(store, { key }, oldest, last))
    for (const { type, kv } of events) {
      // The preceding event has the previous value, so the store does not have to look it up.
      const before = type === 'put' && kv.version === 1 ? undefined : previous;
      previous = isSmallEnoughToParse(kv.value) ? kv.value : unknownValue;
      recent.push({ revision: kv.modRevision, type, before, after: previous });
      bytes += bytesOf(recent.at(-1));
      while (recent.length > maxChanges || bytes > maxBytes) bytes -= bytesOf(recent.shift());
    }
  const history: HistoryEntry[] = [];
  for (const event of recent) {
    await yieldBeforeParsing(event.after);
    history.push({ revision: event.revision, type: event.type, changes: changesOf(event) });
  }
  return history;
}

const bytesOf = (event: HistoryEvent | undefined): number =>
  (event?.before?.length ?? 0) + (event?.after.length ?? 0);

function changesOf({ type, before, after }: HistoryEvent): readonly FieldChange[] {
  const old = before === undefined ? {} : withoutManagedFields(parseStoredObject(before));
  const next = type === 'delete' ? {} : withoutManagedFields(parseStoredObject(after));
  return old && next ? diffObjects(next['kind'] ?? old['kind'], old, next) : [];
}
