// Quota evaluators, which compute an object's usage. Pods, Services, PVCs and ResourceClaims have
// their own entries in `evaluators`. All other resources use object counts.
import { qualifiedName } from '../../../apimachinery/api-error.ts';
import { ownValue } from '../../../apimachinery/json/json.ts';
import {
  isJsonObject,
  type JsonObject,
  type KubeObject,
} from '../../../apimachinery/kube-object.ts';
import { quantityValue, type Quantity } from '../../../apimachinery/quantity.ts';
import { getStorageClassName } from '../../../kinds/core/persistent-volume-claim/columns.ts';
import type { Resource } from '../../../kinds/resource.ts';
import {
  getObject,
  getObjects,
  getInt,
  getOptionalBool,
  getString,
} from '../../../apimachinery/field-accessors.ts';
import { asQuantity } from '../../../kinds/validation/quantities.ts';
import type { AdmissionRequest } from '../../chain.ts';
import {
  isChargedUpdate,
  isPodQuotaResource,
  checkRequiredResources,
  podUsage,
} from './pod-usage.ts';
import { getOrCompute } from '../../../../runtime/collections/collections.ts';

/** Quantities by quota resource name. */
export type UsageList = Map<string, Quantity>;

export interface QuotaEvaluator {
  /** Returns true if this evaluator tracks the quota resource name. */
  readonly tracks: (name: string) => boolean;
  readonly usage: (object: KubeObject, nowMs: number) => UsageList;
  /** True if an update can change the object's usage. */
  readonly changesOnUpdate: boolean;
  /** Returns true for the updates that are checked against quota. If absent, none are. */
  readonly isChecked?: (request: AdmissionRequest) => boolean;
  /** Returns an error message if the object omits a value that a quota on `names` requires. */
  readonly checkConstraints?: (object: KubeObject, names: readonly string[]) => string | undefined;
}

export const countQuantity = (count: number): Quantity => ({
  nano: BigInt(count) * 10n ** 9n,
  format: 'DecimalSI',
});
const one = countQuantity(1);

const isPlainUpdate = ({ subresource }: AdmissionRequest): boolean => subresource === undefined;

/** Resources with an object-count quota name that predates the `count/` prefix. */
const legacyCountNames = new Set([
  'configmaps',
  'resourcequotas',
  'replicationcontrollers',
  'secrets',
]);

const serviceNames = ['services', 'services.nodeports', 'services.loadbalancers'];
const pvcNames = ['persistentvolumeclaims', 'requests.storage'];
const storageClassInfix = '.storageclass.storage.k8s.io/';
const deviceClassSuffix = '.deviceclass.resource.k8s.io/devices';

const evaluators: Readonly<Record<string, QuotaEvaluator>> = {
  pods: {
    tracks: isPodQuotaResource,
    usage: podUsage,
    changesOnUpdate: true,
    isChecked: isChargedUpdate,
    checkConstraints: checkRequiredResources,
  },
  services: {
    tracks: (name) => name === 'count/services' || serviceNames.includes(name),
    usage: serviceUsage,
    changesOnUpdate: true,
    isChecked: isPlainUpdate,
  },
  persistentvolumeclaims: {
    tracks: (name) =>
      name === 'count/persistentvolumeclaims' ||
      pvcNames.some((pvcName) => name === pvcName || name.endsWith(storageClassInfix + pvcName)),
    usage: pvcUsage,
    changesOnUpdate: true,
    isChecked: isPlainUpdate,
  },
  'resourceclaims.resource.k8s.io': {
    tracks: (name) =>
      name === 'count/resourceclaims.resource.k8s.io' || name.endsWith(deviceClassSuffix),
    usage: deviceUsage,
    changesOnUpdate: true,
    isChecked: isPlainUpdate,
  },
};

type CountedResource = Pick<Resource, 'group' | 'plural' | 'scope' | 'virtual'>;

const cache = new WeakMap<CountedResource, QuotaEvaluator>();

