import { afterEach, beforeEach, expect, it } from '@jest/globals';
import type { ClusterEvent, Member, MemberInfo, MemberOptions } from '../../../store/index.js';
import { putOp, txnOf } from '../../contracts/operations.js';
import { TestNodes, until, whenNot } from './test-nodes.js';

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
function wordsOf(event: ClusterEvent): string {
  if ('unreachable' in event) return `${event.type} ${names(event.unreachable)}`;
  if ('leader' in event) return `${event.type} ${event.leader.name}`;
  if ('other' in event) return `${event.type} ${names([event.other])}`;
  if ('member' in event) return `${event.type} ${names([event.member])}`;
  return `${event.type} ${event.revision}`;
}

it('a member reports elections, compactions, membership changes and quorum loss', async () => {
  const told: string[] = [];
  const onClusterEvent = (event: ClusterEvent): void => {
    told.push(wordsOf(event));
  };
  const isTold = async (words: string): Promise<void> => {
    await until(() => told.includes(words)).catch(() => {
      throw new Error(`expected ${words}, got ${told.join(', ')}`);
    });
  };
  await nodes.place('a', 'b', 'c');
  const initialCluster = nodes.cluster('a', 'b', 'c');
  const start = (name: string, options: Partial<MemberOptions> = {}): Promise<Member> =>
    nodes.start(name, { initialCluster, ...options });

  const first = start('a', { onClusterEvent });
  await isTold('waiting b c');
  const [a] = await Promise.all([first, start('b'), start('c')]);
  const leader = (await nodes.leader()).name;
  await isTold(`elected ${leader}`);

  await a.store.txn(txnOf([putOp('x')]));
  const { revision } = a.header();
  await a.store.compact(revision);
  await isTold(`compacted ${revision}`);

  await nodes.place('d');
  await whenNot('unhealthy', () => a.cluster.addMember([nodes.urlOf('d')], true));
  await isTold('member-added nameless');
  const joining = {
    initialCluster: nodes.cluster('a', 'b', 'c', 'd'),
    initialClusterState: 'existing',
  } as const;
  const d = await nodes.start('d', { ...joining, onClusterEvent });
  await isTold(`snapshot-received ${leader}`);
  await a.cluster.removeMember(d.header().memberId);
  await isTold('member-removed d');

  for (const name of ['b', 'c']) await nodes.stop(name);
  await isTold('no-majority b c');
  expect(a.unreachable.map(({ name }) => name).sort()).toEqual(['b', 'c']);
  const count = (words: string): number => told.filter((one) => one === words).length;
  expect(told.some((words) => words.startsWith('leader-lost'))).toBe(true);
  expect([count('waiting b c'), count('no-majority b c')]).toEqual([1, 1]);
  await start('b');
  await until(() => a.hasLeader);
});
