// Reproduces the errors of Go's JSON decoder, with its precedence: a failing UnmarshalJSON
// (quantities, times) aborts decoding, and otherwise the first type mismatch is reported.
import type { WholeFloat } from '../apimachinery/json/json.js';
import { isJsonObject, type Json, type JsonObject } from '../apimachinery/kube-object.js';
import { quantityError, trimQuantity } from '../apimachinery/quantity.js';
import { timeError } from '../apimachinery/time.js';
import type { LeafKind, MapType, Type } from '../apimachinery/compiled-type.js';

/** Returns the error message, or undefined if the value fits the type. */
export function findDecodeError(value: Json, type: Type): string | undefined {
  const walk = new DecodeWalk();
  walk.check(value, type);
  return walk.fatal ?? walk.saved;
}

/** Like `findDecodeError`, but checks only one field of the object. */
export function findFieldDecodeError(
  object: JsonObject,
  name: string,
  { goType, map }: Type,
): string | undefined {
  const field = map?.fields.get(name);
  if (field === undefined) return undefined;
  const walk = new DecodeWalk();
  walk.member(object[name], name, field.type, goType);
  return walk.fatal ?? walk.saved;
}

/** Go's decoder rejects `45.0` in an integer field. Returns its message, or undefined. */
export function findWholeFloatError({ path, literal }: WholeFloat, root: Type): string | undefined {
  let type: Type | undefined = root;
  let struct = '';
  const fields: string[] = [];
  for (const step of path) {
    const parent: Type = type.objectsAs ?? type;
    if (parent.leaf !== undefined) return undefined;
    if (typeof step === 'number') type = parent.list?.item;
    else if (parent.map?.isStruct === true) {
      struct = parent.goType.slice(parent.goType.lastIndexOf('.') + 1);
      fields.push(step);
      type = parent.map.fields.get(step)?.type;
    } else type = parent.map?.others;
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
  readonly what: string;
  readonly goType: string;
}

class DecodeWalk {
  fatal: string | undefined;
  saved: string | undefined;
  mismatch: TypeMismatch | undefined;
  readonly #path: string[] = [];
  /** The Go name of the struct being decoded, such as `v1.PodSpec`. */
  #struct = '';

  check(value: Json | undefined, type: Type): void {
    if (value === null || value === undefined || this.fatal !== undefined) return;
    const { goType, leaf, list, map, objectsAs } = type;
    if (objectsAs !== undefined) this.#union(value, objectsAs, goType);
    else if (leaf !== undefined) this.#leaf(value, leaf, goType);
    else if (map !== undefined) {
      if (!isJsonObject(value)) this.#recordMismatch(describe(value), goType);
      else if (map.isStruct) this.#fields(value, map, goType);
      else if (map.others !== undefined)
        for (const key of Object.keys(value)) this.check(value[key], map.others);
    } else if (list !== undefined) {
      if (Array.isArray(value)) for (const item of value) this.check(item, list.item);
      else this.#recordMismatch(describe(value), goType);
    }
  }

  /** Decodes a union type. Go uses a nested decoder for it, so errors omit the inner path. */
  #union(value: Json, type: Type, goType: string): void {
    if (isJsonObject(value)) {
      const inner = new DecodeWalk();
      inner.check(value, type);
      this.fatal = inner.fatal;
      if (inner.mismatch !== undefined)
        this.#recordMismatch(inner.mismatch.what, inner.mismatch.goType);
    } else if (goType.endsWith('OrBool') && typeof value !== 'boolean')
      this.fatal = 'boolean or JSON schema expected';
  }

  #fields(value: JsonObject, map: MapType, goType: string): void {
    const outer = this.#struct;
    for (const key of Object.keys(value)) {
      const field = map.fields.get(key);
      if (field !== undefined) this.member(value[key], key, field.type, goType);
    }
    this.#struct = outer;
  }

  member(value: Json | undefined, name: string, type: Type, struct: string): void {
    this.#struct = struct;
    this.#path.push(name);
    this.check(value, type);
    this.#path.pop();
  }

  #leaf(value: Json, kind: LeafKind, goType: string): void {
    switch (kind) {
      case 'string':
        if (typeof value !== 'string') this.#recordMismatch(describe(value), goType);
        return;
      case 'bool':
        if (typeof value !== 'boolean') this.#recordMismatch(describe(value), goType);
        return;
      case 'int32':
      case 'int64':
        this.#integer(value, kind);
        return;
      case 'double':
        if (typeof value !== 'number' && typeof value !== 'bigint')
          this.#recordMismatch(describe(value), goType);
        return;
      case 'bytes':
        this.#bytes(value, goType);
        return;
      case 'any':
        return;
      default:
        this.fatal = unmarshalError(value, kind);
    }
  }

  #integer(value: Json, kind: IntegerKind): void {
    if (typeof value !== 'number' && typeof value !== 'bigint')
      this.#recordMismatch(describe(value), kind);
    else if (!isInteger(value, kind)) this.#recordMismatch(`number ${value}`, kind);
  }

  /** Go decodes `[]byte` from a base64 string or from an array of numbers. */
  #bytes(value: Json, goType: string): void {
    if (Array.isArray(value)) {
      for (const item of value) if (item !== null) this.#integer(item, 'uint8');
      return;
    }
    if (typeof value !== 'string') {
      this.#recordMismatch(describe(value), goType);
      return;
    }
    const at = illegalBase64(value);
    if (at !== undefined) this.saved ??= `illegal base64 data at input byte ${at}`;
  }

  #recordMismatch(what: string, goType: string): void {
    if (this.saved !== undefined) return;
    this.mismatch = { what, goType };
    const struct = this.#struct.slice(this.#struct.lastIndexOf('.') + 1);
    const target =
      this.#path.length === 0
        ? `Go value of type ${goType}`
        : `Go struct field ${struct}.${this.#path.join('.')} of type ${goType}`;
    this.saved = `json: cannot unmarshal ${what} into ${target}`;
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

