import type { Lesson } from './lesson.js';
import { links } from './links.js';

export const isTheStoreHealthy: Lesson = {
  title: 'Is the store healthy?',
  minutes: 9,
  focus: 'raft',
  goal: 'Cause three kinds of trouble, and see which metric reports each.',
  introduction: `Each member publishes [metrics](${links.monitoring}), numbers that a monitoring system collects. The table at the bottom of the console shows the three that are most worth an alert. This lesson needs etcd’s client, \`etcdctl\`.`,
  needs: 'members',
  monitor: { type: 'health' },
  steps: [
    {
      instruction: 'Ask each member for its status.',
      command: 'etcdctl endpoint status --cluster -w table',
      explanation:
        'In a healthy cluster, all members answer, exactly one is the leader, and their Raft indexes are close together. A member reports its status even without a quorum.',
    },
    {
      instruction: 'The first trouble is a lack of space. Lower the quota.',
      command: 'frontdesk learn limit-space',
      completesOn: { type: 'storage', action: 'limit-space' },
      explanation: 'The last column compares `etcd_mvcc_db_total_size_in_bytes` with the quota.',
    },
    {
      instruction: 'Make a large file.',
      command: 'seq 135000 > load.txt',
      explanation: 'It takes about 1 MB in the store.',
    },
    {
      instruction: 'Store it three times.',
      command: 'for i in 1 2 3; do kubectl create configmap load-$i --from-file=load.txt; done',
      completesOn: { type: 'response', verb: 'create', plural: 'configmaps', times: 3 },
      explanation:
        'The database has passed 80% of its quota. Alert now, while you can still compact and defragment without an outage. At 100%, writes fail.',
    },
    {
      instruction: 'Restore the quota.',
      command: 'frontdesk learn heal',
      completesOn: { type: 'executed', command: 'heal' },
      explanation: 'The database is far below its quota again.',
    },
    {
      instruction: 'Start the scheduler and the simulated kubelet, so that a Pod can run.',
      command: 'frontdesk learn start-controllers',
      completesOn: { type: 'executed', command: 'controllers' },
      explanation:
        'A kubelet runs the containers on its node, and reports their status to the API server.',
    },
    {
      instruction: 'The second trouble is a slow disk.',
      command: 'frontdesk learn slow-disk follower',
      completesOn: { type: 'member', state: 'slow disk', unhealthy: 1 },
      explanation:
        '`wal_fsync` changes with that member’s next write. A server should stay below 10 ms. These members share one computer, where 100 ms is possible without a fault, so the table warns above 200 ms.',
    },
    {
      instruction: 'Start a Pod, which takes several writes.',
      command: 'kubectl run steady --image=nginx',
      completesOn: { type: 'put', plural: 'pods', version: { atLeast: 3 } },
      explanation:
        '`etcd_disk_wal_fsync_duration_seconds`, the time to save a log entry, shows the slow disk. No client noticed it, because the other two members are a quorum. After one more failure, every write would wait.',
    },
    {
      instruction: 'The third trouble is a lost quorum. Kill the two fast members.',
      command: 'frontdesk learn kill follower leader',
      completesOn: { type: 'member', state: 'down', times: 2 },
      explanation:
        'After its election timeout, the last member reports `etcd_server_has_leader` as 0. The others report nothing, so alert on missing metrics too.',
    },
    {
      instruction: 'Check the health of the last member. The answer takes several seconds.',
      command: 'etcdctl endpoint health',
      explanation:
        'The member runs, but is unhealthy. Unlike `status`, this check makes a read that needs a quorum.',
    },
    {
      instruction: 'Try to delete the Pod.',
      prediction: {
        question: 'What happens to the Pod without a quorum?',
        choices: ['It has already stopped.', 'It is deleted.', 'It keeps running.'],
        answer: 2,
      },
      command: 'kubectl delete pod steady',
      completesOn: { type: 'response', code: { atLeast: 500 }, plural: 'pods' },
      explanation:
        'Running Pods survive a lost quorum, because a kubelet needs no store to keep its containers running. But nothing can change: no Pod is created, deleted or moved off a failed node.',
    },
    {
      instruction: 'Bring the members back.',
      command: 'frontdesk learn heal',
      completesOn: { type: 'member', state: 'running', unhealthy: 0 },
      explanation: 'They have elected a leader, and `has_leader` is 1 again.',
    },
    {
      instruction: 'Look at the Pod.',
      command: 'kubectl get pod steady',
      completesOn: { type: 'response', verb: 'get', plural: 'pods', code: 200 },
      explanation: 'It is still `Running`, with no restart, and its age includes the outage.',
    },
  ],
  recap:
    'Alert if `etcd_server_has_leader` is 0 or missing, if `etcd_disk_wal_fsync_duration_seconds` rises, and if `etcd_mvcc_db_total_size_in_bytes` passes 80% of the quota. Without a quorum, running Pods keep running, but nothing can change.',
  realCluster:
    'Run `etcdctl endpoint status --cluster -w table` and `etcdctl endpoint health --cluster`, with `--cacert`, `--cert` and `--key`. On a control plane node of kubeadm, `curl http://127.0.0.1:2381/metrics` prints the metrics. On a server’s own disk, 99% of the WAL syncs should take less than 10 ms.',
  cleanup:
    'kubectl delete pod/steady cm/load-{1..3} --wait; frontdesk learn stop-controllers; rm -f load.txt',
  abort: 'frontdesk learn heal; frontdesk learn start-controllers',
  undo: [
    { type: 'heal', member: 'all' },
    { type: 'controllers', isRunning: false },
  ],
};
