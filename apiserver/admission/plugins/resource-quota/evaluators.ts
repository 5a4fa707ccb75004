// Quota evaluators, which compute an object's usage. Pods, Services, PVCs and ResourceClaims have
// their own entries in `evaluators`. All other resources use object counts.
import { qualifiedName } from '../../../apimachinery/api-error.js';
import {
  isJsonObject,
  type JsonObject,
  type KubeObject,
} from '../../../apimachinery/kube-object.js';
import { quantityValue, type Quantity } from '../../../apimachinery/quantity.js';
import { classOf } from '../../../kinds/core/persistent-volume-claim/columns.js';
import type { Resource } from '../../../kinds/resource.js';
import {
  child,
  children,
  integer,
  optionalFlag,
  text,
} from '../../../kinds/validation/field-accessors.js';
import { quantityOf } from '../../../kinds/validation/quantities.js';
import type { AdmissionRequest } from '../../chain.js';
import { isChargedUpdate, isPodName, missingAmounts, podUsage } from './pod-usage.js';

/** Quantities by quota resource name. */
export type Amounts = Map<string, Quantity>;

export interface Measure {
  /** Returns true if this evaluator tracks the quota resource name. */
  readonly counts: (name: string) => boolean;
  readonly usage: (object: KubeObject, nowMs: number) => Amounts;
  /** True if an update can change the object's usage. */
  readonly changes: boolean;
  /** Returns true for the updates that are checked against quota. If absent, none are. */
  readonly isChecked?: (request: AdmissionRequest) => boolean;
  /** Returns an error message if the object omits a value that a quota on `names` requires. */
  readonly missing?: (object: KubeObject, names: readonly string[]) => string | undefined;
}

export const units = (count: number): Quantity => ({
  nano: BigInt(count) * 10n ** 9n,
  format: 'DecimalSI',
});
const one = units(1);

const isPlainUpdate = ({ subresource }: AdmissionRequest): boolean => subresource === undefined;

/** Resources with an object-count quota name that predates the `count/` prefix. */
const oldNames = new Set(['configmaps', 'resourcequotas', 'replicationcontrollers', 'secrets']);

const serviceNames = ['services', 'services.nodeports', 'services.loadbalancers'];
const claimNames = ['persistentvolumeclaims', 'requests.storage'];
const ofStorageClass = '.storageclass.storage.k8s.io/';
const ofDeviceClass = '.deviceclass.resource.k8s.io/devices';

const measures: Readonly<Record<string, Measure>> = {
  pods: {
    counts: isPodName,
    usage: podUsage,
    changes: true,
    isChecked: isChargedUpdate,
    missing: missingAmounts,
  },
  services: {
    counts: (name) => name === 'count/services' || serviceNames.includes(name),
    usage: serviceUsage,
    changes: true,
    isChecked: isPlainUpdate,
  },
  persistentvolumeclaims: {
    counts: (name) =>
      name === 'count/persistentvolumeclaims' ||
      claimNames.some((known) => name === known || name.endsWith(ofStorageClass + known)),
    usage: claimUsage,
    changes: true,
    isChecked: isPlainUpdate,
  },
  'resourceclaims.resource.k8s.io': {
    counts: (name) =>
      name === 'count/resourceclaims.resource.k8s.io' || name.endsWith(ofDeviceClass),
    usage: deviceUsage,
    changes: true,
    isChecked: isPlainUpdate,
  },
};

const known = new WeakMap<Resource, Measure>();

/** Returns the evaluator for a resource, or undefined if quotas cannot count it. */
export function measureOf(resource: Resource): Measure | undefined {
  const { scope, plural, virtual } = resource;
  if (scope !== 'Namespaced' || plural === 'events' || virtual) return undefined;
  const found = known.get(resource);
  if (found !== undefined) return found;
  const name = qualifiedName(resource);
  const measure = (Object.hasOwn(measures, name) && measures[name]) || countOf(name);
  known.set(resource, measure);
  return measure;
}

function countOf(name: string): Measure {
  const names = [`count/${name}`, ...(oldNames.has(name) ? [name] : [])];
  return {
    counts: (asked) => names.includes(asked),
    usage: () => new Map(names.map((each) => [each, one])),
    changes: false,
  };
}

function serviceUsage(service: KubeObject): Amounts {
  const spec = child(service, 'spec');
  const ports = children(spec, 'ports');
  const type = text(spec, 'type');
  const isBalanced = type === 'LoadBalancer';
  const hasOwnPorts = isBalanced && optionalFlag(spec, 'allocateLoadBalancerNodePorts') === false;
  const nodePorts = hasOwnPorts ? ports.filter((port) => integer(port, 'nodePort') !== 0) : ports;
  return new Map([
    ['count/services', one],
    ['services', one],
    ['services.loadbalancers', units(isBalanced ? 1 : 0)],
    ['services.nodeports', units(isBalanced || type === 'NodePort' ? nodePorts.length : 0)],
  ]);
}

function claimUsage(claim: KubeObject): Amounts {
  const used: Amounts = new Map([['count/persistentvolumeclaims', one]]);
  const storageClass = classOf(claim);
  const charge = (name: string, amount: Quantity): void => {
    used.set(name, amount);
    if (storageClass !== '') used.set(storageClass + ofStorageClass + name, amount);
  };
  charge('persistentvolumeclaims', one);
  const asked = quantityOf(child(claim, 'spec', 'resources', 'requests')?.['storage']);
  if (asked === undefined) return used;
  // During an expansion, the allocated storage can exceed the request.
  const allocated = quantityOf(child(claim, 'status', 'allocatedResources')?.['storage']);
  const most = allocated !== undefined && allocated.nano > asked.nano ? allocated : asked;
  charge('requests.storage', { ...most, nano: quantityValue(most) * 10n ** 9n });
  return used;
}

/** The maximum number of devices that one request can be allocated. */
const devicesMax = 32;

function deviceUsage(claim: KubeObject): Amounts {
  const used = new Map<string, number>();
  for (const request of children(claim, 'spec', 'devices', 'requests')) {
    const most = new Map<string, number>();
    const { exactly } = request;
    const options = isJsonObject(exactly) ? [exactly] : children(request, 'firstAvailable');
    for (const option of options) {
      const name = text(option, 'deviceClassName') + ofDeviceClass;
      most.set(name, Math.max(most.get(name) ?? 0, devicesOf(option)));
    }
    for (const [name, count] of most) used.set(name, (used.get(name) ?? 0) + count);
  }
  const amounts: Amounts = new Map([['count/resourceclaims.resource.k8s.io', one]]);
  for (const [name, count] of used) amounts.set(name, units(count));
  return amounts;
}

function devicesOf(option: JsonObject): number {
  const mode = text(option, 'allocationMode');
  if (mode === 'All') return devicesMax;
  return mode === 'ExactCount' ? integer(option, 'count') : 0;
}
