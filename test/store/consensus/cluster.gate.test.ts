import { systemClock } from '../../../runtime/time/clock.ts';
import {
  bytes,
  put,
  putCommand,
  read,
  TestCluster,
  type TestClusterOptions,
} from './test-cluster.ts';

let cluster: TestCluster | undefined;
afterEach(async () => {
  await cluster?.stop();
  cluster = undefined;
});

const startThree = async (options: TestClusterOptions = {}): Promise<TestCluster> => {
  cluster = new TestCluster([1n, 2n, 3n], options);
  await cluster.startAll();
  return cluster;
};

it.each(['leader', 'follower'] as const)(
  'every member applies a lease that is granted through a %s without waiting for a timer',
  async (role) => {
    let isStopped = false;
    const after = (delayMs: number, task: () => void) =>
      systemClock.after(delayMs, () => {
        if (!isStopped) task();
      });
    const c = await startThree({ clock: { ...systemClock, after } });
    const members = [...c.members.values()];
    await Promise.all(members.map((member) => put(member, 'connected')));
    const { replica } = await c[role]();
    isStopped = true;
    await replica.propose({ type: 'lease-grant', id: 1n, ttlSeconds: 60 });
    for (const member of members) {
      await c.caughtUp(member.id);
      expect(member.replica.appliedIndex).toBe(replica.appliedIndex);
    }
  },
);

describe('a three-member cluster', () => {
  it('elects one leader and replicates writes made through any member', async () => {
    const c = await startThree();
    const leader = await c.leader();
    const follower = await c.follower();
    await put(leader, 'a', 'through the leader');
    await put(follower, 'b', 'through a follower');
    for (const member of c.members.values()) {
      await member.replica.confirmRead();
      expect([read(member, 'a'), read(member, 'b')]).toEqual([
        'through the leader',
        'through a follower',
      ]);
    }
    expect(new Set([...c.members.values()].map((m) => m.replica.leader)).size).toBe(1);
  });

  it('batches concurrent writes into shared entries, including on followers', async () => {
    const c = await startThree();
    const follower = await c.follower();
    const before = follower.replica.appliedIndex;
    await Promise.all(Array.from({ length: 500 }, (_, i) => put(follower, `k${i}`)));
    expect(follower.replica.appliedIndex - before).toBeLessThan(20);
    expect(follower.replica.machine.revision).toBe(501);
  });

  it('elects a new leader that has every acknowledged write when the leader dies', async () => {
    const c = await startThree();
    const first = await c.leader();
    for (let i = 0; i < 20; i++) await put(first, `k${i}`, `${i}`);
    await c.kill(first.id);
    const second = await c.leader();
    expect(second.id).not.toBe(first.id);
    await put(second, 'after', 'x');
    expect(read(second, 'k19')).toBe('19');
    // The old leader catches up.
    const again = await c.start(first.id);
    await c.caughtUp(first.id);
    expect(read(again, 'after')).toBe('x');
    expect(again.replica.role).toBe('follower');
  });

  it('acknowledges nothing without a quorum and completes pending writes once it returns', async () => {
    const c = await startThree();
    const leader = await c.leader();
    const others = [...c.members.keys()].filter((id) => id !== leader.id);
    for (const id of others) await c.kill(id);
    await c.until(() => !leader.replica.hasLeader);
    const settled: string[] = [];
    const reading = leader.replica.confirmRead().then(
      () => settled.push('read'),
      (error: unknown) => settled.push(String(error)),
    );
    const writing = put(leader, 'late', 'x').then(() => settled.push('written'));
    // Pre-votes get no response, so no leader is elected.
    const { term } = leader.replica;
    await c.until(() => leader.replica.role === 'pre-candidate');
    expect([settled, leader.replica.term]).toEqual([[], term]);
    await c.start(others[0]!);
    await Promise.all([reading, writing]);
    expect(settled.sort()).toEqual(['read', 'written']);
    expect(read(await c.leader(), 'late')).toBe('x');
  });

  it('transfers leadership on request and on graceful shutdown', async () => {
    const c = await startThree();
    const first = await c.leader();
    const second = await c.follower();
    await first.replica.transferLeader(second.id);
    expect(second.replica.isLeader || first.replica.leader === second.id).toBe(true);
    await c.leader();
    await expect(first.replica.transferLeader(3n)).rejects.toMatchObject({ code: 'not-leader' });
    const term = second.replica.term;
    await second.replica.stop();
    c.members.delete(second.id);
    const third = await c.leader();
    // The transfer takes exactly one election and needs no timeout.
    expect(third.replica.term).toBe(term + 1);
  });

  it('keeps its identity and membership on restart, whatever the start options', async () => {
    const c = await startThree();
    await put(await c.leader(), 'a');
    for (const id of [1n, 2n, 3n]) await c.kill(id);
    for (const id of [1n, 2n, 3n]) await c.start(id, 'join');
    const leader = await c.leader();
    expect(leader.replica.identity.memberId).toBe(leader.id);
    expect(leader.replica.membership.voters).toEqual([1n, 2n, 3n]);
    expect(read(leader, 'a')).toBe('v');
  });
});

