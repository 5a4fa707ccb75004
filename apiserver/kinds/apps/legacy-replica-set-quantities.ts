// Preserves legacy values in ReplicaSets that a Deployment owns. The Deployment controller finds
// its ReplicaSet by comparing Pod templates, and creates new ones endlessly if they differ. So a
// value that an earlier frontdesk version stored in a Deployment must survive in its ReplicaSets.
import type { JsonObject, KubeObject } from '../../apimachinery/kube-object.js';
import { child, children } from '../validation/field-accessors.js';

export const isOfDeployment = ({ kind, metadata: { ownerReferences = [] } }: KubeObject): boolean =>
  kind === 'ReplicaSet' &&
  ownerReferences.some((owner) => owner.kind === 'Deployment' && owner.controller === true);

/** Wraps a defaulter that rounds quantities to milli precision, and restores the finer values. */
export const keepingAmounts =
  (fill: (set: KubeObject) => unknown) =>
  (set: KubeObject): void => {
    const lists = isOfDeployment(set) ? amountsIn(child(set, 'spec', 'template', 'spec')) : [];
    const kept = lists.map((list) => ({ list, amounts: Object.entries(list).filter(isSmall) }));
    fill(set);
    for (const { list, amounts } of kept) for (const [name, amount] of amounts) list[name] = amount;
  };

const isSmall = ([, amount]: [string, unknown]): boolean =>
  typeof amount === 'string' && /^\d{1,30}[nu]$/.test(amount);

function amountsIn(spec: JsonObject | undefined): readonly JsonObject[] {
  const owners = [spec, ...children(spec, 'containers'), ...children(spec, 'initContainers')];
  for (const volume of children(spec, 'volumes')) {
    const claim = child(volume, 'ephemeral', 'volumeClaimTemplate', 'spec');
    if (claim !== undefined) owners.push(claim);
  }
  const lists = owners.flatMap((owner) => [
    child(owner, 'resources', 'limits'),
    child(owner, 'resources', 'requests'),
  ]);
  return [child(spec, 'overhead'), ...lists].filter((list) => list !== undefined);
}
