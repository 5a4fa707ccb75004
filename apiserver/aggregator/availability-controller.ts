// Writes the leader's view of each backend to the Available condition of its APIService.
import type { KubeObject } from '../apimachinery/kube-object.js';
import { formatTime } from '../apimachinery/time.js';
import { ignoreNotFoundOrConflict, loopbackClient } from '../controllers/framework/client.js';
import { stopOnAbort } from '../controllers/framework/leader-election.js';
import type { Controller, ControllerContext } from '../controllers/framework/types.js';
import { WorkQueue } from '../controllers/framework/work-queue.js';
import { localAvailability } from '../kinds/apiregistration/local-api-services.js';
import { getObjects, isSet } from '../kinds/validation/field-accessors.js';
import { objectTimeMs } from '../rest/rest-deps.js';
import { startInformer } from '../storage/informer.js';
import { apiServiceCache, type Aggregator } from './aggregator.js';

export const availabilityController = (aggregator: Aggregator): Controller => ({
  name: 'apiservice-availability',
  start: (context) => start(aggregator, context),
});

async function start(aggregator: Aggregator, context: ControllerContext): Promise<void> {
  const { deps, signal } = context;
  const client = loopbackClient(deps, 'kube-apiserver');
  const setCondition = (object: KubeObject): boolean => {
    const wanted = isSet(object, 'spec', 'service')
      ? aggregator.availability(object.metadata.name ?? '')
      : localAvailability;
    const conditions = getObjects(object, 'status', 'conditions');
    const old = conditions.find(({ type }) => type === 'Available');
    if (!wanted || Object.entries(wanted).every(([key, value]) => old?.[key] === value))
      return false;
    const since = old?.['status'] === wanted.status ? old['lastTransitionTime'] : undefined;
    const lastTransitionTime = since ?? formatTime(objectTimeMs(deps));
    const others = conditions.filter((condition) => condition !== old);
    object['status'] = {
      conditions: [...others, { type: 'Available', ...wanted, lastTransitionTime }],
    };
    return true;
  };
  const queue = new WorkQueue<string>(async (name) => {
    const ref = { apiVersion: 'apiregistration.k8s.io/v1', kind: 'APIService', name };
    await ignoreNotFoundOrConflict(client.change(ref, setCondition, { subresource: 'status' }));
  }, context);
  const remote = new Set<string>();
  const enqueueRemote = (): void => {
    for (const name of remote) queue.add(name, name);
  };
  stopOnAbort(signal, aggregator.onChange(enqueueRemote));
  await startInformer({
    ...context,
    cache: () => apiServiceCache(deps),
    onChange: ({ path, after }) => {
      if (isSet(after?.read(), 'spec', 'service')) remote.add(path);
      else remote.delete(path);
      if (after !== undefined) queue.add(path, path);
    },
  }).synced;
}
