// Reproduces the errors of Go's JSON decoder, with its precedence: a failing UnmarshalJSON
// (quantities, times) aborts decoding, and otherwise the first type mismatch is reported.
import type { WholeFloat } from '../apimachinery/json/json.ts';
import {
  isJsonObject,
  type Json,
  type JsonObject,
  isJsonNumber,
  jsonKind,
} from '../apimachinery/kube-object.ts';
import { quantityError, trimQuantity } from '../apimachinery/quantity.ts';
import { timeError } from '../apimachinery/time.ts';
import type { LeafKind, MapType, Type } from '../apimachinery/compiled-type.ts';
import { defaultRelease, type Release } from '../releases/release.ts';
import { withEmbeddedStructs } from './go-types.ts';

/** The decoder of Kubernetes 1.35 and later puts the embedded structs into a field's path. */
const goFieldName = (struct: string, field: string, release: Release): string =>
  release.hasRule(35) ? withEmbeddedStructs(struct, field) : field;

/** Returns the error message, or undefined if the value fits the type. */
export function findDecodeError(
  value: Json,
  type: Type,
  release: Release = defaultRelease,
): string | undefined {
  const walk = new DecodeWalk(release);
  walk.check(value, type);
  return walk.fatalError ?? walk.firstError;
}

/** Like `findDecodeError`, but checks only one field of the object. */
export function findFieldDecodeError(
  object: JsonObject,
  name: string,
  { goType, map }: Type,
): string | undefined {
  const field = map?.fields.get(name);
  if (field === undefined) return undefined;
  const walk = new DecodeWalk(defaultRelease);
  walk.checkField(object[name], name, field.type, goType);
  return walk.fatalError ?? walk.firstError;
}

/** Go's decoder rejects `45.0` in an integer field. Returns its message, or undefined. */
export function findWholeFloatError(
  { path, literal }: WholeFloat,
  root: Type,
  release: Release,
): string | undefined {
  let type: Type | undefined = root;
  let struct = '';
  const fields: string[] = [];
  for (const step of path) {
    const parent: Type = type.objectsAs ?? type;
    if (parent.leaf !== undefined) return undefined;
    if (typeof step === 'number') type = parent.list?.item;
    else if (parent.map?.isStruct === true) {
      struct = parent.goType.slice(parent.goType.lastIndexOf('.') + 1);
      fields.push(goFieldName(parent.goType, step, release));
      type = parent.map.fields.get(step)?.type;
    } else type = parent.map?.valueType;
    if (type === undefined) return undefined;
  }
  const goType = type.leaf === 'int-or-string' ? 'int32' : type.leaf;
  if (goType !== 'int32' && goType !== 'int64') return undefined;
  return `json: cannot unmarshal number ${literal} into Go struct field ${struct}.${fields.join('.')} of type ${goType}`;
}

const minInt32 = -(2 ** 31);
const maxInt32 = 2 ** 31 - 1;
const minInt64 = -(2n ** 63n);
const maxInt64 = 2n ** 63n - 1n;

interface TypeMismatch {
  /** The value as Go describes it, such as `number 1.5`. */
  readonly description: string;
  readonly goType: string;
}

class DecodeWalk {
  /** The error of an UnmarshalJSON method, which ends decoding. */
  fatalError: string | undefined;
  /** The first error after which Go continues to decode. */
  firstError: string | undefined;
  mismatch: TypeMismatch | undefined;
  readonly #path: string[] = [];
  /** The Go name of the struct being decoded, such as `v1.PodSpec`. */
  #struct = '';
  readonly #release: Release;

  constructor(release: Release) {
    this.#release = release;
  }

  check(value: Json | undefined, type: Type): void {
    if (value === null || value === undefined || this.fatalError !== undefined) return;
    const { goType, leaf, list, map, objectsAs } = type;
    if (objectsAs !== undefined) this.#checkUnion(value, objectsAs, goType);
    else if (leaf !== undefined) this.#checkLeaf(value, leaf, goType);
    else if (map !== undefined) {
      if (!isJsonObject(value)) this.#recordMismatch(jsonKind(value), goType);
      else if (map.isStruct) this.#checkFields(value, map, goType);
      else if (map.valueType !== undefined)
        for (const key of Object.keys(value)) this.check(value[key], map.valueType);
    } else if (list !== undefined) {
      if (Array.isArray(value)) for (const item of value) this.check(item, list.item);
      else this.#recordMismatch(jsonKind(value), goType);
    }
  }

  /** Decodes a union type. Go uses a nested decoder for it, so errors omit the inner path. */
  #checkUnion(value: Json, type: Type, goType: string): void {
    if (isJsonObject(value)) {
      const inner = new DecodeWalk(this.#release);
      inner.check(value, type);
      this.fatalError = inner.fatalError;
      if (inner.mismatch !== undefined)
        this.#recordMismatch(inner.mismatch.description, inner.mismatch.goType);
    } else if (goType.endsWith('OrBool') && typeof value !== 'boolean')
      this.fatalError = 'boolean or JSON schema expected';
  }

