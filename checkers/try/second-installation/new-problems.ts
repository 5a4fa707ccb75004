// A chart is installed twice, under different release names and namespaces. This file finds the
// problems that only the second installation has. Names are compared without the parts that differ,
// so a problem of `alt-db` is not new if `shop-db` had it too.
//
// A problem is a "note" if an assumption (../assumptions.ts) excuses it, and otherwise a "finding".
import { applyAssumptions } from '../../assumptions.js';
import { assumptions } from '../assumptions.js';
import type { TryProblem } from '../problem.js';
import { distinct } from '../verdict.js';
import type { Renaming } from './renaming.js';

/** The problems of two installations that have no counterpart in the other one so far. */
interface Unpaired {
  /** Those of the second installation. */
  readonly problems: TryProblem[];
  /** Those of the first installation. */
  readonly known: TryProblem[];
}

/** Removes pairs with the same key. Each known problem pairs with at most one problem. */
function removePairs(unpaired: Unpaired, keyOf: (problem: TryProblem) => string): Unpaired {
  const problems: TryProblem[] = [];
  const known = unpaired.known.map((problem) => ({ problem, key: keyOf(problem) }));
  for (const problem of unpaired.problems) {
    const key = keyOf(problem);
    const index = known.findIndex((it) => it.key === key);
    if (index < 0) problems.push(problem);
    else known.splice(index, 1);
  }
  return { problems, known: known.map(({ problem }) => problem) };
}

/**
 * Returns the problems that are not in `known`. They are compared in three rounds, each less exact
 * than the one before:
 *
 *   1. by rule, kinds, names and message (`keyWithMessage`)
 *   2. by rule, kinds and names (`keyWithNames`)
 *   3. by rule and kinds (`keyWithKinds`)
 */
function subtract(
  problems: readonly TryProblem[],
  known: readonly TryProblem[],
  renaming: Renaming,
): TryProblem[] {
  const keyWithKinds = ({ rule, object, target }: TryProblem): string =>
    [rule, object?.kind, target?.kind].join();
  const keyWithNames = (problem: TryProblem): string =>
    [keyWithKinds(problem), problem.object?.name ?? '', problem.target?.name ?? '']
      .map((text) => renaming.normalize(text))
      .join();
  const keyWithMessage = (problem: TryProblem): string =>
    keyWithNames(problem) + renaming.normalize(problem.message);

  // Round 1 does not pair one to one: a known problem removes every problem with its text, because a
  // chart may create the same object both in `default` and in the release's namespace.
  const texts = new Set(problems.map(keyWithMessage));
  const knownTexts = new Set(known.map(keyWithMessage));
  const afterRound1 = {
    problems: problems.filter((problem) => !knownTexts.has(keyWithMessage(problem))),
    known: known.filter((problem) => !texts.has(keyWithMessage(problem))),
  };
  const afterRound2 = removePairs(afterRound1, keyWithNames);
  // A name that a template has truncated or hashed differs even after it is normalized.
  return removePairs(afterRound2, keyWithKinds).problems;
}

export interface NewProblems {
  /** The findings, including those that were only notes in the first installation. */
  readonly findings: TryProblem[];
  /**
   * The new notes of the assumption `cluster-provides`: the user's cluster must have something that
   * the first installation did not need from it.
   */
  readonly clusterNotes: TryProblem[];
  readonly otherNotes: TryProblem[];
}

export function findNewProblems(
  first: readonly TryProblem[],
  second: readonly TryProblem[],
  renaming: Renaming,
): NewProblems {
  // A chart is always tried in phases. `hasPhases: false` would excuse some rules altogether.
  const classify = (problems: readonly TryProblem[]) =>
    applyAssumptions(distinct(problems), assumptions, { hasPhases: true });
  const { standing, excused } = classify(second);
  const notes = excused.map(({ finding }) => finding);
  const newNotes = subtract(notes, distinct(first), renaming);
  const isClusterNote = (problem: TryProblem): boolean =>
    excused.some((it) => it.finding === problem && it.assumption === 'cluster-provides');
  return {
    findings: subtract(standing, classify(first).standing, renaming),
    clusterNotes: newNotes.filter(isClusterNote),
    otherNotes: newNotes.filter((problem) => !isClusterNote(problem)),
  };
}
