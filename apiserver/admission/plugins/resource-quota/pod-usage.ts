// Computes a Pod's quota usage. Its requests and limits count until it terminates, and `count/pods`
// counts it for as long as it exists.
import type { JsonObject, KubeObject } from '../../../apimachinery/kube-object.ts';
import type { Quantity } from '../../../apimachinery/quantity.ts';
import { parseTime } from '../../../apimachinery/time.ts';
import { podQuotaUsage } from '../../../kinds/core/pod/effective-resources.ts';
import {
  getObject,
  getObjects,
  getOptionalInt,
  getString,
} from '../../../apimachinery/field-accessors.ts';
import { isHugePages, isNativeResource } from '../../../kinds/validation/resource-names.ts';
import type { AdmissionRequest } from '../../chain.ts';

const one: Quantity = { nano: 10n ** 9n, format: 'DecimalSI' };
const computeNames = ['cpu', 'memory', 'ephemeral-storage'];
const podNames = new Set([
  'count/pods',
  'pods',
  ...computeNames.flatMap((name) => [name, `requests.${name}`, `limits.${name}`]),
]);

const requestsPrefix = 'requests.';
const deviceClass = 'requests.deviceclass.resource.kubernetes.io/';

export const isPodQuotaResource = (name: string): boolean =>
  podNames.has(name) ||
  isHugePages(name) ||
  name.startsWith('requests.hugepages-') ||
  (name.startsWith(requestsPrefix) && (!isNativeResource(name) || name.startsWith(deviceClass)));

export function podUsage(pod: KubeObject, nowMs: number): Map<string, Quantity> {
  const used = new Map([['count/pods', one]]);
  if (hasEnded(pod, nowMs)) return used;
  used.set('pods', one);
  charge(used, podQuotaUsage(pod, 'requests'), podQuotaUsage(pod, 'limits'));
  return used;
}

type QuantityEntries = Iterable<readonly [string, Quantity]>;

function charge(
  used: Map<string, Quantity>,
  requests: QuantityEntries,
  limits: QuantityEntries,
): void {
  for (const [name, quantity] of requests) {
    const isCompute = computeNames.includes(name);
    const isExtended =
      !isNativeResource(name) || name.startsWith('deviceclass.resource.kubernetes.io/');
    if (isCompute || isHugePages(name)) used.set(name, quantity);
    if (isCompute || isHugePages(name) || isExtended) used.set(requestsPrefix + name, quantity);
  }
  for (const [name, quantity] of limits)
    if (computeNames.includes(name)) used.set(`limits.${name}`, quantity);
}

function hasEnded(pod: KubeObject, nowMs: number): boolean {
  const phase = getString(getObject(pod, 'status'), 'phase');
  // The end itself counts, so that the write that sets a grace period of 0 always releases the usage.
  return phase === 'Succeeded' || phase === 'Failed' || nowMs >= gracePeriodEndMs(pod);
}

/**
 * Returns the time at which a deleted Pod's grace period ends. After that it is no longer charged,
 * because its node may be lost.
 */
export function gracePeriodEndMs({ metadata }: KubeObject): number {
  const { deletionTimestamp, deletionGracePeriodSeconds } = metadata;
  if (deletionTimestamp === undefined || deletionGracePeriodSeconds === undefined) return Infinity;
  return (parseTime(deletionTimestamp) ?? Infinity) + deletionGracePeriodSeconds * 1000;
}

/** The Terminating quota scope matches Pods that set activeDeadlineSeconds. */
export const isTerminating = (pod: JsonObject): boolean =>
  (getOptionalInt(pod, 'spec', 'activeDeadlineSeconds') ?? -1) >= 0;

/** Returns true for Pod updates that can increase usage or move the Pod to another quota scope. */
export function isChargedUpdate({ subresource, object, oldObject }: AdmissionRequest): boolean {
  if (subresource === 'resize') return true;
  if (subresource !== undefined || object === undefined || oldObject === undefined) return false;
  return isTerminating(object) !== isTerminating(oldObject);
}

/** If a quota tracks one of these resources, every container must specify it. */
const requiredResources = [
  'cpu',
  'memory',
  'requests.cpu',
  'requests.memory',
  'limits.cpu',
  'limits.memory',
];

export function checkRequiredResources(
  pod: KubeObject,
  names: readonly string[],
): string | undefined {
  const podLevel = getObject(pod, 'spec', 'resources');
  const hasPodLevelResources = [
    getObject(podLevel, 'requests'),
    getObject(podLevel, 'limits'),
  ].some((list) => list !== undefined && Object.keys(list).length > 0);
  if (hasPodLevelResources) return undefined;
  const containers = ['containers', 'initContainers'].flatMap((list) =>
    getObjects(pod, 'spec', list),
  );
  const lacking = requiredResources
    .filter((name) => names.includes(name))
    .sort()
    .map((name) => {
      const offenders = containers.filter((container) => !specifies(container, name));
      const containerNames = [
        ...new Set(offenders.map((container) => getString(container, 'name'))),
      ].sort();
      return containerNames.length === 0 ? '' : `${name} for: ${containerNames.join(',')}`;
    })
    .filter((line) => line !== '');
  return lacking.length === 0 ? undefined : `must specify ${lacking.join('; ')}`;
}

function specifies(container: JsonObject, name: string): boolean {
  const [list, resourceName] = name.includes('.') ? name.split('.') : ['requests', name];
  return getObject(container, 'resources', list ?? '')?.[resourceName ?? ''] !== undefined;
}
