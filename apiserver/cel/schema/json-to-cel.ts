// Wraps JSON as CEL values according to its schema type. The wrappers are lazy, and nothing is
// copied.
import { equalJson, setKey } from '../../apimachinery/json/json.ts';
import type { Json, JsonObject } from '../../apimachinery/kube-object.ts';
import { parseDurationFormat } from '../../schema/structural/value-validation/duration-format.ts';
import { types, type Type } from '../checker/types.ts';
import { CelError, CelMap, CelList, type CelValue } from '../interpreter/values.ts';
import { checkedDuration, parseDuration, parseTimestamp } from '../interpreter/time-parsing.ts';
import { KeyedList } from './keyed-list.ts';
import { escapeIdentifier } from './identifier-escaping.ts';
import {
  findSchemaField,
  isSchemaObject,
  type SchemaList,
  type SchemaObject,
} from './schema-type.ts';

type ValueOrError = CelValue | CelError;

export interface ConversionOptions {
  /** Before Kubernetes 1.37, the set `[1, 2]` equals `[1, 1]`. */
  readonly hasExactSetEquality?: boolean;
}

/** Wraps a JSON value. The caller must not mutate `json` while the result is in use. */
export const jsonToCel = (
  json: Json,
  type: Type = types.dyn,
  options: ConversionOptions = {},
): ValueOrError => convert(json, type, new ConversionCache(options));

/** Smaller values are as fast to recompute as to cache. */
const minCachedSize = 64;
const minCachedLength = 1000;

/**
 * Caches work that CEL's cost model treats as free, and that a loop could repeat: an object's keys,
 * the index of a keyed list, and decoded base64.
 */
class ConversionCache {
  readonly options: ConversionOptions;
  #keyed: Map<readonly Json[], KeyedList> | undefined;
  #names: Map<JsonObject, readonly string[]> | undefined;
  #bytes: Map<string, Uint8Array> | undefined;

  constructor(options: ConversionOptions) {
    this.options = options;
  }

