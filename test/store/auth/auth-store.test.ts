// Tests user and role changes: their authorization, their effects and their replication.
import type { AuthChange } from '../../../store/auth/command.ts';
import type { Command } from '../../../store/state/command.ts';
import { memoryBackend, type Backend } from '../../../store/backend/backend.ts';
import { bytes, putOp, txnOf } from '../../contracts/operations.ts';
import { apply, errorOf, openMachine, withLmdb } from '../state/machines.ts';
import {
  addRole,
  addUser,
  allow,
  callerFor,
  change,
  enabled,
  grantRole,
  machineAfter,
  password,
  withRoot,
} from './auth-changes.ts';

const entriesOf = (backend: Backend): string[] =>
  (['auth', 'authUsers', 'authRoles'] as const).flatMap((bucket) =>
    [...backend.scan(bucket)].map(
      ({ key, value }) =>
        `${bucket} ${Buffer.from(key).toString()} ${Buffer.from(value).toString('latin1')}`,
    ),
  );

describe('user and role changes', () => {
  const revoke = { action: 'revoke-permission', role: 'r', key: bytes('k') } as const;
  it.each<[string, readonly AuthChange[], AuthChange, string | undefined, number]>([
    ['adds a user', [], addUser('u'), undefined, 2],
    ['rejects an empty user name', [], addUser(''), 'user-empty', 1],
    ['rejects a duplicate user', [addUser('u')], addUser('u'), 'user-exists', 2],
    [
      'rejects deleting an unknown user',
      [],
      { action: 'delete-user', user: 'u' },
      'user-not-found',
      1,
    ],
    ['deletes a user', [addUser('u')], { action: 'delete-user', user: 'u' }, undefined, 3],
    [
      'deletes root while auth is disabled',
      withRoot,
      { action: 'delete-user', user: 'root' },
      undefined,
      4,
    ],
    [
      'rejects deleting root while auth is enabled',
      enabled,
      { action: 'delete-user', user: 'root' },
      'invalid-auth-management',
      3,
    ],
    [
      'changes a password',
      [addUser('u')],
      { action: 'change-password', user: 'u', password },
      undefined,
      3,
    ],
    [
      'rejects a password change for an unknown user',
      [],
      { action: 'change-password', user: 'u', password },
      'user-not-found',
      1,
    ],
    ['adds a role', [], addRole('r'), undefined, 2],
    ['rejects an empty role name', [], addRole(''), 'role-empty', 1],
    ['rejects a duplicate role', [addRole('r')], addRole('r'), 'role-exists', 2],
    [
      'rejects deleting an unknown role',
      [],
      { action: 'delete-role', role: 'r' },
      'role-not-found',
      1,
    ],
    ['deletes a role', [addRole('r')], { action: 'delete-role', role: 'r' }, undefined, 3],
    [
      'rejects deleting the root role while auth is enabled',
      [addRole('root'), ...enabled],
      { action: 'delete-role', role: 'root' },
      'invalid-auth-management',
      4,
    ],
    [
      'rejects a grant to an unknown user',
      [addRole('r')],
      grantRole('u', 'r'),
      'user-not-found',
      2,
    ],
    ['rejects granting an unknown role', [addUser('u')], grantRole('u', 'r'), 'role-not-found', 2],
    [
      'grants the root role even if it is not stored',
      [addUser('u')],
      grantRole('u', 'root'),
      undefined,
      3,
    ],
    [
      'ignores a repeated role grant',
      [addUser('u'), addRole('r'), grantRole('u', 'r')],
      grantRole('u', 'r'),
      undefined,
      4,
    ],
    [
      'rejects revoking a role that was not granted',
      [addUser('u')],
      { action: 'revoke-role', user: 'u', role: 'r' },
      'role-not-granted',
      2,
    ],
    [
      'rejects revoking from an unknown user',
      [],
      { action: 'revoke-role', user: 'u', role: 'r' },
      'user-not-found',
      1,
    ],
    [
      'rejects revoking the root role from root',
      enabled,
      { action: 'revoke-role', user: 'root', role: 'root' },
      'invalid-auth-management',
      3,
    ],
    ['grants a permission', [addRole('r')], allow('r', 'read', 'k'), undefined, 3],
    [
      'replaces the permission on the same range',
      [addRole('r'), allow('r', 'read', 'k')],
      allow('r', 'write', 'k'),
      undefined,
      4,
    ],
    ['rejects a permission for an unknown role', [], allow('r', 'read', 'k'), 'role-not-found', 1],
    [
      'rejects an inverted range',
      [addRole('r')],
      allow('r', 'read', 'k', 'a'),
      'invalid-auth-management',
      2,
    ],
    ['accepts an open-ended range', [addRole('r')], allow('r', 'read', 'k', '\0'), undefined, 3],
    ['rejects an empty key', [addRole('r')], allow('r', 'read', ''), 'invalid-auth-management', 2],
    ['revokes a permission', [addRole('r'), allow('r', 'read', 'k')], revoke, undefined, 4],
    ['rejects revoking from an unknown role', [], revoke, 'role-not-found', 1],
    [
      'rejects revoking a different range',
      [addRole('r'), allow('r', 'read', 'k', 'l')],
      revoke,
      'permission-not-granted',
      3,
    ],
    ['enabling without root', [], { action: 'enable' }, 'root-user-missing', 1],
    ['enabling with a plain root', [addUser('root')], { action: 'enable' }, 'root-role-missing', 2],
    ['enabling', withRoot, { action: 'enable' }, undefined, 3],
    ['enabling twice', enabled, { action: 'enable' }, undefined, 3],
    ['disabling when off', [], { action: 'disable' }, undefined, 1],
    ['disabling', enabled, { action: 'disable' }, undefined, 4],
  ])('%s', (_, before, auth, error, revision) => {
    const machine = machineAfter(before);
    expect(change(machine, auth)).toBe(error);
    expect(machine.auth.revision).toBe(revision);
  });

  it('deletes a role from its users', () => {
    const machine = machineAfter([
      addUser('u'),
      ...['b', 'a', 'c'].flatMap((role) => [addRole(role), grantRole('u', role)]),
      { action: 'delete-role', role: 'b' },
    ]);
    expect(machine.auth.user('u')?.roles).toEqual(['a', 'c']);
    expect(machine.auth.roleNames()).toEqual(['a', 'c']);
  });

  it('keeps permissions sorted, with one per range', () => {
    const machine = machineAfter([
      addRole('r'),
      allow('r', 'read', 'm'),
      allow('r', 'read', 'b', 'c'),
      allow('r', 'read', 'b'),
      allow('r', 'readwrite', 'b'),
    ]);
    const summary = machine.auth
      .rolePermissions('r')
      .map(({ type, key, end }) => [type, Buffer.from(key).toString(), end?.length]);
    expect(summary).toEqual([
      ['read', 'b', 1],
      ['readwrite', 'b', undefined],
      ['read', 'm', undefined],
    ]);
  });

  it('reports full access for the root role only if that role is stored', () => {
    expect(() => machineAfter(withRoot).auth.rolePermissions('root')).toThrow(
      'role name not found',
    );
    const [permission] = machineAfter([addRole('root')]).auth.rolePermissions('root');
    expect(permission?.type).toBe('readwrite');
    expect(permission?.key).toHaveLength(0);
    expect(Buffer.from(permission?.end ?? []).toString('hex')).toBe('00');
  });

  it('ignores a granted role that no longer exists', async () => {
    const backend = memoryBackend();
    const entry = Buffer.from('0a01751a04676f6e65', 'hex'); // User "u" with role "gone".
    await backend.commit([{ bucket: 'authUsers', key: bytes('u'), value: entry }]);
    const machine = machineAfter(enabled, backend);
    expect(() => {
      machine.auth.checkAccess(callerFor(machine, 'u'), 'read', { key: bytes('k') });
    }).toThrow('permission denied');
    expect(change(machine, { action: 'change-password', user: 'u', password })).toBeUndefined();
  });
});

