// Aggregates container resources, computes the QoS class, and defaults and validates Pod-level
// `spec.resources` (KEP-2837).
import { stringOrEmpty, type JsonObject } from '../../../apimachinery/kube-object.ts';
import {
  addQuantities,
  compareQuantities,
  formatQuantity,
  type Quantity,
} from '../../../apimachinery/quantity.ts';
import {
  type FieldValidator,
  ifAnySet,
  objectValidator,
  stopAtFirstError,
  type ObjectValidator,
} from '../../validation/validators.ts';
import {
  getObject,
  getObjects,
  getOrCreateObject,
  isEmpty,
  isSet,
  getString,
} from '../../../apimachinery/field-accessors.ts';
import { quantityEntries, asQuantity } from '../../validation/quantities.ts';
import { resourceName } from '../../validation/resource-list.ts';
import { isHugePages } from '../../validation/resource-names.ts';
import { resourceRequirements, type ResourceClaimScope, checkClaims } from './resources.ts';
import { isSidecar } from './validation-context.ts';
import { defaultRelease } from '../../../releases/release.ts';
import { isNonNil } from '../../../schema/empty-collections.ts';

export type ResourceTotals = Map<string, Quantity>;
const kinds = ['requests', 'limits'] as const;
export type RequirementKind = (typeof kinds)[number];

const podLevelNames = ['cpu', 'memory'];
export const isPodLevelResource = (name: string): boolean =>
  podLevelNames.includes(name) || isHugePages(name);

export function addToTotals(totals: ResourceTotals, name: string, quantity: Quantity): void {
  const sum = totals.get(name);
  totals.set(name, sum === undefined ? quantity : addQuantities(sum, quantity));
}

/** Raises each entry of `totals` to at least the corresponding quantity in `other`. */
export function raiseTotals(totals: ResourceTotals, other: Iterable<[string, Quantity]>): void {
  for (const [name, quantity] of other) {
    const current = totals.get(name);
    if (current === undefined || compareQuantities(quantity, current) > 0)
      totals.set(name, quantity);
  }
}

type GetQuantities = (container: JsonObject, kind: RequirementKind) => Iterable<[string, Quantity]>;

export const containerQuantities = (
  container: JsonObject,
  kind: RequirementKind,
): [string, Quantity][] => quantityEntries(getObject(container, 'resources', kind));

/**
 * Returns the peak requests or limits of a Pod's containers (KEP-753). Init containers run one at a
 * time, alongside the sidecars that started before them. `getQuantities` overrides the values in
 * each container's spec.
 */
export function aggregateContainerResources(
  spec: JsonObject | undefined,
  kind: RequirementKind,
  getQuantities: GetQuantities = containerQuantities,
): ResourceTotals {
  const running: ResourceTotals = new Map();
  /** The total of the sidecars that have started so far. */
  const sidecars: ResourceTotals = new Map();
  const initPeak: ResourceTotals = new Map();
  for (const container of getObjects(spec, 'containers'))
    for (const [name, quantity] of getQuantities(container, kind))
      addToTotals(running, name, quantity);
  for (const container of getObjects(spec, 'initContainers'))
    for (const [name, quantity] of getQuantities(container, kind)) {
      const others = sidecars.get(name);
      const sum = others === undefined ? quantity : addQuantities(quantity, others);
      raiseTotals(initPeak, [[name, sum]]);
      if (!isSidecar(container)) continue;
      sidecars.set(name, sum);
      addToTotals(running, name, quantity);
    }
  // A sum keeps the format of its first quantity, so the regular containers take precedence.
  raiseTotals(running, initPeak);
  return running;
}

/** Whether `spec.resources` has a request or a limit. */
export const hasPodLevelResources = (spec: JsonObject | undefined): boolean =>
  kinds.some((kind) => !isEmpty(getObject(spec, 'resources', kind)));

/** If the Pod has Pod-level limits, defaults the missing requests from its containers. */
export function defaultPodLevelResources(spec: JsonObject): void {
  const resources = getObject(spec, 'resources');
  if (resources === undefined || !hasPodLevelResources(spec)) return;
  const limits: JsonObject = { ...getObject(resources, 'limits') };
  const isUnset = (name: string): boolean => kinds.every((kind) => !isSet(resources, kind, name));
  for (const [name, sum] of aggregateContainerResources(spec, 'limits'))
    if (isHugePages(name) && isUnset(name)) limits[name] = formatQuantity(sum);
  if (isEmpty(limits)) return;
  resources['limits'] = limits;
  defaultRequests(spec, resources);
}

