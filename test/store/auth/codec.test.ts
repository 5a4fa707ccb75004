import {
  decodeRole,
  decodeUser,
  encodeRole,
  encodeUser,
  type StoredRole,
  type StoredUser,
} from '../../../store/auth/codec.ts';
import type { KeyPermission } from '../../../store/member-api.ts';

const bytes = (text: string): Uint8Array => Buffer.from(text, 'latin1');
const hex = (data: Uint8Array): string => Buffer.from(data).toString('hex');
const hash = '$2a$10$fKXHqqDswGt7C7IPXq.na70OzL3YWPDBS6f1fgFLA0KmG0cs3AS3S';

/**
 * The bytes that etcd 3.4.23 stored after `etcdctl user add`, `role grant-permission` and so on.
 */
const users: readonly { entry: StoredUser; file: string }[] = [
  {
    entry: {
      name: 'alice',
      password: bytes(hash),
      roles: ['r1', 'zz'],
      options: { noPassword: false },
    },
    file: `0a05616c696365123c${hex(bytes(hash))}1a0272311a027a7a2200`,
  },
  {
    entry: { name: 'bob:', password: bytes(''), roles: [], options: { noPassword: true } },
    file: '0a04626f623a22020801',
  },
];

const allow = (type: KeyPermission['type'], key: string, end?: string): KeyPermission => ({
  type,
  key: bytes(key),
  ...(end !== undefined && { end: bytes(end) }),
});

const roles: readonly { entry: StoredRole; file: string }[] = [
  { entry: { name: 'zz', permissions: [] }, file: '0a027a7a' },
  {
    entry: {
      name: 'r1',
      permissions: [
        allow('read', '\0', '\0'),
        allow('readwrite', 'a', 'c'),
        allow('read', 'b'),
        allow('write', 'b', 'z'),
        allow('readwrite', 'd', '\0'),
      ],
    },
    file:
      '0a027231' +
      '1206' +
      '1201001a0100' +
      '1208' +
      '08021201611a0163' +
      '1203' +
      '120162' +
      '1208' +
      '08011201621a017a' +
      '1208' +
      '08021201641a0100',
  },
];

describe('user and role encoding', () => {
  it.each(users)('user $entry.name is written and read as etcd does', ({ entry, file }) => {
    expect(hex(encodeUser(entry))).toBe(file);
    expect(plain(decodeUser(bytes(Buffer.from(file, 'hex').toString('latin1'))))).toEqual(
      plain(entry),
    );
  });

  it.each(roles)('role $entry.name is written and read as etcd does', ({ entry, file }) => {
    expect(hex(encodeRole(entry))).toBe(file);
    expect(plain(decodeRole(Buffer.from(file, 'hex')))).toEqual(plain(entry));
  });

  it('round-trips a user without options, as older etcd versions wrote them', () => {
    const file = '0a0161';
    expect(decodeUser(Buffer.from(file, 'hex')).options).toBeUndefined();
    expect(hex(encodeUser(decodeUser(Buffer.from(file, 'hex'))))).toBe(file);
  });

  it('encodes lengths above 127', () => {
    const name = 'n'.repeat(300);
    const entry = { name, permissions: [allow('write', 'k'.repeat(200))] };
    expect(plain(decodeRole(encodeRole(entry)))).toEqual(plain(entry));
  });

  it('rejects a truncated record', () => {
    expect(() => decodeUser(Buffer.from('0a05616c', 'hex'))).toThrow('unexpected EOF');
  });
});

/** Normalizes byte arrays so that they compare by content regardless of their class. */
function plain(value: unknown): unknown {
  return JSON.parse(
    JSON.stringify(value, (_, part: unknown) =>
      part instanceof Uint8Array ? hex(part) : part,
    ).replaceAll(/\{"type":"Buffer","data":\[([\d,]*)\]\}/g, (_, numbers: string) =>
      JSON.stringify(hex(Uint8Array.from(numbers === '' ? [] : numbers.split(',').map(Number)))),
    ),
  );
}
