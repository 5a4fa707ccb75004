// The error for a run that differs from the runs without a fault, although its fault is not the
// cause: the difference came before the fault, or did not repeat. Usually the controller writes
// something that varies, such as a duration, and the runs without a fault agreed on it by chance.
// The error therefore names the fields, and the flags that ignore them, such as `--ignore
// App/shop:status.took`.
import type { Subject } from '../model/difference.ts';
import { InconclusiveError } from '../model/errors.ts';
import { ignoreFlagFor } from '../model/rule-flags.ts';

interface Variation {
  /** Is shown if `differences` is empty. */
  readonly summary: string;
  /** A line of text for each difference. */
  readonly differences: readonly string[];
  /** The objects or fields that differ. */
  readonly subjects: readonly Subject[];
}

const maxFlags = 3;

export class VariationError extends InconclusiveError {
  /** The message with the first difference and the advice, for a line of progress. */
  readonly line: string;

  constructor(message: string, { summary, differences, subjects }: Variation) {
    const fields = subjects.filter(({ field }) => field !== undefined);
    const flags = [...new Set(fields.map(ignoreFlagFor))].slice(0, maxFlags).join(' ');
    const advice =
      fields.length > 0
        ? `If that varies by design, pass ${flags}`
        : 'If the controller pauses within a step, raise --quiet-period';
    // A report shows only the first lines of the details, so the advice is the second line.
    const [first = summary, ...others] = differences;
    super(message, [first, advice, ...others]);
    this.line = `${message}: ${first}. ${advice}`;
  }
}
