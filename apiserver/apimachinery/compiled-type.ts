// Type: a schema as everything that walks over objects sees it: decoding, pruning, defaults, checks, ownership, patches.
// Compiled once by apiserver/schema/compile-type.ts, a struct's members when somebody first asks for them.
import type { Json } from './kube-object.js';

/** What Go's decoder takes as one value. */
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
  /** Kept as it is, whatever it is. */
  | 'any'
  /** As `any`, but must be an object: RawExtension, FieldsV1. */
  | 'raw';

/**
 * To decode a value, `leaf` is looked at first, then `map`, then `list`. To tell who owns what, a type may leave open
 * which of `scalar`, `list` and `map` its value is.
 */
export interface Type {
  /** As Go's reflect prints it: `int32`, `v1.RestartPolicy`. */
  readonly goType: string;
  readonly leaf: LeafKind | undefined;
  readonly scalar: ScalarType | undefined;
  readonly map: MapType | undefined;
  readonly list: ListType | undefined;
  /** Objects are read as these, though they are owned as the type around says: schemas inside schemas. */
  readonly objectsAs?: Type;
}

export type ScalarType = 'numeric' | 'string' | 'boolean' | 'untyped';

export interface ListType {
  readonly item: Type;
  /** Items are owned together, or one by one: told apart as a whole (`set`) or by some of their members. */
  readonly kind: 'atomic' | 'set' | 'map';
  readonly keys: readonly KeyField[];
  /** The same in the order in which path elements have them. */
  readonly sortedKeys: readonly KeyField[];
}

export interface KeyField {
  readonly name: string;
  readonly default: Json | undefined;
}

export interface MapType {
  /** Else a map of whatever keys. */
  readonly isStruct: boolean;
  readonly fields: ReadonlyMap<string, Field>;
  /** Members that a struct does not have are kept (x-kubernetes-preserve-unknown-fields). */
  readonly keepsUnknown: boolean;
  /** Owned as a whole. */
  readonly isAtomic: boolean;
  /** The members of a map. In a struct: how members that are not declared are owned; undefined: there may be none. */
  readonly others: Type | undefined;
  /** Of a custom resource's map: a null is no member, as its schema allows none. */
  readonly dropsNulls?: boolean;
  /** Of a struct: what its members are when they are absent. */
  readonly defaults: ReadonlyMap<string, Default>;
  /** The fields of a built-in struct that are serialized even when they are unset. */
  readonly zeros: readonly { readonly name: string; readonly value: Json }[];
  /** Of a struct: the members that have defaults somewhere below them. */
  readonly withDefaultsBelow: ReadonlyMap<string, Type>;
}

export interface Default {
  readonly value: Json;
  /** What the member takes in JSON. */
  readonly bytes: number;
}

export interface Field {
  readonly type: Type;
  /** `f:name`: made once, as every walk over owned fields needs it. */
  readonly element: string;
  /** What Go serializes when the field is unset, or undefined if it omits the field. */
  readonly zero: Json | undefined;
  readonly isRequired: boolean;
  /** '', 0 and false are left out, as Go does with what is no pointer. */
  readonly omitsZero?: boolean;
  /** A null is a value of its own; only custom resources' schemas say so. */
  readonly isNullable: boolean;
  /** How a strategic merge patch treats it: 'merge', 'replace' or '' (maps merge, lists are replaced). */
  readonly patchStrategy: string;
  /** '' for lists of scalars. */
  readonly patchMergeKey: string;
  /** The field is a union: applying it clears the alternatives that the manifest does not set. */
  readonly retainsKeys?: boolean;
}

const free = {
  isStruct: false,
  fields: new Map(),
  keepsUnknown: true,
  zeros: [],
  defaults: new Map(),
  withDefaultsBelow: new Map(),
};
const atomicList = { kind: 'atomic', keys: [], sortedKeys: [] } as const;

/** Whatever it is, whoever wrote it owns it as a whole. */
export const opaque: Type = {
  goType: 'runtime.RawExtension',
  leaf: 'raw',
  scalar: 'untyped',
  map: {
    ...free,
    isAtomic: true,
    get others() {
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

/** Of values without a schema lists are owned as a whole, maps are not. */
export const anything: Type = {
  goType: 'interface {}',
  leaf: 'any',
  scalar: 'untyped',
  map: {
    ...free,
    isAtomic: false,
    get others() {
      return anything;
    },
  },
  list: { ...atomicList, item: opaque },
};
