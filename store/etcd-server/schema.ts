// The rows of etcd's messages and methods, as the table in rpc.ts has them. Read codec.ts for how they become bytes.
import assert from 'node:assert/strict';
import * as rpc from './rpc.js';

export type ScalarKind = 'int32' | 'uint32' | 'int64' | 'uint64' | 'bool' | 'string' | 'bytes';

export interface FieldRow {
  readonly name: string;
  readonly number: number;
  readonly kind: ScalarKind | 'enum' | 'message';
  readonly isRepeated: boolean;
  /** Name of the enum, full name of the message, '' for scalars. */
  readonly type: string;
  /** Absent from a decoded message unless it was on the wire. */
  readonly isOneof: boolean;
  /** A 64-bit identity, kept as bigint; the other 64-bit fields count something and are numbers. */
  readonly isIdentity: boolean;
}

export interface MessageRow {
  /** As 'etcdserverpb.PutRequest'. */
  readonly name: string;
  /** By number, ascending: the order they are written in. */
  readonly fields: readonly FieldRow[];
}

export interface MethodRow {
  readonly service: string;
  readonly name: string;
  /** As '/etcdserverpb.KV/Put'. */
  readonly path: string;
  readonly request: string;
  readonly response: string;
  readonly requestStream: boolean;
  readonly responseStream: boolean;
}

export interface Schema {
  readonly messages: ReadonlyMap<string, MessageRow>;
  /** Name -> value name -> number. */
  readonly enums: ReadonlyMap<string, Readonly<Record<string, number>>>;
  /** By path. */
  readonly methods: ReadonlyMap<string, MethodRow>;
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
const fullNames = new Map(Object.keys(rpc.messages).map((name) => [shortOf(name), name]));

export const schema: Schema = {
  enums,
  messages: new Map(
    Object.entries(rpc.messages).map(([name, fields]) => {
      const rows = Object.entries<string>(fields).map(([field, text]) => fieldOf(field, text));
      return [name, { name, fields: rows }];
    }),
  ),
  methods: new Map(
    Object.entries(rpc.methods).map(([name, ends]) => {
      const row = methodOf(name, ends);
      return [row.path, row];
    }),
  ),
};

function fieldOf(name: string, text: string): FieldRow {
  const [, type = '', mark, number] = /^(\w+)(\[\]|\?)? (\d+)$/.exec(text) ?? [];
  const identity = identities[type];
  const row = {
    name,
    number: Number(number),
    isRepeated: mark === '[]',
    isOneof: mark === '?',
    isIdentity: identity !== undefined,
  };
  if (identity !== undefined) return { ...row, kind: identity, type: '' };
  if (isScalar(type)) return { ...row, kind: type, type: '' };
  return enums.has(type)
    ? { ...row, kind: 'enum', type }
    : { ...row, kind: 'message', type: fullNameOf(type) };
}

function methodOf(fullName: string, [request, response]: readonly [string, string]): MethodRow {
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

function shortOf(name: string): string {
  return name.slice(name.lastIndexOf('.') + 1);
}

function isScalar(type: string): type is ScalarKind {
  return scalars.includes(type);
}
