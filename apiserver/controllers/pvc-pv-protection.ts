// Removes the protection finalizer from a terminating PersistentVolumeClaim, PersistentVolume or
// VolumeAttributesClass once it is unused. A PVC is in use while a scheduled Pod mounts it, a PV
// while it is bound, and a class while a PVC or PV names it. Equivalent to
// kube-controller-manager's three protection controllers.
import { getObject, getObjects, getString } from '../kinds/validation/field-accessors.js';
import { storageProtectionFinalizers } from '../kinds/storage/protection-finalizers.js';
import type { KubeObject } from '../apimachinery/kube-object.js';
import { cacheOf, type RestDeps } from '../rest/rest-deps.js';
import type { WatchCache } from '../storage/cache/watch-cache-manager.js';
import { startInformer } from '../storage/informer.js';
import type { Controller, ControllerContext } from './framework/types.js';
import { controllerClient, objectRef, ignoreNotFoundOrConflict } from './framework/client.js';
import { WorkQueue } from './framework/work-queue.js';
import { yieldBeforeItem } from '../../runtime/scheduler/yield.js';

interface Protection {
  readonly name: string;
  readonly group: string;
  readonly plural: string;
  /** The resources whose objects can keep a protected object in use. */
  readonly users: readonly string[];
  /** Returns true if `user` references `object`. It is from the same namespace, if there is one. */
  readonly uses: (user: KubeObject, object: KubeObject) => boolean;
}

const classOf = (user: KubeObject): string => getString(user, 'spec', 'volumeAttributesClassName');

const protections: readonly Protection[] = [
  {
    name: 'pvc-protection-controller',
    group: '',
    plural: 'persistentvolumeclaims',
    users: ['pods'],
    uses: (pod, { metadata: { name = '' } }) =>
      getString(pod, 'spec', 'nodeName') !== '' &&
      getObjects(pod, 'spec', 'volumes').some(
        (volume) =>
          getString(volume, 'persistentVolumeClaim', 'claimName') === name ||
          (getObject(volume, 'ephemeral') !== undefined &&
            `${pod.metadata.name ?? ''}-${getString(volume, 'name')}` === name),
      ),
  },
  {
    name: 'pv-protection-controller',
    group: '',
    plural: 'persistentvolumes',
    users: [],
    uses: () => false,
  },
  {
    name: 'volumeattributesclass-protection-controller',
    group: 'storage.k8s.io',
    plural: 'volumeattributesclasses',
    users: ['persistentvolumeclaims', 'persistentvolumes'],
    uses: (user, { metadata: { name } }) =>
      classOf(user) === name ||
      getString(user, 'status', 'currentVolumeAttributesClassName') === name,
  },
];

export const protectionControllers: readonly Controller[] = protections.map((protection) => ({
  name: protection.name,
  start: (context) => protect(context, protection),
}));

async function protect(context: ControllerContext, protection: Protection): Promise<void> {
  const { deps } = context;
  const { name: controller, group, plural, users, uses } = protection;
  const resource = deps.resources.find(group, 'v1', plural);
  const finalizer = storageProtectionFinalizers[plural];
  if (resource === undefined || finalizer === undefined) return;
  const client = controllerClient(deps, controller);
  /** The paths of terminating objects that are still in use. */
  const waiting = new Set<string>();
  const reconcile = async (path: string): Promise<void> => {
    const object = (await cacheOf(deps, resource).get(path, { type: 'fresh' }))?.read();
    if (object === undefined || !needsFinalizing(object, finalizer)) {
      waiting.delete(path);
      return;
    }
    waiting.add(path);
    const { namespace, name = '' } = object.metadata;
    if (getString(object, 'status', 'phase') === 'Bound' && plural === 'persistentvolumes') return;
    for (const cache of cachesOf(deps, users)) if (await isUsed(cache, object, uses)) return;
    const removeFinalizer = (current: KubeObject): boolean => {
      if (!needsFinalizing(current, finalizer)) return false;
      const { finalizers = [] } = current.metadata;
      current.metadata.finalizers = finalizers.filter((other) => other !== finalizer);
      return true;
    };
    await ignoreNotFoundOrConflict(
      client.change(objectRef(resource, namespace, name), removeFinalizer),
    );
    waiting.delete(path);
  };
  const queue = new WorkQueue(reconcile, context, 1);
  const userInformers = users.map((user) =>
    startInformer({
      ...context,
      cache: () => cachesOf(deps, [user])[0],
      onChange: ({ before }) => {
        if (before !== undefined) for (const path of waiting) queue.add(path, path);
      },
    }),
  );
  const informer = startInformer({
    ...context,
    cache: () => cacheOf(deps, resource),
    onChange: ({ path, after }) => {
      if (after?.metadata.deletionTimestamp !== undefined) queue.add(path, path);
    },
  });
  await Promise.all([informer, ...userInformers].map(({ synced }) => synced));
}

const needsFinalizing = ({ metadata }: KubeObject, finalizer: string): boolean =>
  metadata.deletionTimestamp !== undefined && metadata.finalizers?.includes(finalizer) === true;

const cachesOf = ({ resources, caches }: RestDeps, plurals: readonly string[]): WatchCache[] =>
  plurals.flatMap((plural) => {
    const resource = resources.find('', 'v1', plural);
    return resource === undefined ? [] : [caches.for(resource)];
  });

async function isUsed(
  cache: WatchCache,
  object: KubeObject,
  uses: Protection['uses'],
): Promise<boolean> {
  await cache.ready({ type: 'fresh' });
  for (const entry of cache.all(object.metadata.namespace)) {
    await yieldBeforeItem(entry.sizeBytes);
    if (uses(entry.read(), object)) return true;
  }
  return false;
}
