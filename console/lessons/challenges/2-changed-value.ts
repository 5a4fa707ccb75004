import { onePodOneKey } from '../2-one-pod-one-key.ts';
import { revisionsAndConflicts } from '../3-revisions-and-conflicts.ts';
import { configMap, type Challenge } from './challenge.ts';

const object = configMap('checkout');

export const changedValue: Challenge = {
  title: 'Undo another client’s change',
  focus: 'store',
  lessons: [onePodOneKey, revisionsAndConflicts],
  introduction:
    'Payments have failed since `timeout` in the ConfigMap `checkout` became 1. Several clients write to that object. The API server records each under a name, its field manager.',
  goal: 'Give `timeout` the value that it had just before, and keep all other changes. Label the ConfigMap `changed-by=NAME`, with the field manager that set it to 1.',
  setup: [
    { type: 'create', object, manager: 'installer', data: { timeout: '30', retries: '2' } },
    { type: 'patch', object, manager: 'release-bot', data: { timeout: '45' } },
    { type: 'patch', object, manager: 'sync-job', data: { timeout: '1' } },
    { type: 'patch', object, manager: 'dashboard', data: { retries: '5' } },
  ],
  requirements: [
    {
      text: '`timeout` has the value from just before the change.',
      failure: '`timeout` does not have the value from just before the change.',
      type: 'object',
      object,
      fields: { 'data.timeout': '45' },
    },
    {
      text: 'The other changes are kept.',
      failure: 'Another client’s change was lost.',
      type: 'object',
      object,
      fields: { 'data.retries': '5' },
    },
    {
      text: 'The label `changed-by` names the right field manager.',
      failure:
        'The label `changed-by` does not name the right field manager. A field manager is a program, not a user.',
      type: 'object',
      object,
      fields: { 'metadata.labels.changed-by': 'sync-job' },
    },
  ],
  hints: [
    'The store keeps the earlier revisions. The last writer need not be the one that you are looking for.',
    '`frontdesk log configmap/checkout` lists each change with its field manager. `kubectl patch` changes one value, and `kubectl label --overwrite` sets a label.',
  ],
  solution: [
    'frontdesk log configmap/checkout',
    `kubectl patch configmap checkout -p '{"data":{"timeout":"45"}}'`,
    'kubectl label --overwrite configmap checkout changed-by=sync-job',
  ],
  recap:
    'An object’s `managedFields` name the manager of each field, in any cluster. The old value is only in the store’s history, until the next compaction.',
  cleanup: 'kubectl delete configmap checkout',
};
