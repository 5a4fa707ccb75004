// Normalizes an object as Go's decoder would: drops unknown fields, nulls and empty `omitempty`
// collections, canonicalizes quantities and times, and adds zero values. The same pass notices
// values of the wrong type and leaves them in place, so that findDecodeError can describe them.
import { keyPath } from '../apimachinery/json/util.ts';
import { isJsonObject, type Json, type JsonObject } from '../apimachinery/kube-object.ts';
import { canonicalQuantity, trimQuantity } from '../apimachinery/quantity.ts';
import { formatMicroTime, formatTime, isCanonicalTime, parseTime } from '../apimachinery/time.ts';
import type {
  Field,
  LeafKind,
  MapType,
  Type,
  UnknownFields,
} from '../apimachinery/compiled-type.ts';
import { findDecodeError } from './decode-error.ts';
import { fillStructZeros, fillZeros } from './zero-values.ts';
import { dropEmptyCollection } from './empty-collections.ts';

/** kube-apiserver's decoder has the same limit. */
const maxUnknownFields = 100;
/** Limits the total length, because a path in a custom resource can be as long as the body. */
const maxReportedLength = 64 * 1024;

const noDuplicates: ReadonlySet<string> = new Set();

export interface PruneOptions {
  /** For built-in types, empty optional collections are dropped and values are canonicalized. */
  readonly isBuiltIn?: boolean;
  /** The duplicate field messages from decodeBody. Those for known fields are reported. */
  readonly repeated?: ReadonlySet<string> | undefined;
  /** Preserves a custom resource's nulls even in fields that are not nullable. */
  readonly keepsNulls?: boolean | undefined;
  readonly unknownFields?: UnknownFields | undefined;
}

export interface Pruned {
  /** Strict decoding errors in document order, such as `unknown field "spec.containers[0].foo"`. */
  readonly problems: readonly string[];
  readonly hasDropped: boolean;
  /** Whether Go's decoder would reject a value of a built-in type. */
  readonly hasMismatch: boolean;
}

/** Prunes `value` in place. Nothing inside an unknown field is reported. */
export function prune(value: Json, type: Type, options: PruneOptions = {}): Pruned {
  const walk = new PruneWalk(options);
  walk.prune(value, type);
  return walk;
}

export const duplicateFieldMessage = (path: string): string =>
  `duplicate field ${JSON.stringify(path)}`;

class PruneWalk implements Pruned {
  readonly problems: string[] = [];
  hasDropped = false;
  hasMismatch = false;
  readonly #path: (string | number)[] = [];
  /** Also true within the metadata of a custom resource. */
  #isBuiltIn: boolean;
  readonly #duplicateMessages: ReadonlySet<string>;
  readonly #keepsNulls: boolean;
  readonly #unknownFields: UnknownFields | undefined;
  #unknownFieldCount = 0;
  #reportedLength = 0;

  constructor(options: PruneOptions) {
    const { isBuiltIn = false, repeated = noDuplicates, keepsNulls = false } = options;
    this.#unknownFields = options.unknownFields;
    this.#isBuiltIn = isBuiltIn;
    this.#duplicateMessages = repeated;
    this.#keepsNulls = keepsNulls;
  }

  /** Returns true if the value is an empty list or map. */
  prune(value: Json, { leaf, map, list }: Type): boolean {
    if (leaf !== undefined) return false;
    if (map !== undefined && isJsonObject(value)) {
      if (!map.isStruct) return this.#pruneMapValues(value, map);
      this.#pruneFields(value, map);
    } else if (map === undefined && list !== undefined && Array.isArray(value)) {
      this.#pruneItems(value, list.item);
      return value.length === 0;
    } else if (this.#isBuiltIn) this.hasMismatch = true;
    return false;
  }

  #pruneChild(value: Json, type: Type, step: string | number): boolean {
    this.#path.push(step);
    const isEmpty = this.prune(value, type);
    this.#path.pop();
    return isEmpty;
  }

