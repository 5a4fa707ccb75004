// The Kubernetes CEL libraries for resource quantities and semantic versions.
import { compareAscending } from '../../../runtime/collections/compare.ts';
import {
  addQuantities,
  compareQuantities,
  isIntegerQuantity,
  parseQuantity,
  quantityError,
  quantityValue,
  subtractQuantities,
  type Quantity,
} from '../../apimachinery/quantity.ts';
import { overload, type Library, type Overload, type CelResult } from '../checker/declarations.ts';
import { abstractType } from '../checker/types.ts';
import { CelError, OpaqueValue, maxInt64, minInt64 } from '../interpreter/values.ts';

class QuantityValue extends OpaqueValue {
  readonly type = abstractType('kubernetes.Quantity');
  readonly quantity: Quantity;
  constructor(quantity: Quantity) {
    super();
    this.quantity = quantity;
  }

  equals(other: OpaqueValue): boolean {
    return other instanceof QuantityValue && compareQuantities(this.quantity, other.quantity) === 0;
  }
}

function parseQuantityValue(text: string): CelResult {
  const quantity = parseQuantity(text);
  return quantity === undefined
    ? new CelError(quantityError(text) ?? 'no quantity')
    : new QuantityValue(quantity);
}

const checkedInt64 = (value: bigint): CelResult =>
  value > maxInt64 || value < minInt64 ? new CelError('cannot convert value to integer') : value;

const asInteger = ({ quantity }: QuantityValue): CelResult =>
  isIntegerQuantity(quantity)
    ? checkedInt64(quantityValue(quantity))
    : new CelError('cannot convert value to integer');

type Combine = (first: Quantity, second: Quantity) => Quantity;

/** Declares an arithmetic method that takes another quantity or an integer. */
const arithmeticOverloads = (id: string, combine: Combine): readonly Overload[] => [
  overload(
    `quantity_${id}`,
    'kubernetes.Quantity.(kubernetes.Quantity) -> kubernetes.Quantity',
    (first: QuantityValue, second: QuantityValue) =>
      new QuantityValue(combine(first.quantity, second.quantity)),
  ),
  overload(
    `quantity_${id}_int`,
    'kubernetes.Quantity.(int) -> kubernetes.Quantity',
    (first: QuantityValue, second: bigint) =>
      new QuantityValue(combine(first.quantity, { nano: second * 10n ** 9n, format: 'DecimalSI' })),
  ),
];

/** Declares `isGreaterThan`, `isLessThan` and `compareTo` for a comparable type. */
const comparisonMethods = <T>(
  type: string,
  id: string,
  compare: (first: T, second: T) => number,
): Library => ({
  isGreaterThan: [
    overload(
      `${id}_is_greater_than`,
      `${type}.(${type}) -> bool`,
      (first: T, second: T) => compare(first, second) > 0,
    ),
  ],
  isLessThan: [
    overload(
      `${id}_is_less_than`,
      `${type}.(${type}) -> bool`,
      (first: T, second: T) => compare(first, second) < 0,
    ),
  ],
  compareTo: [
    overload(`${id}_compare_to`, `${type}.(${type}) -> int`, (first: T, second: T) =>
      BigInt(compare(first, second)),
    ),
  ],
});

const sign = ({ quantity: { nano } }: QuantityValue): bigint => BigInt(Math.sign(Number(nano)));

export const quantityLibrary: Library = {
  quantity: [overload('string_to_quantity', '(string) -> kubernetes.Quantity', parseQuantityValue)],
  isQuantity: [
    overload(
      'is_quantity_string',
      '(string) -> bool',
      (text: string) => parseQuantity(text) !== undefined,
    ),
  ],
  // Kubernetes documents a method, but kube-apiserver 1.30 to 1.34 declare a global function.
  sign: [
    overload('quantity_sign', 'kubernetes.Quantity.() -> int', sign),
    overload('sign_quantity', '(kubernetes.Quantity) -> int', sign),
  ],
  isInteger: [
    overload(
      'quantity_is_integer',
      'kubernetes.Quantity.() -> bool',
      (self: QuantityValue) => typeof asInteger(self) === 'bigint',
    ),
  ],
  asInteger: [overload('quantity_as_integer', 'kubernetes.Quantity.() -> int', asInteger)],
  asApproximateFloat: [
    overload(
      'quantity_get_float',
      'kubernetes.Quantity.() -> double',
      ({ quantity }: QuantityValue) => Number(quantity.nano) / 1e9,
    ),
  ],
  add: arithmeticOverloads('add', addQuantities),
  sub: arithmeticOverloads('sub', subtractQuantities),
  ...comparisonMethods<QuantityValue>('kubernetes.Quantity', 'quantity', (first, second) =>
    compareQuantities(first.quantity, second.quantity),
  ),
};

