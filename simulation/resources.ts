// Resource amounts as numbers, for the scheduler and the kubelet: CPU in millicores, and everything
// else in whole units.
import {
  quantityMilliValue,
  quantityValue,
  type Quantity,
} from '../apiserver/apimachinery/quantity.ts';
import type { Node, Pod } from '../apiserver/kinds/objects.ts';
import {
  effectivePodResources,
  podQuotaUsage,
} from '../apiserver/kinds/core/pod/effective-resources.ts';
import { quantityEntries } from '../apiserver/kinds/validation/quantities.ts';

export type Amounts = ReadonlyMap<string, number>;

function toAmounts(quantities: Iterable<readonly [string, Quantity]>): Amounts {
  const amounts = new Map<string, number>();
  for (const [name, quantity] of quantities) {
    const value = name === 'cpu' ? quantityMilliValue(quantity) : quantityValue(quantity);
    amounts.set(name, (amounts.get(name) ?? 0) + Number(value));
  }
  return amounts;
}

const allocatable = new WeakMap<Node, Amounts>();

export function allocatableOf(node: Node): Amounts {
  const amounts = allocatable.get(node) ?? toAmounts(quantityEntries(node.status.allocatable));
  allocatable.set(node, amounts);
  return amounts;
}

/** The requests that the spec asks for, including the Pod overhead. */
export const desiredRequestsOf = (pod: Pod): Amounts =>
  toAmounts([...effectivePodResources(pod, 'requests'), ...quantityEntries(pod.spec.overhead)]);

/** The requests that the scheduler counts: during a resize, the larger of the old and the new. */
export const reservedRequestsOf = (pod: Pod): Amounts => toAmounts(podQuotaUsage(pod, 'requests'));

/** The requests that the kubelet has granted, which lag behind the spec during a resize. */
export function allocatedRequestsOf(pod: Pod): Amounts {
  const { containerStatuses = [], initContainerStatuses = [] } = pod.status;
  const statuses = [...containerStatuses, ...initContainerStatuses];
  const granted = (containers: Pod['spec']['containers'] = []) =>
    containers.map((container) => ({
      ...container,
      resources:
        statuses.find(({ name }) => name === container.name)?.resources ?? container.resources,
    }));
  const { spec } = pod;
  return desiredRequestsOf({
    ...pod,
    spec: {
      ...spec,
      containers: granted(spec.containers),
      initContainers: granted(spec.initContainers),
    },
  });
}
