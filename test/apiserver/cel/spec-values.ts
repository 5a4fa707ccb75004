// Converts values and types from the CEL conformance suite's JSON format to the interpreter's.
import {
  abstractType,
  listOf,
  mapOf,
  types,
  typeOf,
  type Type,
} from '../../../apiserver/cel/checker/types.ts';
import {
  EntryMap,
  ArrayList,
  canonicalMapKey,
} from '../../../apiserver/cel/interpreter/collections.ts';
import {
  CelError,
  TypeValue,
  Uint,
  type CelValue,
} from '../../../apiserver/cel/interpreter/values.ts';
import { parseDuration, parseTimestamp } from '../../../apiserver/cel/interpreter/time-parsing.ts';

/** Thrown for a case that needs a feature that Kubernetes does not enable. */
export class UnsupportedCaseError extends Error {}

type SpecJson = Readonly<Record<string, unknown>>;

const singleEntry = (json: SpecJson): readonly [kind: string, value: unknown] => {
  const [entry] = Object.entries(json);
  if (entry === undefined) throw new Error('an empty value');
  return entry;
};

const unwrap = (value: CelValue | CelError): CelValue => {
  if (value instanceof CelError) throw new Error(value.message);
  return value;
};

const makeValue: Readonly<Record<string, (value: never) => CelValue>> = {
  int64Value: (value: string) => BigInt(value),
  uint64Value: (value: string) => new Uint(BigInt(value)),
  doubleValue: Number,
  stringValue: (value: string) => value,
  boolValue: (value: boolean) => value,
  nullValue: () => null,
  bytesValue: (value: string) => new Uint8Array(Buffer.from(value, 'base64')),
  listValue: ({ values = [] }: { values?: SpecJson[] }) => new ArrayList(values.map(valueOf)),
  mapValue: ({ entries = [] }: { entries?: { key: SpecJson; value: SpecJson }[] }) =>
    new EntryMap(
      new Map(
        entries.map((entry) => {
          const key = valueOf(entry.key);
          return [canonicalMapKey(key) ?? '', [key, valueOf(entry.value)] as const];
        }),
      ),
    ),
  typeValue: (name: string) => new TypeValue(namedType(name) ?? abstractType(name)),
  objectValue: ({ '@type': type, value }: { '@type': string; value: string }) => {
    if (type.endsWith('.Timestamp')) return unwrap(parseTimestamp(value));
    if (type.endsWith('.Duration')) return unwrap(parseDuration(value));
    throw new UnsupportedCaseError(type);
  },
};

export function valueOf(json: SpecJson): CelValue {
  const [kind, value] = singleEntry(json);
  const make = makeValue[kind];
  if (make === undefined) throw new UnsupportedCaseError(kind);
  return make(value as never); // Safe because the converter was selected by kind.
}

const names: Readonly<Record<string, Type>> = {
  ...types,
  null_type: types.null,
  list: listOf(types.dyn),
  map: mapOf(types.dyn, types.dyn),
  type: typeOf(undefined),
  optional_type: abstractType('optional_type', types.dyn),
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
  listType: ({ elemType }: { elemType: SpecJson }) => listOf(parseSpecType(elemType)),
  mapType: ({ keyType, valueType }: { keyType: SpecJson; valueType: SpecJson }) =>
    mapOf(parseSpecType(keyType), parseSpecType(valueType)),
  abstractType: ({ name, parameterTypes = [] }: { name: string; parameterTypes?: SpecJson[] }) =>
    abstractType(name, ...parameterTypes.map(parseSpecType)),
  typeParam: (name: string) => ({ kind: 'parameter', name }),
  type: (of: SpecJson) => typeOf(Object.keys(of).length === 0 ? undefined : parseSpecType(of)),
};

export function parseSpecType(json: SpecJson): Type {
  const [kind, value] = singleEntry(json);
  const created = makeType[kind]?.(value as never); // Safe because the converter was selected by kind.
  if (created === undefined) throw new UnsupportedCaseError(kind);
  return created;
}
