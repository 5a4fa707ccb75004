import type { ClusterState } from './cluster-state.ts';
import { condition, hasThreeMembers, isAbsent } from './conditions.ts';
import type { Condition, Lesson } from './lesson.ts';
import { links } from './links.ts';
import { created, reached, typed, typedAndFailed } from './results.ts';

const findId = '$(etcdctl member list | grep member-3 | cut -d, -f1)';

function describeMember({ members }: ClusterState): string {
  const member = members.find(({ name }) => name === 'member-3');
  if (member === undefined) return 'not in the member list';
  return `${member.hasStarted ? 'a started' : 'an unstarted'} ${member.isLearner ? 'learner' : 'voter'}`;
}

const memberIs =
  (needed: string): Condition =>
  (cluster) =>
    describeMember(cluster) === needed ? [] : [`\`member-3\` is ${describeMember(cluster)}.`];

const isKilled = condition((cluster) => cluster.stateOf('member-3') === 'down', '`member-3` runs.');
const runs = condition((cluster) => cluster.stateOf('member-3') !== 'down', '`member-3` is down.');

export const replaceAMember: Lesson = {
  title: 'Replace a member',
  minutes: 6,
  focus: 'raft',
  goal: 'Replace a member whose machine is lost, without losing the quorum.',
  introduction: `A member that has lost its disk has forgotten its log and its votes, so it must join as a [new member](${links.reconfiguration}). The table at the bottom of the console shows the member list. This lesson needs etcd’s client, \`etcdctl\`.`,
  needs: 'members',
  monitor: { type: 'members' },
  requires: [hasThreeMembers],
  steps: [
    {
      instruction: 'Look up the peer URL of `member-3`, the address at which the others reach it.',
      command: "url=$(etcdctl member list | grep member-3 | cut -d, -f4 | tr -d ' '); echo $url",
      requires: [isAbsent('configmaps/two-voters')],
      result: [typed],
      explanation:
        'Its replacement will take the same address, which the member list no longer has after the removal.',
    },
    {
      instruction:
        'Kill the member, and assume that its disk is gone. The pause allows for an election, during which a change of the list would time out.',
      command: 'frontdesk learn kill member-3 && sleep 4',
      result: [reached(isKilled, memberIs('a started voter'))],
      explanation:
        'It is still listed as a voter, a member that votes in elections and counts toward commits. A quorum is a majority of the listed voters, whether they run or not.',
    },
    {
      instruction: 'Try to add a new member first.',
      prediction: {
        question: 'How many members would a quorum then need?',
        choices: ['Two of four.', 'Three of four.'],
        answer: 1,
      },
      command: 'etcdctl member add member-4 --peer-urls=http://127.0.0.1:2384',
      faults: ['killed member'],
      requires: [isKilled],
      result: [typedAndFailed],
      explanation:
        'Only two voters run, so the cluster would stop until the new one had joined. After a typo in its URL, there would be no quorum to undo the change. That is why the store refuses with `unhealthy cluster`.',
    },
    {
      instruction:
        'Remove the lost member instead. The part in parentheses finds its ID, which you can also copy from the table.',
      command: `etcdctl member remove ${findId}`,
      requires: [isKilled],
      result: [reached(memberIs('not in the member list'))],
      explanation:
        'The change was committed through the log, like a write. A quorum is now two of two, and both run.',
    },
    {
      instruction:
        'Add the replacement as a learner: a member that receives the log, but has no vote. If you get `unhealthy cluster`, repeat it after five seconds.',
      command: 'etcdctl member add member-3 --learner --peer-urls=$url',
      faults: ['removed member'],
      result: [reached(memberIs('an unstarted learner'))],
      explanation:
        'It has a new ID. The quorum is still two of two, so a learner that never starts does no harm, and you can remove it again.',
    },
    {
      instruction: 'Start the new member, with an empty disk.',
      command: 'frontdesk learn heal member-3',
      faults: ['new member'],
      requires: [memberIs('an unstarted learner')],
      result: [reached(memberIs('a started learner'))],
      explanation:
        'It refused the leader’s first append, because its empty log lacks the earlier entries. This leader then sent a snapshot of all the data, which takes minutes in a large cluster. etcd sends one only if it has already discarded those entries, so a young cluster sends its log instead.',
    },
    {
      instruction: 'Write while it is a learner.',
      command: 'kubectl create configmap two-voters',
      requires: [memberIs('a started learner'), runs, isAbsent('configmaps/two-voters')],
      result: [created('configmaps/two-voters')],
      explanation:
        'A learner gets the entry too, but its acknowledgment does not count. Until it is promoted, a commit needs both voters.',
    },
    {
      instruction:
        'Promote it to a voter. The leader refuses that until the learner has caught up.',
      command: `etcdctl member promote ${findId}`,
      requires: [memberIs('a started learner'), runs],
      result: [reached(memberIs('a started voter'))],
      explanation: 'A quorum is two of three, so the cluster tolerates a failure again.',
    },
  ],
  recap:
    'Remove the failed member first, because adding a voter first raises the quorum before the new member can help. Then add a learner, start it, and promote it. Each change needs a quorum. If that is lost for good, continue from a survivor or a backup with `frontdesk recover --data-dir=DIR`.',
  realCluster:
    'Run `etcdctl member remove ID` and `etcdctl member add NAME --learner --peer-urls=URL`. Start etcd with an empty data directory and the variables that this prints, and run `etcdctl member promote ID`. With frontdesk’s own store, `frontdesk serve --join` with the lost member’s `--name` does all of that.',
  cleanup: 'kubectl delete configmap two-voters --ignore-not-found',
};
