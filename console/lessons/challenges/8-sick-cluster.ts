import { aFullStore } from '../15-a-full-store.ts';
import { isTheStoreHealthy } from '../17-is-the-store-healthy.ts';
import { configMap, type Challenge } from './challenge.ts';

const [archive, allClear] = [configMap('archive'), configMap('all-clear')];

export const sickCluster: Challenge = {
  title: 'Diagnose a sick cluster',
  focus: 'raft',
  lessons: [aFullStore, isTheStoreHealthy],
  introduction:
    'Users report that they can read objects, but not create any. More than one thing is wrong. `frontdesk learn heal MEMBER` repairs one member’s machine and network. Without a name, it would also raise the quota.',
  goal: 'Make every member healthy, and create the ConfigMap `all-clear`. Keep the quota and the ConfigMap `archive`.',
  monitor: { type: 'health' },
  setup: [
    { type: 'control', command: { type: 'storage', action: 'disarm' } },
    { type: 'delete', object: allClear },
    { type: 'create', object: archive, data: { owner: 'legal' } },
    { type: 'control', command: { type: 'compact', revision: 0 } },
    { type: 'control', command: { type: 'storage', action: 'limit-space' } },
    { type: 'fill', object: archive },
    { type: 'control', command: { type: 'fault', member: 'member-2', fault: 'cut off' } },
  ],
  hidesPartitions: true,
  requirements: [
    {
      text: 'Every member has a leader.',
      failure: 'A member is still unhealthy.',
      type: 'has-leader',
    },
    {
      text: 'The store has accepted `all-clear`.',
      failure: 'The ConfigMap `all-clear` was not found.',
      type: 'object',
      object: allClear,
      fields: {},
    },
    {
      text: '`archive` still exists.',
      failure: '`archive` is gone. Reset the challenge.',
      type: 'object',
      object: archive,
      fields: { 'data.owner': 'legal' },
    },
    {
      text: 'The quota is unchanged.',
      failure: 'The quota was raised. Reset the challenge.',
      type: 'quota-kept',
    },
    {
      text: 'No database is close to its quota.',
      failure: 'A member’s database size is still above 80% of its quota.',
      type: 'has-space',
    },
  ],
  hints: [
    'Read the error of a write, and the metrics at the bottom of the console. `etcdctl endpoint status --cluster` also lists each member’s errors.',
    'One member runs, but has no leader, so it cannot reach the others. Heal it first, because it needs the other repair too.',
    'Old revisions have filled the store. Compact, defragment, and disarm the alarm.',
  ],
  solution: [
    'frontdesk learn heal member-2 && sleep 4',
    'frontdesk learn compact',
    'frontdesk learn defrag',
    'frontdesk learn disarm',
    'kubectl create configmap all-clear',
  ],
  recap:
    'The full store stopped the writes. The member that was cut off stopped none, but one more failure would have ended the quorum. Its `has_leader` metric and `etcdctl endpoint health --cluster` both reveal such a member.',
  cleanup: 'frontdesk learn heal && kubectl delete configmap archive all-clear',
};
