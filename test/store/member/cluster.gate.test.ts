// Tests a three-member cluster as operators use it: membership, leadership, leases and reads
// through any member.
import fs from 'node:fs';
import { join } from 'node:path';
import { openLmdbBackend } from '../../../store/backend/lmdb-backend.ts';
import { FaultInjector } from '../../../store/fault-injection.ts';
import { openMember, type Member } from '../../../store/index.ts';
import { hasStarted, memberWrite } from '../../../store/state/members.ts';
import { putOp, txnOf } from '../../contracts/operations.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { until } from '../../support/until.ts';
import { bytes, put, retryOn, TestNodes, valueOf } from './test-nodes.ts';

const code = (expected: string) => ({ code: expected });

it('followers apply a write through the leader while the clock stands still', async () => {
  const nodes = new TestNodes();
  onTestFinished(() => nodes.close());
  const members = await nodes.bootstrap('a', 'b', 'c');
  const leader = await nodes.leader();
  await Promise.all(members.map((member) => put(member, 'connected')));
  nodes.clock.pause();
  const { revision } = await put(leader, 'key');
  const revisions = () => members.map((member) => member.header().revision);
  await until(() => Math.min(...revisions()) >= revision);
  expect(revisions()).toEqual([revision, revision, revision]);
});

describe('a bootstrapped three-member cluster', () => {
  const nodes = new TestNodes();
  let initialMembers: readonly Member[];
  beforeAll(async () => {
    initialMembers = await nodes.bootstrap('a', 'b', 'c');
  });
  afterAll(async () => {
    await nodes.close();
    expect(nodes.failures).toEqual([]);
  });

  it('reports the same IDs, names and URLs on every member', async () => {
    const lists = await Promise.all(initialMembers.map((member) => member.cluster.members(true)));
    const [first] = lists;
    expect(lists).toEqual([first, first, first]);
    expect(first?.map(({ name, clientUrls }) => ({ name, clientUrls }))).toEqual(
      expect.arrayContaining(
        ['a', 'b', 'c'].map((name) => ({ name, clientUrls: [`http://${name}.example:2379`] })),
      ),
    );
    const headers = initialMembers.map((member) => member.header());
    expect(new Set(headers.map(({ clusterId }) => clusterId)).size).toBe(1);
    expect(new Set(headers.map(({ memberId }) => memberId)).size).toBe(3);
  });

  it('serves through any member what was written through any other', async () => {
    for (const [i, member] of initialMembers.entries()) {
      await put(member, `from ${i}`, `value ${i}`);
      for (const reader of initialMembers)
        expect(await valueOf(reader, `from ${i}`)).toBe(`value ${i}`);
    }
  });

  it('delivers a write through one member to a watch on another', async () => {
    const [writer, watcher] = [await nodes.leader(), await nodes.follower()];
    const stop = new AbortController();
    const watch = watcher.store
      .watch({ key: bytes('watched') }, stop.signal)
      [Symbol.asyncIterator]();
    const { revision } = await put(writer, 'watched');
    expect((await watch.next()).value).toMatchObject({ revision, events: [{ type: 'put' }] });
    stop.abort();
  });

  it('renews a lease through any member', async () => {
    const lease = await initialMembers[0]!.store.grantLease(100);
    for (const member of initialMembers) {
      expect(await member.store.keepLeaseAlive(lease.id)).toMatchObject({ ttlSeconds: 100 });
      const left = await member.store.leaseTimeToLive(lease.id, true);
      expect(left).toMatchObject({ id: lease.id, grantedTtlSeconds: 100, keys: [] });
      expect(await member.store.leases()).toEqual([lease.id]);
    }
    await initialMembers[1]!.store.revokeLease(lease.id);
    for (const member of initialMembers) {
      await expect(member.store.keepLeaseAlive(lease.id)).rejects.toMatchObject(
        code('lease-not-found'),
      );
      expect(await member.store.leaseTimeToLive(lease.id, false)).toBeUndefined();
    }
  });

  it('has the same HashKV on every member at the same revision', async () => {
    const { revision } = await put(initialMembers[0]!, 'hashed');
    for (const member of initialMembers) await valueOf(member, 'hashed'); // Waits until it is applied.
    const hashes = initialMembers.map((member) => member.maintenance.hashKv(revision));
    expect(new Set((await Promise.all(hashes)).map(({ hash }) => hash)).size).toBe(1);
  });

  it('accepts MoveLeader only on the leader and only for a voter', async () => {
    const [leader, follower] = [await nodes.leader(), await nodes.follower()];
    const ids = { leader: leader.header().memberId, follower: follower.header().memberId };
    await expect(follower.cluster.moveLeader(ids.follower)).rejects.toMatchObject(
      code('not-leader'),
    );
    await expect(leader.cluster.moveLeader(4711n)).rejects.toMatchObject(code('bad-transferee'));
    await leader.cluster.moveLeader(ids.leader);
    expect(leader.isLeader).toBe(true);
    await leader.cluster.moveLeader(ids.follower);
    await until(() => follower.isLeader);
    await put(leader, 'moved');
  });

  it("updates a member's peer URLs unless they are taken or invalid", async () => {
    const follower = await nodes.follower();
    const id = follower.header().memberId;
    const [other] = (await follower.cluster.members(true)).filter((one) => one.id !== id);
    const { cluster } = follower;
    await expect(cluster.updateMember(id, other!.peerUrls)).rejects.toMatchObject(
      code('peer-urls-exist'),
    );
    for (const urls of [[], ['nonsense'], ['http://host:1/path']])
      await expect(cluster.updateMember(id, urls)).rejects.toMatchObject(code('member-bad-urls'));
    await expect(cluster.updateMember(4711n, ['http://new:1'])).rejects.toMatchObject(
      code('member-not-found'),
    );
    const before = (await cluster.members(true)).find((one) => one.id === id)!;
    const urls = [...before.peerUrls, 'http://another-way.example:2380'];
    const after = (await cluster.updateMember(id, urls)).find((one) => one.id === id);
    expect(after).toEqual({ ...before, peerUrls: urls.toSorted() });
    await cluster.updateMember(id, before.peerUrls);
    await put(follower, 'still there');
  });

  it('acknowledges a member update even if it resets the connection to the leader', async () => {
    const leader = await nodes.leader();
    const { cluster } = await nodes.follower();
    const id = leader.header().memberId;
    const { peerUrls } = (await cluster.members(true)).find((one) => one.id === id)!;
    for (let i = 0; i < 10; i++) {
      const urls = [...peerUrls, `http://way-${i}.example:2380`].toSorted();
      const members = await cluster.updateMember(id, urls);
      expect(members.find((one) => one.id === id)).toMatchObject({ peerUrls: urls });
    }
    await cluster.updateMember(id, peerUrls);
  });

  it('rejects promoting a member that is not a learner', async () => {
    const follower = await nodes.follower();
    await expect(follower.cluster.promoteMember(follower.header().memberId)).rejects.toMatchObject(
      code('member-not-learner'),
    );
    await expect(follower.cluster.promoteMember(4711n)).rejects.toMatchObject(
      code('member-not-found'),
    );
  });

  it('readmits a restarted member, ignoring its new bootstrap flags', async () => {
    const name = (await nodes.follower()).name;
    const { memberId } = nodes.member(name).header();
    await nodes.stop(name);
    await put(await nodes.leader(), 'while away', 'kept');
    const again = await nodes.start(name, {
      initialCluster: new Map([[name, ['http://elsewhere.example:1']]]),
      initialClusterState: 'existing',
      clusterToken: 'another',
    });
    expect(again.header().memberId).toBe(memberId);
    expect(await valueOf(again, 'while away')).toBe('kept');
  });

  it('rejects adding a member while another is down', async () => {
    const name = (await nodes.follower()).name;
    await nodes.stop(name);
    const leader = await nodes.leader();
    await until(() => leader.unreachable.length > 0);
    await expect(
      leader.cluster.addMember(['http://new.example:2380'], false),
    ).rejects.toMatchObject(code('unhealthy'));
    await nodes.start(name);
  });

  it('continues without a removed member, which is notified and cannot rejoin', async () => {
    const [leader, leaving] = [await nodes.leader(), await nodes.follower()];
    const id = leaving.header().memberId;
    const rest = await retryOn('unhealthy', () => leaving.cluster.removeMember(id));
    expect(rest.map((one) => one.id)).not.toContain(id);
    await leaving.removed;
    await put(leader, 'without it');
    await expect(leader.cluster.removeMember(id)).rejects.toMatchObject(code('member-not-found'));
    await nodes.stop(leaving.name);
    const back = await openMember({
      name: leaving.name,
      dataDir: join(nodes.root, `${leaving.name}-anew`),
      peerUrls: [nodes.urlOf(leaving.name)],
      initialCluster: nodes.cluster('a', 'b', 'c'),
      initialClusterState: 'existing',
      transport: nodes.transport(leaving.name),
      clock: nodes.clock,
      onFatal: (error) => nodes.failures.push(error),
    }).catch((error: unknown) => error);
    expect(String(back)).toMatch(/member count is unequal/);
  });

  it('acknowledges removing the leader through a follower, and elects a new leader', async () => {
    const leader = await nodes.leader();
    const id = leader.header().memberId;
    const other = await nodes.follower();
    const rest = await retryOn('unhealthy', () => other.cluster.removeMember(id));
    expect(rest.map((one) => one.id)).toEqual([other.header().memberId]);
    await leader.removed;
    await until(() => other.isLeader);
  });
});

