// Parses the tables in rpc.ts into message and method descriptors for the codec and the gateway.
import assert from 'node:assert/strict';
import * as rpc from './rpc.js';

export type ScalarKind = 'int32' | 'uint32' | 'int64' | 'uint64' | 'bool' | 'string' | 'bytes';

export interface ProtoFieldDescriptor {
  readonly name: string;
  readonly number: number;
  readonly kind: ScalarKind | 'enum' | 'message';
  readonly isRepeated: boolean;
  /** The enum name or the fully qualified message name. Empty for scalars. */
  readonly type: string;
  /** A oneof field is absent from a decoded message unless it was on the wire. */
  readonly isOneof: boolean;
  /** True for a 64-bit ID, which is a bigint. Other 64-bit fields are counters and are numbers. */
  readonly isIdentity: boolean;
}

export interface ProtoMessageDescriptor {
  /** For example, `etcdserverpb.PutRequest`. */
  readonly name: string;
  /** In ascending field number order, which is the order on the wire. */
  readonly fields: readonly ProtoFieldDescriptor[];
}

export interface RpcMethodDescriptor {
  readonly service: string;
  readonly name: string;
  /** For example, `/etcdserverpb.KV/Put`. */
  readonly path: string;
  readonly request: string;
  readonly response: string;
  readonly requestStream: boolean;
  readonly responseStream: boolean;
}

export interface Schema {
  readonly messages: ReadonlyMap<string, ProtoMessageDescriptor>;
  /** Maps each enum name to its values. */
  readonly enums: ReadonlyMap<string, Readonly<Record<string, number>>>;
  /** Keyed by method path. */
  readonly methods: ReadonlyMap<string, RpcMethodDescriptor>;
}

const scalars: readonly string[] = [
  'int32',
  'uint32',
  'int64',
  'uint64',
  'bool',
  'string',
  'bytes',
];
const identities: Readonly<Record<string, ScalarKind>> = { id: 'int64', uid: 'uint64' };
const enums = new Map<string, Readonly<Record<string, number>>>(Object.entries(rpc.enums));
const fullNames = new Map(Object.keys(rpc.messages).map((name) => [shortName(name), name]));

export const schema: Schema = {
  enums,
  messages: new Map(
    Object.entries(rpc.messages).map(([name, fields]) => {
      const descriptors = Object.entries<string>(fields).map(([field, text]) =>
        parseField(field, text),
      );
      return [name, { name, fields: descriptors }];
    }),
  ),
  methods: new Map(
    Object.entries(rpc.methods).map(([name, ends]) => {
      const descriptor = parseMethod(name, ends);
      return [descriptor.path, descriptor];
    }),
  ),
};

function parseField(name: string, text: string): ProtoFieldDescriptor {
  const [, type = '', mark, number] = /^(\w+)(\[\]|\?)? (\d+)$/.exec(text) ?? [];
  const identity = identities[type];
  const descriptor = {
    name,
    number: Number(number),
    isRepeated: mark === '[]',
    isOneof: mark === '?',
    isIdentity: identity !== undefined,
  };
  if (identity !== undefined) return { ...descriptor, kind: identity, type: '' };
  if (isScalar(type)) return { ...descriptor, kind: type, type: '' };
  return enums.has(type)
    ? { ...descriptor, kind: 'enum', type }
    : { ...descriptor, kind: 'message', type: fullNameOf(type) };
}

function parseMethod(
  fullName: string,
  [request, response]: readonly [string, string],
): RpcMethodDescriptor {
  const [service = '', name = ''] = fullName.split('/');
  return {
    service,
    name,
    path: `/${fullName}`,
    request: fullNameOf(request.replace('stream ', '')),
    response: fullNameOf(response.replace('stream ', '')),
    requestStream: request.startsWith('stream '),
    responseStream: response.startsWith('stream '),
  };
}

function fullNameOf(name: string): string {
  const full = fullNames.get(name);
  assert(full, `unknown message ${name}`);
  return full;
}

function shortName(name: string): string {
  return name.slice(name.lastIndexOf('.') + 1);
}

function isScalar(type: string): type is ScalarKind {
  return scalars.includes(type);
}
