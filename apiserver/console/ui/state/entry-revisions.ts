// Maps log entries to the revisions that they wrote. Batched writes share an entry, but each has
// its own revision.
import type { Memory } from './event-store.js';
import type { Column, Request, Revision } from './records.js';

type Written = Pick<Revision, 'changes' | 'more'>;

export function revisionsIn(memory: Memory, column: Column): readonly Revision[] {
  const { revision, firstRevision = revision } = column;
  const made: Revision[] = [];
  for (let each = firstRevision ?? 0; each <= (revision ?? -1); each++) {
    const one = memory.revisions.get(each);
    if (one) made.push(one);
  }
  return made;
}

/** Returns the revision that the request wrote. */
export function revisionOf(memory: Memory, { place, asks }: Request): Revision | undefined {
  const column = memory.column(place ?? Infinity);
  const made = column ? revisionsIn(memory, column) : [];
  return made.find(({ changes }) => changes.some(({ key }) => key === asks?.key)) ?? made.at(-1);
}

/** Caches the result for complete columns, because it is needed on every frame. */
const known = new WeakMap<Column, Written>();

/**
 * Returns the key changes of a column, and the number of further changes that were not reported.
 */
export function changesIn(memory: Memory, column: Column): Written {
  const before = known.get(column);
  if (before) return before;
  const made = revisionsIn(memory, column);
  const changes = made.flatMap((each) => each.changes);
  const all = { changes, more: made.reduce((sum, { more }) => sum + more, 0) };
  const { revision = 0, firstRevision = revision } = column;
  if (made.length === revision - firstRevision + 1 && changes.length > 0) known.set(column, all);
  return all;
}
