// Makes each bound Pod ready, and removes it when it is deleted.
import { isTerminating, withCondition } from '../../controllers/framework/reconcile/objects.js';
import {
  reconcilerFor,
  type Reconciler,
} from '../../controllers/framework/reconcile/reconciler.js';
import { remove, updateStatus } from '../../controllers/framework/reconcile/writes.js';
import { kubeletIdentity } from '../nodes.js';

export const createKubelet = (): Reconciler =>
  reconcilerFor({
    kind: 'Pod',
    identity: (key, cluster) =>
      kubeletIdentity(cluster.get('Pod', undefined, key)?.spec.nodeName ?? ''),
    filter: ({ spec }) => spec.nodeName !== undefined,
    reconcile: (pod, { now }) => {
      if (isTerminating(pod)) return { writes: [remove(pod, { gracePeriodSeconds: 0 })] };
      const conditions = withCondition(
        pod.status.conditions,
        { type: 'Ready', status: 'True' },
        now,
      );
      return { writes: [updateStatus(pod, { ...pod.status, phase: 'Running', conditions })] };
    },
  });
