import { replicationAndQuorum } from '../9-replication-and-quorum.ts';
import { partitionedLeader } from '../12-partitioned-leader.ts';
import { configMap, type Challenge } from './challenge.ts';

const object = configMap('back-online');

export const lostQuorum: Challenge = {
  title: 'Make writes work again',
  focus: 'raft',
  lessons: [replicationAndQuorum, partitionedLeader],
  introduction:
    'One member’s machine has crashed, and its replacement arrives next week. The cluster should tolerate that, yet every write fails. `frontdesk learn heal MEMBER` repairs a single member, and an election then takes a few seconds. The console shows their messages. Before you leave this challenge, repair all with `frontdesk learn heal`.',
  goal: 'Find out why writes fail, and create the ConfigMap `back-online` without restarting the crashed member.',
  setup: [
    { type: 'delete', object },
    { type: 'control', command: { type: 'fault', member: 'member-3', fault: 'kill' } },
    { type: 'control', command: { type: 'fault', member: 'member-1', fault: 'cut off' } },
  ],
  hidesPartitions: true,
  requirements: [
    {
      text: 'A quorum has stored the ConfigMap `back-online`.',
      failure: 'The ConfigMap `back-online` was not found.',
      type: 'object',
      object,
      fields: {},
    },
    {
      text: 'The crashed member was not restarted.',
      failure: 'The crashed member was restarted. Reset the challenge.',
      type: 'not-restarted',
      member: 'member-3',
    },
  ],
  hints: [
    'A quorum is two members that can reach each other. In the console’s Raft view, see which messages are lost.',
    'Two members are running, but one of them is cut off. Heal each of the two by name, and allow a few seconds for the election.',
  ],
  solution: ['frontdesk learn heal member-1 && sleep 4', 'kubectl create configmap back-online'],
  recap:
    'Two running members are a quorum only if they can reach each other. Until the third is back, the cluster tolerates no further failure.',
  cleanup: 'frontdesk learn heal && kubectl delete configmap back-online',
};
