import { condition, exists, hasFaults, hasThreeMembers, isAbsent } from './conditions.ts';
import type { Lesson, Observation } from './lesson.ts';
import { links } from './links.ts';
import { became, reached, reported, request, responded, wrote } from './results.ts';

const readEachCopy = 'frontdesk learn read /registry/configmaps/default/light';

const light = 'configmaps/light';
const yellow = { version: 1, summary: 'color: yellow' };
const green = { version: 2, summary: 'color: green' };

const isOldLeaderCutOff = condition(
  (cluster) =>
    cluster.isLeaderActive &&
    cluster.members.some(
      ({ name }) =>
        cluster.stateOf(name) === 'cut off' &&
        cluster.wasLeader(name) &&
        name !== cluster.leader.name,
    ),
  'The old leader must be cut off, and another member must lead.',
);

/** Only the member that is cut off, if there is one, has the old color. */
const readCopies: Observation = ({ event, cluster }) =>
  event.type === 'copies-read' &&
  event.copies.every(
    ({ member, summary }) =>
      summary === (cluster.stateOf(member) === 'cut off' ? yellow : green).summary,
  );

export const partitionedLeader: Lesson = {
  title: 'A leader that is cut off',
  minutes: 5,
  focus: 'raft',
  goal: 'See what happens to the writes and reads of a leader that loses its followers.',
  introduction: `A [partition](${links.failures}) is harder than a crash: the leader keeps running, and clients can still reach it. For a moment, it does not know that its messages are lost.`,
  needs: 'members',
  requires: [hasThreeMembers, isAbsent('configmaps/lost')],
  steps: [
    {
      instruction: 'Store a color while the network works.',
      command: 'kubectl create configmap light --from-literal=color=yellow',
      requires: [isAbsent(light)],
      result: [wrote(light, yellow)],
      explanation: 'All three logs end with the same entry.',
    },
    {
      instruction:
        'Send the leader a write, and cut it off from its followers just as that write reaches its log. The error takes several seconds.',
      command: 'frontdesk learn cut-off-at-write leader && kubectl create configmap lost',
      requires: [exists(light, yellow)],
      result: [
        reported('armed', ({ breakpoints }) => breakpoints.includes('disk')),
        became('cut off', 'leader'),
        responded('server error', request('create', 'configmaps')),
        reached(isOldLeaderCutOff),
      ],
      explanation:
        'The leader added the entry to its own log, but no follower acknowledged it, so it was never committed. The other two members elected a new leader, which put another entry at the same index. The console marks the conflicting entry in red.',
    },
    {
      instruction: 'Your commands now go to the new leader. Change the color.',
      command: `kubectl patch configmap light -p '{"data":{"color":"green"}}'`,
      faults: ['cut-off member'],
      requires: [isOldLeaderCutOff, exists(light, yellow)],
      result: [wrote(light, green)],
      explanation: 'The two connected members are a quorum, so they committed the write.',
    },
    {
      instruction: `Ask each member for its own copy, without contacting the others. etcd calls this a [serializable read](${links.guarantees}).`,
      prediction: {
        question: 'What will the old leader return?',
        choices: ['Green.', 'Yellow.', 'An error.'],
        answer: 1,
      },
      command: readEachCopy,
      requires: [isOldLeaderCutOff, exists(light, green)],
      result: [readCopies],
      explanation:
        'A serializable read needs no quorum, so it can be stale: the old leader never received the change. The default, a linearizable read, first confirms with a quorum that the copy is current. On the old leader, it would fail.',
    },
    {
      instruction:
        'Wait until the old leader has stopped retrying your write. Then repair the network, and read each copy again. Watch the red entry.',
      command: `sleep 6 && frontdesk learn heal && ${readEachCopy}`,
      requires: [isOldLeaderCutOff, exists(light, green)],
      result: [became('running'), readCopies, reached(hasFaults(), isAbsent('configmaps/lost'))],
      explanation:
        'The old leader learned of the newer term. The new leader checked up to which entry both logs agree (the first `empty` arrow to the old leader), and sent all entries after it. These replaced the conflicting entry, which held the ConfigMap `lost`.',
    },
    {
      instruction: 'Look for the ConfigMap that you sent to the old leader.',
      command: 'kubectl get configmap lost',
      faults: [],
      result: [responded(404, request('get', 'configmaps/lost'))],
      explanation:
        'It does not exist. No acknowledged write was lost, because `kubectl` got an error. Had the entry reached a follower, it could have been committed despite that error.',
    },
  ],
  recap:
    'An entry in a leader’s log is not final until a quorum has it. A member that is cut off can commit nothing, and its own copy becomes stale.',
  realCluster:
    'etcd behaves in the same way. `etcdctl get --consistency=s` makes a serializable read from the member in `--endpoints`. A Kubernetes read with `resourceVersion=0` can also be stale.',
  experiments: ['figure-7', 'figure-8'],
  cleanup: 'kubectl delete configmap light lost --ignore-not-found',
};
