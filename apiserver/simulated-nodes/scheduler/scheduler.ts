// Binds Pods to the Nodes in round-robin order.
import {
  reconcilerFor,
  type Reconciler,
} from '../../controllers/framework/reconcile/reconciler.js';
import { bind } from '../../controllers/framework/reconcile/writes.js';

export function createScheduler(): Reconciler {
  let turn = 0;
  return reconcilerFor({
    kind: 'Pod',
    identity: () => ({
      user: { name: 'system:kube-scheduler', uid: '', groups: ['system:authenticated'], extra: {} },
      fieldManager: 'kube-scheduler',
      source: { component: 'default-scheduler' },
    }),
    filter: ({ spec }) => spec.nodeName === undefined && spec.schedulingGates === undefined,
    reconcile: (pod, { cluster }) => {
      const nodes = cluster.list('Node');
      const node = nodes[turn++ % nodes.length];
      return { writes: [node && bind(pod, node.metadata.name)] };
    },
  });
}
