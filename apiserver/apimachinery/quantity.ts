// Quantities (`500m`, `1Gi`, `1e3`): parsed exactly as apimachinery's resource.Quantity, kept as a bigint of
// nano-units, printed in Go's canonical form. Smaller fractions than nano round up (away from zero), as in Go.
import { compareAscending } from '../../runtime/collections/compare.ts';
import type { Json } from './kube-object.ts';

export type QuantityFormat = 'BinarySI' | 'DecimalSI' | 'DecimalExponent';

export interface Quantity {
  /** Value times 10^9. */
  readonly nano: bigint;
  readonly format: QuantityFormat;
}

const wrongFormat =
  "quantities must match the regular expression '^([+-]?[0-9.]+)([eEinumkKMGTP]*[-+]?[0-9]*)$'";
const wrongSuffix = "unable to parse quantity's suffix";

const decimalSuffixes: Readonly<Record<string, number>> = {
  n: -9,
  u: -6,
  m: -3,
  '': 0,
  k: 3,
  M: 6,
  G: 9,
  T: 12,
  P: 15,
  E: 18,
};
const binarySuffixes: Readonly<Record<string, number>> = {
  Ki: 10,
  Mi: 20,
  Gi: 30,
  Ti: 40,
  Pi: 50,
  Ei: 60,
};

const nanoDigits = 9;
/** Go caps at 2^63-1 units; larger values are cut to it. */
const maxNano = (2n ** 63n - 1n) * 10n ** 9n;
const maxDigits = 1000;
const maxExponent = 400;

/** Matches most quantities (`100m`, `64Mi`, `2`). A match is both valid and canonical. */
const commonQuantity = /^[1-9]\d{0,2}(?:[mkMGT]|[KMGT]i)?$/;

/** Trims the spaces around a quantity, which objects allow and CEL expressions do not. */
export const trimQuantity = (value: Json): Json =>
  typeof value === 'string' && !commonQuantity.test(value)
    ? value.replace(/^[ \u00a0]+/, '').replace(/(?<![ \u00a0])[ \u00a0]+$/, '')
    : value;

/** Returns an error message, or undefined for a valid quantity. Numbers are parsed as strings. */
export function quantityError(value: Json): string | undefined {
  if (typeof value === 'string' && commonQuantity.test(value)) return undefined;
  const result = readQuantity(value);
  return typeof result === 'string' ? result : undefined;
}

export const zeroQuantity: Quantity = { nano: 0n, format: 'DecimalSI' };

/** Undefined when it is not a quantity. */
export function parseQuantity(value: Json | undefined): Quantity | undefined {
  if (value === undefined) return undefined;
  const result = readQuantity(value);
  return typeof result === 'string' ? undefined : result;
}

function readQuantity(value: Json): Quantity | string {
  if (typeof value === 'number' || typeof value === 'bigint') return readText(String(value));
  return typeof value === 'string' ? readText(value) : wrongFormat;
}

function readText(text: string): Quantity | string {
  const match = /^([+-]?)(\d*)(?:\.(\d*))?(.*)$/s.exec(text);
  if (text === '' || match === null) return wrongFormat;
  const [, sign = '', whole = '', fraction = '', suffix = ''] = match;
  if (whole === '' && fraction === '') return wrongFormat;
  if (whole.length + fraction.length > maxDigits) return wrongFormat;
  if (!/^[eEinumkKMGTP]*[-+]?\d*$/.test(suffix)) return wrongFormat;
  const scale = scaleOf(suffix);
  if (scale === undefined) return wrongSuffix;
  const digits = BigInt(whole + fraction);
  const nano = toNano(digits, scale, fraction.length);
  const capped = nano > maxNano ? maxNano : nano;
  return { nano: sign === '-' ? -capped : capped, format: scale.format };
}

interface Scale {
  readonly format: QuantityFormat;
  readonly base2: number;
  readonly base10: number;
}

function scaleOf(suffix: string): Scale | undefined {
  const decimal = Object.hasOwn(decimalSuffixes, suffix) ? decimalSuffixes[suffix] : undefined;
  if (decimal !== undefined) return { format: 'DecimalSI', base2: 0, base10: decimal };
  const binary = Object.hasOwn(binarySuffixes, suffix) ? binarySuffixes[suffix] : undefined;
  if (binary !== undefined) return { format: 'BinarySI', base2: binary, base10: 0 };
  const exponent = /^[eE]([+-]?\d+)$/.exec(suffix);
  if (exponent === null) return undefined;
  const power = Number(exponent[1]);
  if (Math.abs(power) > maxExponent) return undefined;
  return { format: 'DecimalExponent', base2: 0, base10: power };
}