  #checkFields(value: JsonObject, map: MapType, goType: string): void {
    const outer = this.#struct;
    for (const key of Object.keys(value)) {
      const field = map.fields.get(key);
      if (field !== undefined) this.checkField(value[key], key, field.type, goType);
    }
    this.#struct = outer;
  }

  checkField(value: Json | undefined, name: string, type: Type, struct: string): void {
    this.#struct = struct;
    this.#path.push(goFieldName(struct, name, this.#release));
    this.check(value, type);
    this.#path.pop();
  }

  #checkLeaf(value: Json, kind: LeafKind, goType: string): void {
    switch (kind) {
      case 'string':
        if (typeof value !== 'string') this.#recordMismatch(jsonKind(value), goType);
        return;
      case 'bool':
        if (typeof value !== 'boolean') this.#recordMismatch(jsonKind(value), goType);
        return;
      case 'int32':
      case 'int64':
        this.#checkInteger(value, kind);
        return;
      case 'double':
        if (!isJsonNumber(value)) this.#recordMismatch(jsonKind(value), goType);
        return;
      case 'bytes':
        this.#checkBytes(value, goType);
        return;
      case 'any':
        return;
      default:
        this.fatalError = unmarshalError(value, kind);
    }
  }

  #checkInteger(value: Json, kind: IntegerKind): void {
    if (!isJsonNumber(value)) this.#recordMismatch(jsonKind(value), kind);
    else if (!isInteger(value, kind)) this.#recordMismatch(`number ${value}`, kind);
  }

  /** Go decodes `[]byte` from a base64 string or from an array of numbers. */
  #checkBytes(value: Json, goType: string): void {
    if (Array.isArray(value)) {
      for (const item of value) if (item !== null) this.#checkInteger(item, 'uint8');
      return;
    }
    if (typeof value !== 'string') {
      this.#recordMismatch(jsonKind(value), goType);
      return;
    }
    const offset = findIllegalBase64(value);
    if (offset !== undefined) this.firstError ??= `illegal base64 data at input byte ${offset}`;
  }

  #recordMismatch(description: string, goType: string): void {
    if (this.firstError !== undefined) return;
    this.mismatch = { description, goType };
    const struct = this.#struct.slice(this.#struct.lastIndexOf('.') + 1);
    const target =
      this.#path.length === 0
        ? `Go value of type ${goType}`
        : `Go struct field ${struct}.${this.#path.join('.')} of type ${goType}`;
    this.firstError = `json: cannot unmarshal ${description} into ${target}`;
  }
}

type IntegerKind = 'uint8' | 'int32' | 'int64';

function isInteger(value: number | bigint, kind: IntegerKind): boolean {
  if (kind === 'uint8') return Number.isInteger(value) && value >= 0 && value <= 255;
  if (kind === 'int32')
    return Number.isInteger(value) && Number(value) >= minInt32 && Number(value) <= maxInt32;
  if (typeof value === 'bigint') return value >= minInt64 && value <= maxInt64;
  return Number.isSafeInteger(value);
}

/** Returns the error of a type that implements UnmarshalJSON. */
function unmarshalError(
  value: Json,
  kind: 'quantity' | 'int-or-string' | 'time' | 'micro-time' | 'raw',
): string | undefined {
  const mismatch = (description: string, goType: string): string =>
    `json: cannot unmarshal ${description} into Go value of type ${goType}`;
  switch (kind) {
    case 'quantity':
      return quantityError(trimQuantity(value));
    case 'int-or-string':
      if (typeof value === 'string') return undefined;
      if (!isJsonNumber(value)) return mismatch(jsonKind(value), 'int32');
      return isInteger(value, 'int32') ? undefined : mismatch(`number ${value}`, 'int32');
    case 'time':
    case 'micro-time':
      if (typeof value !== 'string') return mismatch(jsonKind(value), 'string');
      return timeError(value, kind === 'time' ? 'time' : 'microTime');
    case 'raw':
      return undefined;
  }
}

const isBase64Digit = new Uint8Array(128);
for (const digit of Buffer.from('ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/'))
  isBase64Digit[digit] = 1;
const [newline, carriageReturn, padding] = [0x0a, 0x0d, 0x3d];

/**
 * A fast path. Node.js skips invalid characters, which shortens the result. It also accepts `-` and
 * `_`, and reads only the low byte of a non-ASCII character ('Ł' as 'A'), so those are excluded.
 */
const isPlainBase64 = (text: string): boolean =>
  text.length % 4 === 0 &&
  Buffer.byteLength(text) === text.length &&
  Buffer.from(text, 'base64').length === Buffer.byteLength(text, 'base64') &&
  !text.includes('-') &&
  !text.includes('_');

/**
 * Returns the offset that Go reports, or undefined for valid Base64. Line breaks are allowed
 * anywhere. A regular expression would overflow the stack on megabytes of input.
 */
function findIllegalBase64(text: string): number | undefined {
  if (isPlainBase64(text)) return undefined;
  let digits = 0;
  let quantumStart = 0;
  for (let offset = 0; offset < text.length; offset++) {
    const code = text.charCodeAt(offset);
    if (isBase64Digit[code] === 1) {
      if ((digits & 3) === 0) quantumStart = offset;
      digits++;
    } else if (code === padding) return findBadPadding(text, offset, digits & 3);
    else if (code !== newline && code !== carriageReturn) return offset;
  }
  return (digits & 3) === 0 ? undefined : quantumStart;
}

function findBadPadding(text: string, paddingStart: number, digits: number): number | undefined {
  if (digits < 2) return paddingStart;
  const tail = text.slice(paddingStart).replaceAll(/[\r\n]/g, '');
  const padding = digits === 2 ? '==' : '=';
  if (tail === padding) return undefined;
  return tail === '=' ? text.length : paddingStart + padding.length;
}
