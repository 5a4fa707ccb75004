// Tests how `serve` and `etcd` log the same cluster event.
import { formatClusterEvent } from '../../../cluster/server/raft-event-messages.ts';
import { clusterLogLine } from '../../../cli/etcd/cluster-log.ts';
import type { ClusterEvent, MemberInfo } from '../../../store/index.ts';

const memberOf = (id: bigint, name: string): MemberInfo => {
  const peerUrls = [`http://${id.toString()}:2380`];
  return { id, name, peerUrls, clientUrls: [], isLearner: false };
};
const [b, c, added] = [memberOf(0xbn, 'b'), memberOf(0xcn, 'c'), memberOf(0xdn, '')];
const self = { clusterId: 1n, memberId: 0xan };
const snapshot = { other: b, index: 7, bytes: 1_230_000 };

describe('cluster event log messages', () => {
  it.each<[ClusterEvent, string, string]>([
    [
      { type: 'waiting', unreachable: [b, c] },
      'waiting for a majority, cannot reach b (http://11:2380), c (http://12:2380)',
      'waiting for a majority, cannot reach b (http://11:2380), c (http://12:2380)',
    ],
    [
      { type: 'elected', leader: b, term: 3 },
      'b is elected leader in term 3',
      'raft.node: a elected leader b at term 3',
    ],
    [
      { type: 'leader-lost', leader: b, term: 3 },
      'leader b of term 3 is lost',
      'raft.node: a lost leader b at term 3',
    ],
    [
      { type: 'no-majority', unreachable: [c] },
      'no majority, cannot reach c (http://12:2380)',
      'no majority, cannot reach c (http://12:2380)',
    ],
    [
      { type: 'snapshot-sent', ...snapshot },
      'snapshot of 1.2 MB sent to b',
      'sent database snapshot',
    ],
    [
      { type: 'snapshot-received', ...snapshot },
      'snapshot of 1.2 MB received from b',
      'received and saved database snapshot',
    ],
    [
      { type: 'snapshot-failed', other: b, reason: 'no room' },
      'snapshot from b could not be saved: no room',
      'failed to save incoming database snapshot',
    ],
    [{ type: 'member-added', member: added }, 'member http://13:2380 added', 'added member'],
    [{ type: 'member-removed', member: c }, 'member c removed', 'removed member'],
    [{ type: 'member-promoted', member: c }, 'member c promoted to voter', 'promote member'],
    [
      { type: 'compacted', revision: 9 },
      'history up to revision 9 compacted',
      'finished scheduled compaction',
    ],
  ])('formats %j', (event, plain, etcdMessage) => {
    expect([formatClusterEvent(event), clusterLogLine(event, self).msg]).toEqual([
      plain,
      etcdMessage,
    ]);
  });
});
