// Decides whether a run of `frontdesk try` passes. Each problem that a check has found becomes a
// note if an assumption excuses it (assumptions.ts), and otherwise a finding. For example, a
// missing Secret is a finding, unless an operator is expected to create it. Findings and notes that
// --ignore or an annotation accepts stay in the report, but do not fail the run.
import { append } from '../append.js';
import { applyAssumptions } from '../assumptions.js';
import { causesFailure, type FailOptions, type Source } from '../report.js';
import { assumptions, needsPhasesAssumption } from './assumptions.js';
import type { GitOpsFacts } from './gitops/state.js';
import type { Candidate, IgnorePattern } from './ignore.js';
import type { TryProblem } from './problem.js';
import type { TryFinding, TryNote } from './types.js';

export interface VerdictOptions extends FailOptions, Pick<GitOpsFacts, 'notRendered'> {
  readonly hasPhases: boolean;
  readonly patterns: readonly IgnorePattern[];
  /** Returns the other names that kubectl accepts for a kind. */
  readonly aliasesOf: (kind: string) => string[];
  readonly sourceOf?: (problem: TryProblem) => Source | undefined;
  readonly isIgnoredByAnnotation?: (candidate: Candidate) => boolean;
}

export interface TryVerdict {
  readonly ok: boolean;
  readonly findings: TryFinding[];
  readonly notes: TryNote[];
  /** The patterns that accepted nothing. */
  readonly unusedPatterns: IgnorePattern[];
}

type IgnoredFields = Pick<TryFinding, 'ignored' | 'ignoredByAnnotation'>;

export function judge(problems: readonly TryProblem[], options: VerdictOptions): TryVerdict {
  const { patterns, aliasesOf } = options;
  const used = new Set<IgnorePattern>();
  const ignoredFieldsOf = (problem: TryProblem, assumption?: string): IgnoredFields => {
    const candidate = { ...problem, assumption };
    const matching = patterns.filter((it) => it.matches(candidate, aliasesOf));
    for (const pattern of matching) used.add(pattern);
    if (options.isIgnoredByAnnotation?.(candidate) === true)
      return { ignored: true, ignoredByAnnotation: true };
    return { ignored: matching.length > 0 };
  };
  const unique = distinct(problems);
  const groupOf = sharedGroups(unique);
  const optionalFieldsOf = (problem: TryProblem): Pick<TryFinding, 'group' | 'source'> => {
    const source = problem.source ?? options.sourceOf?.(problem);
    return { ...groupOf(problem), ...(source && { source }) };
  };
  const { standing: unexcused, excused } = applyAssumptions(unique, assumptions, {
    ...options,
    problems,
  });
  const findings = unexcused.map((problem): TryFinding => {
    const { rule, severity = 'warning', object, target, advice = '' } = problem;
    const message = `${problem.message}${advice}`;
    const phase = options.hasPhases ? { phase: problem.phase } : {};
    const ignored = ignoredFieldsOf(problem);
    return {
      rule,
      severity,
      ...phase,
      object,
      target,
      message,
      ...ignored,
      ...optionalFieldsOf(problem),
    };
  });
  const notes = excused.map(({ finding: problem, assumption, explanation }): TryNote => {
    // Only a note of `rule-needs-phases` keeps its advice. Every other assumption says that there
    // is no mistake, so advice would contradict it.
    const advice = assumption === needsPhasesAssumption.name ? (problem.advice ?? '') : '';
    const message = `${problem.message}${advice}; ${explanation}`;
    const ignored = ignoredFieldsOf(problem, assumption);
    return {
      assumption,
      object: problem.object,
      message,
      ...ignored,
      ...optionalFieldsOf(problem),
    };
  });
  const fails =
    findings.some(({ severity, ignored }) => !ignored && causesFailure(severity, options)) ||
    (causesFailure('note', options) && notes.some(({ ignored }) => !ignored));
  return { ok: !fails, findings, notes, unusedPatterns: patterns.filter((it) => !used.has(it)) };
}

/** Returns a function that gives a problem's `group` field, if another problem has the same. */
function sharedGroups(
  problems: readonly TryProblem[],
): (problem: TryProblem) => { group?: string } {
  const byGroup = new Map<string, TryProblem[]>();
  for (const problem of problems) append(byGroup, problem.group, problem);
  return ({ group }) => {
    const isShared = group !== undefined && (byGroup.get(group)?.length ?? 0) > 1;
    return isShared ? { group } : {};
  };
}

/** Equal problems have the same key, also in different phases. */
export function identityOf({ rule, object, message }: TryProblem): string {
  // The reasons of a workload name its Pods, which differ from phase to phase.
  const isOnePerObject = rule === 'workload-not-ready' || rule === 'rollout-stuck';
  return JSON.stringify(isOnePerObject ? [rule, object] : [rule, object, message]);
}

/** Merges the equal problems of an object that was created or checked repeatedly. */
export function distinct(problems: readonly TryProblem[]): TryProblem[] {
  const first = new Map<string, TryProblem>();
  for (const problem of problems) {
    const key = identityOf(problem);
    if (!first.has(key)) first.set(key, problem);
  }
  return [...first.values()];
}