/** Returns Go's name for the JSON type of a value. */
function describe(value: Json): string {
  if (typeof value === 'string') return 'string';
  if (typeof value === 'boolean') return 'bool';
  if (typeof value === 'number' || typeof value === 'bigint') return 'number';
  return Array.isArray(value) ? 'array' : 'object';
}

/** Returns the error of a type that implements UnmarshalJSON. */
function unmarshalError(
  value: Json,
  kind: 'quantity' | 'int-or-string' | 'time' | 'micro-time' | 'raw',
): string | undefined {
  const mismatch = (what: string, goType: string): string =>
    `json: cannot unmarshal ${what} into Go value of type ${goType}`;
  switch (kind) {
    case 'quantity':
      return quantityError(trimQuantity(value));
    case 'int-or-string':
      if (typeof value === 'string') return undefined;
      if (typeof value !== 'number' && typeof value !== 'bigint')
        return mismatch(describe(value), 'int32');
      return isInteger(value, 'int32') ? undefined : mismatch(`number ${value}`, 'int32');
    case 'time':
    case 'micro-time':
      if (typeof value !== 'string') return mismatch(describe(value), 'string');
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
function illegalBase64(text: string): number | undefined {
  if (isPlainBase64(text)) return undefined;
  let digits = 0;
  let quantumStart = 0;
  for (let at = 0; at < text.length; at++) {
    const code = text.charCodeAt(at);
    if (isBase64Digit[code] === 1) {
      if ((digits & 3) === 0) quantumStart = at;
      digits++;
    } else if (code === padding) return badPadding(text, at, digits & 3);
    else if (code !== newline && code !== carriageReturn) return at;
  }
  return (digits & 3) === 0 ? undefined : quantumStart;
}

function badPadding(text: string, first: number, digits: number): number | undefined {
  if (digits < 2) return first;
  const rest = text.slice(first).replaceAll(/[\r\n]/g, '');
  const padding = digits === 2 ? '==' : '=';
  if (rest === padding) return undefined;
  return rest === '=' ? text.length : first + padding.length;
}
