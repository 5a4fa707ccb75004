// Formats values for `string.format`. As in Kubernetes, numbers use the English locale (`1,234.50`
// and `1.5×10⁰³`), and values inside a list or map are written as CEL literals.
import { runtimeTypeName } from '../checker/types.ts';
import {
  CelError,
  CelMap,
  Duration,
  CelList,
  Timestamp,
  type CelValue,
} from '../interpreter/values.ts';
import { typeOfValue } from '../interpreter/runtime-type-check.ts';
import { chargeTraversal } from '../interpreter/frame.ts';
import { checkStringLength } from '../interpreter/limits.ts';
import { doubleToString, valueToString } from '../interpreter/value-to-string.ts';

export type FormatResult = string | CelError;

const defaultPrecision = 6;

const formatNonFinite = (value: number): string | undefined =>
  Number.isNaN(value) ? 'NaN' : Number.isFinite(value) ? undefined : value > 0 ? '∞' : '-∞';

export const formatFixed = (value: number, precision = defaultPrecision): string => {
  const formatted = formatNonFinite(value);
  if (formatted !== undefined) return formatted;
  const [whole = '', fraction] = toFixed(value, precision).split('.');
  const grouped = whole.replace(/\B(?=(?:\d{3})+$)/g, ',');
  return fraction === undefined ? grouped : `${grouped}.${fraction}`;
};

/** Rounds half to even, as Go does. */
function toFixed(value: number, precision: number): string {
  // JavaScript's toFixed uses an exponent for these numbers. They are always integers.
  if (Math.abs(value) >= 1e21)
    return `${BigInt(value)}${precision > 0 ? `.${'0'.repeat(precision)}` : ''}`;
  // JavaScript rounds ties up. Sixty more digits show whether the value is exactly a tie.
  const exact = value.toFixed(Math.min(100, precision + 60));
  const cut = exact.length - Math.min(100 - precision, 60);
  const isHalf = /^50*$/.test(exact.slice(cut));
  const isEven = Number(exact.slice(0, cut).replace('.', '').at(-1)) % 2 === 0;
  return isHalf && isEven ? exact.slice(0, cut).replace(/\.$/, '') : value.toFixed(precision);
}

const superscriptDigits = '⁰¹²³⁴⁵⁶⁷⁸⁹';

/** Formats `%e`. Kubernetes treats the clause's precision as a field width, so this does too. */
export const formatScientific = (value: number, width = defaultPrecision): string => {
  const [digits = '', exponent = ''] = value.toExponential(defaultPrecision).split('e');
  const power = exponent
    .replace('+', '')
    .replace(/^(-?)(\d)$/, '$10$2')
    .replace('-', '⁻')
    .replace(/\d/g, (digit) => superscriptDigits[Number(digit)] ?? '');
  return (formatNonFinite(value) ?? `${digits}×10${power}`).padStart(width);
};

/** The units of traversal work charged for formatting one value. */
const workUnitsPerValue = 4;

const noFormatterError = (prefix: string, value: CelValue): CelError =>
  new CelError(`no formatting function for ${prefix}${runtimeTypeName(typeOfValue(value))}`);

export function formatAsString(value: CelValue): FormatResult {
  if (value === null) return 'null';
  if (value instanceof CelList || value instanceof CelMap) return formatLiteral(value);
  return typeof value === 'number' ? doubleToString(value) : valueToString(value);
}

function formatLiteral(value: CelValue): FormatResult {
  chargeTraversal(workUnitsPerValue);
  if (value === null) return 'null';
  if (typeof value === 'string') return JSON.stringify(value);
  if (typeof value === 'number')
    return Number.isFinite(value) ? toFixed(value, defaultPrecision) : `"${doubleToString(value)}"`;
  if (value instanceof Uint8Array) return `b${JSON.stringify(valueToString(value))}`;
  if (value instanceof Timestamp) return `timestamp("${valueToString(value)}")`;
  if (value instanceof Duration) return `duration("${valueToString(value)}")`;
  if (value instanceof CelList) return joinFormatted('[', [...value].map(formatLiteral), ']');
  if (value instanceof CelMap) return formatMap(value);
  return valueToString(value) === '' ? noFormatterError('', value) : valueToString(value);
}

function formatMap(map: CelMap): FormatResult {
  if (map.objectType !== undefined) return noFormatterError('', map);
  const entries: { readonly key: string; readonly formatted: FormatResult }[] = [];
  for (const key of map.keys()) {
    if (typeof key === 'number') return noFormatterError('map key of type ', key);
    const value = map.get(key) ?? null;
    const name = formatLiteral(key);
    const formatted = value instanceof CelError ? value : formatLiteral(value);
    if (name instanceof CelError) return name;
    entries.push({
      key: name,
      formatted: formatted instanceof CelError ? formatted : `${name}:${formatted}`,
    });
  }
  entries.sort((first, second) => (first.key < second.key ? -1 : 1));
  return joinFormatted(
    '{',
    entries.map(({ formatted }) => formatted),
    '}',
  );
}

function joinFormatted(start: string, parts: readonly FormatResult[], end: string): FormatResult {
  const failed = parts.find((part) => part instanceof CelError);
  if (failed) return failed;
  const strings = parts as readonly string[]; // Safe because no element is an error.
  checkStringLength(strings.reduce((sum, text) => sum + text.length, 0));
  return `${start}${strings.join(', ')}${end}`;
}
