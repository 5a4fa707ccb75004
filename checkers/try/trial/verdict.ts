// Decides whether a run of `frontdesk try` passes. Each problem that a check has found becomes a
// note if an assumption excuses it (assumptions.ts), and otherwise a finding. For example, a
// missing Secret is a finding, unless an operator is expected to create it. Findings and notes that
// --ignore or an annotation accepts stay in the report, but do not fail the run.
import { applyAssumptions } from '../../assumptions.js';
import { causesFailure, type FailOptions, type Source } from '../../report.js';
import type { RuleProblem } from '../rules/rule.js';
import { assumptions, needsPhasesAssumption } from '../rules/shared/absence-assumptions.js';
import type { Candidate, IgnorePattern } from '../rules/shared/ignore-pattern.js';
import type { TryFinding, TryNote } from '../types.js';
import type { GitOpsFacts } from './gitops-state.js';

export interface VerdictOptions extends FailOptions, Pick<GitOpsFacts, 'notRendered'> {
  /** Whether the run has phases (install, upgrade and so on), and not just -f or a command. */
  readonly hasPhases: boolean;
  /** The patterns of --ignore. */
  readonly patterns: readonly IgnorePattern[];
  /** Returns the other names that kubectl accepts for a kind. */
  readonly aliasesOf: (kind: string) => string[];
  readonly sourceOf?: (problem: RuleProblem) => Source | undefined;
  readonly isIgnoredByAnnotation?: (candidate: Candidate) => boolean;
}

export interface TryVerdict {
  readonly ok: boolean;
  readonly findings: TryFinding[];
  readonly notes: TryNote[];
  /** The patterns that accepted nothing. */
  readonly unusedPatterns: IgnorePattern[];
}

/** The fields that findings and notes get in the same way. */
type CommonFields = Pick<TryFinding, 'ignored' | 'ignoredByAnnotation' | 'group' | 'source'>;

export function judge(problems: readonly RuleProblem[], options: VerdictOptions): TryVerdict {
  const unique = distinct(problems);
  const sharedGroups = findSharedGroups(unique);
  const { standing: unexcused, excused } = applyAssumptions(unique, assumptions, {
    ...options,
    problems,
  });
  const excusedProblems = excused.map(({ finding, assumption, explanation }) => ({
    ...finding,
    assumption,
    explanation,
  }));

  const findings = unexcused.map((problem) => toFinding(problem, sharedGroups, options));
  const notes = excusedProblems.map((problem) => toNote(problem, sharedGroups, options));
  const hasFailingFinding = findings.some(
    ({ severity, ignored }) => !ignored && causesFailure(severity, options),
  );
  const hasFailingNote = causesFailure('note', options) && notes.some(({ ignored }) => !ignored);

  const candidates = [...unexcused, ...excusedProblems];
  const unusedPatterns = options.patterns.filter(
    (pattern) => !candidates.some((candidate) => pattern.matches(candidate, options.aliasesOf)),
  );
  return { ok: !hasFailingFinding && !hasFailingNote, findings, notes, unusedPatterns };
}

function toFinding(
  problem: RuleProblem,
  sharedGroups: ReadonlySet<string>,
  options: VerdictOptions,
): TryFinding {
  const { rule, severity = 'warning', phase, object, target, message, advice = '' } = problem;
  return {
    rule,
    severity,
    ...(options.hasPhases && { phase }),
    object,
    target,
    message: `${message}${advice}`,
    ...commonFieldsOf(problem, sharedGroups, options),
  };
}

function toNote(
  problem: RuleProblem & { assumption: string; explanation: string },
  sharedGroups: ReadonlySet<string>,
  options: VerdictOptions,
): TryNote {
  const { assumption, explanation, object, message } = problem;
  // An assumption says that there is no mistake, so advice would contradict it. The exception is
  // `rule-needs-phases`, whose notes are likely mistakes: a run with phases warns about them.
  const advice = assumption === needsPhasesAssumption.name ? (problem.advice ?? '') : '';
  return {
    assumption,
    object,
    message: `${message}${advice}; ${explanation}`,
    ...commonFieldsOf(problem, sharedGroups, options),
  };
}

function commonFieldsOf(
  problem: RuleProblem & Candidate,
  sharedGroups: ReadonlySet<string>,
  { patterns, aliasesOf, sourceOf, isIgnoredByAnnotation }: VerdictOptions,
): CommonFields {
  const ignoredByAnnotation = isIgnoredByAnnotation?.(problem) === true;
  const { group } = problem;
  const isGroupShared = group !== undefined && sharedGroups.has(group);
  const source = problem.source ?? sourceOf?.(problem);
  return {
    ignored: ignoredByAnnotation || patterns.some((pattern) => pattern.matches(problem, aliasesOf)),
    ...(ignoredByAnnotation && { ignoredByAnnotation }),
    ...(isGroupShared && { group }),
    ...(source && { source }),
  };
}

/** Returns each `group`, such as `Secret shop/db is missing`, that more than one problem has. */
function findSharedGroups(problems: readonly RuleProblem[]): Set<string> {
  const seen = new Set<string>();
  const shared = new Set<string>();
  for (const { group } of problems) {
    if (group === undefined) continue;
    if (seen.has(group)) shared.add(group);
    seen.add(group);
  }
  return shared;
}

/** Equal problems have the same key, also in different phases. */
export function identityOf({ rule, object, message }: RuleProblem): string {
  // The messages of these rules name Pods, which differ from phase to phase.
  const isOnePerObject = rule === 'workload-not-ready' || rule === 'rollout-stuck';
  return JSON.stringify(isOnePerObject ? [rule, object] : [rule, object, message]);
}

/** Merges the equal problems of an object that was created or checked repeatedly. */
export function distinct(problems: readonly RuleProblem[]): RuleProblem[] {
  const first = new Map<string, RuleProblem>();
  for (const problem of problems) {
    const key = identityOf(problem);
    if (!first.has(key)) first.set(key, problem);
  }
  return [...first.values()];
}
