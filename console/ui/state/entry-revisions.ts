// Maps a timeline column, which stands for one Raft log entry, to the revisions that it wrote.
// Batched writes share an entry, but each has its own revision.
import type { EventStore } from './event-store.ts';
import type { Column, RequestRecord, RevisionRecord } from './records.ts';

type ColumnChanges = Pick<RevisionRecord, 'changes' | 'more'>;

export function revisionsIn(eventStore: EventStore, column: Column): readonly RevisionRecord[] {
  // The entry has not been applied yet, or it changed no key.
  if (column.revision === undefined) return [];
  const { revision, firstRevision = revision } = column;
  const records: RevisionRecord[] = [];
  for (let each = firstRevision; each <= revision; each++) {
    const record = eventStore.revisions.get(each);
    if (record) records.push(record);
  }
  return records;
}

/** Returns the revision that the request wrote. */
export function revisionOf(
  eventStore: EventStore,
  { columnNumber, txn }: RequestRecord,
): RevisionRecord | undefined {
  const column = eventStore.column(columnNumber);
  const records = column ? revisionsIn(eventStore, column) : [];
  return (
    records.find(({ changes }) => changes.some(({ key }) => key === txn?.key)) ?? records.at(-1)
  );
}

/** Caches the result for complete columns, because it is needed on every frame. */
const cache = new WeakMap<Column, ColumnChanges>();

/** Returns the key changes of a column. `more` is the number of changes that were not reported. */
export function changesIn(eventStore: EventStore, column: Column): ColumnChanges {
  const cached = cache.get(column);
  if (cached) return cached;
  const records = revisionsIn(eventStore, column);
  const changes = records.flatMap((each) => each.changes);
  const all = { changes, more: records.reduce((sum, { more }) => sum + more, 0) };
  const { revision = 0, firstRevision = revision } = column;
  const isComplete = records.length === revision - firstRevision + 1 && changes.length > 0;
  if (isComplete) cache.set(column, all);
  return all;
}
