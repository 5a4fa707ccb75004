// Converts values and types from the CEL conformance suite's JSON format to the interpreter's.
import {
  abstract,
  listOf,
  mapOf,
  types,
  typeOf,
  type Type,
} from '../../../apiserver/cel/checker/types.js';
import { Entries, Items, keyText } from '../../../apiserver/cel/interpreter/collections.js';
import { Failure } from '../../../apiserver/cel/interpreter/error-value.js';
import { parseDuration, parseTimestamp } from '../../../apiserver/cel/interpreter/time-parsing.js';
import { TypeValue, Uint, type Value } from '../../../apiserver/cel/interpreter/values.js';

/** Thrown for a case that needs a feature that Kubernetes does not enable. */
export class NotOurs extends Error {}

type Written = Readonly<Record<string, unknown>>;

const only = (written: Written): readonly [kind: string, value: unknown] => {
  const [entry] = Object.entries(written);
  if (entry === undefined) throw new Error('an empty value');
  return entry;
};

const readable = (value: Value | Failure): Value => {
  if (value instanceof Failure) throw new Error(value.message);
  return value;
};

const makeValue: Readonly<Record<string, (value: never) => Value>> = {
  int64Value: (value: string) => BigInt(value),
  uint64Value: (value: string) => new Uint(BigInt(value)),
  doubleValue: Number,
  stringValue: (value: string) => value,
  boolValue: (value: boolean) => value,
  nullValue: () => null,
  bytesValue: (value: string) => new Uint8Array(Buffer.from(value, 'base64')),
  listValue: ({ values = [] }: { values?: Written[] }) => new Items(values.map(valueOf)),
  mapValue: ({ entries = [] }: { entries?: { key: Written; value: Written }[] }) =>
    new Entries(
      new Map(
        entries.map((entry) => {
          const key = valueOf(entry.key);
          return [keyText(key) ?? '', [key, valueOf(entry.value)] as const];
        }),
      ),
    ),
  typeValue: (name: string) => new TypeValue(namedType(name) ?? abstract(name)),
  objectValue: ({ '@type': type, value }: { '@type': string; value: string }) => {
    if (type.endsWith('.Timestamp')) return readable(parseTimestamp(value));
    if (type.endsWith('.Duration')) return readable(parseDuration(value));
    throw new NotOurs(type);
  },
};

export function valueOf(written: Written): Value {
  const [kind, value] = only(written);
  const make = makeValue[kind];
  if (make === undefined) throw new NotOurs(kind);
  return make(value as never); // Safe because the converter was selected by kind.
}

const names: Readonly<Record<string, Type>> = {
  ...types,
  null_type: types.null,
  list: listOf(types.dyn),
  map: mapOf(types.dyn, types.dyn),
  type: typeOf(undefined),
  optional_type: abstract('optional_type', types.dyn),
  'google.protobuf.Timestamp': types.timestamp,
  'google.protobuf.Duration': types.duration,
};
const unnamed = new Set(['dyn', 'error', 'null', 'timestamp', 'duration']);

export const namedType = (name: string): Type | undefined =>
  Object.hasOwn(names, name) && !unnamed.has(name) ? names[name] : undefined;

const primitives: Readonly<Record<string, Type>> = {
  BOOL: types.bool,
  INT64: types.int,
  UINT64: types.uint,
  DOUBLE: types.double,
  STRING: types.string,
  BYTES: types.bytes,
  TIMESTAMP: types.timestamp,
  DURATION: types.duration,
};

const makeType: Readonly<Record<string, (type: never) => Type | undefined>> = {
  primitive: (name: string) => primitives[name],
  wellKnown: (name: string) => primitives[name],
  dyn: () => types.dyn,
  null: () => types.null,
  listType: ({ elemType }: { elemType: Written }) => listOf(typeOfWritten(elemType)),
  mapType: ({ keyType, valueType }: { keyType: Written; valueType: Written }) =>
    mapOf(typeOfWritten(keyType), typeOfWritten(valueType)),
  abstractType: ({ name, parameterTypes = [] }: { name: string; parameterTypes?: Written[] }) =>
    abstract(name, ...parameterTypes.map(typeOfWritten)),
  typeParam: (name: string) => ({ kind: 'parameter', name }),
  type: (of: Written) => typeOf(Object.keys(of).length === 0 ? undefined : typeOfWritten(of)),
};

export function typeOfWritten(written: Written): Type {
  const [kind, value] = only(written);
  const made = makeType[kind]?.(value as never); // Safe because the converter was selected by kind.
  if (made === undefined) throw new NotOurs(kind);
  return made;
}