describe('authorization of admin commands', () => {
  it.each([
    ['an anonymous caller', '', 'user-empty'],
    ['an unknown user', 'x', 'user-not-found'],
    ['a plain user', 'u', 'permission-denied'],
    ['an admin', 'admin', undefined],
  ])('%s', (_, user, error) => {
    const machine = machineAfter([
      addUser('u'),
      addUser('admin'),
      grantRole('admin', 'root'),
      ...enabled,
    ]);
    const caller = { user, authRevision: 1 };
    const revision = machine.auth.revision;
    expect(change(machine, addRole('r'), caller)).toBe(error);
    expect(machine.auth.revision).toBe(revision + (error === undefined ? 1 : 0));
    expect(errorOf(apply(machine, { type: 'compact', revision: 1, caller })[0])).toBe(error);
    const alarm = { action: 'activate', alarm: 'nospace', member: 1n } as const;
    expect(errorOf(apply(machine, { type: 'alarm', ...alarm, caller })[0])).toBe(error);
  });

  it('allows any caller while authentication is disabled', () => {
    const machine = machineAfter(withRoot);
    expect(change(machine, addRole('r'), { user: '', authRevision: 0 })).toBeUndefined();
  });
});

describe('replicated auth state', () => {
  const changes: readonly AuthChange[] = [
    ...['alice', 'bob', 'zoë'].map(addUser),
    { action: 'add-user', user: 'cert' },
    ...['r', 'é', 'z'].map(addRole),
    allow('r', 'read', 'b', 'c'),
    allow('r', 'readwrite', 'a', '\0'),
    grantRole('alice', 'z'),
    grantRole('alice', 'é'),
    grantRole('alice', 'r'),
    ...enabled,
    { action: 'change-password', user: 'bob', password: Buffer.from('other') },
    { action: 'delete-role', role: 'z' },
    { action: 'delete-user', user: 'zoë' },
  ];

  it('is identical on members that apply the same commands', async () => {
    const all = [memoryBackend(), memoryBackend()];
    const [first, second] = all.map((backend) => openMachine(backend));
    for (const auth of changes) apply(first!, { type: 'auth', change: auth });
    const commands = changes.map((auth): Command => ({ type: 'auth', change: auth }));
    apply(second!, ...commands.slice(0, 5)); // Different batching.
    apply(second!, ...commands.slice(5));
    await Promise.all([first!.flush(), second!.flush()]);
    expect(entriesOf(all[0]!)).toEqual(entriesOf(all[1]!));
    expect(entriesOf(all[0]!)).toHaveLength(2 + 4 + 2);
  });

  it('survives a restart', async () => {
    await withLmdb(async (open) => {
      const machine = machineAfter(changes, await open());
      const { revision } = machine.auth;
      await machine.close();
      const again = openMachine(await open());
      expect(again.auth.isEnabled).toBe(true);
      expect(again.auth.revision).toBe(revision);
      expect(again.auth.userNames()).toEqual(['alice', 'bob', 'cert', 'root']);
      expect(again.auth.user('alice')?.roles).toEqual(['r', 'é']);
      expect(again.auth.user('cert')?.options?.noPassword).toBe(true);
      again.auth.checkAccess(callerFor(again, 'alice'), 'write', { key: bytes('q') });
      await again.close();
    });
  });

  it('is carried by a backend copy, as in a snapshot (#14571)', async () => {
    const backend = memoryBackend();
    const machine = machineAfter(changes, backend);
    await machine.flush();
    const copy = memoryBackend();
    for (const bucket of ['auth', 'authUsers', 'authRoles', 'meta'] as const)
      await copy.commit([...backend.scan(bucket)].map((entry) => ({ bucket, ...entry })));
    const other = openMachine(copy);
    expect(other.appliedIndex).toBe(machine.appliedIndex);
    for (const member of [machine, other]) {
      const caller = { user: 'alice', authRevision: 0 };
      const txn = txnOf([putOp('A')]);
      expect(errorOf(apply(member, { type: 'txn', txn, caller })[0])).toBe('permission-denied');
      expect(change(member, addRole('late'))).toBeUndefined();
    }
    expect(other.auth.revision).toBe(machine.auth.revision);
  });

  it('can be changed while alarms are active', () => {
    const machine = machineAfter(enabled);
    for (const alarm of ['nospace', 'corrupt'] as const)
      apply(machine, { type: 'alarm', action: 'activate', alarm, member: 1n });
    expect(change(machine, addRole('r'))).toBeUndefined();
  });
});
