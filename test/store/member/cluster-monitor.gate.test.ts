import type { ClusterEvent, Member, MemberInfo, MemberOptions } from '../../../store/index.ts';
import { Peers } from '../../../store/consensus/peers/peers.ts';
import { putOp, txnOf } from '../../contracts/operations.ts';
import { until } from '../../support/until.ts';
import { TestNodes, metricValues, retryOn } from './test-nodes.ts';

let nodes: TestNodes;
beforeEach(() => {
  nodes = new TestNodes();
});
afterEach(() => nodes.close());

const names = (members: readonly MemberInfo[]): string =>
  members
    .map(({ name }) => name || 'nameless')
    .sort()
    .join(' ');

/** Formats an event as a short string. */
function formatEvent(event: ClusterEvent): string {
  if ('unreachable' in event) return `${event.type} ${names(event.unreachable)}`;
  if ('leader' in event) return `${event.type} ${event.leader.name}`;
  if ('other' in event) return `${event.type} ${names([event.other])}`;
  if ('member' in event) return `${event.type} ${names([event.member])}`;
  if ('reason' in event) return `${event.type} ${event.reason}`;
  return `${event.type} ${event.revision}`;
}

it('a member reports elections, compactions, membership changes and quorum loss', async () => {
  const events: string[] = [];
  const onClusterEvent = (event: ClusterEvent): void => {
    events.push(formatEvent(event));
  };
  const waitForEvent = async (expected: string): Promise<void> => {
    await until(() => events.includes(expected)).catch(() => {
      throw new Error(`expected ${expected}, got ${events.join(', ')}`);
    });
  };
  await nodes.allocateUrls('a', 'b', 'c');
  const initialCluster = nodes.cluster('a', 'b', 'c');
  const start = (name: string, options: Partial<MemberOptions> = {}): Promise<Member> =>
    nodes.start(name, { initialCluster, ...options });

  const first = start('a', { onClusterEvent });
  await waitForEvent('waiting b c');
  const [a] = await Promise.all([first, start('b'), start('c')]);
  const leader = (await nodes.leader()).name;
  await waitForEvent(`elected ${leader}`);

  await a.store.txn(txnOf([putOp('x')]));
  const { revision } = a.header();
  await a.store.compact(revision);
  await waitForEvent(`compacted ${revision}`);

  await nodes.allocateUrls('d');
  await retryOn('unhealthy', () => a.cluster.addMember([nodes.urlOf('d')], true));
  await waitForEvent('member-added nameless');
  const joining = {
    initialCluster: nodes.cluster('a', 'b', 'c', 'd'),
    initialClusterState: 'existing',
  } as const;
  const d = await nodes.start('d', { ...joining, onClusterEvent });
  await waitForEvent(`snapshot-received ${leader}`);
  await a.cluster.removeMember(d.header().memberId);
  await waitForEvent('member-removed d');

  for (const name of ['b', 'c']) await nodes.stop(name);
  await waitForEvent('no-majority b c');
  expect(a.unreachable.map(({ name }) => name).sort()).toEqual(['b', 'c']);
  const count = (expected: string): number => events.filter((one) => one === expected).length;
  expect(events.some((expected) => expected.startsWith('leader-lost'))).toBe(true);
  expect([count('waiting b c'), count('no-majority b c')]).toEqual([1, 1]);
  await start('b');
  await until(() => a.hasLeader);
});

it('the leader reports a dead follower once with the reason, and its return', async () => {
  await nodes.bootstrap('a', 'b', 'c');
  const { name } = await nodes.follower();
  const leader = await nodes.leader();
  const activePeers = () => metricValues(leader, 'etcd_network_active_peers').sort();
  await until(() => activePeers().join() === '1,1');
  const logStart = nodes.log.length;
  const lines = () =>
    nodes.log.slice(logStart).filter((line) => line.startsWith(`${leader.name}: cannot`));
  await nodes.stop(name);
  await until(() => lines().length > 0);
  expect(activePeers()).toEqual([0, 1]);
  await nodes.start(name);
  await until(() =>
    nodes.log.slice(logStart).includes(`${leader.name}: member ${name} is reachable again`),
  );
  const url = nodes.urlOf(name);
  expect(lines()).toEqual([
    `${leader.name}: cannot reach ${name} (${url}): connect ECONNREFUSED ${new URL(url).host}`,
  ]);
});

it('a member that the others cannot reach says why it is not ready', async () => {
  await nodes.bootstrap('a', 'b', 'c');
  await nodes.stop('c');
  const stop = new AbortController();
  const transport = new Peers({ listenUrls: [], clock: nodes.clock, electionMs: 5_000 });
  const logStart = nodes.log.length;
  const starting = nodes.start('c', { transport, signal: stop.signal });
  const expected = `c: not ready: no leader has contacted this member. Check that the others can reach it at ${nodes.urlOf('c')}`;
  await until(() => nodes.log.slice(logStart).some((line) => line.startsWith(expected)));
  stop.abort();
  await expect(starting).rejects.toMatchObject({ code: 'stopped' });
});
