// Iterates incrementally over the keys that are live at a revision. Ranges, compares and deletes
// all use it.
import type { KeyRange } from '../../kv.ts';
import { recordAt, type KeyEntry, type KeyIndex, type KeyRecord } from './key-index.ts';
import { keyToString, toStringRange, type StringRange } from '../../backend/sorted-map.ts';
import type { Incremental } from '../../../runtime/scheduler/incremental.ts';
import type { WorkMeter } from '../work-meter.ts';

export interface IndexedKeys {
  readonly index: KeyIndex;
  /** The work budget of one slice. */
  readonly sliceBudget: number;
}

/** Returned by a visitor to end the iteration. */
export const stopIteration = -1;

/** Visits a range's live keys in order. `visit` returns its work units, or `stopIteration`. */
export function* forEachLiveKey(
  keys: IndexedKeys,
  query: KeyRange,
  revision: number,
  visit: (entry: KeyEntry, record: KeyRecord) => number,
  meter: WorkMeter,
): Incremental<void> {
  if (query.end === undefined || query.end.length === 0) {
    const entry = keys.index.get(keyToString(query.key));
    const record = entry && liveAt(entry, revision);
    const extraWork = record !== undefined && entry !== undefined ? visit(entry, record) : 0;
    // Do not yield here, so that a single-key read finishes synchronously. The next operation does.
    meter.work += 1 + extraWork;
    return;
  }
  const { start, end } = toStringRange(query.key, query.end);
  let next = visitSlice(keys, { start, end }, revision, visit, meter);
  while (next !== undefined) {
    meter.work = 0;
    yield undefined;
    next = visitSlice(keys, { start: next, end }, revision, visit, meter);
  }
}

/** Returns the key to resume from, or undefined if the iteration is complete. */
function visitSlice(
  keys: IndexedKeys,
  range: StringRange,
  revision: number,
  visit: (entry: KeyEntry, record: KeyRecord) => number,
  meter: WorkMeter,
): string | undefined {
  let next: string | undefined;
  let { work } = meter;
  keys.index.forRange(range, (entry) => {
    if (work >= keys.sliceBudget) {
      next = entry.key;
      return false;
    }
    work++;
    const record = liveAt(entry, revision);
    if (record === undefined) return true;
    const extraWork = visit(entry, record);
    work += extraWork;
    return extraWork !== stopIteration;
  });
  meter.work = work;
  return next;
}

export function liveRecord(
  { index }: IndexedKeys,
  key: Uint8Array,
  revision: number,
): KeyRecord | undefined {
  const entry = index.get(keyToString(key));
  return entry && liveAt(entry, revision);
}

/** Returns undefined if the range has more than `maxKeys` keys, including deleted ones. */
export function fewLiveRecords(
  { index }: IndexedKeys,
  { key, end }: KeyRange,
  revision: number,
  maxKeys: number,
): readonly KeyRecord[] | undefined {
  const records: KeyRecord[] = [];
  let keyCount = 0;
  index.forRange(toStringRange(key, end), (entry) => {
    const record = liveAt(entry, revision);
    if (record !== undefined) records.push(record);
    return ++keyCount <= maxKeys;
  });
  return keyCount <= maxKeys ? records : undefined;
}

/** Returns the key's record at `revision`, unless it is a tombstone. */
function liveAt(entry: KeyEntry, revision: number): KeyRecord | undefined {
  const record = recordAt(entry, revision);
  return record === undefined || record.version === 0 ? undefined : record;
}
