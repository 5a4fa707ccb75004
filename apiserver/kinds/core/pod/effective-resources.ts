// What a pod takes of each resource: its containers together, unless the pod says it for itself as a whole (KEP-2837).
import type { JsonObject } from '../../../apimachinery/kube-object.js';
import type { Quantity } from '../../../apimachinery/quantity.js';
import { child, children, text } from '../../validation/field-accessors.js';
import { quantities } from '../../validation/quantities.js';
import {
  add,
  isPodLevel,
  type Kind,
  listOf,
  raise,
  sumContainers,
  type Sums,
} from './pod-resources.js';
import { isSidecar } from './validation-context.js';

/** As the spec says. */
export const podTotals = (pod: JsonObject, kind: Kind): Sums =>
  withPodLevel(pod, kind, sumContainers(child(pod, 'spec'), kind));

/** As quotas count: with its overhead, and while it is being resized the most of what it has and what it is to have. */
export function podCharges(pod: JsonObject, kind: Kind): Sums {
  const held = heldResources(pod);
  const amountsOf = (container: JsonObject): Iterable<[string, Quantity]> => {
    const status = held.get(text(container, 'name'));
    const asked = listOf(container, kind);
    return status === undefined ? asked : resizing(pod, kind, asked, status);
  };
  const spec = child(pod, 'spec');
  const sums = withPodLevel(pod, kind, sumContainers(spec, kind, amountsOf));
  for (const [name, quantity] of quantities(child(spec, 'overhead')))
    // Where nothing is limited, overhead limits nothing either.
    if (kind === 'requests' || (sums.get(name)?.nano ?? 0n) !== 0n) add(sums, name, quantity);
  return sums;
}

function withPodLevel(pod: JsonObject, kind: Kind, sums: Sums): Sums {
  for (const [name, quantity] of quantities(child(pod, 'spec', 'resources', kind)))
    if (isPodLevel(name)) sums.set(name, quantity);
  return sums;
}

/** Statuses that tell what a container or a sidecar has, by its name. */
function heldResources(pod: JsonObject): ReadonlyMap<string, JsonObject> {
  const held = new Map<string, JsonObject>();
  const sidecars = new Set(
    children(pod, 'spec', 'initContainers')
      .filter(isSidecar)
      .map((container) => text(container, 'name')),
  );
  for (const list of ['containerStatuses', 'initContainerStatuses'])
    for (const status of children(pod, 'status', list)) {
      const name = text(status, 'name');
      const counts = list === 'containerStatuses' || sidecars.has(name);
      if (counts && child(status, 'resources') !== undefined) held.set(name, status);
    }
  return held;
}

function resizing(
  pod: JsonObject,
  kind: Kind,
  asked: Iterable<[string, Quantity]>,
  status: JsonObject,
): Sums {
  const most: Sums = new Map(isInfeasible(pod) ? [] : asked);
  raise(most, quantities(child(status, 'resources', kind)));
  if (kind === 'requests') raise(most, quantities(child(status, 'allocatedResources')));
  return most;
}

/** The node cannot do what was asked for: it does not count. */
const isInfeasible = (pod: JsonObject): boolean =>
  children(pod, 'status', 'conditions').some(
    (condition) =>
      text(condition, 'type') === 'PodResizePending' && text(condition, 'reason') === 'Infeasible',
  );