describe('forcing a new cluster', () => {
  let nodes: TestNodes;
  afterEach(() => nodes.close());

  it('forceNewCluster keeps all acknowledged writes on a lone survivor, which can then add members', async () => {
    nodes = new TestNodes();
    await nodes.bootstrap('a', 'b', 'c');
    const follower = await nodes.follower();
    for (const key of ['one', 'two', 'three']) await follower.store.txn(txnOf([putOp(key)]));
    const { memberId, clusterId, revision } = follower.header();
    const { name } = follower;
    for (const other of ['a', 'b', 'c']) await nodes.stop(other);

    const alone = await nodes.start(name, { forceNewCluster: true });
    expect(alone.header()).toMatchObject({ memberId, clusterId, revision });
    const members = await alone.cluster.members(true);
    expect(members.map((member) => member.name)).toEqual([name]);
    await alone.store.txn(txnOf([putOp('four')]));

    // A restart finds the one-member cluster with or without the flag.
    await nodes.stop(name);
    await (await nodes.start(name, { forceNewCluster: true })).store.txn(txnOf([putOp('five')]));
    await nodes.stop(name);
    const again = await nodes.start(name);
    expect(again.header().revision).toBe(revision + 2);

    await nodes.allocateUrls('d');
    await again.cluster.addMember([nodes.urlOf('d')], false);
    const joining = {
      initialCluster: nodes.cluster(name, 'd'),
      initialClusterState: 'existing',
    } as const;
    const joined = await nodes.start('d', joining);
    expect(joined.header().revision).toBe(revision + 2);
    expect(nodes.failures).toEqual([]);
  });
});

