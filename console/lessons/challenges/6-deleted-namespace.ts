import { revisionsAndConflicts } from '../3-revisions-and-conflicts.ts';
import { backupAndRestore } from '../13-backup-and-restore.ts';
import { configMap, type Challenge, type ObjectRef } from './challenge.ts';

const billing: ObjectRef = { plural: 'namespaces', name: 'billing' };
const invoices = configMap('invoices', billing.name);
const orders = configMap('orders');

export const deletedNamespace: Challenge = {
  title: 'Recover a deleted namespace',
  focus: 'store',
  lessons: [revisionsAndConflicts, backupAndRestore],
  introduction:
    'The namespace `billing` was deleted this week, with its ConfigMap `invoices`, and the history has been compacted. `ls` shows three nightly backups. The ConfigMap `orders`, in the namespace `default`, is newer than all of them. The flag `-n billing` selects the namespace.',
  goal: 'Bring back `billing` with its latest invoices, and still have `orders` at the end.',
  setup: [
    { type: 'delete', object: orders },
    { type: 'create', object: billing },
    { type: 'create', object: invoices, data: { total: '1840' } },
    { type: 'snapshot', name: 'challenge-6-mon.db' },
    { type: 'patch', object: invoices, data: { total: '2375' } },
    { type: 'snapshot', name: 'challenge-6-tue.db' },
    { type: 'delete', object: billing },
    { type: 'control', command: { type: 'compact', revision: 0 } },
    { type: 'snapshot', name: 'challenge-6-wed.db' },
    { type: 'create', object: orders, data: { open: '17' } },
  ],
  requirements: [
    {
      text: 'The namespace `billing` exists.',
      failure: 'The namespace `billing` is missing.',
      type: 'object',
      object: billing,
      fields: { 'status.phase': 'Active' },
    },
    {
      text: '`invoices` has its latest data.',
      failure: '`invoices` is missing, or lacks its latest data.',
      type: 'object',
      object: invoices,
      fields: { 'data.total': '2375' },
    },
    {
      text: '`orders` has its data.',
      failure:
        '`orders` is missing, or lacks its data. If you have no copy of it, reset the challenge.',
      type: 'object',
      object: orders,
      fields: { 'data.open': '17' },
    },
  ],
  hints: [
    'A restore replaces the whole store, but not your files. Save what you want to keep before the first restore.',
    'Try the backups with `frontdesk learn restore FILE`, newest first, until `kubectl get configmaps -n billing` finds the invoices. Then create `orders` again.',
  ],
  solution: [
    'kubectl get configmap orders -o yaml | grep -v resourceVersion > challenge-6.yaml',
    'frontdesk learn restore challenge-6-tue.db',
    'kubectl create -f challenge-6.yaml',
  ],
  recap:
    'The newest backup may already contain the mistake, and a restore undoes every later write. Keep several backups, and save the current state before you restore one.',
  cleanup:
    'kubectl delete configmap/orders namespace/billing; rm -f challenge-6.yaml challenge-6-{mon,tue,wed}.db',
};
