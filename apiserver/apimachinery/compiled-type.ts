// The compiled form of a schema, used for decoding, pruning, defaulting, validation, field
// ownership and patching. compile-type.ts builds it, compiling struct fields on first use.
import type { Json, JsonObject } from './kube-object.ts';

/** The types that Go decodes as a single value. */
export type LeafKind =
  | 'string'
  | 'int32'
  | 'int64'
  | 'double'
  | 'bool'
  | 'bytes'
  | 'quantity'
  | 'int-or-string'
  | 'time'
  | 'micro-time'
  /** Any value, preserved unchanged. */
  | 'any'
  /** As `any`, but must be an object: RawExtension, FieldsV1. */
  | 'raw';

/**
 * Decoding checks `leaf` first, then `map`, then `list`. For field ownership, a type may allow more
 * than one of `scalar`, `list` and `map`.
 */
export interface Type {
  /** As Go's reflect prints it: `int32`, `v1.RestartPolicy`. */
  readonly goType: string;
  readonly leaf: LeafKind | undefined;
  readonly scalar: ScalarType | undefined;
  readonly map: MapType | undefined;
  readonly list: ListType | undefined;
  /**
   * The type used to decode objects; ownership still follows this type. Used for nested schemas.
   */
  readonly objectsAs?: Type;
}

/** The fields, by the object that has them, that count as unknown although their type has them. */
export type UnknownFields = ReadonlyMap<JsonObject, readonly string[]>;

export type ScalarType = 'numeric' | 'string' | 'boolean' | 'untyped';

export interface ListType {
  readonly item: Type;
  /** The x-kubernetes-list-type: items are owned together, by value (`set`) or by key (`map`). */
  readonly kind: 'atomic' | 'set' | 'map';
  readonly keys: readonly KeyField[];
  /** The keys in the order used by path elements. */
  readonly sortedKeys: readonly KeyField[];
  /** Replaces a null item of a custom resource. */
  readonly nullDefault?: Default | undefined;
}

export interface KeyField {
  readonly name: string;
  readonly default: Json | undefined;
}

export interface MapType {
  /** False for a map with arbitrary keys. */
  readonly isStruct: boolean;
  readonly fields: ReadonlyMap<string, Field>;
  /** Whether undeclared fields are preserved (x-kubernetes-preserve-unknown-fields). */
  readonly keepsUnknown: boolean;
  /** Whether the value is owned as a whole. */
  readonly isAtomic: boolean;
  /**
   * The type of a map's values or of a struct's undeclared fields. Undefined if none are allowed.
   */
  readonly valueType: Type | undefined;
  /** Whether null values are pruned, as in a custom resource map that is not nullable. */
  readonly dropsNulls?: boolean;
  /** Replaces a null value in a custom resource map. */
  readonly nullDefault?: Default | undefined;
  readonly defaults: ReadonlyMap<string, Default>;
  /** The fields of a built-in struct that are serialized even when they are unset. */
  readonly zeros: readonly { readonly name: string; readonly value: Json }[];
  /** The struct fields that have defaults at any depth below them. */
  readonly withDefaultsBelow: ReadonlyMap<string, Type>;
}

export interface Default {
  readonly value: Json;
  /** The size in JSON, including the name of a field. */
  readonly bytes: number;
}

export interface Field {
  readonly type: Type;
  /** The path element `f:name`, precomputed because every managedFields traversal needs it. */
  readonly element: string;
  /** The value that Go serializes when the field is unset, or undefined if Go omits it. */
  readonly zero: Json | undefined;
  readonly isRequired: boolean;
  /** Whether '', 0 and false are omitted, as Go does for non-pointer omitempty fields. */
  readonly omitsZero?: boolean;
  /** Whether an empty list differs from a missing one, which gets a default. */
  readonly keepsEmpty?: boolean;
  /** Whether null is a valid value. Only CRD schemas set this. */
  readonly isNullable: boolean;
  /** How a strategic merge patch treats it: 'merge', 'replace' or '' (maps merge, lists are replaced). */
  readonly patchStrategy: string;
  /** '' for lists of scalars. */
  readonly patchMergeKey: string;
  /** The field is a union: applying it clears the alternatives that the manifest does not set. */
  readonly retainsKeys?: boolean;
}

const schemalessMap = {
  isStruct: false,
  fields: new Map(),
  keepsUnknown: true,
  zeros: [],
  defaults: new Map(),
  withDefaultsBelow: new Map(),
};
const atomicList = { kind: 'atomic', keys: [], sortedKeys: [] } as const;

/** An untyped value that is owned atomically. */
export const opaque: Type = {
  goType: 'runtime.RawExtension',
  leaf: 'raw',
  scalar: 'untyped',
  map: {
    ...schemalessMap,
    isAtomic: true,
    get valueType() {
      return opaque;
    },
  },
  list: {
    ...atomicList,
    get item() {
      return opaque;
    },
  },
};

/** A schemaless value: lists are atomic and maps are granular. */
export const anything: Type = {
  goType: 'interface {}',
  leaf: 'any',
  scalar: 'untyped',
  map: {
    ...schemalessMap,
    isAtomic: false,
    get valueType() {
      return anything;
    },
  },
  list: { ...atomicList, item: opaque },
};
