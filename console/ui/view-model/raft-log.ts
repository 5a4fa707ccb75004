// Reads the end of a member's log, which it reports as runs of entries with the same term.
import type { TermRun } from '../../events.ts';

export const lastIndexOf = (log: readonly TermRun[]): number => log.at(-1)?.last ?? 0;

export const lastTermOf = (log: readonly TermRun[]): number => log.at(-1)?.term ?? 0;

export const termAt = (log: readonly TermRun[], index: number): number | undefined =>
  log.find(({ first, last }) => first <= index && index <= last)?.term;

/** Returns the first index at which the logs have entries of different terms, or Infinity. */
export function findConflict(log: readonly TermRun[], other: readonly TermRun[]): number {
  const conflicts = log.flatMap((run) =>
    other
      .filter(
        ({ first, last, term }) => term !== run.term && first <= run.last && run.first <= last,
      )
      .map(({ first }) => Math.max(first, run.first)),
  );
  return Math.min(...conflicts);
}

export const formatRange = (first: number, last: number): string =>
  first === last ? String(first) : `${first}–${last}`;

/** Returns a phrase such as "entry 20" or "entries 20–22". */
export const formatEntries = (first: number, last: number): string =>
  `${first === last ? 'entry' : 'entries'} ${formatRange(first, last)}`;
