// Removes the protection finalizer from a terminating PersistentVolumeClaim, PersistentVolume or
// VolumeAttributesClass once it is unused. A PVC is in use while a scheduled Pod mounts it, a PV
// while it is bound, and a class while a PVC or PV names it. Equivalent to
// kube-controller-manager's three protection controllers.
import { child, children, text } from '../kinds/validation/field-accessors.js';
import { storageFinalizers } from '../kinds/storage/protection-finalizers.js';
import type { KubeObject } from '../apimachinery/kube-object.js';
import { cacheOf, type RestDeps } from '../rest/rest-deps.js';
import type { WatchCache } from '../storage/cache/watch-cache-manager.js';
import { inform } from '../storage/informer.js';
import type { Controller, ControllerContext } from './framework/types.js';
import { controllerClient, refOf, unlessGone } from './framework/client.js';
import { WorkQueue } from './framework/work-queue.js';

interface Protection {
  readonly name: string;
  readonly group: string;
  readonly plural: string;
  /** The resources whose objects can keep a protected object in use. */
  readonly users: readonly string[];
  /** Returns true if `user` references `object`. It is from the same namespace, if there is one. */
  readonly uses: (user: KubeObject, object: KubeObject) => boolean;
}

const classOf = (user: KubeObject): string => text(user, 'spec', 'volumeAttributesClassName');

const table: readonly Protection[] = [
  {
    name: 'pvc-protection-controller',
    group: '',
    plural: 'persistentvolumeclaims',
    users: ['pods'],
    uses: (pod, { metadata: { name = '' } }) =>
      text(pod, 'spec', 'nodeName') !== '' &&
      children(pod, 'spec', 'volumes').some(
        (volume) =>
          text(volume, 'persistentVolumeClaim', 'claimName') === name ||
          (child(volume, 'ephemeral') !== undefined &&
            `${pod.metadata.name ?? ''}-${text(volume, 'name')}` === name),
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
      classOf(user) === name || text(user, 'status', 'currentVolumeAttributesClassName') === name,
  },
];

export const protectionControllers: readonly Controller[] = table.map((protection) => ({
  name: protection.name,
  start: (context) => protect(context, protection),
}));

async function protect(context: ControllerContext, protection: Protection): Promise<void> {
  const { rest } = context;
  const { name: controller, group, plural, users, uses } = protection;
  const resource = rest.catalog.find(group, 'v1', plural);
  const finalizer = storageFinalizers[plural];
  if (resource === undefined || finalizer === undefined) return;
  const client = controllerClient(rest, controller);
  /** The paths of terminating objects that are still in use. */
  const waiting = new Set<string>();
  const release = async (path: string): Promise<void> => {
    const object = (await cacheOf(rest, resource).get(path, { type: 'fresh' }))?.read();
    if (object === undefined || !isLeaving(object, finalizer)) {
      waiting.delete(path);
      return;
    }
    waiting.add(path);
    const { namespace, name = '' } = object.metadata;
    if (text(object, 'status', 'phase') === 'Bound' && plural === 'persistentvolumes') return;
    for (const cache of cachesOf(rest, users)) if (await isUsed(cache, object, uses)) return;
    const drop = (now: KubeObject): boolean => {
      if (!isLeaving(now, finalizer)) return false;
      const { finalizers = [] } = now.metadata;
      now.metadata.finalizers = finalizers.filter((other) => other !== finalizer);
      return true;
    };
    await unlessGone(client.change(refOf(resource, namespace, name), drop));
    waiting.delete(path);
  };
  const queue = new WorkQueue(release, context, 1);
  const followed = users.map((user) =>
    inform({
      ...context,
      cache: () => cachesOf(rest, [user])[0],
      tell: ({ before }) => {
        if (before !== undefined) for (const path of waiting) queue.add(path, path);
      },
    }),
  );
  const own = inform({
    ...context,
    cache: () => cacheOf(rest, resource),
    tell: ({ path, after }) => {
      if (after?.metadata.deletionTimestamp !== undefined) queue.add(path, path);
    },
  });
  await Promise.all([own, ...followed].map(({ synced }) => synced));
}

const isLeaving = ({ metadata }: KubeObject, finalizer: string): boolean =>
  metadata.deletionTimestamp !== undefined && metadata.finalizers?.includes(finalizer) === true;

const cachesOf = ({ catalog, caches }: RestDeps, plurals: readonly string[]): WatchCache[] =>
  plurals.flatMap((plural) => {
    const row = catalog.find('', 'v1', plural);
    return row === undefined ? [] : [caches.for(row)];
  });

async function isUsed(
  cache: WatchCache,
  object: KubeObject,
  uses: Protection['uses'],
): Promise<boolean> {
  await cache.ready({ type: 'fresh' });
  for (const entry of cache.all(object.metadata.namespace)) {
    await cache.slices.step(entry.sizeBytes);
    if (uses(entry.read(), object)) return true;
  }
  return false;
}
