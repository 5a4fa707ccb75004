// ReplicaSets of Deployments. A Deployment knows its ReplicaSet by the template, and makes another one, without end, if that differs from
// its own. So what a Deployment has from an earlier version, and a new one would not get, its ReplicaSets have, too.
import type { JsonObject, KubeObject } from '../../apimachinery/kube-object.js';
import { child, children } from '../validation/field-accessors.js';

export const isOfDeployment = ({ kind, metadata: { ownerReferences = [] } }: KubeObject): boolean =>
  kind === 'ReplicaSet' &&
  ownerReferences.some((owner) => owner.kind === 'Deployment' && owner.controller === true);

/** `fill` rounds amounts to thousandths: here smaller parts stay. */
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
