// The mechanism with which both checkers avoid false alarms. A check never drops a finding because
// it might be wrong. A table of named assumptions may turn the finding into a note instead, which
// the report prints. For example, a missing Secret is a finding, but becomes a note "assuming that
// a Job creates it" if the project has such a Job.

export interface Assumption<Finding, Context, Name = string> {
  /** A public name, which the manual explains. */
  readonly name: Name;
  /**
   * If the assumption excuses the finding, returns the words that follow "assuming that", such as
   * `the operator of Postgres shop creates it`. It reads only its arguments.
   */
  readonly explain: (finding: Finding, context: Context) => string | undefined;
}

export interface Excused<Finding, Name = string> {
  readonly finding: Finding;
  readonly assumption: Name;
  /** A clause such as `assuming that a Job creates it`, to append to the finding's message. */
  readonly explanation: string;
}

/**
 * Splits findings into those that stand and those that an assumption excuses. If several assumptions
 * excuse a finding, the first in the list is named.
 */
export function applyAssumptions<Finding, Context, Name>(
  findings: readonly Finding[],
  assumptions: readonly Assumption<Finding, Context, Name>[],
  context: Context,
): { standing: Finding[]; excused: Excused<Finding, Name>[] } {
  const excuse = (finding: Finding): Excused<Finding, Name> | undefined => {
    for (const { name, explain } of assumptions) {
      const reason = explain(finding, context);
      if (reason !== undefined)
        return { finding, assumption: name, explanation: `assuming that ${reason}` };
    }
    return undefined;
  };
  const standing: Finding[] = [];
  const excused: Excused<Finding, Name>[] = [];
  for (const finding of findings) {
    const result = excuse(finding);
    if (result === undefined) standing.push(finding);
    else excused.push(result);
  }
  return { standing, excused };
}
