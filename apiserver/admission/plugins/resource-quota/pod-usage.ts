// Computes a Pod's quota usage. Its requests and limits count until it terminates, and `count/pods`
// counts it for as long as it exists.
import type { JsonObject, KubeObject } from '../../../apimachinery/kube-object.js';
import type { Quantity } from '../../../apimachinery/quantity.js';
import { parseTime } from '../../../apimachinery/time.js';
import { podCharges } from '../../../kinds/core/pod/effective-resources.js';
import {
  child,
  children,
  optionalInteger,
  text,
} from '../../../kinds/validation/field-accessors.js';
import { isHugePages, isNative } from '../../../kinds/validation/resource-names.js';
import type { AdmissionRequest } from '../../chain.js';

const one: Quantity = { nano: 10n ** 9n, format: 'DecimalSI' };
const computeNames = ['cpu', 'memory', 'ephemeral-storage'];
const podNames = new Set([
  'count/pods',
  'pods',
  ...computeNames.flatMap((name) => [name, `requests.${name}`, `limits.${name}`]),
]);

const requestsOf = 'requests.';
const deviceClass = 'requests.deviceclass.resource.kubernetes.io/';

export const isPodName = (name: string): boolean =>
  podNames.has(name) ||
  isHugePages(name) ||
  name.startsWith('requests.hugepages-') ||
  (name.startsWith(requestsOf) && (!isNative(name) || name.startsWith(deviceClass)));

export function podUsage(pod: KubeObject, nowMs: number): Map<string, Quantity> {
  const used = new Map([['count/pods', one]]);
  if (hasEnded(pod, nowMs)) return used;
  used.set('pods', one);
  charge(used, podCharges(pod, 'requests'), podCharges(pod, 'limits'));
  return used;
}

type Amounts = Iterable<readonly [string, Quantity]>;

function charge(used: Map<string, Quantity>, requests: Amounts, limits: Amounts): void {
  for (const [name, amount] of requests) {
    const isCompute = computeNames.includes(name);
    const isExtended = !isNative(name) || name.startsWith('deviceclass.resource.kubernetes.io/');
    if (isCompute || isHugePages(name)) used.set(name, amount);
    if (isCompute || isHugePages(name) || isExtended) used.set(requestsOf + name, amount);
  }
  for (const [name, amount] of limits)
    if (computeNames.includes(name)) used.set(`limits.${name}`, amount);
}

function hasEnded(pod: KubeObject, nowMs: number): boolean {
  const phase = text(child(pod, 'status'), 'phase');
  return phase === 'Succeeded' || phase === 'Failed' || nowMs > stuckFromMs(pod);
}

/**
 * Returns the time at which a deleted Pod's grace period ends. After that it is no longer charged,
 * because its node may be lost.
 */
export function stuckFromMs({ metadata }: KubeObject): number {
  const { deletionTimestamp, deletionGracePeriodSeconds } = metadata;
  if (deletionTimestamp === undefined || deletionGracePeriodSeconds === undefined) return Infinity;
  return (parseTime(deletionTimestamp) ?? Infinity) + deletionGracePeriodSeconds * 1000;
}

/** The Terminating quota scope matches Pods that set activeDeadlineSeconds. */
export const isTerminating = (pod: JsonObject): boolean =>
  (optionalInteger(pod, 'spec', 'activeDeadlineSeconds') ?? -1) >= 0;

/** Returns true for Pod updates that can increase usage or move the Pod to another quota scope. */
export function isChargedUpdate({ subresource, object, oldObject }: AdmissionRequest): boolean {
  if (subresource === 'resize') return true;
  if (subresource !== undefined || object === undefined || oldObject === undefined) return false;
  return isTerminating(object) !== isTerminating(oldObject);
}

/** If a quota tracks one of these resources, every container must specify it. */
const demanded = [
  'cpu',
  'memory',
  'requests.cpu',
  'requests.memory',
  'limits.cpu',
  'limits.memory',
];

export function missingAmounts(pod: KubeObject, names: readonly string[]): string | undefined {
  const whole = child(pod, 'spec', 'resources');
  const isWhole = [child(whole, 'requests'), child(whole, 'limits')].some(
    (list) => list !== undefined && Object.keys(list).length > 0,
  );
  if (isWhole) return undefined;
  const containers = ['containers', 'initContainers'].flatMap((list) =>
    children(pod, 'spec', list),
  );
  const lacking = demanded
    .filter((name) => names.includes(name))
    .sort()
    .map((name) => {
      const who = containers.filter((container) => !says(container, name));
      const shown = [...new Set(who.map((container) => text(container, 'name')))].sort();
      return shown.length === 0 ? '' : `${name} for: ${shown.join(',')}`;
    })
    .filter((line) => line !== '');
  return lacking.length === 0 ? undefined : `must specify ${lacking.join('; ')}`;
}

function says(container: JsonObject, name: string): boolean {
  const [list, amount] = name.includes('.') ? name.split('.') : ['requests', name];
  return child(container, 'resources', list ?? '')?.[amount ?? ''] !== undefined;
}