  namesOf(json: JsonObject): readonly string[] {
    const cached = this.#names?.get(json);
    if (cached !== undefined) return cached;
    const names = Object.keys(json);
    if (names.length > minCachedSize) (this.#names ??= new Map()).set(json, names);
    return names;
  }

  keyedOf(json: readonly Json[], create: () => KeyedList): KeyedList {
    const list = this.#keyed?.get(json) ?? create();
    if (json.length > minCachedSize) (this.#keyed ??= new Map()).set(json, list);
    return list;
  }

  bytesOf(text: string): Uint8Array {
    const cached = text.length > minCachedLength ? this.#bytes?.get(text) : undefined;
    if (cached !== undefined) return cached;
    const bytes = new Uint8Array(Buffer.from(text, 'base64'));
    if (text.length > minCachedLength) (this.#bytes ??= new Map()).set(text, bytes);
    return bytes;
  }
}

function convert(json: Json, type: Type, cache: ConversionCache): ValueOrError {
  if (json === null || typeof json === 'boolean') return json;
  if (typeof json === 'number' || typeof json === 'bigint')
    return type.kind === 'simple' && type.name === 'double' ? Number(json) : convertNumber(json);
  if (typeof json === 'string') return convertString(json, type, cache);
  if (Array.isArray(json)) return convertList(json, type, cache);
  return isSchemaObject(type)
    ? new JsonFields(json, type, cache)
    : new JsonMap(json, type.kind === 'map' ? type.value : types.dyn, cache);
}

function convertList(json: readonly Json[], type: Type, cache: ConversionCache): CelList {
  const list = new JsonList(json, type.kind === 'list' ? type.item : types.dyn, cache);
  // Safe because only SchemaList has `keys`.
  const keys = 'keys' in type ? (type as SchemaList).keys : undefined;
  if (keys === undefined) return list;
  return cache.keyedOf(json, () => new KeyedList(list, keys, cache.options.hasExactSetEquality));
}

/** Converts an untyped number. An integral number becomes an int. */
const convertNumber = (json: number | bigint): bigint | number =>
  typeof json === 'number' && !Number.isInteger(json) ? json : BigInt(json);

function convertString(json: string, type: Type, cache: ConversionCache): ValueOrError {
  switch (type.kind === 'simple' ? type.name : 'dyn') {
    case 'timestamp':
      return parseTimestamp(json.length === 'yyyy-mm-dd'.length ? `${json}T00:00:00Z` : json);
    case 'duration': {
      const nanos = parseDurationFormat(json);
      return nanos === undefined ? parseDuration(json) : checkedDuration(nanos);
    }
    case 'bytes':
      return cache.bytesOf(json);
    default:
      return json;
  }
}

/** Turns an unparsable list item into null. Schema validation has already reported it. */
const nullIfError = (value: ValueOrError): CelValue => (value instanceof CelError ? null : value);

export class JsonList extends CelList {
  readonly json: readonly Json[];
  readonly itemType: Type;
  readonly #cache: ConversionCache;

  constructor(json: readonly Json[], itemType: Type, cache: ConversionCache) {
    super();
    this.json = json;
    this.itemType = itemType;
    this.#cache = cache;
  }

  get size(): number {
    return this.json.length;
  }

  at(index: number): CelValue | undefined {
    const item = this.json[index];
    return item === undefined ? undefined : nullIfError(convert(item, this.itemType, this.#cache));
  }
}

class JsonMap extends CelMap {
  readonly #json: JsonObject;
  readonly #valueType: Type;
  readonly #cache: ConversionCache;

  constructor(json: JsonObject, valueType: Type, cache: ConversionCache) {
    super();
    this.#json = json;
    this.#valueType = valueType;
    this.#cache = cache;
  }

  get size(): number {
    return this.#cache.namesOf(this.#json).length;
  }

  get(key: CelValue): ValueOrError | undefined {
    const value =
      typeof key === 'string' && Object.hasOwn(this.#json, key) ? this.#json[key] : undefined;
    return value === undefined ? undefined : convert(value, this.#valueType, this.#cache);
  }

  keys(): Iterable<string> {
    return this.#cache.namesOf(this.#json);
  }
}

/** An object with declared fields, keyed by their escaped CEL names. */
class JsonFields extends CelMap {
  override readonly objectType: SchemaObject;
  readonly #json: JsonObject;
  readonly #cache: ConversionCache;

  constructor(json: JsonObject, type: SchemaObject, cache: ConversionCache) {
    super();
    this.objectType = type;
    this.#json = json;
    this.#cache = cache;
  }

  get size(): number {
    return this.#cache.namesOf(this.#json).length;
  }

  /** Treats a null field as absent. */
  get(key: CelValue): ValueOrError | undefined {
    const field =
      typeof key === 'string' ? findSchemaField(this.objectType.fields, key) : undefined;
    if (field === undefined || !Object.hasOwn(this.#json, field.name)) return undefined;
    const value = this.#json[field.name];
    return value === undefined || value === null
      ? undefined
      : convert(value, field.type, this.#cache);
  }

  /** Iterates over the fields that are present, because the type may declare thousands more. */
  *keys(): Generator<string> {
    for (const name of this.#cache.namesOf(this.#json)) {
      const key = this.#json[name] === null ? undefined : this.#keyOf(name);
      if (key !== undefined) yield key;
    }
  }

  /** Fields that the schema does not declare also count for equality. */
  override hasSameUnknownFields(other: CelMap): boolean {
    return (
      !(other instanceof JsonFields) || equalJson(this.#unknownFields(), other.#unknownFields())
    );
  }

  #unknownFields(): JsonObject {
    const unknown: JsonObject = {};
    for (const name of this.#cache.namesOf(this.#json))
      if (this.#keyOf(name) === undefined) setKey(unknown, name, this.#json[name] ?? null);
    return unknown;
  }

  /** Returns a field's CEL name, or undefined if the schema does not declare it. */
  #keyOf(name: string): string | undefined {
    const { fields } = this.objectType;
    if (fields.get(name)?.name === name) return name;
    const escaped = escapeIdentifier(name);
    return escaped !== undefined && fields.get(escaped)?.name === name ? escaped : undefined;
  }
}
