import { aFullStore } from './15-a-full-store.ts';
import {
  condition,
  controllersRun,
  exists,
  hasFaults,
  hasThreeMembers,
  isAbsent,
} from './conditions.ts';
import type { Lesson } from './lesson.ts';
import { links } from './links.ts';
import {
  became,
  created,
  reached,
  request,
  responded,
  restarted,
  switchedControllers,
  typed,
  typedAndFailed,
} from './results.ts';

const steady = 'pods/steady';

/** A Pod's second write assigns it to a node, and the third reports it running. */
const isRunning = exists(steady, { version: 3 });

/** `kubectl delete` also reads the Pod, and the console's watch can report the deletion after that. */
const isUnchanged = condition(
  (cluster) => !cluster.hasUnreportedWrite(steady),
  `\`${steady}\` has just been changed.`,
);

export const isTheStoreHealthy: Lesson = {
  title: 'Is the store healthy?',
  minutes: 6,
  focus: 'raft',
  goal: 'Cause a slow disk and a lost quorum, and see which metric reports each.',
  introduction: `Each member publishes [metrics](${links.monitoring}), numbers that a monitoring system collects. The table at the bottom of the console shows the three that are most worth an alert. The last one is the size of the database, which the lesson “${aFullStore.title}” explains. This lesson needs etcd’s client, \`etcdctl\`.`,
  needs: 'members',
  monitor: { type: 'health' },
  requires: [hasThreeMembers],
  steps: [
    {
      instruction: 'Ask each member for its status.',
      command: 'etcdctl endpoint status --cluster -w table',
      requires: [isAbsent(steady)],
      result: [typed],
      explanation:
        'In a healthy cluster, all members answer, exactly one is the leader, and their Raft indexes are close together. Without a quorum, this command fails, because `--cluster` first reads the member list. Each member still reports its own status if you leave that flag out.',
    },
    {
      instruction: 'Start the scheduler and the simulated kubelet, so that a Pod can run.',
      command: 'frontdesk learn start-controllers',
      result: [switchedControllers(true)],
      explanation:
        'A kubelet runs the containers on its node, and reports their status to the API server.',
    },
    {
      instruction: 'The first trouble is a slow disk.',
      command: 'frontdesk learn slow-disk follower',
      result: [became('slow disk', 'follower')],
      explanation:
        '`wal_fsync` changes with that member’s next write. A server should stay below 10 ms. These members share one computer, where 100 ms is possible without a fault, so the table warns above 200 ms.',
    },
    {
      instruction: 'Start a Pod, which takes several writes.',
      command: 'kubectl run steady --image=nginx && kubectl wait --for=condition=Ready pod/steady',
      faults: ['slow disk'],
      requires: [controllersRun, isAbsent(steady)],
      result: [created(steady), reached(isRunning)],
      explanation:
        '`etcd_disk_wal_fsync_duration_seconds`, the time to save a log entry, shows the slow disk. No client noticed it, because the other two members are a quorum. After one more failure, every write would wait.',
    },
    {
      instruction: 'The second trouble is a lost quorum. Kill the two fast members.',
      command: 'frontdesk learn kill follower leader',
      requires: [isRunning],
      result: [became('down'), reached(hasFaults('slow disk', 'killed member', 'killed member'))],
      explanation:
        'After its election timeout, the last member reports `etcd_server_has_leader` as 0. The others report nothing, so alert on missing metrics too.',
    },
    {
      instruction: 'Check the health of the last member. The answer takes several seconds.',
      command: 'etcdctl endpoint health',
      faults: ['slow disk', 'killed member', 'killed member'],
      result: [typedAndFailed],
      explanation:
        'The member runs, but is unhealthy. Unlike `endpoint status` without `--cluster`, this check makes a read that needs a quorum.',
    },
    {
      instruction: 'Try to delete the Pod.',
      prediction: {
        question: 'What happens to the Pod without a quorum?',
        choices: ['It has already stopped.', 'It is deleted.', 'It keeps running.'],
        answer: 2,
      },
      command: 'kubectl delete pod steady',
      requires: [isRunning],
      result: [responded('server error', ({ plural }) => plural === 'pods')],
      explanation:
        'Running Pods survive a lost quorum, because a kubelet needs no store to keep its containers running. But nothing can change: no Pod is created, deleted or moved off a failed node.',
    },
    {
      instruction: 'Bring the members back.',
      command: 'frontdesk learn heal',
      result: [restarted],
      explanation: 'They have elected a leader, and `has_leader` is 1 again.',
    },
    {
      instruction: 'Look at the Pod.',
      command: 'kubectl get pod steady',
      faults: [],
      requires: [isRunning, isUnchanged],
      result: [responded(200, request('get', steady))],
      explanation: 'It is `Running`, with no restart.',
    },
  ],
  recap:
    'Alert if `etcd_server_has_leader` is 0 or missing, if `etcd_disk_wal_fsync_duration_seconds` rises, and if `etcd_mvcc_db_total_size_in_bytes` passes 80% of the quota. Without a quorum, running Pods keep running, but nothing can change.',
  realCluster:
    'Run `etcdctl endpoint status --cluster -w table` and `etcdctl endpoint health --cluster`, with `--cacert`, `--cert` and `--key`. Without a quorum, `--cluster` fails, so list the members in `--endpoints` instead. On a control plane node of kubeadm, `curl http://127.0.0.1:2381/metrics` prints the metrics. On a server’s own disk, 99% of the WAL syncs should take less than 10 ms.',
  cleanup: 'kubectl delete pod steady --ignore-not-found --force; frontdesk learn stop-controllers',
};
