// Normalizes an object as Go's decoder would: drops unknown fields, nulls and empty `omitempty`
// collections, canonicalizes quantities and times, and adds zero values. The object must already
// have passed findDecodeError.
import { isJsonObject, type Json, type JsonObject } from '../apimachinery/kube-object.js';
import { canonicalQuantity, trimQuantity } from '../apimachinery/quantity.js';
import { formatMicroTime, formatTime, parseTime } from '../apimachinery/time.js';
import type { Field, LeafKind, MapType, Type } from '../apimachinery/compiled-type.js';
import { fillStructZeros, fillZeros } from './zero-values.js';

/** kube-apiserver's decoder has the same limit. */
const maxUnknownFields = 100;
/** Limits the total length, because a path in a custom resource can be as long as the body. */
const maxReportedLength = 64 * 1024;

const noRepeats: ReadonlySet<string> = new Set();

export interface PruneOptions {
  /** For built-in types, empty optional collections are dropped and values are canonicalized. */
  readonly isBuiltIn?: boolean;
  /** The duplicate field messages from decodeBody. Those for known fields are reported. */
  readonly repeated?: ReadonlySet<string> | undefined;
  /** Preserves a custom resource's nulls even in fields that are not nullable. */
  readonly keepsNulls?: boolean | undefined;
}

export interface Pruned {
  /** Strict decoding errors in document order, such as `unknown field "spec.containers[0].foo"`. */
  readonly problems: readonly string[];
  readonly hasDropped: boolean;
}

/** Prunes `value` in place. Nothing inside an unknown field is reported. */
export function prune(value: Json, type: Type, options: PruneOptions = {}): Pruned {
  const walk = new PruneWalk(options);
  walk.prune(value, type, '');
  return walk;
}

/** Formats the message for a duplicate field. */
export const duplicateFieldMessage = (path: string): string =>
  `duplicate field ${JSON.stringify(path)}`;

class PruneWalk implements Pruned {
  readonly problems: string[] = [];
  hasDropped = false;
  /** Also true within the metadata of a custom resource. */
  #isBuiltIn: boolean;
  readonly #repeated: ReadonlySet<string>;
  readonly #keepsNulls: boolean;
  #unknown = 0;
  #reportedLength = 0;

  constructor({ isBuiltIn = false, repeated = noRepeats, keepsNulls = false }: PruneOptions) {
    this.#isBuiltIn = isBuiltIn;
    this.#repeated = repeated;
    this.#keepsNulls = keepsNulls;
  }

  /** Returns true if the value is an empty list or map. */
  prune(value: Json, { leaf, map, list }: Type, path: string): boolean {
    if (leaf !== undefined) return false;
    if (map === undefined) {
      if (list === undefined || !Array.isArray(value)) return false;
      this.#items(value, list.item, path);
      return value.length === 0;
    }
    if (!isJsonObject(value)) return false;
    if (!map.isStruct) return this.#values(value, map, path);
    this.#fields(value, map, path);
    return false;
  }

  #items(list: Json[], item: Type, path: string): void {
    const isLeaf = item.leaf !== undefined && !this.#isRewritten(item.leaf);
    for (let index = 0; index < list.length; index++) {
      const value = list[index];
      if (value === null && this.#isBuiltIn) list[index] = zeroOf(item);
      else if (isLeaf || value === undefined) continue;
      else if (item.leaf !== undefined) list[index] = canonical(value, item.leaf);
      else this.prune(value, item, `${path}[${index}]`);
    }
  }