// A voter that lost its data has forgotten its votes and acknowledgements, so it must not rejoin
// under its old member ID.
describe('a member without its data', () => {
  let nodes: TestNodes;
  beforeEach(() => {
    nodes = new TestNodes();
  });
  afterEach(() => nodes.close());

  const loseData = (name: string): void => {
    fs.rmSync(join(nodes.root, name), { recursive: true });
  };

  /** A start waits only for a quorum, so the third member may not have recorded it yet. */
  async function waitUntilStartsAreRecorded(): Promise<void> {
    for (const { cluster } of nodes.running.values())
      await until(async () => (await cluster.members(false)).every(hasStarted));
  }

  /** Starts three members that advertise no client URLs, like API servers. */
  async function startThree(): Promise<Parameters<TestNodes['start']>[1]> {
    await nodes.allocateUrls('a', 'b', 'c');
    const options = { initialCluster: nodes.cluster('a', 'b', 'c'), clientUrls: [] };
    await Promise.all(['a', 'b', 'c'].map((name) => nodes.start(name, options)));
    await waitUntilStartsAreRecorded();
    return options;
  }

  it('a member that lost its data is rejected by its peers', async () => {
    const options = await startThree();
    await nodes.stop('c');
    loseData('c');
    await expect(nodes.start('c', options)).rejects.toThrow(/has already been bootstrapped/);
  });

  it('a member that lost its data is rejected even if it restarts first', async () => {
    const options = await startThree();
    await Promise.all(['a', 'b', 'c'].map((name) => nodes.stop(name)));
    loseData('c');
    const startOfC = nodes.start('c', options);
    // It creates its log once it has found no running peer to ask.
    await until(() => fs.existsSync(join(nodes.root, 'c', 'member', 'wal')));
    const over = Promise.allSettled([startOfC, nodes.start('b', options)]);
    try {
      await until(() => nodes.failures.length > 0);
      expect(String(nodes.failures[0])).toMatch(/has already been bootstrapped/);
    } finally {
      await nodes.start('a', options);
      await over;
    }
  });

  it('a member that lost its data is rejected by peers that first recorded it under an earlier version', async () => {
    const options = await startThree();
    const { memberId } = nodes.member('c').header();
    // An earlier version did not record that c had started. The restart of c records it.
    for (const name of ['a', 'b', 'c']) {
      await nodes.stop(name);
      const backend = await openLmdbBackend(join(nodes.root, name, 'member', 'snap'));
      const [peerUrls, clientUrls] = [[nodes.urlOf('c')], []];
      await backend.commit([
        memberWrite({ id: memberId, name: 'c', peerUrls, clientUrls, isLearner: false }),
      ]);
      await backend.close();
      await nodes.start(name, options);
    }
    await waitUntilStartsAreRecorded();
    await nodes.stop('c');
    loseData('c');
    await expect(nodes.start('c', options)).rejects.toThrow(/has already been bootstrapped/);
  });
});