describe('membership changes', () => {
  it('add a learner by snapshot, promote it, and notify a removed member', async () => {
    const c = await startThree();
    await put(await c.leader(), 'before', 'x');
    const context = bytes('{"name":"four"}');
    await c.changeMembers({ type: 'add-learner', member: 4n, context });
    const fourth = await c.start(4n, 'join');
    await c.caughtUp(4n);
    expect(read(fourth, 'before')).toBe('x');
    expect(fourth.replica.isLearner).toBe(true);
    await c.changeMembers({ type: 'add-voter', member: 4n, context });
    await c.caughtUp(4n);
    expect(fourth.replica.membership.voters).toEqual([1n, 2n, 3n, 4n]);
    const leader = await c.leader();
    const removedId = [...c.members.keys()].find((id) => id !== leader.id && id !== 4n)!;
    await c.changeMembers({ type: 'remove', member: removedId, context: bytes('') });
    await c.get(removedId).replica.removed;
    await put(fourth, 'after', 'y');
  });

  it('let a leader remove itself and step down', async () => {
    const c = await startThree();
    const leader = await c.leader();
    await c.changeMembers({ type: 'remove', member: leader.id, context: bytes('') });
    await leader.replica.removed;
    expect(leader.replica.isLeader).toBe(false);
    await c.kill(leader.id);
    await put(await c.leader(), 'after', 'y');
  });

  it('are rejected on followers and while another is pending', async () => {
    const c = await startThree();
    const follower = await c.follower();
    const change = { type: 'add-learner', member: 4n, context: bytes('{}') } as const;
    await expect(follower.replica.proposeConfChange(change)).rejects.toMatchObject({
      code: 'not-leader',
    });
    const { replica } = await c.leader();
    const [first, second] = await Promise.allSettled([
      replica.proposeConfChange(change),
      replica.proposeConfChange({ ...change, member: 5n }),
    ]);
    expect(first).toMatchObject({ status: 'fulfilled', value: { learners: [4n] } });
    expect(second).toMatchObject({ status: 'rejected', reason: { code: 'too-many-requests' } });
  });
});

describe('peer requests', () => {
  it('return replies and error codes, and let non-members request only the member list', async () => {
    const members = { type: 'members', clusterId: 0xc1n, members: [] } as const;
    const c = await startThree({
      answer: (id, request) => {
        if (request.type === 'lease-renew')
          return Promise.resolve({
            type: 'lease',
            id: request.id,
            ttlSeconds: Number(id),
            grantedTtlSeconds: 9,
            keys: [bytes('k')],
          });
        return Promise.resolve(members);
      },
    });
    const { peers } = c.get(1n);
    expect(await peers.request(2n, { type: 'lease-renew', id: -5n }, 5_000)).toMatchObject({
      id: -5n,
      ttlSeconds: 2,
    });
    await expect(peers.request(9n, { type: 'members' }, 5_000)).rejects.toMatchObject({
      code: 'timeout',
    });
    const url = c.get(2n).peers.urls[0]!;
    expect(await peers.requestUrl(url, { type: 'members' }, 5_000)).toEqual(members);
    await expect(peers.requestUrl(url, { type: 'lease-ids' }, 5_000)).rejects.toMatchObject({
      code: 'timeout',
    });
  });
});

describe('a write whose outcome is unknown', () => {
  it('fails with a timeout error', async () => {
    const c = await startThree({ limits: { timeoutBaseMs: 0 } });
    const leader = await c.leader();
    for (const id of [1n, 2n, 3n]) if (id !== leader.id) await c.kill(id);
    await expect(leader.replica.propose(putCommand('lost', 'x'))).rejects.toMatchObject({
      code: expect.stringMatching(/^timeout/),
    });
  });
});