/** digits * 2^base2 * 10^(base10 - fractionDigits) in nano-units, rounded up. */
function toNano(digits: bigint, { base2, base10 }: Scale, fractionDigits: number): bigint {
  const power = base10 - fractionDigits + nanoDigits;
  const shifted = digits << BigInt(base2);
  if (power >= 0) return shifted * 10n ** BigInt(power);
  const divisor = 10n ** BigInt(-power);
  return (shifted + divisor - 1n) / divisor;
}

export const compareQuantities = (a: Quantity, b: Quantity): -1 | 0 | 1 =>
  compareAscending(a.nano, b.nano);

export const addQuantities = (a: Quantity, b: Quantity): Quantity => ({
  nano: a.nano + b.nano,
  format: a.nano === 0n ? b.format : a.format,
});

export const subtractQuantities = (a: Quantity, b: Quantity): Quantity => ({
  nano: a.nano - b.nano,
  format: a.nano === 0n ? b.format : a.format,
});

const perUnit = 10n ** 9n;
const perThousandth = 10n ** 6n;
const kibi = 1024n * perUnit;
const ceilDivide = (value: bigint, divisor: bigint): bigint =>
  value >= 0n ? (value + divisor - 1n) / divisor : value / divisor;

/** Whole units, rounded up, as Quantity.Value(). */
export const quantityValue = (quantity: Quantity): bigint => ceilDivide(quantity.nano, perUnit);
/** Thousandths, rounded up, as Quantity.MilliValue(). */
export const quantityMilliValue = (quantity: Quantity): bigint =>
  ceilDivide(quantity.nano, perThousandth);
export const isIntegerQuantity = (quantity: Quantity): boolean => quantity.nano % perUnit === 0n;

/** Rounds to thousandths, away from zero. */
export function roundToMilli(quantity: Quantity): Quantity {
  const { nano, format } = quantity;
  const remainder = nano % perThousandth;
  if (remainder === 0n) return quantity;
  return { nano: nano - remainder + (nano < 0n ? -perThousandth : perThousandth), format };
}

const wholeBinary = /^\d{1,19}(?:[KMGTPE]i)?$/;
const decimalQuantity = /^\d{1,30}[numkMGTPE]?$/;

/**
 * Returns true if two strings differ only by a change in rounding between versions. An earlier
 * version kept fractions below a thousandth (`333300u`) and rounded `0.6Gi` to whole bytes.
 */
export function differsOnlyByRounding(a: string, b: string): boolean {
  return wasRounded(a, b) || wasRounded(b, a);
}

/** Returns true if `before` is how the earlier version stored the quantity that is now `after`. */
function wasRounded(before: string, after: string): boolean {
  if (!decimalQuantity.test(after)) return false;
  if (/^\d{1,30}[nu]$/.test(before)) {
    const [original, rounded] = [parseQuantity(before), parseQuantity(after)];
    return original !== undefined && roundToMilli(original).nano === rounded?.nano;
  }
  if (!after.endsWith('m') || !wholeBinary.test(before)) return false;
  const [whole, exact] = [parseQuantity(before), parseQuantity(after)];
  if (whole === undefined || exact === undefined || exact.nano < kibi) return false;
  return quantityValue(exact) * perUnit === whole.nano;
}

/** Canonical text: `1000m` is `1`, `0.5` is `500m`, `1024Mi` is `1Gi`. */
export function formatQuantity({ nano, format }: Quantity): string {
  if (nano === 0n) return '0';
  // Go uses the decimal format for values below 1024 and for fractional values.
  const isBinary =
    format === 'BinarySI' && (nano >= kibi || nano <= -kibi) && nano % perUnit === 0n;
  if (isBinary) return binaryText(nano / perUnit);
  return decimalText(nano, format === 'DecimalExponent');
}

function binaryText(units: bigint): string {
  const names = ['', 'Ki', 'Mi', 'Gi', 'Ti', 'Pi', 'Ei'];
  let mantissa = units;
  let step = 0;
  while (step < names.length - 1 && mantissa % 1024n === 0n) {
    mantissa /= 1024n;
    step++;
  }
  return `${mantissa}${names[step] ?? ''}`;
}

function decimalText(nano: bigint, asExponent: boolean): string {
  const names = ['n', 'u', 'm', '', 'k', 'M', 'G', 'T', 'P', 'E'];
  let mantissa = nano;
  let step = 0;
  while (step < names.length - 1 && mantissa % 1000n === 0n) {
    mantissa /= 1000n;
    step++;
  }
  if (!asExponent) return `${mantissa}${names[step] ?? ''}`;
  // Each step is a factor of 1,000, and step 3 is the whole unit.
  const exponent = (step - 3) * 3;
  return exponent === 0 ? String(mantissa) : `${mantissa}e${exponent}`;
}

/** The canonical text of a valid quantity; anything else is returned as it is. */
export function canonicalQuantity(value: Json): Json {
  if (typeof value === 'string' && commonQuantity.test(value)) return value;
  const quantity = parseQuantity(value);
  return quantity === undefined ? value : formatQuantity(quantity);
}
