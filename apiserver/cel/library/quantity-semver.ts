// The Kubernetes CEL libraries for resource quantities and semantic versions.
import {
  addQuantities,
  compareQuantities,
  isIntegerQuantity,
  parseQuantity,
  quantityError,
  quantityValue,
  subtractQuantities,
  type Quantity,
} from '../../apimachinery/quantity.js';
import { overload, type Library, type Overload, type Result } from '../checker/declarations.js';
import { abstract } from '../checker/types.js';
import { Failure } from '../interpreter/error-value.js';
import { intMax, intMin } from '../interpreter/numbers.js';
import { Foreign } from '../interpreter/values.js';

class Amount extends Foreign {
  readonly type = abstract('kubernetes.Quantity');
  readonly quantity: Quantity;
  constructor(quantity: Quantity) {
    super();
    this.quantity = quantity;
  }

  equals(other: Foreign): boolean {
    return other instanceof Amount && compareQuantities(this.quantity, other.quantity) === 0;
  }
}

function amount(text: string): Result {
  const quantity = parseQuantity(text);
  return quantity === undefined
    ? new Failure(quantityError(text) ?? 'no quantity')
    : new Amount(quantity);
}

const wholeNumber = (value: bigint): Result =>
  value > intMax || value < intMin ? new Failure('cannot convert value to integer') : value;

const asInteger = ({ quantity }: Amount): Result =>
  isIntegerQuantity(quantity)
    ? wholeNumber(quantityValue(quantity))
    : new Failure('cannot convert value to integer');

type Combine = (first: Quantity, second: Quantity) => Quantity;

/** Declares an arithmetic method that takes another quantity or an integer. */
const combining = (id: string, combine: Combine): readonly Overload[] => [
  overload(
    `quantity_${id}`,
    'kubernetes.Quantity.(kubernetes.Quantity) -> kubernetes.Quantity',
    (first: Amount, second: Amount) => new Amount(combine(first.quantity, second.quantity)),
  ),
  overload(
    `quantity_${id}_int`,
    'kubernetes.Quantity.(int) -> kubernetes.Quantity',
    (first: Amount, second: bigint) =>
      new Amount(combine(first.quantity, { nano: second * 10n ** 9n, format: 'DecimalSI' })),
  ),
];

