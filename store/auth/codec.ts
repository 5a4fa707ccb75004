// Encodes and decodes authpb.User and authpb.Role exactly as etcd's generated Go code does: fields
// in order, zero values omitted, and an empty options message retained. Backups depend on these
// exact bytes.
import assert from 'node:assert/strict';
import type { KeyPermission } from '../member-api.js';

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
  const parts = [
    encodeField(userTag.name, Buffer.from(name)),
    encodeField(userTag.password, password),
  ];
  for (const role of roles) parts.push(lengthDelimited(userTag.role, Buffer.from(role)));
  if (options) {
    const flag = options.noPassword ? [optionsTag.noPassword, 1] : [];
    parts.push(lengthDelimited(userTag.options, Uint8Array.from(flag)));
  }
  return Buffer.concat(parts);
}

export function decodeUser(bytes: Uint8Array): StoredUser {
  let name = '';
  let password: Uint8Array = new Uint8Array(0);
  const roles: string[] = [];
  let options: StoredUser['options'];
  readFields(bytes, (tag, value) => {
    if (tag === userTag.name) name = asString(value);
    else if (tag === userTag.password) password = Uint8Array.from(asBytes(value));
    else if (tag === userTag.role) roles.push(asString(value));
    else if (tag === userTag.options) options = decodeOptions(asBytes(value));
    else assert.fail('unknown field in a User row');
  });
  return { name, password, roles, ...(options && { options }) };
}

function decodeOptions(bytes: Uint8Array): { noPassword: boolean } {
  let noPassword = false;
  readFields(bytes, (tag, value) => {
    assert(tag === optionsTag.noPassword, 'unknown field in the options of a User row');
    noPassword = value === 1;
  });
  return { noPassword };
}

export function encodeRole({ name, permissions }: StoredRole): Uint8Array {
  const parts = [encodeField(roleTag.name, Buffer.from(name))];
  for (const { type, key, end } of permissions) {
    const number = permissionTypes.indexOf(type);
    const inner = [
      Uint8Array.from(number === 0 ? [] : [permissionTag.type, number]),
      encodeField(permissionTag.key, key),
      encodeField(permissionTag.end, end ?? new Uint8Array(0)),
    ];
    parts.push(lengthDelimited(roleTag.permission, Buffer.concat(inner)));
  }
  return Buffer.concat(parts);
}

export function decodeRole(bytes: Uint8Array): StoredRole {
  let name = '';
  const permissions: KeyPermission[] = [];
  readFields(bytes, (tag, value) => {
    if (tag === roleTag.name) name = asString(value);
    else if (tag === roleTag.permission) permissions.push(decodePermission(asBytes(value)));
    else assert.fail('unknown field in a Role row');
  });
  return { name, permissions };
}

function decodePermission(bytes: Uint8Array): KeyPermission {
  let type: KeyPermission['type'] | undefined = 'read';
  let key: Uint8Array = new Uint8Array(0);
  let end: Uint8Array | undefined;
  readFields(bytes, (tag, value) => {
    if (tag === permissionTag.type) type = permissionTypes[Number(value)];
    else if (tag === permissionTag.key) key = Uint8Array.from(asBytes(value));
    else if (tag === permissionTag.end) end = Uint8Array.from(asBytes(value));
    else assert.fail('unknown field in a Permission');
  });
  assert(type, 'unknown type of a Permission');
  return { type, key, ...(end && { end }) };
}

/** Encodes a length-delimited field, or nothing if it is empty. */
function encodeField(tag: number, bytes: Uint8Array): Uint8Array {
  return bytes.length === 0 ? bytes : lengthDelimited(tag, bytes);
}

function lengthDelimited(tag: number, bytes: Uint8Array): Uint8Array {
  const header = [tag];
  let rest = bytes.length;
  for (; rest >= 0x80; rest >>>= 7) header.push((rest & 0x7f) | 0x80);
  header.push(rest);
  return Buffer.concat([Uint8Array.from(header), bytes]);
}

/** Calls `visit` for each protobuf field. All integers in these messages are below 2^31. */
function readFields(bytes: Uint8Array, visit: (tag: number, value: number | Uint8Array) => void) {
  let offset = 0;
  const varint = (): number => {
    let value = 0;
    for (let shift = 0; ; shift += 7) {
      const byte = bytes[offset++];
      assert(byte !== undefined && shift < 35, 'row ends early');
      value += (byte & 0x7f) * 2 ** shift;
      if (byte < 0x80) return value;
    }
  };
  while (offset < bytes.length) {
    const tag = varint();
    const number = varint();
    if ((tag & 7) === 0) {
      visit(tag, number);
      continue;
    }
    assert((tag & 7) === 2 && offset + number <= bytes.length, 'row ends early');
    visit(tag, bytes.subarray(offset, offset + number));
    offset += number;
  }
}

function asBytes(value: number | Uint8Array): Uint8Array {
  assert(typeof value !== 'number', 'bytes expected in a row');
  return value;
}

function asString(value: number | Uint8Array): string {
  return Buffer.from(asBytes(value)).toString();
}
