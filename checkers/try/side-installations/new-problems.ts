// A chart is installed twice, under different release names and namespaces. This file finds the
// problems that only the second installation has. Names are compared without the parts that differ,
// so a problem of `alt-db` is not new if `shop-db` had it too.
import type { RuleProblem } from '../rules/rule.ts';
import { clusterProvides, objectAlreadyExists } from '../rules/shared/absence-assumptions.ts';
import { distinct, separateDowngraded } from '../trial/verdict.ts';
import type { Renaming } from '../rules/shared/renaming.ts';

export interface NewProblems {
  /** The findings, including those that were only notes in the first installation. */
  readonly findings: RuleProblem[];
  /**
   * The new notes which assume that the user's cluster has something that
   * the first installation did not need from it.
   */
  readonly clusterNotes: RuleProblem[];
  readonly otherNotes: RuleProblem[];
}

const clusterAssumptions = [clusterProvides.name, objectAlreadyExists.name];

export function findNewProblems(
  first: readonly RuleProblem[],
  second: readonly RuleProblem[],
  renaming: Renaming,
): NewProblems {
  const inSecond = separateDowngraded(second);
  // A finding is new even if the first installation had the same problem as a note.
  const findings = subtract(inSecond.standing, separateDowngraded(first).standing, renaming);
  // A note is new only if the first installation had it neither as a note nor as a finding.
  const notes = subtract(inSecond.downgraded, distinct(first), renaming);
  return {
    findings,
    clusterNotes: notes.filter(({ assumption }) => clusterAssumptions.includes(assumption)),
    otherNotes: notes.filter(({ assumption }) => !clusterAssumptions.includes(assumption)),
  };
}

/** The problems of each installation that have no counterpart in the other one so far. */
interface Unmatched {
  readonly first: readonly RuleProblem[];
  readonly second: readonly RuleProblem[];
}

/** Two problems match if they have the same key. */
type KeyOf = (problem: RuleProblem) => string;

/**
 * Returns the problems of `second` that have no counterpart in `first`. They are compared in three
 * rounds, each less exact than the one before:
 *
 *   1. by rule, kinds, names and message (`keyWithMessage`)
 *   2. by rule, kinds and names (`keyWithNames`)
 *   3. by rule and kinds (`keyWithKinds`)
 */
function subtract<T extends RuleProblem>(
  second: readonly T[],
  first: readonly RuleProblem[],
  renaming: Renaming,
): T[] {
  const keyWithKinds: KeyOf = ({ rule, object, target }) =>
    [rule.name, object?.kind, target?.kind].join();
  const keyWithNames: KeyOf = (problem) =>
    [keyWithKinds(problem), problem.object?.name ?? '', problem.target?.name ?? '']
      .map((text) => renaming.normalize(text))
      .join();
  const keyWithMessage: KeyOf = (problem) =>
    keyWithNames(problem) + renaming.normalize(problem.message);

  // A chart may create the same object both in `default` and in the release's namespace. That is one
  // object in the first installation but two in the second, so one problem may match several.
  const afterRound1 = removeAllMatches({ first, second }, keyWithMessage);
  const afterRound2 = removePairs(afterRound1, keyWithNames);
  // A name that a template has truncated or hashed differs even after it is normalized.
  const afterRound3 = removePairs(afterRound2, keyWithKinds);
  return second.filter((problem) => afterRound3.second.includes(problem));
}

/** Removes every problem whose key occurs in both installations. */
function removeAllMatches({ first, second }: Unmatched, keyOf: KeyOf): Unmatched {
  const firstKeys = new Set(first.map(keyOf));
  const secondKeys = new Set(second.map(keyOf));
  return {
    first: first.filter((problem) => !secondKeys.has(keyOf(problem))),
    second: second.filter((problem) => !firstKeys.has(keyOf(problem))),
  };
}

/** Removes matches one to one: if a key occurs once in `first` and twice in `second`, one is left. */
function removePairs({ first, second }: Unmatched, keyOf: KeyOf): Unmatched {
  const restOfFirst = first.map((problem) => ({ problem, key: keyOf(problem) }));
  const restOfSecond: RuleProblem[] = [];
  for (const problem of second) {
    const key = keyOf(problem);
    const index = restOfFirst.findIndex((it) => it.key === key);
    if (index < 0) restOfSecond.push(problem);
    else restOfFirst.splice(index, 1);
  }
  return { first: restOfFirst.map(({ problem }) => problem), second: restOfSecond };
}
