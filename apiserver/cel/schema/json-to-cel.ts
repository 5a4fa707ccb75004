// Wraps JSON as CEL values according to its schema type. The wrappers are lazy, and nothing is
// copied.
import { equalJson, setKey } from '../../apimachinery/json/json.js';
import type { Json, JsonObject } from '../../apimachinery/kube-object.js';
import { types, type Type } from '../checker/types.js';
import { Failure } from '../interpreter/error-value.js';
import { parseDuration, parseTimestamp } from '../interpreter/time-parsing.js';
import { Dictionary, List, type Value } from '../interpreter/values.js';
import { KeyedList } from './keyed-list.js';
import { escapedName } from './identifier-escaping.js';
import { fieldNamed, isSchemaObject, type SchemaList, type SchemaObject } from './schema-type.js';

type Read = Value | Failure;

/** Wraps a JSON value. The caller must not mutate `json` while the result is in use. */
export const valueOf = (json: Json, type: Type = types.dyn): Read =>
  read(json, type, new Remembered());

/** Smaller values are as fast to recompute as to cache. */
const manyMembers = 64;
const longText = 1000;

/**
 * Caches work that CEL's cost model treats as free, and that a loop could repeat: an object's keys,
 * the index of a keyed list, and decoded base64.
 */
class Remembered {
  #keyed: Map<readonly Json[], KeyedList> | undefined;
  #names: Map<JsonObject, readonly string[]> | undefined;
  #bytes: Map<string, Uint8Array> | undefined;

  namesOf(json: JsonObject): readonly string[] {
    const known = this.#names?.get(json);
    if (known !== undefined) return known;
    const names = Object.keys(json);
    if (names.length > manyMembers) (this.#names ??= new Map()).set(json, names);
    return names;
  }

  keyedOf(json: readonly Json[], make: () => KeyedList): KeyedList {
    const list = this.#keyed?.get(json) ?? make();
    if (json.length > manyMembers) (this.#keyed ??= new Map()).set(json, list);
    return list;
  }

  bytesOf(text: string): Uint8Array {
    const known = text.length > longText ? this.#bytes?.get(text) : undefined;
    if (known !== undefined) return known;
    const bytes = new Uint8Array(Buffer.from(text, 'base64'));
    if (text.length > longText) (this.#bytes ??= new Map()).set(text, bytes);
    return bytes;
  }
}

function read(json: Json, type: Type, remembered: Remembered): Read {
  if (json === null || typeof json === 'boolean') return json;
  if (typeof json === 'number' || typeof json === 'bigint')
    return type.kind === 'simple' && type.name === 'double' ? Number(json) : numberOf(json);
  if (typeof json === 'string') return textOf(json, type, remembered);
  if (Array.isArray(json)) return listOf(json, type, remembered);
  return isSchemaObject(type)
    ? new JsonFields(json, type, remembered)
    : new JsonMap(json, type.kind === 'map' ? type.value : types.dyn, remembered);
}

function listOf(json: readonly Json[], type: Type, remembered: Remembered): List {
  const list = new JsonList(json, type.kind === 'list' ? type.item : types.dyn, remembered);
  // Safe because only SchemaList has `keys`.
  const keys = 'keys' in type ? (type as SchemaList).keys : undefined;
  return keys === undefined ? list : remembered.keyedOf(json, () => new KeyedList(list, keys));
}

/** Converts an untyped number. An integral number becomes an int. */
const numberOf = (json: number | bigint): bigint | number =>
  typeof json === 'number' && !Number.isInteger(json) ? json : BigInt(json);

function textOf(json: string, type: Type, remembered: Remembered): Read {
  switch (type.kind === 'simple' ? type.name : 'dyn') {
    case 'timestamp':
      return parseTimestamp(json.length === 'yyyy-mm-dd'.length ? `${json}T00:00:00Z` : json);
    case 'duration':
      return parseDuration(json);
    case 'bytes':
      return remembered.bytesOf(json);
    default:
      return json;
  }
}

/** Turns an unparsable list item into null. Schema validation has already reported it. */
const plain = (value: Read): Value => (value instanceof Failure ? null : value);

export class JsonList extends List {
  readonly json: readonly Json[];
  readonly itemType: Type;
  readonly #remembered: Remembered;

  constructor(json: readonly Json[], itemType: Type, remembered: Remembered) {
    super();
    this.json = json;
    this.itemType = itemType;
    this.#remembered = remembered;
  }

  get size(): number {
    return this.json.length;
  }

  at(index: number): Value | undefined {
    const item = this.json[index];
    return item === undefined ? undefined : plain(read(item, this.itemType, this.#remembered));
  }
}

class JsonMap extends Dictionary {
  readonly #json: JsonObject;
  readonly #valueType: Type;
  readonly #remembered: Remembered;

  constructor(json: JsonObject, valueType: Type, remembered: Remembered) {
    super();
    this.#json = json;
    this.#valueType = valueType;
    this.#remembered = remembered;
  }

  get size(): number {
    return this.#remembered.namesOf(this.#json).length;
  }

  get(key: Value): Read | undefined {
    const value =
      typeof key === 'string' && Object.hasOwn(this.#json, key) ? this.#json[key] : undefined;
    return value === undefined ? undefined : read(value, this.#valueType, this.#remembered);
  }

  keys(): Iterable<string> {
    return this.#remembered.namesOf(this.#json);
  }
}

/** An object with declared fields, keyed by their escaped CEL names. */
class JsonFields extends Dictionary {
  override readonly objectType: SchemaObject;
  readonly #json: JsonObject;
  readonly #remembered: Remembered;

  constructor(json: JsonObject, type: SchemaObject, remembered: Remembered) {
    super();
    this.objectType = type;
    this.#json = json;
    this.#remembered = remembered;
  }

  get size(): number {
    return this.#remembered.namesOf(this.#json).length;
  }

  /** Treats a null field as absent. */
  get(key: Value): Read | undefined {
    const field = typeof key === 'string' ? fieldNamed(this.objectType.fields, key) : undefined;
    if (field === undefined || !Object.hasOwn(this.#json, field.name)) return undefined;
    const value = this.#json[field.name];
    return value === undefined || value === null
      ? undefined
      : read(value, field.type, this.#remembered);
  }

  /** Iterates over the fields that are present, because the type may declare thousands more. */
  *keys(): Generator<string> {
    for (const name of this.#remembered.namesOf(this.#json)) {
      const key = this.#json[name] === null ? undefined : this.#keyOf(name);
      if (key !== undefined) yield key;
    }
  }

  /** Fields that the schema does not declare also count for equality. */
  override hasSameRest(other: Dictionary): boolean {
    return !(other instanceof JsonFields) || equalJson(this.#rest(), other.#rest());
  }

  #rest(): JsonObject {
    const rest: JsonObject = {};
    for (const name of this.#remembered.namesOf(this.#json))
      if (this.#keyOf(name) === undefined) setKey(rest, name, this.#json[name] ?? null);
    return rest;
  }

  /** Returns a field's CEL name, or undefined if the schema does not declare it. */
  #keyOf(name: string): string | undefined {
    const { fields } = this.objectType;
    if (fields.get(name)?.name === name) return name;
    const escaped = escapedName(name);
    return escaped !== undefined && fields.get(escaped)?.name === name ? escaped : undefined;
  }
}
