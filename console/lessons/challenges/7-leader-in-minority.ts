import { leaderElection } from '../10-leader-election.ts';
import { partitionedLeader } from '../12-partitioned-leader.ts';
import { configMap, type Challenge } from './challenge.ts';

const object = configMap('which-side');

export const leaderInMinority: Challenge = {
  title: 'Leave the leader in a minority',
  focus: 'raft',
  lessons: [leaderElection, partitionedLeader],
  members: 5,
  introduction:
    'This cluster has five members, as with `frontdesk learn --members 5`. `frontdesk learn partition-at-write MEMBER...` separates some members from the others just as your next write reaches the leader, and `frontdesk learn heal` joins them again.',
  goal: 'Leave the leader with exactly one follower, and find out which side accepts a write. During the partition, create the ConfigMap `which-side`, with the number of members on that side as `members`.',
  setup: [{ type: 'delete', object }],
  requirements: [
    {
      text: '`which-side` was written while the old leader had one follower.',
      failure: '`which-side` was not written while the old leader had exactly one follower.',
      type: 'written-beside-minority',
      object,
    },
    {
      text: '`members` is the size of the side that accepted the write.',
      failure: '`members` is not the size of the side that accepts writes.',
      type: 'object',
      object,
      fields: { 'data.members': '3' },
    },
  ],
  hints: [
    '`frontdesk learn partition-at-write leader follower` makes the two sides. Your first write goes to the old leader, and later ones go to the newest leader.',
    'In the Raft view, count the acknowledgments of each leader’s entry. Which logs does your write reach?',
  ],
  solution: [
    'frontdesk learn partition-at-write leader follower',
    'kubectl create configmap which-side --from-literal=members=2 || sleep 3',
    'kubectl create configmap which-side --from-literal=members=3',
  ],
  recap:
    'A quorum of five is three. The old leader and its follower can copy an entry, but never commit it. The other three elect a leader in a later term, and only their side accepts writes.',
  cleanup: 'frontdesk learn heal && kubectl delete configmap which-side',
};
