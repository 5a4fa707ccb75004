import { exists, hasFaults, hasThreeMembers, isAbsent } from './conditions.ts';
import type { Lesson, Observation } from './lesson.ts';
import { links } from './links.ts';
import { became, created, reached, restarted } from './results.ts';

const isFollowerAgain: Observation = ({ first, cluster }) =>
  first.type === 'state' && cluster.wasLeader(first.member) && cluster.leader.name !== first.member;

export const leaderElection: Lesson = {
  title: 'Leader election',
  minutes: 3,
  focus: 'raft',
  goal: 'See how the cluster replaces a failed leader without losing committed writes.',
  introduction:
    'Every write goes through the leader. The leader also sends regular messages, called heartbeats, to show the followers that it is up. A follower that gets a write forwards it to the leader. The console shows each member’s role and its term, a numbered period with at most one leader. Each heartbeat resets a follower’s election timer, which appears as a bar when they stop.',
  needs: 'members',
  requires: [hasThreeMembers],
  steps: [
    {
      instruction: 'Write while all three members are up.',
      command: 'kubectl create configmap before',
      requires: [isAbsent('configmaps/before', 'configmaps/after')],
      result: [created('configmaps/before')],
      explanation: 'The entry is committed: the leader and at least one follower have it.',
      etcdctl: {
        purpose: 'To see the leader with etcdctl:',
        command: 'etcdctl endpoint status --cluster -w table',
      },
    },
    {
      instruction: `Kill the leader, and write at once. The heartbeats will stop. After a randomized wait, the election timeout, a follower becomes a candidate and requests votes. With votes from a quorum, it wins the [election](${links.failures}). If that takes too long, the write is repeated after a pause. \`cm\` is short for \`configmap\`.`,
      command:
        "frontdesk learn kill leader && kubectl create cm after || eval 'sleep 3; kubectl create cm after'",
      requires: [isAbsent('configmaps/after')],
      result: [
        became('down', 'leader'),
        reached(exists('configmaps/after'), hasFaults('killed member')),
      ],
      explanation:
        'Scroll up to the crash. After it, one follower reached its `election timeout`. It first asked whether it could win (`pre-vote?`). Then it raised its term and asked for the real vote (`vote?`). With its own vote and one more, it became the leader, and started its term with an empty entry. A write waits three seconds for a leader, and then fails with 503. Yours got `201 Created` after the election.',
    },
    {
      instruction: 'Restart the old leader.',
      prediction: {
        question: 'Which role will it have?',
        choices: ['Leader, as before.', 'Follower.'],
        answer: 1,
      },
      command: 'frontdesk learn heal',
      control: { type: 'heal', member: 'all' },
      faults: ['killed member'],
      result: [restarted, isFollowerAgain],
      explanation:
        'It learns of the newer term, follows that term’s leader, and receives the entries that it missed. Click an `append` to see why it was accepted or refused. No committed write is lost, because a member votes only for a candidate whose log is at least as up to date as its own.',
    },
  ],
  recap:
    'When heartbeats stop, the followers elect a new leader. Writes pause during the election, and the new leader has every committed entry. A member is a pre-candidate during its pre-vote. If several candidates share the votes and none gets a quorum, that is a split vote, and they try again.',
  realCluster:
    'etcd elects its leader in the same way. By default, it sends a heartbeat every 100 ms and has an election timeout of one second. Requests can time out during an election, so clients retry.',
  experiments: ['split-vote', 'empty-entry'],
  cleanup: 'kubectl delete configmap before after --ignore-not-found',
};
