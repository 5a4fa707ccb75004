// Validates cron schedules such as `*/15 8-18 * * mon-fri`. Error messages match robfig/cron, which
// Kubernetes uses. Each field is a comma-separated list of items of the form `first[-last][/step]`.
import { quote } from '../../../apimachinery/api-error.js';
import { parseGoDuration } from '../../../apimachinery/duration.js';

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

const descriptors = ['yearly', 'annually', 'monthly', 'weekly', 'daily', 'midnight', 'hourly'];
const everyPrefix = '@every ';

/** Returns an error message, or undefined if the schedule is valid. */
export function validateSchedule(schedule: string): string | undefined {
  if (schedule === '') return 'empty spec string';
  const [, zone = '', rest = schedule] = /^(?:CRON_)?TZ=([^ ]*) +(.*)$/s.exec(schedule) ?? [];
  if (zone !== '' && zone !== 'Local' && !isTimeZone(zone))
    return `provided bad location ${zone}: unknown time zone ${zone}`;
  if (rest.startsWith('@')) return validateDescriptor(rest);
  const values = rest.match(/\S+/g) ?? [];
  if (values.length !== fields.length)
    return `expected exactly ${fields.length} fields, found ${values.length}: [${values.join(' ')}]`;
  for (const [index, field] of fields.entries()) {
    const error = validateField(values[index] ?? '', field);
    if (error !== undefined) return error;
  }
  return undefined;
}

function validateDescriptor(text: string): string | undefined {
  if (descriptors.includes(text.slice(1))) return undefined;
  if (!text.startsWith(everyPrefix)) return `unrecognized descriptor: ${text}`;
  const error = validateDuration(text.slice(everyPrefix.length));
  return error && `failed to parse duration ${text}: time: ${error}`;
}

/**
 * Matches the valid prefix of a duration and one more number, and captures the invalid unit after
 * it.
 */
const invalidUnitPattern =
  /^[-+]?(?:(?:\d+(?:\.\d*)?|\.\d+)(?:ns|us|\u00b5s|ms|s|m|h))*(?:\d+(?:\.\d*)?|\.\d+)([^\d.]*)/;

function validateDuration(text: string): string | undefined {
  if (parseGoDuration(text) !== undefined) return undefined;
  const unit = invalidUnitPattern.exec(text)?.[1];
  if (unit === undefined) return `invalid duration ${quote(text)}`;
  return `${unit === '' ? 'missing unit' : `unknown unit ${quote(unit)}`} in duration ${quote(text)}`;
}

function validateField(text: string, field: CronField): string | undefined {
  // A field can repeat an item half a million times, so check each distinct item once.
  for (const item of new Set(text.split(','))) {
    const error = item === '' ? undefined : validateItem(item, field);
    if (error !== undefined) return error;
  }
  return undefined;
}

/** The third and fifth groups capture surplus hyphens and slashes. */
const itemPattern = /^([^-/]*)(?:-([^-/]*))?(-[^/]*)?(?:\/([^/]*))?(\/.*)?$/s;

function validateItem(item: string, field: CronField): string | undefined {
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
  return typeof stepSize === 'string' ? stepSize : validateRange(from, to, stepSize, field, item);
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

/**
 * Looks up a time zone with Intl, which ignores case. kube-apiserver looks up tzdata files, so each
 * path segment must also start with a capital letter.
 */
export function isTimeZone(name: string): boolean {
  if (!/^[A-Z][^/]*(?:\/[A-Z][^/]*)*$/.test(name)) return false;
  try {
    return new Intl.DateTimeFormat('en', { timeZone: name }).resolvedOptions().timeZone !== '';
  } catch {
    return false;
  }
}
