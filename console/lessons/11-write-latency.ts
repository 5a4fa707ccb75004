import type { ObjectName, SeenRequest } from './cluster-state.ts';
import { exists, hasFaults, hasThreeMembers, isAbsent } from './conditions.ts';
import type { Lesson, Observation } from './lesson.ts';
import { links } from './links.ts';
import { became, created, reached } from './results.ts';

const fiveNames = (prefix: string): ObjectName[] =>
  [1, 2, 3, 4, 5].map((n) => `configmaps/${prefix}-${n}` as const);

const createdFive = (prefix: string): Observation[] => [
  ...created(`configmaps/${prefix}-`),
  reached(...fiveNames(prefix).map((name) => exists(name))),
];

/** A slow disk adds 400 ms, and its timer can fire a little early. */
const slowWriteMs = 390;

const isFast = ({ at, response }: SeenRequest): boolean =>
  response !== undefined && response.at - at < slowWriteMs;

const isSlow = (write: SeenRequest): boolean => write.response !== undefined && !isFast(write);

export const writeLatency: Lesson = {
  title: 'Write latency',
  minutes: 5,
  focus: 'raft',
  goal: 'Measure how slow disks and large objects affect writes.',
  introduction:
    'Latency is the time from a request to its response. A write is committed only when a quorum has saved it in the write-ahead log (WAL), the file that holds a member’s Raft log. Latency therefore depends on the disks. During this lesson, the console draws the latency of each write as a bar.',
  needs: 'members',
  showsLatency: true,
  requires: [hasThreeMembers],
  steps: [
    {
      instruction:
        'Measure a baseline. A server’s first write is slow, because it loads code, so create two small objects.',
      command: 'kubectl create configmap warm-up; kubectl create configmap all-fast',
      requires: [isAbsent('configmaps/warm-up', 'configmaps/all-fast')],
      result: [created('configmaps/warm-up'), reached(exists('configmaps/all-fast'), hasFaults())],
      explanation: '`all-fast` is your baseline: the latency with three fast disks.',
    },
    {
      instruction:
        'Slow down the disk of one follower. This adds 400 ms to each of its log writes.',
      command: 'frontdesk learn slow-disk follower',
      control: { type: 'fault', member: 'follower', fault: 'slow disk' },
      result: [became('slow disk', 'follower')],
      explanation: 'The other two members still have fast disks.',
    },
    {
      instruction: 'Write again.',
      prediction: {
        question: 'How long will the write take?',
        choices: [
          'About as long as the baseline.',
          'About 130 ms longer.',
          'At least 400 ms longer.',
        ],
        answer: 0,
      },
      command: 'kubectl create configmap one-slow',
      faults: ['slow disk'],
      requires: [isAbsent('configmaps/one-slow')],
      result: [created('configmaps/one-slow', isFast)],
      explanation:
        'The two fast members form a quorum, so the commit did not wait for the slow disk.',
    },
    {
      instruction: 'Slow down the other follower’s disk.',
      command: 'frontdesk learn slow-disk follower',
      control: { type: 'fault', member: 'follower', fault: 'slow disk' },
      result: [became('slow disk', 'follower'), reached(hasFaults('slow disk', 'slow disk'))],
      explanation: 'Now every quorum includes a slow disk.',
    },
    {
      instruction: 'Write again.',
      command: 'kubectl create configmap two-slow',
      faults: ['slow disk', 'slow disk'],
      requires: [isAbsent('configmaps/two-slow')],
      result: [created('configmaps/two-slow', isSlow)],
      explanation: `The commit had to wait for a slow disk, as every write now does. This is why etcd needs [fast disks](${links.disks}).`,
    },
    {
      instruction: 'Create five objects, one after another.',
      command: 'for i in 1 2 3 4 5; do kubectl create configmap serial-$i; done',
      requires: [isAbsent(...fiveNames('serial'))],
      result: [createdFive('serial')],
      explanation: 'Each command waited for the previous one, so each write needed its own commit.',
    },
    {
      instruction: 'Create five more, all at the same time.',
      command: 'for i in 1 2 3 4 5; do kubectl create configmap parallel-$i & done; wait',
      requires: [isAbsent(...fiveNames('parallel'))],
      result: [createdFive('parallel')],
      explanation:
        'Together they took less time, because concurrent writes share a disk write (batching). Many clients therefore achieve more writes per second than one.',
    },
    {
      instruction: 'Return the disks to normal.',
      command: 'frontdesk learn heal',
      control: { type: 'heal', member: 'all' },
      result: [became('running'), reached(hasFaults())],
      explanation: 'The added delay is gone.',
    },
    {
      instruction: 'Create a large object, with about 1 MB of data.',
      command: 'seq 135000 > big.txt && kubectl create configmap big --from-file=big.txt',
      faults: [],
      requires: [isAbsent('configmaps/big')],
      result: [created('configmaps/big')],
      explanation: `The whole value is replicated to each member, written to each log, and sent to each client that watches it. By default, etcd [rejects](${links.limits}) requests larger than 1.5 MiB.`,
    },
  ],
  recap:
    'A write waits for the fastest quorum. One slow follower out of three members has little effect, but two delay every write.',
  realCluster:
    'Members communicate over a network, so each commit also takes a network round trip. etcd reports its disk latency in the metric `etcd_disk_wal_fsync_duration_seconds`.',
  cleanup:
    'kubectl delete cm warm-up all-fast {one,two}-slow big {serial,parallel}-{1..5}; rm -f big.txt',
};