/** Returns the evaluator for a resource, or undefined if quotas cannot count it. */
export function getQuotaEvaluator(resource: CountedResource): QuotaEvaluator | undefined {
  const { scope, plural, virtual } = resource;
  if (scope !== 'Namespaced' || plural === 'events' || virtual) return undefined;
  return getOrCompute(cache, resource, () => {
    const name = qualifiedName(resource);
    return ownValue(evaluators, name) ?? objectCountEvaluator(name);
  });
}

function objectCountEvaluator(name: string): QuotaEvaluator {
  const names = [`count/${name}`, ...(legacyCountNames.has(name) ? [name] : [])];
  return {
    tracks: (resourceName) => names.includes(resourceName),
    usage: () => new Map(names.map((quotaName) => [quotaName, one])),
    changesOnUpdate: false,
  };
}

function serviceUsage(service: KubeObject): UsageList {
  const spec = getObject(service, 'spec');
  const ports = getObjects(spec, 'ports');
  const type = getString(spec, 'type');
  const isLoadBalancer = type === 'LoadBalancer';
  const hasOnlyExplicitPorts =
    isLoadBalancer && getOptionalBool(spec, 'allocateLoadBalancerNodePorts') === false;
  const nodePorts = hasOnlyExplicitPorts
    ? ports.filter((port) => getInt(port, 'nodePort') !== 0)
    : ports;
  return new Map([
    ['count/services', one],
    ['services', one],
    ['services.loadbalancers', countQuantity(isLoadBalancer ? 1 : 0)],
    [
      'services.nodeports',
      countQuantity(isLoadBalancer || type === 'NodePort' ? nodePorts.length : 0),
    ],
  ]);
}

function pvcUsage(pvc: KubeObject): UsageList {
  const used: UsageList = new Map([['count/persistentvolumeclaims', one]]);
  const storageClass = getStorageClassName(pvc);
  const charge = (name: string, quantity: Quantity): void => {
    used.set(name, quantity);
    if (storageClass !== '') used.set(storageClass + storageClassInfix + name, quantity);
  };
  charge('persistentvolumeclaims', one);
  const requested = asQuantity(getObject(pvc, 'spec', 'resources', 'requests')?.['storage']);
  if (requested === undefined) return used;
  // During an expansion, the allocated storage can exceed the request.
  const allocated = asQuantity(getObject(pvc, 'status', 'allocatedResources')?.['storage']);
  const largest =
    allocated !== undefined && allocated.nano > requested.nano ? allocated : requested;
  // Storage is charged in whole bytes, rounded up.
  charge('requests.storage', { ...largest, nano: quantityValue(largest) * 10n ** 9n });
  return used;
}

/** The maximum number of devices that one request can be allocated. */
const maxDevicesPerRequest = 32;

function deviceUsage(claim: KubeObject): UsageList {
  const used = new Map<string, number>();
  for (const request of getObjects(claim, 'spec', 'devices', 'requests')) {
    // Only one alternative of a request is allocated, so each class is charged for its largest.
    const largest = new Map<string, number>();
    const { exactly } = request;
    const options = isJsonObject(exactly) ? [exactly] : getObjects(request, 'firstAvailable');
    for (const option of options) {
      const name = getString(option, 'deviceClassName') + deviceClassSuffix;
      largest.set(name, Math.max(largest.get(name) ?? 0, deviceCount(option)));
    }
    for (const [name, count] of largest) used.set(name, (used.get(name) ?? 0) + count);
  }
  const usage: UsageList = new Map([['count/resourceclaims.resource.k8s.io', one]]);
  for (const [name, count] of used) usage.set(name, countQuantity(count));
  return usage;
}

function deviceCount(option: JsonObject): number {
  const mode = getString(option, 'allocationMode');
  if (mode === 'All') return maxDevicesPerRequest;
  return mode === 'ExactCount' ? getInt(option, 'count') : 0;
}