// Tests requests that are forwarded to a leader just as it fails.
describe('a lost leader', () => {
  const nodes = new TestNodes();
  afterAll(() => nodes.close());

  it('a follower retries a lease renewal with the next leader', async () => {
    await nodes.allocateUrls('a', 'b', 'c');
    const faultInjectors = new Map(
      ['a', 'b', 'c'].map((name) => [name, new FaultInjector(nodes.clock)]),
    );
    const initialCluster = nodes.cluster('a', 'b', 'c');
    // With equal election timeouts, a split vote can outlast the request's deadline. The deadline
    // grows with the timeout of c, which leaves b the time for a second election.
    const electionMs = { a: 5_000, b: 5_000, c: 25_000 };
    const [leader, , other] = await Promise.all(
      [...faultInjectors].map(([name, faultInjector]) =>
        nodes.start(name, { initialCluster, faultInjector, electionMs: electionMs[name] }),
      ),
    );
    await (await nodes.leader()).cluster.moveLeader(leader.header().memberId);
    await until(() => leader.isLeader);
    const { id } = await other.store.grantLease(600);
    // The leader stops receiving requests, as if it had just died.
    faultInjectors.get(leader.name)!.isPartitioned = true;
    expect(await other.store.keepLeaseAlive(id)).toMatchObject({ id, ttlSeconds: 600 });
    expect(await other.store.leases()).toEqual([id]);
  });
});

// Tests a member that returns with outdated peer URLs for the others.
describe('changed peer URLs', () => {
  let nodes: TestNodes;
  beforeEach(() => {
    nodes = new TestNodes();
  });
  afterEach(() => nodes.close());

  it('a member rejoins after all its peers changed URLs while it was down', async () => {
    await nodes.bootstrap('a', 'b', 'c');
    await nodes.stop('a');
    const away = nodes.urlOf('a');
    for (const name of ['b', 'c']) {
      const { cluster } = nodes.member(name);
      const { memberId } = nodes.member(name).header();
      await nodes.allocateUrls(name);
      await cluster.updateMember(memberId, [nodes.urlOf(name)]);
      await nodes.stop(name);
      await nodes.start(name);
    }
    await put(nodes.member('b'), 'key', 'written meanwhile');
    const back = await nodes.start('a', { peerUrls: [away] });
    expect(await valueOf(back, 'key')).toBe('written meanwhile');
    expect(nodes.failures).toEqual([]);
  });
});
