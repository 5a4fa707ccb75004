// Tests growing a cluster from one member, and members that return after an absence.
import { join } from 'node:path';
import { Peers } from '../../../store/consensus/peers/peers.ts';
import { until } from '../../support/until.ts';
import { bytes, put, TestNodes, valueOf, retryOn } from './test-nodes.ts';

const code = (expected: string) => ({ code: expected });

describe('a cluster that grows from one member', () => {
  let nodes: TestNodes;
  beforeEach(() => {
    nodes = new TestNodes();
  });
  afterEach(async () => {
    await nodes.close();
    expect(nodes.failures).toEqual([]);
  });

  it('adds a learner that serves only local reads, and promotes it once it has caught up', async () => {
    const [first] = await nodes.bootstrap('a');
    await nodes.allocateUrls('b');
    await put(first!, 'key', 'from before');
    const { cluster } = first!;
    const { member, members } = await cluster.addMember([nodes.urlOf('b')], true);
    expect(member).toMatchObject({ name: '', isLearner: true, peerUrls: [nodes.urlOf('b')] });
    expect(members).toHaveLength(2);
    await expect(cluster.addMember(['http://c.example:1'], true)).rejects.toMatchObject(
      code('too-many-learners'),
    );
    await expect(cluster.addMember([nodes.urlOf('b')], true)).rejects.toMatchObject(
      code('peer-urls-exist'),
    );
    await expect(cluster.promoteMember(member.id)).rejects.toMatchObject(code('learner-not-ready'));
    await expect(cluster.moveLeader(member.id)).rejects.toMatchObject(code('bad-transferee'));

    const learner = await nodes.start('b', {
      initialCluster: nodes.cluster('a', 'b'),
      initialClusterState: 'existing',
    });
    expect(learner.header()).toMatchObject({ memberId: member.id });
    expect(learner.isLearner).toBe(true);
    expect((await learner.maintenance.status()).isLearner).toBe(true);
    await until(async () => (await valueOf(learner, 'key', false)) === 'from before');
    for (const operation of [
      () => valueOf(learner, 'key'),
      () => put(learner, 'key'),
      () => learner.store.grantLease(10),
      () => learner.cluster.members(false),
      () => learner.maintenance.alarms(),
    ])
      await expect(operation()).rejects.toMatchObject(code('learner-unsupported'));
    expect(() =>
      learner.store.watch({ key: bytes('key') }, new AbortController().signal),
    ).toThrow();

    await retryOn('learner-not-ready', () => cluster.promoteMember(member.id));
    await until(() => !learner.isLearner);
    expect(await valueOf(learner, 'key')).toBe('from before');
    expect(await cluster.members(true)).toMatchObject([{ isLearner: false }, { isLearner: false }]);
  });

  it('adds voters one at a time, and none while an added voter has not started', async () => {
    const [first] = await nodes.bootstrap('a');
    await nodes.allocateUrls('b', 'c');
    const { cluster } = first!;
    await expect(cluster.removeMember(first!.header().memberId)).rejects.toMatchObject(
      code('not-enough-started'),
    );
    await cluster.addMember([nodes.urlOf('b')], false);
    await expect(cluster.addMember([nodes.urlOf('c')], false)).rejects.toMatchObject(
      code('not-enough-started'),
    );
    await nodes.start('b', {
      initialCluster: nodes.cluster('a', 'b'),
      initialClusterState: 'existing',
    });
    await retryOn('unhealthy', () => cluster.addMember([nodes.urlOf('c')], false));
    const third = await nodes.start('c', {
      initialCluster: nodes.cluster('a', 'b', 'c'),
      initialClusterState: 'existing',
    });
    await put(third, 'from the third');
    expect(await valueOf(first!, 'from the third')).toBe('v');
    // A removed leader transfers leadership, then stops.
    const leader = await nodes.leader();
    const id = leader.header().memberId;
    await retryOn('unhealthy', () => third.cluster.removeMember(id));
    await leader.removed;
    expect(leader.isLeader).toBe(false);
    await nodes.stop(leader.name);
    await put(await nodes.leader(), 'after');
  });

  it('refuses a member of --initial-cluster whose settings conflict, and admits it once they agree', async () => {
    const settingsWith = (prefix) => ({
      read: () => ({ prefix }),
      compare: (theirs) =>
        theirs.prefix === prefix ? [] : [{ mustAgree: true, text: 'the prefix' }],
    });
    await nodes.allocateUrls('a', 'b', 'c', 'd');
    const options = {
      initialCluster: nodes.cluster('a', 'b', 'c'),
      sharedSettings: settingsWith('x'),
    };
    const [first] = await Promise.all([nodes.start('a', options), nodes.start('b', options)]);
    const conflicting = { sharedSettings: settingsWith('y') };
    const refusal = 'member a has different settings: the prefix';
    await expect(nodes.start('c', { ...options, ...conflicting })).rejects.toThrow(refusal);
    await nodes.start('c', options);

    await retryOn('unhealthy', () => first.cluster.addMember([nodes.urlOf('d')], true));
    const added = {
      initialCluster: nodes.cluster('a', 'b', 'c', 'd'),
      initialClusterState: 'existing',
    };
    await expect(nodes.start('d', { ...added, ...conflicting })).rejects.toThrow(refusal);
    expect((await nodes.start('d', { ...options, ...added })).isLearner).toBe(true);
  });

  it('rejects a member that lost its data and tries to bootstrap again', async () => {
    await nodes.bootstrap('a', 'b', 'c');
    await nodes.stop('c');
    const initialCluster = nodes.cluster('a', 'b', 'c');
    await expect(
      nodes.start('c', { initialCluster, dataDir: join(nodes.root, 'lost') }),
    ).rejects.toThrow(/has already been bootstrapped/);
  });

  it('lets a member join again if it was stopped before receiving any state', async () => {
    const [first] = await nodes.bootstrap('a');
    await nodes.allocateUrls('b');
    await put(first!, 'key');
    await first!.cluster.addMember([nodes.urlOf('b')], true);
    const initialCluster = nodes.cluster('a', 'b');
    const stop = new AbortController();
    // This transport can dial out, but the other member cannot reach it.
    const unreachable = new Peers({
      listenUrls: ['http://127.0.0.1:0'],
      clock: nodes.clock,
      electionMs: 5_000,
    });
    const joining = nodes.start('b', {
      initialCluster,
      initialClusterState: 'existing',
      transport: unreachable,
      signal: stop.signal,
    });
    joining.catch(() => undefined);
    await until(() => unreachable.urls.length > 0);
    stop.abort();
    await expect(joining).rejects.toMatchObject(code('stopped'));
    // Alone it would wait forever, so it first contacts its peers and fails if none responds.
    const nowhere = new Map([...initialCluster, ['a', ['http://127.0.0.1:1']]]);
    await expect(nodes.start('b', { initialCluster: nowhere })).rejects.toThrow(/cannot fetch/);
    const learner = await nodes.start('b', { initialCluster });
    expect(learner.isLearner).toBe(true);
    expect(await valueOf(learner, 'key', false)).toBe('v');
  });

  it('notifies a member that was removed while it was down', async () => {
    await nodes.bootstrap('a', 'b', 'c');
    const absent = await nodes.follower();
    await nodes.stop(absent.name);
    const leader = await nodes.leader();
    await retryOn('unhealthy', () => leader.cluster.removeMember(absent.header().memberId));
    const back = await nodes.start(absent.name);
    await expect(back.removed).resolves.toBeUndefined();
  });

  it('serves only serializable reads without a quorum, and reports that it has no leader', async () => {
    await nodes.bootstrap('a', 'b', 'c');
    await put(nodes.member('a'), 'key');
    expect(await valueOf(nodes.member('a'), 'key')).toBe('v');
    await nodes.stop('b');
    await nodes.stop('c');
    const left = nodes.member('a');
    await until(() => !left.hasLeader);
    expect(await valueOf(left, 'key', false)).toBe('v');
    const range = { type: 'range', key: bytes('key'), linearizable: false } as const;
    expect(await left.store.txn({ compare: [], success: [range], failure: [] })).toMatchObject({
      succeeded: true,
      responses: [{ count: 1 }],
    });
    const { leader, errors } = await left.maintenance.status();
    expect({ leader, errors }).toEqual({ leader: 0n, errors: ['etcdserver: no leader'] });
    expect(await left.cluster.members(false)).toHaveLength(3);
    await expect(valueOf(left, 'key')).rejects.toMatchObject(code('timeout'));
    await expect(left.store.keepLeaseAlive(1n)).rejects.toMatchObject(code('timeout'));
    await expect(left.cluster.removeMember(1n)).rejects.toMatchObject(code('timeout'));
  });

  it('restricts membership changes and maintenance to root when auth is enabled', async () => {
    const [first] = await nodes.bootstrap('a');
    const { auth, cluster } = first!;
    await auth.addUser('root', 'secret', undefined);
    await auth.addRole('root');
    await auth.grantRole('root', 'root');
    await auth.addUser('guest', 'secret', undefined);
    await auth.enable();
    const [guest, anonymous] = [
      { user: 'guest', authRevision: 0 },
      { user: '', authRevision: 0 },
    ];
    const id = first!.header().memberId;
    for (const operation of [
      () => cluster.addMember([nodes.urlOf('a')], false, guest),
      () => cluster.removeMember(id, guest),
      () => cluster.updateMember(id, ['http://new.example:1'], guest),
      () => cluster.promoteMember(id, guest),
      () => cluster.moveLeader(id, guest),
      () => first!.maintenance.defragment(guest),
      () => first!.maintenance.hashKv(0, guest),
      () => first!.maintenance.snapshot(guest),
      () => first!.maintenance.activateAlarm({ memberId: id, alarm: 'nospace' }, guest),
    ])
      await expect(operation()).rejects.toMatchObject(code('permission-denied'));
    expect(await cluster.members(true, guest)).toHaveLength(1);
    await expect(cluster.members(true, anonymous)).rejects.toMatchObject(code('user-empty'));
    await cluster.moveLeader(id, { user: 'root', authRevision: 0 });
  });

  it('reports which bootstrap flag is inconsistent', async () => {
    await nodes.allocateUrls('a', 'b');
    const start = (options: object): Promise<unknown> => nodes.start('a', options);
    await expect(start({ initialCluster: nodes.cluster('b') })).rejects.toThrow(
      /couldn't find local name "a"/,
    );
    const elsewhere = new Map([['a', ['http://elsewhere.example:1']]]);
    await expect(start({ initialCluster: elsewhere })).rejects.toThrow(
      /but this member advertises/,
    );
    const twice = new Map([
      ['a', [nodes.urlOf('a')]],
      ['b', [nodes.urlOf('a')]],
    ]);
    await expect(start({ initialCluster: twice })).rejects.toThrow(/twice/);
    const joining = { initialCluster: nodes.cluster('a', 'b'), initialClusterState: 'existing' };
    await expect(start(joining)).rejects.toThrow(/cannot fetch the members/);
  });

  it('stops waiting for a quorum when startup is aborted', async () => {
    await nodes.allocateUrls('a', 'b', 'c');
    const stop = new AbortController();
    const starting = nodes.start('a', {
      initialCluster: nodes.cluster('a', 'b', 'c'),
      signal: stop.signal,
    });
    setImmediate(() => {
      stop.abort();
    });
    await expect(starting).rejects.toMatchObject(code('stopped'));
  });
});
