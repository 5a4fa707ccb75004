// Formats the two values in a message such as `spec.replicas is 1, expected 3`. Each input is JSON
// text, or undefined if the field is not set.
import { commonPrefixLength } from '../normalize/random-suffixes.ts';

type ShownValues = Readonly<{ actual: string; expected: string }>;

/**
 * Shows only whether a secret or random value is set or empty, as in
 * `data.password is different, expected a value (not shown)`.
 */
export function hideValues(actual: string | undefined, expected: string | undefined): ShownValues {
  const hidden = 'a value (not shown)';
  const show = (text: string | undefined, replacement: string): string => {
    if (text === undefined) return 'unset';
    return text === '""' || text === '{}' ? text : replacement;
  };
  return {
    actual: show(actual, expected === undefined ? hidden : 'different'),
    expected: show(expected, hidden),
  };
}

const maxValueLength = 80;
/** The number of equal characters that are shown before a difference. */
const contextLength = 20;

/** Shortens long values to the part where they start to differ. */
export function shortenValues(
  actual: string | undefined,
  expected: string | undefined,
): ShownValues {
  const equalLength = commonPrefixLength(actual ?? '', expected ?? '');
  const differsEarly = equalLength < maxValueLength - contextLength;
  const start = differsEarly ? 0 : equalLength - contextLength;
  const end = start + maxValueLength;
  const show = (text: string | undefined): string => {
    if (text === undefined) return 'unset';
    return `${start > 0 ? '…' : ''}${text.slice(start, end)}${text.length > end ? '…' : ''}`;
  };
  return { actual: show(actual), expected: show(expected) };
}
