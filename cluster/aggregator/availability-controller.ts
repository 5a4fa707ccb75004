// Writes the leader's view of each backend to the Available condition of its APIService.
import { formatTime } from '../../apiserver/apimachinery/time.ts';
import { loopbackIdentity } from '../../controllers/framework/client.ts';
import type { ListerReconciler } from '../../controllers/framework/reconcile/reconciler.ts';
import { update } from '../../controllers/framework/reconcile/writes.ts';
import type { Controller, ControllerContext } from '../../controllers/framework/types.ts';
import { localAvailability } from '../../apiserver/kinds/apiregistration/local-api-services.ts';
import { getObjects, isSet } from '../../apiserver/apimachinery/field-accessors.ts';
import type { Aggregator } from './aggregator.ts';

export const availabilityController = (aggregator: Aggregator): Controller => ({
  name: 'apiservice-availability',
  reconcilers: [(context) => createReconciler(aggregator, context)],
});

const createReconciler = (
  aggregator: Aggregator,
  { api }: ControllerContext,
): ListerReconciler => ({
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
    const lastTransitionTime = unchangedSince ?? formatTime(api.objectTimeMs());
    const others = conditions.filter((condition) => condition !== old);
    const status = {
      conditions: [...others, { type: 'Available', ...desired, lastTransitionTime }],
    };
    return { writes: [update({ ...apiService, status }, { subresource: 'status' })] };
  },
});
