// The runtime representation of CEL values. An int is a bigint and a double is a number. Lists and
// maps are abstract, so that API objects can be read without being copied.
import type { Type } from '../checker/types.ts';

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
  readonly value: CelValue | undefined;
  constructor(value: CelValue | undefined) {
    this.value = value;
  }
}

export const optionalNone = new Optional(undefined);

export abstract class CelList {
  abstract readonly size: number;
  /** Returns undefined if the index is out of range. */
  abstract at(index: number): CelValue | undefined;
  /**
   * Custom equality and concatenation, for lists whose x-kubernetes-list-type is `set` or `map`.
   */
  customEquals?(other: CelList): boolean;
  concat?(other: CelList): CelList;

  *[Symbol.iterator](): Generator<CelValue> {
    // Safe because the index is in range.
    for (let index = 0; index < this.size; index++) yield this.at(index) as CelValue;
  }
}

export abstract class CelMap {
  abstract readonly size: number;
  /** Returns undefined if the key is absent. A lazily computed value may be an error. */
  abstract get(key: CelValue): CelValue | CelError | undefined;
  abstract keys(): Iterable<CelValue>;
  /** Compares the unknown fields, which expressions cannot access. */
  hasSameUnknownFields?(other: CelMap): boolean;
  /** The type of an object with declared fields, or undefined for a map. */
  readonly objectType: Type | undefined = undefined;
}

/** Base class for the values of library types, such as IP addresses and quantities. */
export abstract class OpaqueValue {
  abstract readonly type: Type;
  /** The size used to compute costs. */
  get size(): number {
    return 1;
  }

  abstract equals(other: OpaqueValue): boolean;
}

export type CelValue =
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
  | CelList
  | CelMap
  | OpaqueValue;

// A CEL evaluation error. It is a value rather than an exception, because `||` and `&&` ignore an
// error if the other operand decides the result, and a loop may produce 100,000 errors.

export class CelError {
  readonly message: string;
  constructor(message: string) {
    this.message = message;
  }
}

export const noSuchOverload = new CelError('no such overload');
export const noSuchKey = (key: string): CelError => new CelError(`no such key: ${key}`);

// Range checks for 64-bit integers. `bigint` is unbounded, so every result must be checked.

export const minInt64 = -(2n ** 63n);
export const maxInt64 = 2n ** 63n - 1n;
export const maxUint64 = 2n ** 64n - 1n;

export const intOverflow = new CelError('integer overflow');
export const uintOverflow = new CelError('unsigned integer overflow');

export const checkedInt = (value: bigint): bigint | CelError =>
  value > maxInt64 || value < minInt64 ? intOverflow : value;

export const checkedUint = (value: bigint): Uint | CelError =>
  value >= 0n && value <= maxUint64 ? new Uint(value) : uintOverflow;

/** The value of an object literal, such as `Object.spec{replicas: 3}`. */
export class ObjectValue extends CelMap {
  override readonly objectType: Type;
  readonly #fields: ReadonlyMap<string, CelValue>;

  constructor(type: Type, fields: ReadonlyMap<string, CelValue>) {
    super();
    this.objectType = type;
    this.#fields = fields;
  }

  get size(): number {
    return this.#fields.size;
  }

  get(key: CelValue): CelValue | undefined {
    return typeof key === 'string' ? this.#fields.get(key) : undefined;
  }

  keys(): Iterable<string> {
    return this.#fields.keys();
  }
}
