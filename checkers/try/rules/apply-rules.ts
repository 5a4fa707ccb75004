// Runs the checks of all rules for one moment.
import { nameOf, type Snapshot } from '../snapshot/snapshot.ts';
import { Subject } from '../snapshot/subject.ts';
import { allRules } from './all-rules.ts';
import type { Moment, Moments, RunContext } from './moments.ts';
import { problemOf, type Rule, type RuleProblem } from './rule.ts';

export function applyRules<Name extends Moment>(
  moment: Name,
  input: Moments[Name],
  run: RunContext,
): RuleProblem[] {
  return allRules.flatMap((rule: Rule) => {
    const problems = rule.checks?.[moment]?.(input, run) ?? [];
    return [...problems].map((problem) => problemOf(rule, problem));
  });
}

/** Applies the moment `object` to the user's objects that remain, or that are new since `sinceMs`. */
export function checkObjects(snapshot: Snapshot, run: RunContext): RuleProblem[] {
  return snapshot.entries
    .filter((it) => it.isUserCreated && (!it.isGone || it.createdAtMs > run.sinceMs))
    .flatMap((entry) => checkObject(new Subject(snapshot, entry), run));
}

/** Like `checkObjects`, for only the Helm hooks that are new since `sinceMs`. */
export function checkNewHooks(snapshot: Snapshot, run: RunContext): RuleProblem[] {
  return snapshot.entries
    .filter((it) => it.isUserCreated && it.isHook && it.createdAtMs > run.sinceMs)
    .flatMap((entry) => checkObject(new Subject(snapshot, entry), run));
}

/** A problem is reported under the subject, unless it names another object. */
const checkObject = (subject: Subject, run: RunContext): RuleProblem[] =>
  applyRules('object', subject, run).map((it) => ({ object: nameOf(subject.entry), ...it }));