function defaultRequests(spec: JsonObject, resources: JsonObject): void {
  const limits = getObject(resources, 'limits') ?? {};
  const requests: JsonObject = { ...getObject(resources, 'requests') };
  const containerRequests = aggregateContainerResources(spec, 'requests');
  for (const name of new Set([
    ...podLevelNames,
    ...Object.keys(limits).filter(isPodLevelResource),
  ])) {
    // Huge pages cannot be overcommitted, so the request defaults to the limit.
    const sum = isHugePages(name) ? undefined : containerRequests.get(name);
    const missing = sum === undefined ? limits[name] : formatQuantity(sum);
    if (!isSet(requests, name) && missing !== undefined) requests[name] = missing;
  }
  resources['requests'] = requests;
}

/**
 * The defaults with the gate PodLevelResourcesFixDefaulting. Requests are defaulted even without
 * limits. A resource that every container limits gets their total, or its request if that is higher.
 */
export function completePodLevelResources(spec: JsonObject): void {
  const resources = getObject(spec, 'resources');
  if (resources === undefined || !hasPodLevelResources(spec)) return;
  defaultPodLevelResources(spec);
  defaultRequests(spec, resources);
  const containers = [...getObjects(spec, 'containers'), ...getObjects(spec, 'initContainers')];
  const totals = aggregateContainerResources(spec, 'limits');
  raiseTotals(totals, containerQuantities(spec, 'requests'));
  for (const [name, total] of totals)
    if (
      isPodLevelResource(name) &&
      containers.every((it) => isSet(it, 'resources', 'limits', name))
    )
      getOrCreateObject(resources, 'limits')[name] ??= formatQuantity(total);
}

const getNanoValue = (container: JsonObject, kind: RequirementKind, name: string): bigint =>
  asQuantity(getObject(container, 'resources', kind)?.[name])?.nano ?? 0n;

/**
 * Returns the QoS class, which determines the eviction order under node pressure. Pod-level
 * resources, if set, are used instead of the containers'. Before 1.37, an empty `resources` counts too.
 */
export function computeQosClass(
  spec: JsonObject,
  release = defaultRelease,
): 'Guaranteed' | 'Burstable' | 'BestEffort' {
  const isPodLevel = release.hasRule(37) ? hasPodLevelResources(spec) : isSet(spec, 'resources');
  const containers = isPodLevel
    ? [spec]
    : [...getObjects(spec, 'containers'), ...getObjects(spec, 'initContainers')];
  let isBestEffort = true;
  let isGuaranteed = true;
  for (const container of containers)
    for (const name of podLevelNames) {
      const limit = getNanoValue(container, 'limits', name);
      const request = getNanoValue(container, 'requests', name);
      isBestEffort &&= limit <= 0n && request <= 0n;
      isGuaranteed &&= limit > 0n && limit === request;
    }
  if (isBestEffort) return 'BestEffort';
  return isGuaranteed ? 'Guaranteed' : 'Burstable';
}

const podLevelName: FieldValidator = (value, ctx) => {
  const name = stringOrEmpty(value);
  if (!isPodLevelResource(name)) ctx.unsupported('', name, ['cpu', 'hugepages-', 'memory']);
};

const podLevelResources = objectValidator<ResourceClaimScope>(
  (resources, ctx) => {
    if (isNonNil(resources, 'claims'))
      ctx.forbidden('claims', 'claims may not be set for Resources at pod-level');
  },
  resourceRequirements(stopAtFirstError(resourceName, podLevelName)),
  checkClaims,
);

export const checkPodLevelResources: ObjectValidator<ResourceClaimScope> = ifAnySet(
  ['resources'],
  (spec, ctx) => {
    const resources = getObject(spec, 'resources');
    if (resources === undefined) return;
    if (getString(spec, 'os', 'name') === 'windows') {
      ctx.forbidden('resources', 'may not be set for a windows pod');
      return;
    }
    ctx.check('resources', spec['resources'], podLevelResources);
    for (const kind of kinds)
      for (const [name, sum] of aggregateContainerResources(spec, kind)) {
        // Only the limits of huge pages cannot be overcommitted.
        if (kind === 'limits' && !isHugePages(name)) continue;
        const total = asQuantity(getObject(resources, kind)?.[name]);
        if (total !== undefined && compareQuantities(sum, total) > 0)
          ctx.invalid(
            `resources.${kind}[${name}]`,
            formatQuantity(total),
            `must be greater than or equal to aggregate container ${kind} of ${formatQuantity(sum)}`,
          );
      }
    const limits = getObject(resources, 'limits');
    for (const [index, container] of getObjects(spec, 'containers').entries())
      for (const [name, limit] of containerQuantities(container, 'limits')) {
        const podLimit = asQuantity(limits?.[name]);
        if (podLimit === undefined || compareQuantities(limit, podLimit) <= 0) continue;
        ctx.invalid(
          `resources.containers[${index}][${name}].limits`,
          formatQuantity(limit),
          `must be less than or equal to pod limits of ${formatQuantity(podLimit)}`,
        );
      }
  },
);
