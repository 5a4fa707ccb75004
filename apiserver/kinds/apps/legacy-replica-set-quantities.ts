// Preserves legacy values in ReplicaSets that a Deployment owns. The Deployment controller finds
// its ReplicaSet by comparing Pod templates, and creates new ones endlessly if they differ. So a
// value that an earlier frontdesk version stored in a Deployment must survive in its ReplicaSets.
import type { JsonObject, KubeObject } from '../../apimachinery/kube-object.ts';
import { getObject, getObjects } from '../../apimachinery/field-accessors.ts';

/** The object need not be valid. */
export const isOwnedByDeployment = (object: JsonObject): boolean =>
  object['kind'] === 'ReplicaSet' &&
  getObjects(object, 'metadata', 'ownerReferences').some(
    ({ kind, controller }) => kind === 'Deployment' && controller === true,
  );

/** Wraps a defaulter that rounds quantities to milli precision, and restores the finer values. */
export const preservingSubMilliQuantities =
  (applyDefaults: (replicaSet: KubeObject) => unknown) =>
  (replicaSet: KubeObject): void => {
    const lists = isOwnedByDeployment(replicaSet)
      ? resourceListsIn(getObject(replicaSet, 'spec', 'template', 'spec'))
      : [];
    const saved = lists.map((list) => ({ list, amounts: Object.entries(list).filter(isSubMilli) }));
    applyDefaults(replicaSet);
    for (const { list, amounts } of saved)
      for (const [name, quantity] of amounts) list[name] = quantity;
  };

const isSubMilli = ([, quantity]: [string, unknown]): boolean =>
  typeof quantity === 'string' && /^\d{1,30}[nu]$/.test(quantity);

function resourceListsIn(spec: JsonObject | undefined): readonly JsonObject[] {
  const owners = [spec, ...getObjects(spec, 'containers'), ...getObjects(spec, 'initContainers')];
  for (const volume of getObjects(spec, 'volumes')) {
    const pvcSpec = getObject(volume, 'ephemeral', 'volumeClaimTemplate', 'spec');
    if (pvcSpec !== undefined) owners.push(pvcSpec);
  }
  const lists = owners.flatMap((owner) => [
    getObject(owner, 'resources', 'limits'),
    getObject(owner, 'resources', 'requests'),
  ]);
  return [getObject(spec, 'overhead'), ...lists].filter((list) => list !== undefined);
}
