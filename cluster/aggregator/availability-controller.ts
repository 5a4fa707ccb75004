// Writes the leader's view of each backend to the Available condition of its APIService.
import { formatTime } from '../../apiserver/apimachinery/time.js';
import { loopbackIdentity } from '../../controllers/framework/client.js';
import { startReconciler } from '../../controllers/framework/reconcile/start-reconciler.js';
import { update } from '../../controllers/framework/reconcile/writes.js';
import type { Controller, ControllerContext } from '../../controllers/framework/types.js';
import { localAvailability } from '../../apiserver/kinds/apiregistration/local-api-services.js';
import { getObjects, isSet } from '../../apiserver/apimachinery/field-accessors.js';
import type { Aggregator } from './aggregator.js';

export const availabilityController = (aggregator: Aggregator): Controller => ({
  name: 'apiservice-availability',
  start: (context) => start(aggregator, context),
});

const start = (aggregator: Aggregator, context: ControllerContext): Promise<void> =>
  startReconciler(context, {
    kind: 'APIService',
    identity: loopbackIdentity('kube-apiserver'),
    concurrency: 8,
    subscribe: (enqueueAll) => aggregator.onChange(enqueueAll),
    reconcile: (apiService) => {
      const desired = isSet(apiService, 'spec', 'service')
        ? aggregator.availability(apiService.metadata.name)
        : localAvailability;
      const conditions = getObjects(apiService, 'status', 'conditions');
      const old = conditions.find(({ type }) => type === 'Available');
      if (!desired || Object.entries(desired).every(([key, value]) => old?.[key] === value))
        return {};
      const unchangedSince =
        old?.['status'] === desired.status ? old['lastTransitionTime'] : undefined;
      const lastTransitionTime = unchangedSince ?? formatTime(context.api.objectTimeMs());
      const others = conditions.filter((condition) => condition !== old);
      const status = {
        conditions: [...others, { type: 'Available', ...desired, lastTransitionTime }],
      };
      return { writes: [update({ ...apiService, status }, { subresource: 'status' })] };
    },
  });
