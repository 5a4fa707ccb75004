// Aggregates container resources, computes the QoS class, and defaults and validates Pod-level
// `spec.resources` (KEP-2837).
import type { JsonObject } from '../../../apimachinery/kube-object.js';
import {
  addQuantities,
  compareQuantities,
  formatQuantity,
  type Quantity,
} from '../../../apimachinery/quantity.js';
import { noneOf } from '../../validation/union-validators.js';
import { type Fact, facts, inTurn, type Rule } from '../../validation/validators.js';
import { asText, child, children, isEmpty, isSet, text } from '../../validation/field-accessors.js';
import { quantities, quantityOf } from '../../validation/quantities.js';
import { resourceName } from '../../validation/resource-list.js';
import { isHugePages } from '../../validation/resource-names.js';
import { requirements } from './resources.js';
import { isSidecar } from './validation-context.js';

export type Sums = Map<string, Quantity>;
const kinds = ['requests', 'limits'] as const;
export type Kind = (typeof kinds)[number];

const podLevelNames = ['cpu', 'memory'];
export const isPodLevel = (name: string): boolean =>
  podLevelNames.includes(name) || isHugePages(name);

export function add(sums: Sums, name: string, quantity: Quantity): void {
  const sum = sums.get(name);
  sums.set(name, sum === undefined ? quantity : addQuantities(sum, quantity));
}

/** Raises each entry of `totals` to at least the corresponding quantity in `other`. */
export function raise(sums: Sums, other: Iterable<[string, Quantity]>): void {
  for (const [name, quantity] of other) {
    const current = sums.get(name);
    if (current === undefined || compareQuantities(quantity, current) > 0) sums.set(name, quantity);
  }
}

type AmountsOf = (container: JsonObject, kind: Kind) => Iterable<[string, Quantity]>;

export const listOf = (container: JsonObject, kind: Kind): [string, Quantity][] =>
  quantities(child(container, 'resources', kind));

/**
 * Returns the peak requests or limits of a Pod's containers (KEP-753). Init containers run one at a
 * time, alongside the sidecars that started before them. `getQuantities` overrides the values in
 * each container's spec.
 */
export function sumContainers(
  spec: JsonObject | undefined,
  kind: Kind,
  amountsOf: AmountsOf = listOf,
): Sums {
  const running: Sums = new Map();
  /** The total of the sidecars that have started so far. */
  const beside: Sums = new Map();
  const most: Sums = new Map();
  for (const container of children(spec, 'containers'))
    for (const [name, amount] of amountsOf(container, kind)) add(running, name, amount);
  for (const container of children(spec, 'initContainers'))
    for (const [name, amount] of amountsOf(container, kind)) {
      const others = beside.get(name);
      const sum = others === undefined ? amount : addQuantities(amount, others);
      raise(most, [[name, sum]]);
      if (!isSidecar(container)) continue;
      beside.set(name, sum);
      add(running, name, amount);
    }
  // A sum keeps the format of its first quantity, so the regular containers take precedence.
  raise(running, most);
  return running;
}

/** If the Pod has Pod-level resources, defaults the missing entries from its containers. */
export function fillPodLevelResources(spec: JsonObject): void {
  const resources = child(spec, 'resources');
  if (resources === undefined || kinds.every((kind) => isEmpty(resources[kind]))) return;
  const limits: JsonObject = { ...child(resources, 'limits') };
  const requests: JsonObject = { ...child(resources, 'requests') };
  const isFree = (name: string): boolean => !isSet(limits, name) && !isSet(requests, name);
  for (const [name, sum] of sumContainers(spec, 'limits'))
    if (isHugePages(name) && isFree(name)) limits[name] = formatQuantity(sum);
  if (isEmpty(limits)) return;

  const asked = sumContainers(spec, 'requests');
  for (const name of new Set([...podLevelNames, ...Object.keys(limits).filter(isPodLevel)])) {
    // Huge pages cannot be overcommitted, so the request defaults to the limit.
    const sum = isHugePages(name) ? undefined : asked.get(name);
    const missing = sum === undefined ? limits[name] : formatQuantity(sum);
    if (!isSet(requests, name) && missing !== undefined) requests[name] = missing;
  }
  Object.assign(resources, { limits, requests });
}

const amountOf = (container: JsonObject, kind: Kind, name: string): bigint =>
  quantityOf(child(container, 'resources', kind)?.[name])?.nano ?? 0n;

/**
 * Returns the QoS class, which determines the eviction order under node pressure. Pod-level
 * resources, if set, are used instead of the containers'.
 */
export function qosClassOf(spec: JsonObject): 'Guaranteed' | 'Burstable' | 'BestEffort' {
  const containers = isSet(spec, 'resources')
    ? [spec]
    : [...children(spec, 'containers'), ...children(spec, 'initContainers')];
  const amounts = containers.flatMap((container) =>
    podLevelNames.map((name) => ({
      limit: amountOf(container, 'limits', name),
      request: amountOf(container, 'requests', name),
    })),
  );
  if (amounts.every(({ limit, request }) => limit <= 0n && request <= 0n)) return 'BestEffort';
  const isGuaranteed = amounts.every(({ limit, request }) => limit > 0n && limit === request);
  return isGuaranteed ? 'Guaranteed' : 'Burstable';
}

const podLevelName: Fact = (value, at) => {
  const name = asText(value);
  if (!isPodLevel(name)) at.unsupported('', name, ['cpu', 'hugepages-', 'memory']);
};

const podLevelResources = facts(
  noneOf(['claims'], 'claims may not be set for Resources at pod-level'),
  requirements(inTurn(resourceName, podLevelName)),
);

export const checkPodLevelResources: Rule = (spec, at) => {
  const resources = child(spec, 'resources');
  if (resources === undefined) return;
  if (text(spec, 'os', 'name') === 'windows') {
    at.forbidden('resources', 'may not be set for a windows pod');
    return;
  }
  at.check('resources', spec['resources'], podLevelResources);
  for (const [name, sum] of sumContainers(spec, 'requests')) {
    const requested = quantityOf(child(resources, 'requests')?.[name]);
    if (requested !== undefined && compareQuantities(sum, requested) > 0)
      at.invalid(
        `resources.requests[${name}]`,
        formatQuantity(requested),
        `must be greater than or equal to aggregate container requests of ${formatQuantity(sum)}`,
      );
  }
  const limits = child(resources, 'limits');
  for (const [index, container] of children(spec, 'containers').entries())
    for (const [name, limit] of listOf(container, 'limits')) {
      const podLimit = quantityOf(limits?.[name]);
      if (podLimit === undefined || compareQuantities(limit, podLimit) <= 0) continue;
      at.invalid(
        `resources.containers[${index}][${name}].limits`,
        formatQuantity(limit),
        `must be less than or equal to pod limits of ${formatQuantity(podLimit)}`,
      );
    }
};