  /** Returns the canonical form of a list item or a map value. */
  #pruneElement(value: Json, type: Type, step: string | number): Json {
    if (value === null) return this.#isBuiltIn ? zeroOf(type) : null;
    if (type.leaf !== undefined) return this.#pruneLeaf(value, type, type.leaf);
    this.#pruneChild(value, type, step);
    return value;
  }

  #pruneLeaf(value: Json, type: Type, leaf: LeafKind): Json {
    if (!this.#isBuiltIn || isKnownCanonical(value, leaf)) return value;
    if (findDecodeError(value, type) === undefined) return canonicalize(value, leaf);
    this.hasMismatch = true;
    return value;
  }

  #pruneItems(list: Json[], type: Type): void {
    for (let index = 0; index < list.length; index++) {
      const value = list[index] ?? null;
      const pruned = this.#pruneElement(value, type, index);
      if (pruned !== value) list[index] = pruned;
    }
  }

  /** Returns true if the map was empty. */
  #pruneMapValues(map: JsonObject, { valueType: type, dropsNulls }: MapType): boolean {
    let isEmpty = true;
    for (const key in map) {
      isEmpty = false;
      const value = map[key];
      if (type === undefined || value === undefined) continue;
      if (this.#duplicateMessages.size > 0) this.#reportDuplicate(key);
      if (value === null && dropsNulls === true && !this.#keepsNulls) this.#drop(map, key);
      else {
        const pruned = this.#pruneElement(value, type, key);
        if (pruned !== value) map[key] = pruned;
      }
    }
    return isEmpty;
  }

  #pruneFields(object: JsonObject, map: MapType): void {
    const { fields } = map;
    const isBuiltIn = this.#isBuiltIn;
    const unknown = this.#unknownFields?.get(object);
    for (const key in object) {
      const field = unknown?.includes(key) === true ? undefined : fields.get(key);
      const value = object[key];
      if (field === undefined) {
        if (map.keepsUnknown) continue;
        this.#reportUnknown(key);
        this.#drop(object, key);
        continue;
      }
      if (value === null) {
        if (this.#isNullDropped(key, field, map)) this.#drop(object, key);
      } else if (value !== undefined) {
        // The metadata of a custom resource is decoded as the built-in ObjectMeta.
        if (key === 'metadata' && this.#path.length === 0) this.#isBuiltIn = true;
        this.#pruneField(object, key, value, field);
        this.#isBuiltIn = isBuiltIn;
      }
      if (this.#duplicateMessages.size > 0) this.#reportDuplicate(key);
    }
    // After a mismatch the object stays as it is, because a zero value could replace the wrong
    // value before findDecodeError describes it.
    if (isBuiltIn && !this.hasMismatch) fillStructZeros(object, map);
  }

  #pruneField(object: JsonObject, key: string, value: Json, field: Field): void {
    const { type } = field;
    if (type.leaf === undefined) {
      const isEmpty = this.#pruneChild(value, type, key);
      const isOptional = !field.isRequired && field.keepsEmpty !== true;
      if (isEmpty && this.#isBuiltIn && isOptional) dropEmptyCollection(object, key);
    } else if (typeof value === 'object' && type.objectsAs && isJsonObject(value)) {
      // Go's nested decoder is not strict, so it drops unknown fields silently.
      const { hasMismatch } = prune(value, type.objectsAs, { isBuiltIn: this.#isBuiltIn });
      this.hasMismatch ||= hasMismatch;
    } else if (
      type.goType === 'v1.JSONSchemaPropsOrArray' &&
      !(Array.isArray(value) && value.length > 0)
    ) {
      // Go's decoder ignores `items` unless it holds at least one schema.
      Reflect.deleteProperty(object, key);
    } else {
      const pruned = this.#pruneLeaf(value, type, type.leaf);
      const isZero = value === '' || value === 0 || value === false;
      if (isZero && field.omitsZero === true && !this.hasMismatch)
        Reflect.deleteProperty(object, key);
      else if (pruned !== value) object[key] = pruned;
    }
  }

  #drop(object: JsonObject, key: string): void {
    Reflect.deleteProperty(object, key);
    this.hasDropped = true;
  }

  #reportUnknown(key: string): void {
    if (this.#unknownFieldCount++ >= maxUnknownFields || this.#reportedLength > maxReportedLength)
      return;
    const text = `unknown field ${JSON.stringify(keyPath([...this.#path, key]))}`;
    this.#reportedLength += text.length;
    this.problems.push(text);
  }

  #reportDuplicate(key: string): void {
    const text = duplicateFieldMessage(keyPath([...this.#path, key]));
    if (this.#duplicateMessages.has(text)) this.problems.push(text);
  }

  /**
   * Go reads null as nothing. A custom resource keeps it where its schema is nullable, but its
   * metadata has Go types.
   */
  #isNullDropped(key: string, { isNullable, zero }: Field, map: MapType): boolean {
    if (isNullable || zero === null) return false;
    return !this.#keepsNulls || map.defaults.has(key) || this.#path[0] === 'metadata';
  }
}

/** Returns true for most values that are valid and already canonical. */
function isKnownCanonical(value: Json, leaf: LeafKind): boolean {
  if (typeof value === 'string')
    return leaf === 'string' || (leaf === 'time' && isCanonicalTime(value));
  if (typeof value === 'number')
    return (leaf === 'int32' || leaf === 'int64') && value === (value | 0);
  return leaf === 'raw' || (leaf === 'bool' && typeof value === 'boolean');
}

/** Returns the value as Go would serialize it after decoding. */
function canonicalize(value: Json, leaf: LeafKind): Json {
  if (leaf === 'quantity') return canonicalQuantity(trimQuantity(value));
  if (leaf === 'bytes' && Array.isArray(value))
    return Buffer.from(value.map(Number)).toString('base64');
  if (typeof value !== 'string') return value;
  if (leaf === 'bytes') return /[\r\n]/.test(value) ? value.replaceAll(/[\r\n]/g, '') : value;
  if (leaf !== 'time' && leaf !== 'micro-time') return value;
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
  if (type.map === undefined) return null;
  const zero = {};
  fillZeros(zero, type);
  return zero;
}
