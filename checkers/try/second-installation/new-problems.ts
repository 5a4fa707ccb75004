// Finds the problems of the second installation that the first one does not have.
import { applyAssumptions } from '../../assumptions.js';
import { assumptions } from '../assumptions.js';
import type { TryProblem } from '../problem.js';
import { distinct } from '../verdict.js';
import type { Renaming } from './renaming.js';

/** Each of `known` cancels the problems with its own text, or else at most one similar problem. */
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
  // The closest pairs go first. The last key pairs names that were truncated or have a hash.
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
  /** The notes that say that the cluster must provide something that the first one had. */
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
