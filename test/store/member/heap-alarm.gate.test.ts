import { leaderTermKey, openMember } from '../../../store/index.ts';
import { putOp, txnOf } from '../../contracts/operations.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { SteppedClock } from '../../support/clocks/stepped-clock.ts';
import { until } from '../../support/until.ts';
import { bytes, put, retryOn, TestNodes, valueOf } from './test-nodes.ts';
import { Memory } from '../../../runtime/memory/memory.ts';

it.each(['down', 'removed'])(
  "a member's heap alarm rejects puts on the others until it is %s",
  async (state) => {
    const nodes = new TestNodes();
    onTestFinished(() => nodes.close());
    const names = ['a', 'b', 'c'];
    await nodes.allocateUrls(...names);
    const memories = names.map(() => new Memory({ isMonitored: true }));
    const options = {
      initialCluster: nodes.cluster(...names),
      autoDisarmNoSpace: false,
      strictReconfigCheck: false,
    };
    await Promise.all(
      names.map((name, i) => nodes.start(name, { ...options, memory: memories[i] })),
    );
    const [leader, full] = [await nodes.leader(), await nodes.follower()];
    const { memberId } = full.header();
    await put(leader, 'lease');
    const memory = memories[names.indexOf(full.name)]!;
    memory.level = 'full';
    // Some of these puts are in flight when the alarm is raised.
    let count = 0;
    const putUntilRejected = async () => {
      for (;;) {
        await put(leader, `key-${count++}`);
        // The process is never idle here, so the member's next poll of its heap would not come.
        nodes.clock.advance(2);
      }
    };
    for (const { reason } of await Promise.allSettled(Array.from({ length: 16 }, putUntilRejected)))
      expect(reason.message).toContain(`heap of member ${full.name}`);
    expect((await leader.store.status()).alarms).toContain('nospace');
    await expect(put(leader, 'key')).rejects.toThrow(`heap of member ${full.name}`);

    // An update that adds no data is applied on every member, until the heap is exhausted.
    await put(leader, 'lease', 'renewed');
    await put(full, 'lease', 'renewed again');
    for (const name of names)
      expect(await valueOf(nodes.member(name), 'lease')).toBe('renewed again');
    await expect(put(leader, 'lease', 'x'.repeat(2_000))).rejects.toMatchObject({
      code: 'no-space',
    });
    memory.level = 'exhausted';
    await until(async () => (await leader.maintenance.alarms()).length === 2);
    await expect(put(leader, 'lease')).rejects.toThrow(`heap of member ${full.name}`);

    await nodes.stop(full.name);
    if (state === 'removed') await leader.cluster.removeMember(memberId);
    await retryOn('no-space', () => put(leader, 'key'));
    expect(await leader.maintenance.alarms()).toEqual([]);
  },
);

it("the quota's alarm rejects an update that adds no data, as in etcd", async () => {
  const member = await openMember({ autoDisarmNoSpace: false, onFatal: () => undefined });
  onTestFinished(() => member.close());
  await put(member, 'lease');
  await member.maintenance.activateAlarm({ memberId: member.header().memberId, alarm: 'nospace' });
  await expect(put(member, 'lease')).rejects.toMatchObject({ code: 'no-space' });
});

it('an update that a heap alarm exempts still needs permission', async () => {
  const memory = new Memory({ isMonitored: true });
  const member = await openMember({ memory, bcryptCost: 4, onFatal: () => undefined });
  onTestFinished(() => member.close());
  await put(member, 'key');
  const { auth } = member;
  await auth.addRole('reader');
  await auth.grantPermission('reader', { type: 'read', key: bytes('key') });
  for (const name of ['root', 'reader']) {
    await auth.addUser(name, 'password', undefined);
    await auth.grantRole(name, name);
  }
  await auth.enable();
  memory.level = 'full';
  await until(async () => (await member.store.status()).alarms.includes('nospace'));

  const updateAs = (user) =>
    member.storeFor({ user, authRevision: 0 }).txn(txnOf([putOp('key', user)]));
  await updateAs('root');
  await expect(updateAs('reader')).rejects.toMatchObject({ code: 'permission-denied' });
  expect(await valueOf(member, 'key')).toBe('root');
});

describe('an update on a member whose heap is full', () => {
  /** The clock stands still, so the member has not raised an alarm yet. */
  async function openFullMember(value: string, options = {}) {
    const memory = new Memory({ isMonitored: true });
    const clock = new SteppedClock();
    const member = await openMember({ memory, clock, onFatal: () => undefined, ...options });
    onTestFinished(() => member.close());
    await put(member, 'key', value);
    memory.level = 'full';
    return { member, memory };
  }

  it('is still fenced by the term of its leader', async () => {
    const { member } = await openFullMember('old');
    const { raftTerm } = await member.maintenance.status();
    const update = (value: string, term: number) =>
      member.store.txn({ ...txnOf([putOp('key', value)]), [leaderTermKey]: term });
    await update('current', raftTerm);
    await expect(update('stale', raftTerm - 1)).rejects.toMatchObject({ code: 'not-leader' });
    expect(await valueOf(member, 'key')).toBe('current');
  });

  it('is rejected as soon as the heap is exhausted', async () => {
    const { member, memory } = await openFullMember('old');
    memory.level = 'exhausted';
    await expect(put(member, 'key')).rejects.toMatchObject({ code: 'no-space' });
  });

  it('is rejected if it would exceed the quota', async () => {
    const value = 'x'.repeat(600_000);
    const { member } = await openFullMember(value, { quotaBytes: 1_000_000 });
    await expect(put(member, 'key', value)).rejects.toMatchObject({ code: 'no-space' });
    await put(member, 'key', 'small');
  });
});
