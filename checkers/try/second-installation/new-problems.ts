// A chart is installed twice, under different release names and namespaces. This file finds the
// problems that only the second installation has. Names are compared without the parts that differ,
// so a problem of `alt-db` is not new if `shop-db` had it too.
import { applyAssumptions } from '../../assumptions.js';
import { assumptions } from '../assumptions.js';
import type { TryProblem } from '../problem.js';
import { distinct } from '../verdict.js';
import type { Renaming } from './renaming.js';

/**
 * Returns the problems that are not in `known`. A known problem removes every problem with the same
 * text. If there is none, it removes at most one with the same rule and kinds.
 */
function subtract(
  problems: readonly TryProblem[],
  known: readonly TryProblem[],
  renaming: Renaming,
): TryProblem[] {
  const kindsOf = ({ rule, object, target }: TryProblem): string =>
    [rule, object?.kind, target?.kind].join();
  const namesOf = (problem: TryProblem): string =>
    [kindsOf(problem), problem.object?.name ?? '', problem.target?.name ?? '']
      .map((text) => renaming.normalize(text))
      .join();
  const textOf = (problem: TryProblem): string =>
    namesOf(problem) + renaming.normalize(problem.message);

  // A chart may repeat an object in `default` and in the release's namespace, and with it a problem.
  const texts = new Set(problems.map(textOf));
  const knownTexts = new Set(known.map(textOf));
  let remaining = problems.filter((problem) => !knownTexts.has(textOf(problem)));
  const unmatched = known.filter((problem) => !texts.has(textOf(problem)));
  // Match by names first, and then only by rule and kinds, for names that are truncated or hashed.
  for (const keyOf of [namesOf, kindsOf]) {
    const keys = unmatched.map(keyOf);
    remaining = remaining.filter((problem) => {
      const index = keys.indexOf(keyOf(problem));
      if (index < 0) return true;
      keys.splice(index, 1);
      unmatched.splice(index, 1);
      return false;
    });
  }
  return remaining;
}

export interface NewProblems {
  /** The findings, including those that were only notes in the first installation. */
  readonly standing: TryProblem[];
  /**
   * The new notes of the assumption `cluster-provides`: the user's cluster must have something that
   * the first installation did not need from it.
   */
  readonly provided: TryProblem[];
  readonly otherNotes: TryProblem[];
}

export function findNewProblems(
  first: readonly TryProblem[],
  second: readonly TryProblem[],
  renaming: Renaming,
): NewProblems {
  const split = (problems: readonly TryProblem[]) =>
    applyAssumptions(distinct(problems), assumptions, { hasPhases: true });
  const { standing, excused } = split(second);
  const notes = excused.map(({ finding }) => finding);
  const newNotes = subtract(notes, distinct(first), renaming);
  const isProvided = (problem: TryProblem): boolean =>
    excused.some((it) => it.finding === problem && it.assumption === 'cluster-provides');
  return {
    standing: subtract(standing, split(first).standing, renaming),
    provided: newNotes.filter(isProvided),
    otherNotes: newNotes.filter((problem) => !isProvided(problem)),
  };
}
