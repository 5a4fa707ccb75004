// Maintains the Dangling condition of each FlowSchema. A FlowSchema whose
// PriorityLevelConfiguration does not exist matches no requests.
import { setCondition } from '../../apiserver/crd/conditions.ts';
import { danglingCondition } from '../../apiserver/kinds/flowcontrol/bootstrap-config.ts';
import { getString } from '../../apiserver/apimachinery/field-accessors.ts';
import { loopbackIdentity } from '../framework/client.ts';
import type { ListerReconciler } from '../framework/reconcile/reconciler.ts';
import { updateCopy } from '../framework/reconcile/writes.ts';

export const flowSchemaStatus: ListerReconciler = {
  kind: 'FlowSchema',
  identity: loopbackIdentity('api-priority-and-fairness-config-consumer-v1'),
  watches: { PriorityLevelConfiguration: ({ before, after }) => (before && after ? [] : 'all') },
  reconcile: async (schema, { cluster, now }) => {
    const level = getString(schema, 'spec', 'priorityLevelConfiguration', 'name');
    const exists = (await cluster('PriorityLevelConfiguration').get(level)) !== undefined;
    const condition = danglingCondition(level, exists);
    return {
      writes: [updateCopy(schema, 'status', (copy) => setCondition(copy, now, condition))],
    };
  },
};
