// Formats values for `string.format`. As in Kubernetes, numbers use the English locale (`1,234.50`
// and `1.5×10⁰³`), and values inside a list or map are written as CEL literals.
import { runtimeName } from '../checker/types.js';
import { Failure } from '../interpreter/error-value.js';
import { typeOfValue } from '../interpreter/runtime-type-check.js';
import { look } from '../interpreter/frame.js';
import { checkCharacters } from '../interpreter/limits.js';
import { shownDouble, shownValue } from '../interpreter/value-to-string.js';
import { Dictionary, Duration, List, Timestamp, type Value } from '../interpreter/values.js';

export type Shown = string | Failure;

const usualPrecision = 6;

const special = (value: number): string | undefined =>
  Number.isNaN(value) ? 'NaN' : Number.isFinite(value) ? undefined : value > 0 ? '∞' : '-∞';

export const fixedNumber = (value: number, precision = usualPrecision): string => {
  const shown = special(value);
  if (shown !== undefined) return shown;
  const [whole = '', fraction] = toFixed(value, precision).split('.');
  const grouped = whole.replace(/\B(?=(?:\d{3})+$)/g, ',');
  return fraction === undefined ? grouped : `${grouped}.${fraction}`;
};

/** Rounds half to even, as Go does. */
function toFixed(value: number, precision: number): string {
  // JavaScript's toFixed uses an exponent for these numbers. They are always integers.
  if (Math.abs(value) >= 1e21)
    return `${BigInt(value)}${precision > 0 ? `.${'0'.repeat(precision)}` : ''}`;
  const exact = value.toFixed(Math.min(100, precision + 60));
  const cut = exact.length - Math.min(100 - precision, 60);
  const isHalf = /^50*$/.test(exact.slice(cut));
  const isEven = Number(exact.slice(0, cut).replace('.', '').at(-1)) % 2 === 0;
  return isHalf && isEven ? exact.slice(0, cut).replace(/\.$/, '') : value.toFixed(precision);
}

const raised = '⁰¹²³⁴⁵⁶⁷⁸⁹';

/** Formats `%e`. Kubernetes treats the clause's precision as a field width, so this does too. */
export const scientificNumber = (value: number, width = usualPrecision): string => {
  const [digits = '', exponent = ''] = value.toExponential(usualPrecision).split('e');
  const power = exponent
    .replace('+', '')
    .replace(/^(-?)(\d)$/, '$10$2')
    .replace('-', '⁻')
    .replace(/\d/g, (digit) => raised[Number(digit)] ?? '');
  return (special(value) ?? `${digits}×10${power}`).padStart(width);
};

/** The units of traversal work charged for formatting one value. */
const effortOfShowing = 4;

const unknown = (what: string, value: Value): Failure =>
  new Failure(`no formatting function for ${what}${runtimeName(typeOfValue(value))}`);

export function shownText(value: Value): Shown {
  if (value === null) return 'null';
  if (value instanceof List || value instanceof Dictionary) return literal(value);
  return typeof value === 'number' ? shownDouble(value) : shownValue(value);
}

function literal(value: Value): Shown {
  look(effortOfShowing);
  if (value === null) return 'null';
  if (typeof value === 'string') return JSON.stringify(value);
  if (typeof value === 'number')
    return Number.isFinite(value) ? toFixed(value, usualPrecision) : `"${shownDouble(value)}"`;
  if (value instanceof Uint8Array) return `b${JSON.stringify(shownValue(value))}`;
  if (value instanceof Timestamp) return `timestamp("${shownValue(value)}")`;
  if (value instanceof Duration) return `duration("${shownValue(value)}")`;
  if (value instanceof List) return joined('[', [...value].map(literal), ']');
  if (value instanceof Dictionary) return shownMap(value);
  return shownValue(value) === '' ? unknown('', value) : shownValue(value);
}

function shownMap(map: Dictionary): Shown {
  if (map.objectType !== undefined) return unknown('', map);
  const entries: { readonly key: string; readonly shown: Shown }[] = [];
  for (const key of map.keys()) {
    if (typeof key === 'number') return unknown('map key of type ', key);
    const value = map.get(key) ?? null;
    const name = literal(key);
    const shown = value instanceof Failure ? value : literal(value);
    if (name instanceof Failure) return name;
    entries.push({ key: name, shown: shown instanceof Failure ? shown : `${name}:${shown}` });
  }
  entries.sort((first, second) => (first.key < second.key ? -1 : 1));
  return joined(
    '{',
    entries.map(({ shown }) => shown),
    '}',
  );
}

function joined(start: string, parts: readonly Shown[], end: string): Shown {
  const failed = parts.find((part) => part instanceof Failure);
  if (failed) return failed;
  const texts = parts as readonly string[]; // Safe because no element is an error.
  checkCharacters(texts.reduce((sum, text) => sum + text.length, 0));
  return `${start}${texts.join(', ')}${end}`;
}
