// The mechanism with which both checkers avoid false alarms. A check never drops a finding because
// it might be wrong. A list of named assumptions may downgrade the finding instead, and the report
// names the assumption. For example, a missing Secret is a finding, but becomes a note "assuming
// that a Job creates it" if the project has such a Job.

export interface Assumption<Finding, Context, Name = string> {
  /** A public name, with which users can accept the note. */
  readonly name: Name;
  /** When the assumption applies, in Markdown, if a generated reference lists it. */
  readonly summary?: string;
  /**
   * If the assumption downgrades the finding, returns the reason, such as `the operator of Postgres
   * shop creates it`. Otherwise it returns a falsy value, so that `condition && 'reason'` works. It
   * reads only its arguments.
   */
  readonly explain: (finding: Finding, context: Context) => string | false | undefined;
}

export interface Downgrade<Name = string> {
  readonly assumption: Name;
  /** The result of `explain`. */
  readonly reason: string;
}

/** Returns the first assumption of the list that downgrades the finding. */
export function findDowngrade<Finding, Context, Name>(
  finding: Finding,
  assumptions: readonly Assumption<Finding, Context, Name>[],
  context: Context,
): Downgrade<Name> | undefined {
  for (const { name, explain } of assumptions) {
    const reason = explain(finding, context);
    if (reason) return { assumption: name, reason };
  }
  return undefined;
}

export interface Downgraded<Finding, Name = string> extends Downgrade<Name> {
  readonly finding: Finding;
  /** A clause such as `assuming that a Job creates it`, to append to the finding's message. */
  readonly explanation: string;
}

/** Splits findings into those that stand and those that an assumption downgrades. */
export function applyAssumptions<Finding, Context, Name>(
  findings: readonly Finding[],
  assumptions: readonly Assumption<Finding, Context, Name>[],
  context: Context,
): { standing: Finding[]; downgraded: Downgraded<Finding, Name>[] } {
  const standing: Finding[] = [];
  const downgraded: Downgraded<Finding, Name>[] = [];
  for (const finding of findings) {
    const downgrade = findDowngrade(finding, assumptions, context);
    if (downgrade === undefined) standing.push(finding);
    else
      downgraded.push({ ...downgrade, finding, explanation: `assuming that ${downgrade.reason}` });
  }
  return { standing, downgraded };
}
