import { afterEach, beforeEach, expect, it } from '@jest/globals';
import type { ClusterEvent, Member, MemberInfo, MemberOptions } from '../../../store/index.js';
import { putOp, txnOf } from '../../contracts/operations.js';
import { until } from '../../support/until.js';
import { TestNodes, retryOn } from './test-nodes.js';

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
