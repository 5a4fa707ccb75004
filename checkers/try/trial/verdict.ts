// Decides whether a run passes. Each problem becomes a note if an assumption downgrades it, and
// otherwise a finding. Findings and notes that --ignore or an annotation accepts stay in the
// report, but do not fail the run.
import { findDowngrade, type Downgrade } from '../../live/assumptions.ts';
import { causesFailure, type FailOptions, type Severity, type Source } from '../../report.ts';
import type { RuleName } from '../rule-names.ts';
import type { Omission } from '../rules/moments.ts';
import type { RuleProblem } from '../rules/rule.ts';
import { unknownValueIsValid } from '../rules/shared/hidden-values.ts';
import {
  mayStayUnused,
  type Candidate,
  type IgnorePattern,
} from '../rules/shared/ignore-pattern.ts';
import type { TryFinding, TryNote } from '../types.ts';

export interface VerdictOptions extends FailOptions {
  readonly notRendered?: readonly Omission[];
  readonly onlyNewFindings?: boolean | undefined;
  readonly base?: string | undefined;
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
type CommonFields = Pick<
  TryFinding,
  'ignored' | 'ignoredByAnnotation' | 'inOldVersion' | 'group' | 'source'
>;

/** Unlike in the other checkers, a warning means that the project is almost certainly broken. */
export const failsRun = (
  { severity, unrequested }: { readonly severity: Severity; readonly unrequested?: true },
  { failOnWarning = unrequested !== true, failOnNote }: FailOptions,
): boolean => causesFailure(severity, { failOnWarning, failOnNote });

export function judge(problems: readonly RuleProblem[], options: VerdictOptions): TryVerdict {
  const sharedGroups = findSharedGroups(distinct(problems));
  const { standing, downgraded } = separateDowngraded(problems, options);
  const findings = standing.map((problem) => toFinding(problem, sharedGroups, options));
  const notes = downgraded.map((problem) => toNote(problem, sharedGroups, options));
  const hasFailingFinding = findings.some((it) => !it.ignored && failsRun(it, options));
  const hasFailingNote = causesFailure('note', options) && notes.some(({ ignored }) => !ignored);

  const candidates = [...standing, ...downgraded];
  const unusedPatterns = options.patterns.filter(
    (pattern) =>
      !mayStayUnused(pattern, options.base) &&
      !candidates.some((candidate) => pattern.matches(candidate, options.aliasesOf)),
  );
  return { ok: !hasFailingFinding && !hasFailingNote, findings, notes, unusedPatterns };
}

type DowngradedProblem = RuleProblem & Downgrade;

/** Merges equal problems, and applies to each the assumptions of its rule. */
export function separateDowngraded(
  problems: readonly RuleProblem[],
  { notRendered = [] }: Pick<VerdictOptions, 'notRendered'> = {},
): { standing: RuleProblem[]; downgraded: DowngradedProblem[] } {
  const standing: RuleProblem[] = [];
  const downgraded: DowngradedProblem[] = [];
  for (const problem of distinct(problems)) {
    const assumptions = [
      ...(problem.isCertain === true ? [] : (problem.rule.assumptions ?? [])),
      unknownValueIsValid,
    ];
    const downgrade = findDowngrade(problem, assumptions, { notRendered });
    if (downgrade === undefined) standing.push(problem);
    else downgraded.push({ ...problem, ...downgrade });
  }
  return { standing, downgraded };
}

function toFinding(
  problem: RuleProblem,
  sharedGroups: ReadonlySet<string>,
  options: VerdictOptions,
): TryFinding {
  const { rule, severity, phase, object, target, message, advice = '' } = problem;
  return {
    // Safe because `RuleName` is generated from the rules.
    rule: rule.name as RuleName,
    severity,
    phase,
    object,
    target,
    message: `${message}${advice}`,
    ...(severity === 'warning' && problem.isUnrequested === true && { unrequested: true }),
    ...commonFieldsOf(problem, sharedGroups, options),
  };
}

function toNote(
  problem: DowngradedProblem,
  sharedGroups: ReadonlySet<string>,
  options: VerdictOptions,
): TryNote {
  const { assumption, reason, object, message } = problem;
  return {
    assumption,
    object,
    // An assumption says that there is no mistake, so advice would contradict it.
    message: `${message}; assuming that ${reason}`,
    // A note that cannot fail the run need not be accepted, unless the report is only about a change.
    ...commonFieldsOf(
      causesFailure('note', options) || options.base !== undefined
        ? problem
        : { ...problem, isInOldVersion: false },
      sharedGroups,
      options,
    ),
  };
}

function commonFieldsOf(
  problem: RuleProblem & Candidate,
  sharedGroups: ReadonlySet<string>,
  { patterns, aliasesOf, sourceOf, isIgnoredByAnnotation, onlyNewFindings }: VerdictOptions,
): CommonFields {
  const ignoredByAnnotation = isIgnoredByAnnotation?.(problem) === true;
  const { group } = problem;
  const isGroupShared = group !== undefined && sharedGroups.has(group);
  const source = problem.source ?? sourceOf?.(problem);
  const isAccepted = ignoredByAnnotation || patterns.some((it) => it.matches(problem, aliasesOf));
  const inOldVersion = !isAccepted && onlyNewFindings === true && problem.isInOldVersion === true;
  return {
    ignored: isAccepted || inOldVersion,
    ...(inOldVersion && { inOldVersion }),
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

/**
 * Equal problems have the same key, also in different phases. Two problems are equal if the report
 * would print the same line for both, so the wording of a message does not matter.
 */
export const identityOf = ({ rule, object, message }: RuleProblem): string =>
  JSON.stringify([rule.name, object, rule.isOnePerObject === true ? '' : message]);

/** Marks the problems that the old version has too. */
export function compareWithOldVersion(
  problems: readonly RuleProblem[],
  oldProblems: readonly RuleProblem[],
): RuleProblem[] {
  const known = new Map(distinct(oldProblems).map((it) => [identityOf(it), it.causes ?? []]));
  return problems.map((problem) => {
    const oldCauses = known.get(identityOf(problem));
    if (oldCauses === undefined) return problem;
    const { causes = [] } = problem;
    return { ...problem, isInOldVersion: causes.every((it) => oldCauses.includes(it)) };
  });
}

/** Merges the equal problems of an object that was created or checked repeatedly. */
export function distinct(problems: readonly RuleProblem[]): RuleProblem[] {
  const first = new Map<string, RuleProblem>();
  for (const problem of problems) {
    const key = identityOf(problem);
    const earlier = first.get(key);
    // The old version's problem must not hide that it has got another cause.
    const hasNewCause =
      problem.causes !== undefined &&
      problem.isInOldVersion === false &&
      earlier?.isInOldVersion === true;
    if (earlier === undefined || hasNewCause) first.set(key, problem);
  }
  return [...first.values()];
}
