// Computes a Pod's effective requests and limits: the aggregate of its containers, unless Pod-level
// resources override it (KEP-2837).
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

/** Returns the effective requests or limits from the spec alone. */
export const podTotals = (pod: JsonObject, kind: Kind): Sums =>
  withPodLevel(pod, kind, sumContainers(child(pod, 'spec'), kind));

/**
 * Returns the usage that ResourceQuota charges. It includes the Pod overhead and, during a resize,
 * the larger of the actual and desired resources.
 */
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
    // Overhead is added to a limit only if the resource has one.
    if (kind === 'requests' || (sums.get(name)?.nano ?? 0n) !== 0n) add(sums, name, quantity);
  return sums;
}

function withPodLevel(pod: JsonObject, kind: Kind, sums: Sums): Sums {
  for (const [name, quantity] of quantities(child(pod, 'spec', 'resources', kind)))
    if (isPodLevel(name)) sums.set(name, quantity);
  return sums;
}

/** Returns the statuses of containers and sidecars that report their actual resources, by name. */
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

/** Returns true if the node cannot perform the requested resize, which is then not charged. */
const isInfeasible = (pod: JsonObject): boolean =>
  children(pod, 'status', 'conditions').some(
    (condition) =>
      text(condition, 'type') === 'PodResizePending' && text(condition, 'reason') === 'Infeasible',
  );
