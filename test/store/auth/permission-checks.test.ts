// Tests how role permissions apply to keys and leases.
import type { Command } from '../../../store/state/command.ts';
import type { StateMachine } from '../../../store/state/state-machine.ts';
import type { Compare, Op } from '../../../store/index.ts';
import { bytes, deleteOp, putOp, rangeOp, txnOf } from '../../contracts/operations.ts';
import { apply, errorOf } from '../state/machines.ts';
import {
  addRole,
  addUser,
  allow,
  callerFor,
  enabled,
  grantRole,
  machineAfter,
} from './auth-changes.ts';

describe('key permissions', () => {
  const setUp = (): StateMachine => {
    const machine = machineAfter([
      ...['reader', 'writer', 'both', 'plain'].map(addUser),
      ...['r', 'w'].map(addRole),
      allow('r', 'read', 'a', 'c'),
      allow('w', 'write', 'b', 'd'),
      grantRole('reader', 'r'),
      grantRole('writer', 'w'),
      grantRole('both', 'r'),
      grantRole('both', 'w'),
      ...enabled,
    ]);
    apply(machine, { type: 'txn', txn: txnOf([putOp('a', '1'), putOp('b', '1')]) });
    return machine;
  };
  const compare: Compare = { target: 'version', result: 'equal', number: 1, key: bytes('a') };
  const nested = (op: Op): Op => ({ type: 'txn', txn: txnOf([op]) });

  it.each<[string, Op[], string]>([
    ['put', [putOp('b')], 'writer both root'],
    ['put that returns the previous value', [putOp('b', '', { prevKv: true })], 'both root'],
    ['put elsewhere', [putOp('a')], 'root'],
    ['delete', [deleteOp('b')], 'writer both root'],
    ['delete of a range', [deleteOp('b', 'd')], 'writer both root'],
    ['delete beyond the permitted range', [deleteOp('b', 'e')], 'root'],
    ['delete that returns the previous values', [deleteOp('b', 'c', true)], 'both root'],
    ['delete that returns unreadable values', [deleteOp('b', 'd', true)], 'root'],
    ['range beside a put', [rangeOp('a'), putOp('b')], 'both root'],
    ['nested put', [nested(putOp('b'))], 'writer both root'],
    ['nested put elsewhere', [nested(nested(putOp('a')))], 'root'],
    ['empty', [], 'reader writer both plain root'],
  ])('%s', (_, ops, allowed) => {
    const machine = setUp();
    const by = ['reader', 'writer', 'both', 'plain', 'root'].filter((user) => {
      const command: Command = { type: 'txn', txn: txnOf(ops), caller: callerFor(machine, user) };
      const error = errorOf(apply(machine, command)[0]);
      expect([undefined, 'permission-denied']).toContain(error);
      return error === undefined;
    });
    expect(by.join(' ')).toBe(allowed);
  });

  it('checks comparisons and the branch that is not taken', () => {
    const machine = setUp();
    const run = (user: string, success: Op[], failure: Op[]): string | undefined =>
      errorOf(
        apply(machine, {
          type: 'txn',
          txn: { compare: [compare], success, failure },
          caller: callerFor(machine, user),
        })[0],
      );
    expect(run('writer', [putOp('b')], [])).toBe('permission-denied');
    expect(run('both', [putOp('b')], [])).toBeUndefined();
    expect(run('both', [putOp('b')], [putOp('x')])).toBe('permission-denied');
  });

  it.each([
    ['no name', { user: '', authRevision: 0 }, 'user-empty'],
    ['an unknown user', { user: 'x', authRevision: 0 }, 'permission-denied'],
    ['an old token', { user: 'both', authRevision: 3 }, 'auth-old-revision'],
    ['a certificate', { user: 'both', authRevision: 0 }, undefined],
  ])('%s', (_, caller, error) => {
    const machine = setUp();
    const txn = txnOf([putOp('b')]);
    const before = machine.revision;
    expect(errorOf(apply(machine, { type: 'txn', txn, caller })[0])).toBe(error);
    expect(machine.revision).toBe(before + (error === undefined ? 1 : 0));
    const lease: Command = { type: 'lease-grant', id: 9n, ttlSeconds: 60, caller };
    expect(errorOf(apply(machine, lease)[0])).toBe(error);
  });

  it('applies a role change to the next command of the same entry', () => {
    const machine = setUp();
    const put: Command = {
      type: 'txn',
      txn: txnOf([putOp('b')]),
      caller: { user: 'writer', authRevision: 0 },
    };
    const revoke = { action: 'revoke-role', user: 'writer', role: 'w' } as const;
    const results = apply(machine, put, { type: 'auth', change: revoke }, put);
    expect(results.map(errorOf)).toEqual([undefined, undefined, 'permission-denied']);
  });

  // The lease 7 has the key `b`, which `reader` may only read and `writer` may only write.
  it.each([
    ['a transaction', { type: 'txn', txn: txnOf([putOp('b')]) }, 'writer root'],
    ['an exempt transaction', { type: 'exempt-txn', txn: txnOf([putOp('b')]) }, 'writer root'],
    [
      'a put with a lease',
      { type: 'txn', txn: txnOf([putOp('c', '', { lease: 7n })]) },
      'writer root',
    ],
    ['the revocation of a lease', { type: 'lease-revoke', id: 7n }, 'writer root'],
    [
      'the grant of a lease',
      { type: 'lease-grant', id: 8n, ttlSeconds: 60 },
      'reader writer plain root',
    ],
    ['a compaction', { type: 'compact', revision: 2 }, 'root'],
    ['an alarm', { type: 'alarm', action: 'activate', alarm: 'nospace', member: 1n }, 'root'],
    ['the update of a member', { type: 'member-update', id: 1n, peerUrls: [] }, 'root'],
  ])('permits %s only to the users who have its permission', (_title, command, expected) => {
    const permitted = ['reader', 'writer', 'plain', 'root'].filter((user) => {
      const machine = setUp();
      apply(machine, { type: 'lease-grant', id: 7n, ttlSeconds: 60 });
      apply(machine, { type: 'txn', txn: txnOf([putOp('b', '', { lease: 7n })]) });
      const [result] = apply(machine, { ...command, caller: callerFor(machine, user) });
      return errorOf(result) !== 'permission-denied';
    });
    expect(permitted.join(' ')).toBe(expected);
  });

  it('requires write access to every key of a lease to attach to it or revoke it', () => {
    const machine = setUp();
    apply(machine, { type: 'lease-grant', id: 7n, ttlSeconds: 60 });
    apply(machine, { type: 'txn', txn: txnOf([putOp('x', '', { lease: 7n })]) });
    const caller = callerFor(machine, 'both');
    const attach = txnOf([putOp('b', '', { lease: 7n })]);
    expect(errorOf(apply(machine, { type: 'txn', txn: attach, caller })[0])).toBe(
      'permission-denied',
    );
    const inBranch = { compare: [compare], success: [], failure: attach.success };
    expect(errorOf(apply(machine, { type: 'txn', txn: inBranch, caller })[0])).toBe(
      'permission-denied',
    );
    const revoke: Command = { type: 'lease-revoke', id: 7n, caller };
    expect(errorOf(apply(machine, revoke)[0])).toBe('permission-denied');
    apply(machine, { type: 'txn', txn: txnOf([deleteOp('x')]) });
    expect(errorOf(apply(machine, { type: 'txn', txn: attach, caller })[0])).toBeUndefined();
    expect(errorOf(apply(machine, revoke)[0])).toBeUndefined();
  });
});
