// Parses the tables in rpc.ts into message and method descriptors for the codec and the gateway.
// The tables abbreviate protobuf declarations:
//
//   In rpc.ts                                   In etcd's rpc.proto
//   limit: 'int64 3'                            int64 limit = 3;
//   lease: 'id 6'                               int64 lease = 6;  (decoded as a bigint)
//   kvs: 'KeyValue[] 2'                         repeated mvccpb.KeyValue kvs = 2;
//   request_put: 'PutRequest? 2'                oneof request { PutRequest request_put = 2; }
//   ['SnapshotRequest', 'stream SnapshotResponse']
//                                               rpc Snapshot(SnapshotRequest)
//                                                   returns (stream SnapshotResponse)
import assert from 'node:assert/strict';
import * as rpc from './rpc.ts';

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

/** The meaning of a type name in the tables. */
type FieldType = Pick<ProtoFieldDescriptor, 'kind' | 'type' | 'isIdentity'>;

const scalar = (kind: ScalarKind): FieldType => ({ kind, type: '', isIdentity: false });
const identity = (kind: ScalarKind): FieldType => ({ kind, type: '', isIdentity: true });

/** Every type name that the tables may use. They name a message without its package. */
const fieldTypes = new Map<string, FieldType>([
  ['int32', scalar('int32')],
  ['uint32', scalar('uint32')],
  ['int64', scalar('int64')],
  ['uint64', scalar('uint64')],
  ['bool', scalar('bool')],
  ['string', scalar('string')],
  ['bytes', scalar('bytes')],
  ['id', identity('int64')],
  ['uid', identity('uint64')],
]);
for (const name of Object.keys(rpc.enums))
  fieldTypes.set(name, { kind: 'enum', type: name, isIdentity: false });
for (const fullName of Object.keys(rpc.messages)) {
  const name = fullName.slice(fullName.lastIndexOf('.') + 1);
  fieldTypes.set(name, { kind: 'message', type: fullName, isIdentity: false });
}

const fieldNotation = /^(?<typeName>\w+)(?<modifier>\[\]|\?)? (?<number>\d+)$/;
const streamPrefix = 'stream ';

export const schema: Schema = {
  enums: new Map(Object.entries(rpc.enums)),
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

/** Parses a declaration such as `KeyValue[] 2`. */
function parseField(name: string, declaration: string): ProtoFieldDescriptor {
  const { typeName = '', modifier, number } = fieldNotation.exec(declaration)?.groups ?? {};
  return {
    name,
    number: Number(number),
    isRepeated: modifier === '[]',
    isOneof: modifier === '?',
    ...resolveType(typeName),
  };
}

/** @param fullName such as `etcdserverpb.KV/Put`. */
function parseMethod(fullName: string, ends: readonly [string, string]): RpcMethodDescriptor {
  const [service = '', name = ''] = fullName.split('/');
  const request = parseMethodEnd(ends[0]);
  const response = parseMethodEnd(ends[1]);
  return {
    service,
    name,
    path: `/${fullName}`,
    request: request.message,
    response: response.message,
    requestStream: request.isStream,
    responseStream: response.isStream,
  };
}

/** Parses a method's request or response, such as `PutRequest` or `stream WatchRequest`. */
function parseMethodEnd(text: string): { readonly message: string; readonly isStream: boolean } {
  const isStream = text.startsWith(streamPrefix);
  const { type } = resolveType(isStream ? text.slice(streamPrefix.length) : text);
  return { message: type, isStream };
}

function resolveType(name: string): FieldType {
  const type = fieldTypes.get(name);
  assert(type, `unknown type ${name}`);
  return type;
}
