// The types of a rule and of its problems. README.md has a complete example.
import type { Assumption } from '../../live/assumptions.ts';
import type { ObjectName, Source } from '../../report.ts';
import type { Subject } from '../snapshot/subject.ts';
import type { TryFinding, TryPhase } from '../types.ts';
import type { Moment, Moments, Omission, RunContext } from './moments.ts';

export interface Rule<Facts = object> {
  /** A public name, as in `--ignore missing-secret`. */
  readonly name: string;
  /** The severity of a problem that states none. It is `error` only if the failure is certain. */
  readonly severity: TryFinding['severity'];
  /** One sentence that says what is wrong. SARIF and the reference show the three texts. */
  readonly summary: string;
  /** A typical mistake, in Markdown. */
  readonly example: string;
  readonly fix: string;
  /**
   * A check for each moment at which the rule looks at the cluster. A rule has none if a stage
   * meets its problems while it acts, and reports them with `problemOf`.
   */
  readonly checks?: { readonly [Name in Moment]?: Check<Name, Facts> };
  /** The first one that applies turns a problem into a note. */
  readonly assumptions?: readonly RuleAssumption<Facts>[];
  /** The cases that the checks cannot decide, which the report lists under "Not checked". */
  readonly blindSpots?: readonly BlindSpot[];
  /** Whether its problems usually follow from others, as an unready Pod does from a missing claim. */
  readonly isSymptom?: boolean;
  /** Whether its problems always keep a simulated Pod from starting. */
  readonly blocksPods?: boolean;
  /** Whether all its problems of one object are the same, although their messages name other Pods. */
  readonly isOnePerObject?: boolean;
}

// Safe because the engine gives a rule's assumptions only the problems of that rule.
// oxlint-disable-next-line typescript/no-explicit-any
export type AnyRule = Rule<any>;

/** A pure function. It yields each problem that it sees, even one that may be harmless. */
export type Check<Name extends Moment, Facts> = (
  input: Moments[Name],
  run: RunContext,
) => Iterable<Problem<Facts>>;

/** The object that a reference names. */
export type Target = NonNullable<TryFinding['target']>;

/** `Facts` are the further fields that the rule's assumptions read, such as `isTemporary`. */
export type Problem<Facts = object> = Facts & {
  readonly message: string;
  /** The object that has the problem. At the moment `object`, the default is the subject. */
  readonly object?: ObjectName | undefined;
  readonly target?: Target | undefined;
  /** The file and line to report. The default is the manifest of `object`. */
  readonly source?: Source | undefined;
  readonly severity?: TryFinding['severity'];
  /** A suffix of the message with the likely mistake or the fix. A note leaves it out. */
  readonly advice?: string;
  /** Joins the problems that one mistake causes, such as `Secret shop/db is missing`. */
  readonly group?: string | undefined;
  /**
   * The text of a manifest, the server or a tool that the message quotes, such as a selector or an
   * error. The engine may search it, whereas the message is only for people.
   */
  readonly evidence?: string;
  /** The field and the complaint without the value, by which --base compares. The default is the message. */
  readonly field?: string;
  /**
   * For a rule with `isOnePerObject`, what has led to the problem, in words that are the same in each
   * run. With a cause that the old version did not have, the problem is new.
   */
  readonly causes?: readonly string[];
  /** Whether the old version has it too, so that --only-new-findings accepts it. */
  readonly isInOldVersion?: boolean;
  /** True if this only reports a check that did not run, and that the caller did not request. */
  readonly isUnrequested?: boolean;
};

/** A problem, as the engine passes it on. */
export type RuleProblem = Problem<{
  readonly rule: AnyRule;
  readonly severity: TryFinding['severity'];
  readonly phase?: TryPhase | undefined;
  /** Whether a comparison with another installation has ruled out all assumptions. */
  readonly isCertain?: boolean;
  /** The file that was not checked, relative to the repository's root, by which --ignore can name it. */
  readonly changedFile?: string;
  /** Whether the rendering of a delivery has found it, and not a check of the cluster. */
  readonly isFromRendering?: boolean;
}>;

export const problemOf = <Facts>(rule: Rule<Facts>, problem: Problem<Facts>): RuleProblem => ({
  ...problem,
  rule,
  severity: problem.severity ?? rule.severity,
});

export interface RuleAssumption<Facts> extends Assumption<Problem<Facts>, AssumptionContext> {
  /** Rules may share the name of an assumption. The reference then joins their summaries. */
  readonly summary: string;
}

export interface AssumptionContext {
  readonly notRendered: readonly Omission[];
}

/** Gives a line such as `the subPathExpr mounts of Deployment web`. */
export interface BlindSpot {
  /** The start of the line. The names of the objects follow it. */
  readonly phrase: string;
  readonly appliesTo: (subject: Subject) => boolean;
}
