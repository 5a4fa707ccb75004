// Encodes and decodes authpb.User and authpb.Role exactly as etcd's generated Go code does: fields
// in order, zero values omitted, and an empty options message retained. Backups depend on these
// exact bytes.
import assert from 'node:assert/strict';
import { decodeWireString, WireReader } from '../../runtime/protobuf/wire-reader.ts';
import { BackwardsWriter } from '../../runtime/protobuf/wire-writer.ts';
import type { KeyPermission } from '../member-api.ts';

export interface StoredUser {
  readonly name: string;
  /** A bcrypt hash. If it is empty, no password matches. */
  readonly password: Uint8Array;
  /** Sorted in byte order. */
  readonly roles: readonly string[];
  /** Absent in data written by etcd before 3.4. */
  readonly options?: { readonly noPassword: boolean };
}

export interface StoredRole {
  readonly name: string;
  /** Sorted by key. */
  readonly permissions: readonly KeyPermission[];
}

/** Tag bytes: field number << 3 | wire type (0 varint, 2 length-delimited). */
const userTag = { name: 0x0a, password: 0x12, role: 0x1a, options: 0x22 } as const;
const optionsTag = { noPassword: 0x08 } as const;
const roleTag = { name: 0x0a, permission: 0x12 } as const;
const permissionTag = { type: 0x08, key: 0x12, end: 0x1a } as const;
const permissionTypes = ['read', 'write', 'readwrite'] as const;

export function encodeUser({ name, password, roles, options }: StoredUser): Uint8Array {
  const writer = new BackwardsWriter(256);
  if (options) {
    writer.flag(optionsTag.noPassword >> 3, options.noPassword);
    writer.opening(userTag.options >> 3, writer.length);
  }
  for (const role of roles.toReversed()) writer.string(userTag.role >> 3, role);
  writer.data(userTag.password >> 3, password);
  writer.text(userTag.name >> 3, name);
  return writer.takeBuffer();
}

export function decodeUser(bytes: Uint8Array): StoredUser {
  const reader = new WireReader(bytes);
  let name = '';
  let password: Uint8Array = new Uint8Array(0);
  const roles: string[] = [];
  let options: StoredUser['options'];
  while (!reader.isAtEnd) {
    const tag = reader.number();
    if (tag === userTag.name) name = decodeWireString(reader.bytes());
    else if (tag === userTag.password) password = Uint8Array.from(reader.bytes());
    else if (tag === userTag.role) roles.push(decodeWireString(reader.bytes()));
    else if (tag === userTag.options) options = reader.nested(readOptions);
    else assert.fail('unknown field in a User record');
  }
  return { name, password, roles, ...(options && { options }) };
}

function readOptions(reader: WireReader): { noPassword: boolean } {
  let noPassword = false;
  while (!reader.isAtEnd) {
    assert(
      reader.number() === optionsTag.noPassword,
      'unknown field in the options of a User record',
    );
    noPassword = reader.number() === 1;
  }
  return { noPassword };
}

export function encodeRole({ name, permissions }: StoredRole): Uint8Array {
  const writer = new BackwardsWriter(256);
  for (const { type, key, end } of permissions.toReversed()) {
    writer.nested(roleTag.permission >> 3, () => {
      if (end) writer.data(permissionTag.end >> 3, end);
      writer.data(permissionTag.key >> 3, key);
      writer.nonZero(permissionTag.type >> 3, permissionTypes.indexOf(type));
    });
  }
  writer.text(roleTag.name >> 3, name);
  return writer.takeBuffer();
}

export function decodeRole(bytes: Uint8Array): StoredRole {
  const reader = new WireReader(bytes);
  let name = '';
  const permissions: KeyPermission[] = [];
  while (!reader.isAtEnd) {
    const tag = reader.number();
    if (tag === roleTag.name) name = decodeWireString(reader.bytes());
    else if (tag === roleTag.permission) permissions.push(reader.nested(readPermission));
    else assert.fail('unknown field in a Role record');
  }
  return { name, permissions };
}

function readPermission(reader: WireReader): KeyPermission {
  let type: KeyPermission['type'] | undefined = 'read';
  let key: Uint8Array = new Uint8Array(0);
  let end: Uint8Array | undefined;
  while (!reader.isAtEnd) {
    const tag = reader.number();
    if (tag === permissionTag.type) type = permissionTypes[reader.number()];
    else if (tag === permissionTag.key) key = Uint8Array.from(reader.bytes());
    else if (tag === permissionTag.end) end = Uint8Array.from(reader.bytes());
    else assert.fail('unknown field in a Permission');
  }
  assert(type, 'unknown type of a Permission');
  return { type, key, ...(end && { end }) };
}
