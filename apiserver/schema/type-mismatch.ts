// Describes type mismatches in JSON Schema's terms. decode-error.ts has Go's decoder messages.
import { formatBadValue, type FieldError } from '../apimachinery/validation/field-error.js';
import type { Json } from '../apimachinery/kube-object.js';
import { isQuantity } from '../apimachinery/quantity.js';
import { isRfc3339 } from '../apimachinery/time.js';
import type { LeafKind } from '../apimachinery/compiled-type.js';

export type ValueKind = LeafKind | 'array' | 'object';

interface TypeSpec {
  readonly types: readonly string[];
  readonly format?: readonly [name: string, test: (value: string | number) => boolean];
}

const text: TypeSpec = { types: ['string'] };
const time: TypeSpec = {
  types: ['string'],
  format: ['date-time', (value) => isRfc3339(String(value))],
};

const specs: Readonly<Partial<Record<ValueKind, TypeSpec>>> = {
  string: text,
  // The decoder has already checked the Base64, which may be a megabyte.
  bytes: text,
  bool: { types: ['boolean'] },
  double: { types: ['number', 'integer'] },
  int32: { types: ['integer'], format: ['int32', (value) => value === (Number(value) | 0)] },
  int64: { types: ['integer'], format: ['int64', (value) => Math.abs(Number(value)) <= 2 ** 63] },
  'int-or-string': { types: ['integer', 'string'] },
  quantity: {
    types: ['string', 'number', 'integer'],
    format: ['quantity', (value) => typeof value === 'number' || isQuantity(value)],
  },
  time,
  'micro-time': time,
  array: { types: ['array'] },
  object: { types: ['object'] },
};

/** Returns undefined if the value fits. Null counts as unset, and a bigint is always accepted. */
export function findTypeMismatch(
  value: Json,
  kind: ValueKind,
): Omit<FieldError, 'field'> | undefined {
  const spec = specs[kind];
  if (value === null || typeof value === 'bigint' || spec === undefined) return undefined;
  const message = (what: string): string =>
    `Invalid value: ${formatBadValue(value)}: must be of ${what}`;
  if (!spec.types.includes(jsonTypeName(value)))
    return { reason: 'FieldValueTypeInvalid', message: message(`type ${spec.types.join(',')}`) };
  const [name, test] = spec.format ?? [];
  if (test === undefined || typeof value === 'object' || typeof value === 'boolean' || test(value))
    return undefined;
  return { reason: 'FieldValueInvalid', message: message(`format ${name ?? ''}`) };
}

export function jsonTypeName(value: Json): string {
  if (Array.isArray(value)) return 'array';
  return typeof value === 'number' && Number.isInteger(value) ? 'integer' : typeof value;
}
