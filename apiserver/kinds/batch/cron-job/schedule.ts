// Parses cron schedules such as `*/15 8-18 * * mon-fri`. Error messages match robfig/cron, which
// Kubernetes uses. Each field is a comma-separated list of items of the form `first[-last][/step]`.
import { quote } from '../../../apimachinery/api-error.ts';
import { parseGoDuration, goDurationError } from '../../../apimachinery/duration.ts';

interface CronField {
  readonly min: number;
  readonly max: number;
  /** Names for the field's values, starting at `min`. */
  readonly names: readonly string[];
}

const months = ['jan', 'feb', 'mar', 'apr', 'may', 'jun', 'jul', 'aug', 'sep', 'oct', 'nov', 'dec'];
const days = ['sun', 'mon', 'tue', 'wed', 'thu', 'fri', 'sat'];

const fields: readonly CronField[] = [
  { min: 0, max: 59, names: [] },
  { min: 0, max: 23, names: [] },
  { min: 1, max: 31, names: [] },
  { min: 1, max: 12, names: months },
  { min: 0, max: 6, names: days },
];

const descriptors: ReadonlyMap<string, string> = new Map([
  ['@yearly', '0 0 1 1 *'],
  ['@annually', '0 0 1 1 *'],
  ['@monthly', '0 0 1 * *'],
  ['@weekly', '0 0 * * 0'],
  ['@daily', '0 0 * * *'],
  ['@midnight', '0 0 * * *'],
  ['@hourly', '0 * * * *'],
]);
const everyPrefix = '@every ';

export interface FieldValues {
  readonly values: ReadonlySet<number>;
  /** Whether the field has `*` or `?` without a step. This decides how the day fields combine. */
  readonly isWildcard: boolean;
}

export type Schedule = { readonly timeZone: string | undefined } & (
  | { readonly everyMs: number }
  /** Minute, hour, day of the month, month and day of the week. */
  | { readonly fields: readonly FieldValues[] }
);

/** Returns an error message, or undefined if the schedule is valid. */
export function validateSchedule(schedule: string): string | undefined {
  const parsed = parseSchedule(schedule);
  return typeof parsed === 'string' ? parsed : undefined;
}

/** Returns an error message if the schedule is invalid. */
export function parseSchedule(schedule: string): Schedule | string {
  if (schedule === '') return 'empty spec string';
  const [, zone = '', expression = schedule] = /^(?:CRON_)?TZ=([^ ]*) +(.*)$/s.exec(schedule) ?? [];
  const timeZone = zone === '' || zone === 'Local' ? undefined : zone;
  if (timeZone !== undefined && !isTimeZone(timeZone))
    return `provided bad location ${zone}: unknown time zone ${zone}`;
  if (expression.startsWith(everyPrefix)) {
    const duration = expression.slice(everyPrefix.length);
    const everyMs = parseGoDuration(duration);
    if (everyMs !== undefined) return { timeZone, everyMs };
    return `failed to parse duration ${expression}: ${goDurationError(duration)}`;
  }
  const expanded = expression.startsWith('@') ? descriptors.get(expression) : expression;
  if (expanded === undefined) return `unrecognized descriptor: ${expression}`;
  const texts = expanded.match(/\S+/g) ?? [];
  if (texts.length !== fields.length)
    return `expected exactly ${fields.length} fields, found ${texts.length}: [${texts.join(' ')}]`;
  const parsed: FieldValues[] = [];
  for (const [index, field] of fields.entries()) {
    const values = parseField(texts[index] ?? '', field);
    if (typeof values === 'string') return values;
    parsed.push(values);
  }
  return { timeZone, fields: parsed };
}

function parseField(text: string, field: CronField): FieldValues | string {
  const values = new Set<number>();
  let isWildcard = false;
  // A field can repeat an item half a million times, so parse each distinct item once.
  for (const item of new Set(text.split(','))) {
    if (item === '') continue;
    const range = parseItem(item, field);
    if (typeof range === 'string') return range;
    for (let value = range.from; value <= range.to; value += range.stepSize) values.add(value);
    isWildcard ||= range.isAll && range.stepSize === 1;
  }
  return { values, isWildcard };
}

interface Range {
  readonly from: number;
  readonly to: number;
  readonly stepSize: number;
  readonly isAll: boolean;
}

/** The third and fifth groups capture surplus hyphens and slashes. */
const itemPattern = /^([^-/]*)(?:-([^-/]*))?(-[^/]*)?(?:\/([^/]*))?(\/.*)?$/s;

function parseItem(item: string, field: CronField): Range | string {
  const [, first = '', last, moreHyphens, step, moreSlashes] = itemPattern.exec(item) ?? [];
  const isAll = first === '*' || first === '?';
  const from = isAll ? field.min : parseCronValue(first, field);
  if (typeof from === 'string') return from;
  if (!isAll && moreHyphens !== undefined) return `too many hyphens: ${item}`;
  // `5` is a single value, but `5/15` runs from 5 to the field's maximum.
  const defaultEnd = step === undefined ? from : field.max;
  const to = isAll ? field.max : last === undefined ? defaultEnd : parseCronValue(last, field);
  if (typeof to === 'string') return to;
  if (moreSlashes !== undefined) return `too many slashes: ${item}`;
  const stepSize = step === undefined ? 1 : parseCronValue(step);
  if (typeof stepSize === 'string') return stepSize;
  return validateRange(from, to, stepSize, field, item) ?? { from, to, stepSize, isAll };
}

function validateRange(
  from: number,
  to: number,
  stepSize: number,
  { min, max }: CronField,
  item: string,
): string | undefined {
  if (from < min) return `beginning of range (${from}) below minimum (${min}): ${item}`;
  if (to > max) return `end of range (${to}) above maximum (${max}): ${item}`;
  if (from > to) return `beginning of range (${from}) beyond end of range (${to}): ${item}`;
  return stepSize === 0 ? `step of range should be a positive number: ${item}` : undefined;
}

/**
 * Parses a number or a month or weekday name in a cron field.
 * @returns the number, or an error message if the input is invalid.
 */
function parseCronValue(text: string, field?: CronField): number | string {
  const parseError = (detail: string): string =>
    `failed to parse int from ${text}: strconv.Atoi: parsing ${quote(text)}: ${detail}`;
  if (!/^[-+]?\d+$/.test(text)) {
    const index = field?.names.indexOf(text.toLowerCase()) ?? -1;
    return field === undefined || index < 0 ? parseError('invalid syntax') : field.min + index;
  }
  const number = Number(text);
  if (Math.abs(number) >= 2 ** 63) return parseError('value out of range');
  return number < 0 ? `negative number (${number}) not allowed: ${text}` : number;
}

/** ICU also knows Java's abbreviations, such as PST. These are all that the IANA database has. */
const threeLetterZones = new Set('CET EET EST GMT HST MET MST PRC ROC ROK UCT UTC WET'.split(' '));

/**
 * Looks up a time zone with Intl, which ignores case. kube-apiserver looks up tzdata files, so each
 * path segment must also start with a capital letter.
 */
export function isTimeZone(name: string): boolean {
  if (!/^[A-Z][^/]*(?:\/[A-Z][^/]*)*$/.test(name)) return false;
  if (name.length === 3) return threeLetterZones.has(name);
  if (name.startsWith('SystemV/')) return false;
  try {
    const { timeZone } = new Intl.DateTimeFormat('en', { timeZone: name }).resolvedOptions();
    return timeZone === name || timeZone.toLowerCase() !== name.toLowerCase();
  } catch {
    return false;
  }
}
