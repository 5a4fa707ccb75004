import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { systemClock } from '../../../runtime/time/clock.ts';
import { openMember, type Member, type MemberOptions } from '../../../store/index.ts';
import { until } from '../../support/until.ts';
import { bytes, put } from './test-nodes.ts';

const code = (expected: string) => ({ code: expected });

describe('maintenance of a single member', () => {
  let dataDir: string;
  let member: Member;
  const open = async (options: Partial<MemberOptions> = {}): Promise<void> => {
    member = await openMember({
      dataDir,
      onFatal: (error) => {
        throw error;
      },
      ...options,
    });
  };
  const reopen = async (options: Partial<MemberOptions> = {}): Promise<void> => {
    await member.close();
    await open(options);
  };
  const remove = (key: string, end: string): Promise<{ revision: number }> =>
    member.store.txn({
      compare: [],
      success: [{ type: 'delete', key: bytes(key), end: bytes(end) }],
      failure: [],
    });
  beforeEach(async () => {
    dataDir = fs.mkdtempSync(join(tmpdir(), 'frontdesk-node-'));
    await open();
  });
  afterEach(async () => {
    await member.close();
    fs.rmSync(dataDir, { recursive: true, force: true });
  });

  it('starts at revision 1 in term 2, with the IDs that etcd derives from the same flags', async () => {
    expect(member.header()).toEqual({
      // The IDs that a real etcd reports with default flags.
      clusterId: 0xcdf818194e3a8c32n,
      memberId: 0x8e9e05c52164694dn,
      revision: 1,
      raftTerm: 2,
    });
    expect(await member.cluster.members(true)).toEqual([
      {
        id: 0x8e9e05c52164694dn,
        name: 'default',
        peerUrls: ['http://localhost:2380'],
        clientUrls: ['http://localhost:2379'],
        isLearner: false,
      },
    ]);
  });

  it('persists its member list and publishes new client URLs on restart', async () => {
    await reopen({ name: 'renamed', clientUrls: ['http://elsewhere.example:1'] });
    expect(await member.cluster.members(false)).toMatchObject([
      { name: 'renamed', clientUrls: ['http://elsewhere.example:1'] },
    ]);
    expect(member.header()).toMatchObject({ revision: 1 });
  });

  it("reports its status in etcd's format", async () => {
    const { maintenance } = member;
    const memberId = 7n;
    await maintenance.activateAlarm({ memberId, alarm: 'nospace' });
    const status = await maintenance.status();
    expect(status).toMatchObject({
      leader: member.header().memberId,
      raftTerm: 2,
      isLearner: false,
      quotaBytes: 2 ** 31,
      errors: ['memberID:7 alarm:NOSPACE '],
    });
    expect(status.raftAppliedIndex).toBe(status.raftIndex);
    const file = join(dataDir, 'member', 'snap', 'db');
    // A commit may be in progress.
    await until(async () => (await maintenance.status()).dbSizeBytes === fs.statSync(file).size);
    expect(status.dbSizeInUseBytes).toBeLessThanOrEqual(status.dbSizeBytes);
  });

  it('lists alarms by member and type, and keeps them until they are cleared', async () => {
    const { maintenance } = member;
    const corrupt = { memberId: 1n, alarm: 'corrupt' } as const;
    const nospace = { memberId: 1n, alarm: 'nospace' } as const;
    expect(await maintenance.activateAlarm(corrupt)).toEqual([corrupt]);
    expect(await maintenance.activateAlarm(corrupt)).toEqual([corrupt]);
    expect(await maintenance.activateAlarm(nospace)).toEqual([nospace]);
    await maintenance.defragment();
    await reopen();
    expect(await member.maintenance.alarms()).toEqual([nospace, corrupt]);
    expect(await member.maintenance.deactivateAlarm({ ...corrupt, memberId: 2n })).toEqual([]);
    expect(await member.maintenance.deactivateAlarm(corrupt)).toEqual([corrupt]);
    expect(await member.maintenance.deactivateAlarm(corrupt)).toEqual([]);
    expect(await member.maintenance.alarms()).toEqual([nospace]);
  });

  it('rejects all writes under a CORRUPT alarm but still serves reads', async () => {
    const { id } = await member.store.grantLease(100);
    await put(member, 'key');
    await member.maintenance.activateAlarm({ memberId: 1n, alarm: 'corrupt' });
    for (const operation of [
      () => put(member, 'key'),
      () => remove('key', 'kez'),
      () => member.store.compact(2),
      () => member.store.grantLease(100),
      () => member.store.revokeLease(id),
    ])
      await expect(operation()).rejects.toMatchObject(code('corrupt'));
    expect((await member.store.range({ key: bytes('key') })).count).toBe(1);
    await member.maintenance.deactivateAlarm({ memberId: 1n, alarm: 'corrupt' });
    await put(member, 'key');
  });

  it('enforces a quota of 13 pages while accepting small puts, as etcd does', async () => {
    await reopen({ quotaBytes: 13 * 4_096, autoDisarmNoSpace: false });
    const putAndStore = async (key: string, value: string): Promise<void> => {
      await put(member, key, value);
      await member.maintenance.hash(); // Flushes the write to the file.
    };
    for (const key of ['a', 'b', 'c', 'd']) await putAndStore(key, 'small');
    const fill = async (): Promise<void> => {
      for (let count = 0; count < 13; count++) await putAndStore('fill', 'x'.repeat(4_096));
    };
    await expect(fill()).rejects.toMatchObject(code('no-space'));
  });

  it('without auto-disarm stays full until it is compacted, defragmented and disarmed', async () => {
    await reopen({ quotaBytes: 2 ** 20, autoDisarmNoSpace: false });
    const fill = async (): Promise<void> => {
      for (;;) {
        await put(member, 'fill', 'x'.repeat(50_000));
        await member.maintenance.hash(); // Flushes the write to the file.
      }
    };
    await expect(fill()).rejects.toMatchObject(code('no-space'));
    const memberId = member.header().memberId;
    const alarm = { memberId, alarm: 'nospace' } as const;
    expect(await member.maintenance.alarms()).toEqual([alarm]);
    await expect(member.store.grantLease(10)).rejects.toMatchObject(code('no-space'));
    const { revision } = await remove('fill', 'film');
    await member.store.compact(revision, true);
    await member.maintenance.deactivateAlarm(alarm);
    // Compaction does not shrink the file.
    await expect(put(member, 'fill', 'x'.repeat(50_000))).rejects.toMatchObject(code('no-space'));
    const before = await member.maintenance.status();
    await member.maintenance.defragment();
    const after = await member.maintenance.status();
    expect(after.dbSizeBytes).toBeLessThan(before.dbSizeBytes / 2);
    // The alarm is still active.
    await expect(put(member, 'a')).rejects.toMatchObject(code('no-space'));
    await member.maintenance.deactivateAlarm(alarm);
    await put(member, 'a');
  });

  it('accepts writes during defragmentation and keeps them across a restart', async () => {
    for (let i = 0; i < 50; i++) await put(member, `before ${i}`, 'x'.repeat(5000));
    const { revision } = await remove('before', 'beforf');
    await member.store.compact(revision, true);
    const writing = Array.from({ length: 50 }, (_, i) => put(member, `while ${i}`));
    await Promise.all([member.maintenance.defragment(), ...writing]);
    const all = { key: bytes('while'), end: bytes('whilf') };
    const { kvs } = await member.store.range(all);
    await reopen();
    expect((await member.store.range(all)).kvs).toEqual(kvs);
  });

  it('returns a stable backend hash that changes after a write', async () => {
    await put(member, 'a');
    const first = await member.maintenance.hash();
    expect(await member.maintenance.hash()).toBe(first);
    await member.store.grantLease(100);
    expect(await member.maintenance.hash()).not.toBe(first);
  });

  it('streams a snapshot of the announced size', async () => {
    const { revision } = await put(member, 'a');
    const snapshot = await member.maintenance.snapshot();
    let size = 0;
    for await (const chunk of snapshot.chunks) size += chunk.length;
    expect({ size, revision: snapshot.revision }).toEqual({ size: snapshot.sizeBytes, revision });
  });

  it('accepts any nonzero lease ID, enforces TTL limits and lists leases by remaining time', async () => {
    // Time stands still, so that the shortest lease does not expire.
    await reopen({ clock: { ...systemClock, monotonic: () => 0 } });
    expect(await member.store.grantLease(0, -5n)).toMatchObject({ id: -5n, ttlSeconds: 2 });
    await member.store.grantLease(500, 9n);
    const { id } = await member.store.grantLease(60);
    expect(id).toBeGreaterThan(0n);
    expect(await member.store.leases()).toEqual([-5n, id, 9n]);
    await expect(member.store.grantLease(10, 9n)).rejects.toMatchObject(code('lease-exists'));
    await expect(member.store.grantLease(9_000_000_001)).rejects.toMatchObject(
      code('lease-ttl-too-large'),
    );
    const success = [{ type: 'put' as const, key: bytes('k'), value: bytes(''), lease: -5n }];
    await member.store.txn({ compare: [], success, failure: [] });
    expect(await member.store.leaseTimeToLive(-5n, true)).toMatchObject({ keys: [bytes('k')] });
    expect(await member.store.leaseTimeToLive(-5n, false)).toMatchObject({ keys: [] });
    expect(await member.store.leaseTimeToLive(4711n, true)).toBeUndefined();
  });

  it('resolves a physical compaction only after the old revisions are removed', async () => {
    for (let i = 0; i < 10; i++) await put(member, 'a');
    const before = await member.maintenance.hash();
    await member.store.compact(member.header().revision, true);
    const after = await member.maintenance.hash();
    expect(after).not.toBe(before);
    expect(await member.maintenance.hash()).toBe(after);
  });

  it('rejects removing the only member and moving leadership to an unknown one', async () => {
    const { cluster } = member;
    const { memberId } = member.header();
    await expect(cluster.removeMember(memberId)).rejects.toMatchObject(code('not-enough-started'));
    await expect(cluster.moveLeader(1n)).rejects.toMatchObject(code('bad-transferee'));
    await cluster.moveLeader(memberId);
  });
});