/** Declares `isGreaterThan`, `isLessThan` and `compareTo` for a comparable type. */
const comparing = <T>(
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

export const quantities: Library = {
  quantity: [overload('string_to_quantity', '(string) -> kubernetes.Quantity', amount)],
  isQuantity: [
    overload(
      'is_quantity_string',
      '(string) -> bool',
      (text: string) => parseQuantity(text) !== undefined,
    ),
  ],
  sign: [
    overload('quantity_sign', 'kubernetes.Quantity.() -> int', ({ quantity: { nano } }: Amount) =>
      nano > 0n ? 1n : nano < 0n ? -1n : 0n,
    ),
  ],
  isInteger: [
    overload(
      'quantity_is_integer',
      'kubernetes.Quantity.() -> bool',
      (self: Amount) => typeof asInteger(self) === 'bigint',
    ),
  ],
  asInteger: [overload('quantity_as_integer', 'kubernetes.Quantity.() -> int', asInteger)],
  asApproximateFloat: [
    overload(
      'quantity_get_float',
      'kubernetes.Quantity.() -> double',
      ({ quantity }: Amount) => Number(quantity.nano) / 1e9,
    ),
  ],
  add: combining('add', addQuantities),
  sub: combining('sub', subtractQuantities),
  ...comparing<Amount>('kubernetes.Quantity', 'quantity', (first, second) =>
    compareQuantities(first.quantity, second.quantity),
  ),
};

interface Parts {
  readonly numbers: readonly bigint[];
  readonly pre: readonly string[];
}

class Version extends Foreign {
  readonly type = abstract('kubernetes.Semver');
  readonly parts: Parts;
  constructor(parts: Parts) {
    super();
    this.parts = parts;
  }

  equals(other: Foreign): boolean {
    return other instanceof Version && compareVersions(this, other) === 0;
  }
}

const number = String.raw`(0|[1-9]\d*)`;
const preparing = String.raw`(?:0|[1-9]\d*|\d*[a-zA-Z-][\da-zA-Z-]*)`;
const afterNumbers = String.raw`(?:-(${preparing}(?:\.${preparing})*))?(?:\+[\da-zA-Z-]+(?:\.[\da-zA-Z-]+)*)?`;
const exactShape = new RegExp(String.raw`^${number}\.${number}\.${number}${afterNumbers}$`);
/**
 * The syntax accepted with normalization: `v1.02` is 1.2.0. A pre-release or build suffix requires
 * all three numbers.
 */
const looseShape = new RegExp(String.raw`^v?(\d+)(?:\.(\d+)(?:\.(\d+)${afterNumbers})?)?$`);

function readVersion(text: string, isLoose = false): Result {
  const [, major, minor = '0', patch = '0', pre] =
    (isLoose ? looseShape : exactShape).exec(text) ?? [];
  if (major === undefined) return new Failure('No Major.Minor.Patch elements found');
  const ids = pre === undefined ? [] : pre.split('.');
  const tooLarge = [major, minor, patch, ...ids].find(isTooLarge);
  if (tooLarge !== undefined)
    return new Failure(`strconv.ParseUint: parsing "${tooLarge}": value out of range`);
  return new Version({ numbers: [BigInt(major), BigInt(minor), BigInt(patch)], pre: ids });
}

/**
 * Returns true for a numeric identifier above uint64. Checks the length first, because the string
 * may have a million digits.
 */
function isTooLarge(id: string): boolean {
  const digits = /^\d+$/.test(id) ? id.replace(/^0+/, '') : '';
  return digits.length > 20 || (digits.length === 20 && BigInt(digits) >= 2n ** 64n);
}

const order = <T extends bigint | string>(first: T, second: T): number =>
  first < second ? -1 : first > second ? 1 : 0;

function compareVersions({ parts: first }: Version, { parts: second }: Version): number {
  for (const [index, number] of first.numbers.entries()) {
    const found = order(number, second.numbers[index] ?? 0n);
    if (found !== 0) return found;
  }
  // A release sorts after all of its pre-releases.
  if (first.pre.length === 0 || second.pre.length === 0)
    return Math.sign(second.pre.length - first.pre.length);
  for (const [index, name] of first.pre.entries()) {
    const other = second.pre[index];
    if (other === undefined) return 1;
    const [isNumber, isOtherNumber] = [name, other].map((each) => /^\d+$/.test(each));
    if (isNumber !== isOtherNumber) return isNumber ? -1 : 1;
    const found = isNumber ? order(BigInt(name), BigInt(other)) : order(name, other);
    if (found !== 0) return found;
  }
  return first.pre.length < second.pre.length ? -1 : 0;
}

const isVersion = (text: string, isLoose = false): boolean =>
  !(readVersion(text, isLoose) instanceof Failure);

const numberOf = (id: string, index: number) => [
  overload(id, 'kubernetes.Semver.() -> int', ({ parts }: Version) => parts.numbers[index] ?? 0n),
];

export const versions: Library = {
  semver: [
    overload('string_to_semver', '(string) -> kubernetes.Semver', (text: string) =>
      readVersion(text),
    ),
    overload('string_bool_to_semver', '(string, bool) -> kubernetes.Semver', readVersion),
  ],
  isSemver: [
    overload('is_semver_string', '(string) -> bool', (text: string) => isVersion(text)),
    overload('is_semver_string_bool', '(string, bool) -> bool', isVersion),
  ],
  major: numberOf('semver_major', 0),
  minor: numberOf('semver_minor', 1),
  patch: numberOf('semver_patch', 2),
  ...comparing<Version>('kubernetes.Semver', 'semver', compareVersions),
};