interface SemverComponents {
  readonly numbers: readonly bigint[];
  readonly preRelease: readonly string[];
}

class SemverValue extends OpaqueValue {
  readonly type = abstractType('kubernetes.Semver');
  readonly parts: SemverComponents;
  constructor(parts: SemverComponents) {
    super();
    this.parts = parts;
  }

  equals(other: OpaqueValue): boolean {
    return other instanceof SemverValue && compareVersions(this, other) === 0;
  }
}

const number = String.raw`(0|[1-9]\d*)`;
const preReleaseId = String.raw`(?:0|[1-9]\d*|\d*[a-zA-Z-][\da-zA-Z-]*)`;
const suffix = String.raw`(?:-(${preReleaseId}(?:\.${preReleaseId})*))?(?:\+[\da-zA-Z-]+(?:\.[\da-zA-Z-]+)*)?`;
const strictPattern = new RegExp(String.raw`^${number}\.${number}\.${number}${suffix}$`);
/**
 * The syntax accepted with normalization: `v1.02` is 1.2.0. A pre-release or build suffix requires
 * all three numbers.
 */
const loosePattern = new RegExp(String.raw`^v?(\d+)(?:\.(\d+)(?:\.(\d+)${suffix})?)?$`);

function parseSemver(text: string, isLoose = false): CelResult {
  const [, major, minor = '0', patch = '0', preRelease] =
    (isLoose ? loosePattern : strictPattern).exec(text) ?? [];
  if (major === undefined) return new CelError('No Major.Minor.Patch elements found');
  const ids = preRelease === undefined ? [] : preRelease.split('.');
  const tooLarge = [major, minor, patch, ...ids].find(isTooLarge);
  if (tooLarge !== undefined)
    return new CelError(`strconv.ParseUint: parsing "${tooLarge}": value out of range`);
  return new SemverValue({
    numbers: [BigInt(major), BigInt(minor), BigInt(patch)],
    preRelease: ids,
  });
}

/**
 * Returns true for a numeric identifier above uint64. Checks the length first, because the string
 * may have a million digits.
 */
function isTooLarge(id: string): boolean {
  const digits = /^\d+$/.test(id) ? id.replace(/^0+/, '') : '';
  return digits.length > 20 || (digits.length === 20 && BigInt(digits) >= 2n ** 64n);
}

function compareVersions({ parts: first }: SemverValue, { parts: second }: SemverValue): number {
  for (const [index, number] of first.numbers.entries()) {
    const order = compareAscending(number, second.numbers[index] ?? 0n);
    if (order !== 0) return order;
  }
  // A release sorts after all of its pre-releases.
  if (first.preRelease.length === 0 || second.preRelease.length === 0)
    return Math.sign(second.preRelease.length - first.preRelease.length);
  for (const [index, name] of first.preRelease.entries()) {
    const other = second.preRelease[index];
    if (other === undefined) return 1;
    const [isNumber, isOtherNumber] = [name, other].map((id) => /^\d+$/.test(id));
    if (isNumber !== isOtherNumber) return isNumber ? -1 : 1;
    const order = isNumber
      ? compareAscending(BigInt(name), BigInt(other))
      : compareAscending(name, other);
    if (order !== 0) return order;
  }
  return first.preRelease.length < second.preRelease.length ? -1 : 0;
}

const isVersion = (text: string, isLoose = false): boolean =>
  !(parseSemver(text, isLoose) instanceof CelError);

const componentGetter = (id: string, index: number) => [
  overload(
    id,
    'kubernetes.Semver.() -> int',
    ({ parts }: SemverValue) => parts.numbers[index] ?? 0n,
  ),
];

export const semverLibrary: Library = {
  semver: [
    overload('string_to_semver', '(string) -> kubernetes.Semver', (text: string) =>
      parseSemver(text),
    ),
    overload('string_bool_to_semver', '(string, bool) -> kubernetes.Semver', parseSemver),
  ],
  isSemver: [
    overload('is_semver_string', '(string) -> bool', (text: string) => isVersion(text)),
    overload('is_semver_string_bool', '(string, bool) -> bool', isVersion),
  ],
  major: componentGetter('semver_major', 0),
  minor: componentGetter('semver_minor', 1),
  patch: componentGetter('semver_patch', 2),
  ...comparisonMethods<SemverValue>('kubernetes.Semver', 'semver', compareVersions),
};
