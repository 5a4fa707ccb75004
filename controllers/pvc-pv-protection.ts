// Keeps the protection finalizer on each PersistentVolumeClaim, PersistentVolume and
// VolumeAttributesClass, until the object is terminating and unused. A PVC is in use while a
// scheduled Pod mounts it, a PV while it is bound, and a class while a PVC or PV names it.
// Equivalent to kube-controller-manager's three protection controllers.
import { yieldBeforeItem } from '../runtime/scheduler/yield.ts';
import type { KubeObject, ObjectMeta } from '../apiserver/apimachinery/kube-object.ts';
import { storageProtectionFinalizers } from '../apiserver/kinds/storage/protection-finalizers.ts';
import { getObject, getString } from '../apiserver/apimachinery/field-accessors.ts';
import type { InformerEvent } from '../apiserver/storage/informer.ts';
import { controllerIdentity } from './framework/client.ts';
import { resourceFor, type ListedKind } from './framework/listed-kinds.ts';
import type { ListerReconciler } from './framework/reconcile/reconciler.ts';
import { addFinalizer, removeFinalizer } from './framework/reconcile/writes.ts';
import type { Controller, ControllerContext } from './framework/types.ts';
import { mountsClaim, createClaimUsage } from './pvc-usage.ts';

interface Protection {
  readonly name: string;
  readonly kind: ListedKind;
  /** The kinds whose objects can keep a protected object in use. */
  readonly userKinds: readonly ListedKind[];
  /** Returns true if `user` references the object. Both are in the same namespace, if any. */
  readonly uses: (user: KubeObject, metadata: ObjectMeta) => boolean;
}

const protections: readonly Protection[] = [
  {
    name: 'pvc-protection-controller',
    kind: 'PersistentVolumeClaim',
    userKinds: ['Pod'],
    uses: (pod, claim) => getString(pod, 'spec', 'nodeName') !== '' && mountsClaim(pod, claim),
  },
  { name: 'pv-protection-controller', kind: 'PersistentVolume', userKinds: [], uses: () => false },
  {
    name: 'volumeattributesclass-protection-controller',
    kind: 'VolumeAttributesClass',
    userKinds: ['PersistentVolumeClaim', 'PersistentVolume'],
    uses: (user, { name }) =>
      getString(user, 'spec', 'volumeAttributesClassName') === name ||
      getString(user, 'status', 'currentVolumeAttributesClassName') === name ||
      getString(
        getObject(user, 'status', 'modifyVolumeStatus'),
        'targetVolumeAttributesClassName',
      ) === name,
  },
];

export const protectionControllers: readonly Controller[] = protections.map((protection) => ({
  name: protection.name,
  reconcilers: [
    (context) => createProtection(context, protection),
    ({ api }) =>
      protection.kind === 'PersistentVolumeClaim' &&
      api.release.isEnabled('PersistentVolumeClaimUnusedSinceTime')
        ? createClaimUsage(controllerIdentity(protection.name))
        : undefined,
  ],
}));

/** A new object cannot end a use, but an update or a deletion can. */
const afterUpdateOrDeletion = ({ before }: InformerEvent) => (before === undefined ? [] : 'all');

function createProtection(
  { api }: ControllerContext,
  { name, kind, userKinds, uses }: Protection,
): ListerReconciler {
  const finalizer = storageProtectionFinalizers[resourceFor(api, kind).plural] ?? '';
  return {
    kind,
    identity: controllerIdentity(name),
    filter: ({ metadata: { deletionTimestamp, finalizers = [] } }) =>
      deletionTimestamp === undefined
        ? !finalizers.includes(finalizer)
        : finalizers.includes(finalizer),
    watches: Object.fromEntries(userKinds.map((userKind) => [userKind, afterUpdateOrDeletion])),
    reconcile: async (object, { cluster }) => {
      const { metadata } = object;
      // Admission adds the finalizer to a new object, but an update can drop it.
      if (metadata.deletionTimestamp === undefined)
        return { writes: [addFinalizer(object, finalizer)] };
      if (kind === 'PersistentVolume' && getString(object, 'status', 'phase') === 'Bound')
        return {};
      for (const userKind of userKinds)
        for (const entry of await cluster(userKind).list(metadata.namespace)) {
          await yieldBeforeItem(entry.sizeBytes);
          if (uses(entry.read(), metadata)) return {};
        }
      return { writes: [removeFinalizer(object, finalizer)] };
    },
  };
}
