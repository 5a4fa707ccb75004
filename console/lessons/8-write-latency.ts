import type { Lesson } from './lesson.js';
import { links } from './links.js';

export const writeLatency: Lesson = {
  title: 'Write latency',
  minutes: 5,
  focus: 'raft',
  goal: 'Measure how slow disks and large objects affect writes.',
  about:
    'Latency is the time from a request to its response. A write is committed only when a quorum has saved it in the write-ahead log (WAL), the file that holds a member’s Raft log. Latency therefore depends on the disks. During this lesson, the console lists the latency of your writes in a table.',
  needs: 'members',
  measures: true,
  steps: [
    {
      before:
        'Measure a baseline. A server’s first write is slow, because it loads code, so create two small objects.',
      command: 'kubectl create configmap warm-up && kubectl create configmap all-fast',
      until: { type: 'response', verb: 'create', plural: 'configmaps', code: 201, times: 2 },
      after: '`all-fast` is your baseline: the latency with three fast disks.',
    },
    {
      before: 'Slow down the disk of one follower. This adds 400 ms to each of its log writes.',
      command: 'frontdesk learn slow-disk follower',
      control: { type: 'fault', member: 'follower', fault: 'slow disk' },
      until: { type: 'member', state: 'slow disk', unhealthy: 1 },
      after: 'The other two members still have fast disks.',
    },
    {
      before: 'Write again.',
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
      until: { type: 'response', verb: 'create', plural: 'configmaps', code: 201 },
      after: 'The two fast members form a quorum, so the commit did not wait for the slow disk.',
    },
    {
      before: 'Slow down the other follower’s disk.',
      command: 'frontdesk learn slow-disk follower',
      control: { type: 'fault', member: 'follower', fault: 'slow disk' },
      until: { type: 'member', state: 'slow disk', unhealthy: 2 },
      after: 'Now every quorum includes a slow disk.',
    },
    {
      before: 'Write again.',
      command: 'kubectl create configmap two-slow',
      until: { type: 'response', verb: 'create', plural: 'configmaps', ms: { atLeast: 350 } },
      after: `The commit had to wait for a slow disk, as every write now does. This is why etcd needs [fast disks](${links.disks}).`,
    },
    {
      before: 'Create five objects, one after another.',
      command: 'seq 5 | xargs -I N kubectl create configmap serial-N',
      until: { type: 'put', plural: 'configmaps', times: 5 },
      after: 'Each command waited for the previous one, so each write needed its own commit.',
    },
    {
      before: 'Create five more, all at the same time.',
      command: 'seq 5 | xargs -P 5 -I N kubectl create configmap parallel-N',
      until: { type: 'put', plural: 'configmaps', times: 5 },
      after:
        'Together they took less time, because concurrent writes share a disk write (batching). Many clients therefore achieve more writes per second than one.',
    },
    {
      before: 'Return the disks to normal.',
      command: 'frontdesk learn heal',
      control: { type: 'heal', member: 'all' },
      until: { type: 'member', state: 'running', unhealthy: 0 },
      after: 'The added delay is gone.',
    },
    {
      before: 'Create a large object, with 1 MB of data.',
      command:
        "head -c 1000000 /dev/zero | tr '\\0' x > big.txt && kubectl create configmap big --from-file=big.txt",
      until: { type: 'put', plural: 'configmaps', bytes: { atLeast: 900_000 } },
      after: `The whole value is replicated to each member, written to each log, and sent to each client that watches it. By default, etcd [rejects](${links.limits}) requests larger than 1.5 MiB.`,
    },
  ],
  recap:
    'A write waits for the fastest quorum. One slow follower out of three members has little effect, but two delay every write.',
  realCluster:
    'Members communicate over a network, so each commit also takes a network round trip. etcd reports its disk latency in the metric `etcd_disk_wal_fsync_duration_seconds`.',
  cleanup:
    'kubectl delete configmap warm-up all-fast one-slow two-slow big {serial,parallel}-{1..5}; rm -f big.txt',
};
