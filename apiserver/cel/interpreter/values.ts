// The runtime representation of CEL values. An int is a bigint and a double is a number. Lists and
// maps are abstract, so that API objects can be read without being copied.
import type { Type } from '../checker/types.js';
import type { Failure } from './error-value.js';

export class Uint {
  readonly value: bigint;
  constructor(value: bigint) {
    this.value = value;
  }
}

/** A point in time, in nanoseconds since the Unix epoch. */
export class Timestamp {
  readonly nanos: bigint;
  /** The UTC offset that the timestamp was written with. It is kept when converting to a string. */
  readonly minutesEast: number;
  constructor(nanos: bigint, minutesEast = 0) {
    this.nanos = nanos;
    this.minutesEast = minutesEast;
  }
}

export class Duration {
  readonly nanos: bigint;
  constructor(nanos: bigint) {
    this.nanos = nanos;
  }
}

/** The result of `type(x)`. */
export class TypeValue {
  readonly type: Type;
  constructor(type: Type) {
    this.type = type;
  }
}

export class Optional {
  /** Undefined for `optional.none()`. */
  readonly value: Value | undefined;
  constructor(value: Value | undefined) {
    this.value = value;
  }
}

export const none = new Optional(undefined);

export abstract class List {
  abstract readonly size: number;
  /** Returns undefined if the index is out of range. */
  abstract at(index: number): Value | undefined;
  /**
   * Custom equality and concatenation, for lists whose x-kubernetes-list-type is `set` or `map`.
   */
  isSame?(other: List): boolean;
  joined?(other: List): List;

  *[Symbol.iterator](): Generator<Value> {
    // Safe because the index is in range.
    for (let index = 0; index < this.size; index++) yield this.at(index) as Value;
  }
}

export abstract class Dictionary {
  abstract readonly size: number;
  /** Returns undefined if the key is absent. A lazily computed value may be an error. */
  abstract get(key: Value): Value | Failure | undefined;
  abstract keys(): Iterable<Value>;
  /** Compares the unknown fields, which expressions cannot access. */
  hasSameRest?(other: Dictionary): boolean;
  /** The type of an object with declared fields, or undefined for a map. */
  readonly objectType: Type | undefined = undefined;
}

/** Base class for the values of library types, such as IP addresses and quantities. */
export abstract class Foreign {
  abstract readonly type: Type;
  /** The size used to compute costs. */
  get size(): number {
    return 1;
  }

  abstract equals(other: Foreign): boolean;
}

export type Value =
  | null
  | boolean
  | bigint
  | number
  | string
  | Uint
  | Uint8Array
  | Timestamp
  | Duration
  | TypeValue
  | Optional
  | List
  | Dictionary
  | Foreign;
