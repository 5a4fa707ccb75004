// Records the garbage collector's Warning Events.
import { apiVersionOf, type KubeObject } from '../../apiserver/apimachinery/kube-object.ts';
import { EventRecorder } from '../../client/controller/event-recorder.ts';
import { controllerClient } from '../framework/client.ts';
import type { ControllerContext } from '../framework/types.ts';
import { collectorServiceAccount } from './item-client.ts';
import type { Item } from './item.ts';

export type Warn = (item: Item, object: KubeObject, reason: string, message: string) => void;

const identity = { source: { component: 'garbage-collector-controller' } };

export function createWarn({ api, signal }: ControllerContext): Warn {
  const client = controllerClient(api, collectorServiceAccount);
  const recorder = new EventRecorder({
    clientFor: () => client,
    isBusy: () => false,
    send: (request) => request(),
    onIdle: () => undefined,
    signal,
  });
  return (
    { resource: { group, version, kind }, namespace, name },
    { metadata },
    reason,
    message,
  ) => {
    const object = {
      apiVersion: apiVersionOf(group, version),
      kind,
      metadata: { namespace, name, uid: metadata.uid ?? '' },
    };
    recorder.record(identity, { type: 'Warning', object, reason, message }, api.objectTimeMs());
  };
}
