// Keeps the `Unused` condition of each bound PersistentVolumeClaim (KEP-5541). Its transition time
// says since when no Pod has needed the claim. It is a part of the PVC protection controller.
import { keyFor } from '../apiserver/apimachinery/object-key.ts';
import { yieldBeforeItem } from '../runtime/scheduler/yield.ts';
import { getObjects, getString, isSet } from '../apiserver/apimachinery/field-accessors.ts';
import type { JsonObject, KubeObject, ObjectMeta } from '../apiserver/apimachinery/kube-object.ts';
import { withCondition, type Objects } from '../apiserver/kinds/objects.ts';
import type { InformerEvent } from '../apiserver/storage/informer.ts';
import type { Identity, ListerReconciler, Listers } from './framework/reconcile/reconciler.ts';
import { updateStatus } from './framework/reconcile/writes.ts';

type Claim = Objects['PersistentVolumeClaim'];

/** Returns the name of a volume's claim, which is empty for other types of volume. */
const claimNameOf = (pod: KubeObject, volume: JsonObject): string =>
  isSet(volume, 'ephemeral')
    ? `${pod.metadata.name ?? ''}-${getString(volume, 'name')}`
    : getString(volume, 'persistentVolumeClaim', 'claimName');

/** An ephemeral volume mounts only a claim that its Pod controls (KEP-1698). */
export function mountsClaim(pod: KubeObject, { name, ownerReferences = [] }: ObjectMeta): boolean {
  const isOwned = ownerReferences.some(
    ({ uid, controller }) => controller === true && uid === pod.metadata.uid,
  );
  return getObjects(pod, 'spec', 'volumes').some(
    (volume) => claimNameOf(pod, volume) === name && (isOwned || !isSet(volume, 'ephemeral')),
  );
}

function claimKeysOf({ before, after }: InformerEvent): string[] {
  // The volumes of a Pod are immutable, so either state names the same claims.
  const pod = (after ?? before)?.read();
  if (pod === undefined) return [];
  return getObjects(pod, 'spec', 'volumes')
    .map((volume) => claimNameOf(pod, volume))
    .filter((name) => name !== '')
    .map((name) => keyFor(pod.metadata.namespace, name));
}

async function isInUse({ metadata }: Claim, cluster: Listers): Promise<boolean> {
  for (const entry of await cluster('Pod').list(metadata.namespace)) {
    await yieldBeforeItem(entry.sizeBytes);
    const pod = entry.read();
    const isFinished = ['Succeeded', 'Failed'].includes(getString(pod, 'status', 'phase'));
    if (!isFinished && mountsClaim(pod, metadata)) return true;
  }
  return false;
}

const used = {
  type: 'Unused',
  status: 'False',
  reason: 'PodUsingPVC',
  message: 'A pod is currently referencing this PVC',
};
const unused = {
  type: 'Unused',
  status: 'True',
  reason: 'NoPodsUsingPVC',
  message: 'No pods are currently referencing this PVC',
};

export const createClaimUsage = (identity: Identity): ListerReconciler => ({
  kind: 'PersistentVolumeClaim',
  identity,
  // An earlier write would conflict with those that bind the claim.
  filter: (entry) => getString(entry.read(), 'status', 'phase') === 'Bound',
  watches: { Pod: claimKeysOf },
  reconcile: async (listed, { cluster, now }) => {
    // Safe because the reconciler lists claims, and a bound claim has a status.
    const claim = listed as unknown as Claim;
    const condition = (await isInUse(claim, cluster)) ? used : unused;
    const conditions = withCondition(claim.status.conditions, condition, now);
    return { writes: [updateStatus(claim, { ...claim.status, conditions })] };
  },
});
