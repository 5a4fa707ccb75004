// What the entries of the log have written: writes that came together share one, and each has a revision of its own.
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

/** What this request has written. */
export function revisionOf(memory: Memory, { place, asks }: Request): Revision | undefined {
  const column = memory.column(place ?? Infinity);
  const made = column ? revisionsIn(memory, column) : [];
  return made.find(({ changes }) => changes.some(({ key }) => key === asks?.key)) ?? made.at(-1);
}

/** Asked for in each frame; what is whole stays as it is. */
const known = new WeakMap<Column, Written>();

/** All keys that a column has changed, and how many more there are. */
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
