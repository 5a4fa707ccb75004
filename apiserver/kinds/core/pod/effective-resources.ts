// Computes a Pod's effective requests and limits: the aggregate of its containers, unless Pod-level
// resources override it (KEP-2837).
import type { JsonObject } from '../../../apimachinery/kube-object.ts';
import type { Quantity } from '../../../apimachinery/quantity.ts';
import { getObject, getObjects, getString } from '../../../apimachinery/field-accessors.ts';
import { quantityEntries } from '../../validation/quantities.ts';
import {
  addToTotals,
  isPodLevelResource,
  type RequirementKind,
  containerQuantities,
  raiseTotals,
  aggregateContainerResources,
  type ResourceTotals,
} from './pod-resources.ts';
import { isSidecar } from './validation-context.ts';

/** Returns the effective requests or limits from the spec alone. */
export const effectivePodResources = (pod: JsonObject, kind: RequirementKind): ResourceTotals =>
  withPodLevel(pod, kind, aggregateContainerResources(getObject(pod, 'spec'), kind));

/**
 * Returns the usage that ResourceQuota charges. It includes the Pod overhead and, during a resize,
 * the larger of the actual and desired resources.
 */
export function podQuotaUsage(pod: JsonObject, kind: RequirementKind): ResourceTotals {
  const statuses = statusesWithResources(pod);
  const getQuantities = (container: JsonObject): Iterable<[string, Quantity]> => {
    const status = statuses.get(getString(container, 'name'));
    const desired = containerQuantities(container, kind);
    return status === undefined ? desired : maxDuringResize(pod, kind, desired, status);
  };
  const spec = getObject(pod, 'spec');
  const totals = withPodLevel(pod, kind, aggregateContainerResources(spec, kind, getQuantities));
  for (const [name, quantity] of quantityEntries(getObject(spec, 'overhead')))
    // Overhead is added to a limit only if the resource has one.
    if (kind === 'requests' || (totals.get(name)?.nano ?? 0n) !== 0n)
      addToTotals(totals, name, quantity);
  return totals;
}

function withPodLevel(
  pod: JsonObject,
  kind: RequirementKind,
  totals: ResourceTotals,
): ResourceTotals {
  for (const [name, quantity] of quantityEntries(getObject(pod, 'spec', 'resources', kind)))
    if (isPodLevelResource(name)) totals.set(name, quantity);
  return totals;
}

/** Returns the statuses of containers and sidecars that report their actual resources, by name. */
function statusesWithResources(pod: JsonObject): ReadonlyMap<string, JsonObject> {
  const statuses = new Map<string, JsonObject>();
  const sidecars = new Set(
    getObjects(pod, 'spec', 'initContainers')
      .filter(isSidecar)
      .map((container) => getString(container, 'name')),
  );
  for (const list of ['containerStatuses', 'initContainerStatuses'])
    for (const status of getObjects(pod, 'status', list)) {
      const name = getString(status, 'name');
      const isLongRunning = list === 'containerStatuses' || sidecars.has(name);
      if (isLongRunning && getObject(status, 'resources') !== undefined) statuses.set(name, status);
    }
  return statuses;
}

function maxDuringResize(
  pod: JsonObject,
  kind: RequirementKind,
  desired: Iterable<[string, Quantity]>,
  status: JsonObject,
): ResourceTotals {
  const peak: ResourceTotals = new Map(isInfeasible(pod) ? [] : desired);
  raiseTotals(peak, quantityEntries(getObject(status, 'resources', kind)));
  if (kind === 'requests')
    raiseTotals(peak, quantityEntries(getObject(status, 'allocatedResources')));
  return peak;
}

/** Returns true if the node cannot perform the requested resize, which is then not charged. */
const isInfeasible = (pod: JsonObject): boolean =>
  getObjects(pod, 'status', 'conditions').some(
    (condition) =>
      getString(condition, 'type') === 'PodResizePending' &&
      getString(condition, 'reason') === 'Infeasible',
  );
