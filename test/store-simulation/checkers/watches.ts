// Checks one watch against the reference for etcd's watch guarantees: ordered, unique, reliable (no
// event is dropped), atomic (a revision arrives in one batch), resumable (a watch from N+1
// continues one that saw N) and bookmarkable (progress notification N follows every event up to N).
import assert from 'node:assert/strict';
import type { WatchBatch, WatchEvent, WatchQuery } from '../../../store/kv.ts';
import { keyValueText, toKeyValue, type ModelEvent } from './kv-model.ts';
import type { Reference } from './reference.ts';

export interface WatchRecord {
  readonly name: string;
  readonly query: WatchQuery;
  /** The first revision that the watch must deliver. */
  readonly startRevision: number;
  readonly batches: readonly WatchBatch[];
  /** The compaction revision reported when the watch was canceled. */
  readonly compactedAt?: number;
}

/** @param upTo The revision up to which all events must have arrived, or 0 for none. */
export function checkWatch(record: WatchRecord, reference: Reference, upTo = 0): void {
  const { name, query, startRevision, batches } = record;
  let position = startRevision - 1;
  for (const batch of batches) {
    const { revision, events } = batch;
    const isProgress = events.length === 0;
    if (isProgress ? revision < position : revision <= position)
      assert.fail(`${name}: not ordered: ${revision} after ${position}`);
    assert.ok(revision <= reference.revision, `${name}: revision ${revision} is not committed`);
    const missing = firstMatch(
      reference,
      query,
      position + 1,
      isProgress ? revision : revision - 1,
    );
    if (missing !== undefined) assert.fail(`${name}: ${missing} is left out before ${revision}`);
    if (!isProgress) checkBatch(record, reference, batch);
    position = revision;
  }
  if (record.compactedAt !== undefined)
    assert.ok(position + 1 < record.compactedAt, `${name}: ended as compacted without need`);
  const undelivered = firstMatch(reference, query, position + 1, upTo);
  if (undelivered !== undefined) assert.fail(`${name}: revision ${undelivered} never arrived`);
}

function firstMatch(
  reference: Reference,
  query: WatchQuery,
  from: number,
  to: number,
): number | undefined {
  for (let revision = Math.max(from, 2); revision <= to; revision++)
    if (expectedEvents(reference, query, revision).length > 0) return revision;
  return undefined;
}

function expectedEvents(
  reference: Reference,
  query: WatchQuery,
  revision: number,
): readonly ModelEvent[] {
  return reference
    .eventsAt(revision, query)
    .filter(({ type }) => !(type === 'put' ? query.noPut : query.noDelete));
}

function checkBatch(record: WatchRecord, reference: Reference, batch: WatchBatch): void {
  const { name, query } = record;
  const { revision, events } = batch;
  const expected = expectedEvents(reference, query, revision);
  const actualText = events.map(eventText).join(', ');
  const expectedText = expected.map(modelEventText).join(', ');
  if (actualText !== expectedText)
    assert.fail(`${name}: revision ${revision} is [${actualText}], expected [${expectedText}]`);
  events.forEach((event, at) => {
    checkPrevious(name, reference, event, { revision, key: expected[at]!.key, query });
  });
}

function checkPrevious(
  name: string,
  reference: Reference,
  { prevKv }: WatchEvent,
  { revision, key, query }: { revision: number; key: string; query: WatchQuery },
): void {
  const before = reference.stateAt(revision - 1).keys.get(key);
  const expected = before && keyValueText(toKeyValue([key, before]));
  if (prevKv) {
    assert.ok(query.prevKv, `${name}: unrequested previous value`);
    assert.equal(keyValueText(prevKv), expected, `${name}: previous value at ${revision}`);
  } else if (query.prevKv && expected !== undefined) {
    const isCompacted = revision - 1 < reference.state.compactRevision;
    assert.ok(isCompacted, `${name}: the previous value is missing at ${revision}`);
  }
}

function eventText({ type, kv }: WatchEvent): string {
  return `${type} ${keyValueText(kv)}`;
}

function modelEventText({ type, key, kv }: ModelEvent): string {
  return `${type} ${keyValueText(toKeyValue([key, kv]))}`;
}