  /**
   * Returns true if the map is empty. Lists the keys only once, which is slow for 100,000 labels.
   */
  #values(map: JsonObject, { others: type, dropsNulls }: MapType, path: string): boolean {
    const keys = Object.keys(map);
    if (type === undefined) return keys.length === 0;
    const isLeaf = type.leaf !== undefined && !this.#isRewritten(type.leaf);
    for (const key of keys) {
      const value = map[key];
      if (this.#repeated.size > 0) this.#reportDuplicate(join(path, key));
      if (value === null && dropsNulls === true && !this.#keepsNulls) {
        Reflect.deleteProperty(map, key);
        this.hasDropped = true;
      } else if (value === null && this.#isBuiltIn) map[key] = zeroOf(type);
      else if (isLeaf || value === undefined) continue;
      else if (type.leaf !== undefined) map[key] = canonical(value, type.leaf);
      else this.prune(value, type, join(path, key));
    }
    return keys.length === 0;
  }

  #fields(object: JsonObject, map: MapType, path: string): void {
    for (const key of Object.keys(object)) {
      const field = map.fields.get(key);
      if (field === undefined) {
        if (map.keepsUnknown) continue;
        this.#reportUnknown(path, key);
        Reflect.deleteProperty(object, key);
        this.hasDropped = true;
        continue;
      }
      const value = object[key];
      if (value === null && this.#isNullDropped(key, field, map, path)) {
        Reflect.deleteProperty(object, key);
        this.hasDropped = true;
      } else if (value !== undefined && value !== null) {
        const isBuiltIn = this.#isBuiltIn;
        if (path === '' && key === 'metadata') this.#isBuiltIn = true;
        this.#field(object, key, value, field, path);
        this.#isBuiltIn = isBuiltIn;
      }
      if (this.#repeated.size > 0) this.#reportDuplicate(join(path, key));
    }
    if (this.#isBuiltIn) fillStructZeros(object, map);
  }

  #reportUnknown(path: string, key: string): void {
    if (this.#unknown++ >= maxUnknownFields || this.#reportedLength > maxReportedLength) return;
    const text = `unknown field ${JSON.stringify(join(path, key))}`;
    this.#reportedLength += text.length;
    this.problems.push(text);
  }

  #reportDuplicate(path: string): void {
    const text = duplicateFieldMessage(path);
    if (this.#repeated.has(text)) this.problems.push(text);
  }

  #field(object: JsonObject, key: string, value: Json, field: Field, path: string): void {
    const { type, isRequired } = field;
    if (field.omitsZero === true && (value === '' || value === 0 || value === false)) {
      Reflect.deleteProperty(object, key);
      return;
    }
    if (type.objectsAs !== undefined) {
      // Go's nested decoder is not strict, so it drops unknown fields silently.
      if (isJsonObject(value)) prune(value, type.objectsAs, { isBuiltIn: this.#isBuiltIn });
    } else if (type.leaf === undefined) {
      const isEmpty = this.prune(value, type, join(path, key));
      if (isEmpty && this.#isBuiltIn && !isRequired) Reflect.deleteProperty(object, key);
    } else if (this.#isRewritten(type.leaf)) {
      object[key] = canonical(value, type.leaf);
    }
  }

  /** Go reads null as nothing; a custom resource keeps it where its schema is nullable. */
  #isNullDropped(key: string, { isNullable, zero }: Field, map: MapType, path: string): boolean {
    if (isNullable || zero === null) return false;
    return !this.#keepsNulls || map.defaults.has(key) || metadataPath.test(path);
  }

  #isRewritten(leaf: LeafKind): boolean {
    return (
      this.#isBuiltIn &&
      (leaf === 'quantity' || leaf === 'time' || leaf === 'micro-time' || leaf === 'bytes')
    );
  }
}

/** Matches paths in metadata, which has Go types for every kind. */
const metadataPath = /^metadata(?:$|[.[])/;

const join = (path: string, key: string): string => (path === '' ? key : `${path}.${key}`);

const canonicalTime = /^[\d-]{10}T[\d:]{8}Z$/;

/** Returns the value as Go would serialize it after decoding. */
function canonical(value: Json, leaf: LeafKind): Json {
  if (leaf === 'quantity') return canonicalQuantity(trimQuantity(value));
  if (leaf === 'bytes' && Array.isArray(value))
    return Buffer.from(value.map(Number)).toString('base64');
  if (typeof value !== 'string') return value;
  if (leaf === 'bytes') return /[\r\n]/.test(value) ? value.replaceAll(/[\r\n]/g, '') : value;
  if (leaf === 'time' && canonicalTime.test(value)) return value;
  const ms = parseTime(value);
  if (ms === undefined) return value;
  return leaf === 'time' ? formatTime(ms) : formatMicroTime(ms);
}

const zeroLeaves: Readonly<Record<LeafKind, Json>> = {
  string: '',
  bytes: '',
  int32: 0,
  int64: 0,
  double: 0,
  bool: false,
  quantity: '0',
  'int-or-string': 0,
  time: null,
  'micro-time': null,
  any: null,
  raw: null,
};

/** Returns the value that a null in a list or map decodes to. */
function zeroOf(type: Type): Json {
  if (type.leaf !== undefined) return zeroLeaves[type.leaf];
  const zero = type.map === undefined ? [] : {};
  fillZeros(zero, type);
  return zero;
}
