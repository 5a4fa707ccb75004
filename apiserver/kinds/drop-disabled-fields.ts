// Drops the fields of features whose gates are disabled by default in Kubernetes 1.36. As in
// kube-apiserver, they are dropped silently unless the old object already uses them, which means
// that it came from a cluster with the feature enabled.
import { ownValue } from '../apimachinery/json/json.js';
import { isJsonObject, type JsonObject, type KubeObject } from '../apimachinery/kube-object.js';
import { isOfDeployment } from './apps/legacy-replica-set-quantities.js';
import type { Strategy } from './resource.js';
import { child, children, isEmpty, isSet, text } from './validation/field-accessors.js';

interface Part {
  /** Returns the nested objects that can contain the field. */
  readonly owners: (spec: JsonObject) => readonly JsonObject[];
  readonly has: (owner: JsonObject) => boolean;
  readonly remove: (owner: JsonObject) => void;
}

const field = (name: string, owners: Part['owners'] = (spec) => [spec]): Part => ({
  owners,
  has: (owner) => isSet(owner, name),
  remove: (owner) => Reflect.deleteProperty(owner, name),
});

const projections: Part['owners'] = (spec) =>
  children(spec, 'volumes').flatMap((volume) => children(volume, 'projected', 'sources'));

const stopSignal: Part = {
  owners: (spec) =>
    ['containers', 'initContainers', 'ephemeralContainers'].flatMap((list) => children(spec, list)),
  has: (container) => isSet(child(container, 'lifecycle'), 'stopSignal'),
  remove: (container) => {
    const lifecycle = child(container, 'lifecycle');
    delete lifecycle?.['stopSignal'];
    if (isEmpty(lifecycle)) delete container['lifecycle'];
  },
};

const ofPods: readonly Part[] = [
  field('schedulingGroup'),
  field('clusterTrustBundle', projections),
  field('podCertificate', projections),
  stopSignal,
];

const ofStatefulSets: readonly Part[] = [
  field('maxUnavailable', (spec) => {
    const update = child(spec, 'updateStrategy', 'rollingUpdate');
    return update === undefined ? [] : [update];
  }),
];

/** Cross-namespace data sources. */
const ofClaims: readonly Part[] = [
  {
    ...field('dataSourceRef'),
    has: (spec) => text(spec, 'dataSourceRef', 'namespace') !== '',
  },
];

const strategyOfLeases: readonly Part[] = [field('strategy'), field('preferredHolder')];
const ofDrivers: readonly Part[] = [field('preventPodSchedulingIfMissing')];

/** The list-valued fields of a device attribute. */
const lists = ['bools', 'ints', 'strings', 'versions'];
const devices: Part['owners'] = (spec) => children(spec, 'devices');
const ofSlices: readonly Part[] = [
  field('nodeAllocatableResourceMappings', devices),
  {
    owners: (spec) =>
      devices(spec).flatMap((device) =>
        Object.values(child(device, 'attributes') ?? {}).filter(isJsonObject),
      ),
    has: (attribute) => lists.some((list) => isSet(attribute, list)),
    remove: (attribute) => {
      for (const list of lists) Reflect.deleteProperty(attribute, list);
    },
  },
];

const ofStatuses: readonly Part[] = [
  field('nodeAllocatableResourceClaimStatuses'),
  field('volumeStatus', (status) =>
    ['containerStatuses', 'initContainerStatuses', 'ephemeralContainerStatuses']
      .flatMap((list) => children(status, list))
      .flatMap((container) => children(container, 'volumeMounts')),
  ),
];

/** Dynamic kubelet configuration has been removed from Kubernetes. */
const ofNodes: readonly Part[] = [field('configSource')];

/** Pairs the path of a spec or status with the gated fields under it. */
type Places = readonly (readonly [path: readonly string[], parts: readonly Part[]])[];

const ofTemplate: Places = [[['spec', 'template', 'spec'], ofPods]];
const places: Readonly<Record<string, Places>> = {
  CSIDriver: [[['spec'], ofDrivers]],
  CronJob: [[['spec', 'jobTemplate', 'spec', 'template', 'spec'], ofPods]],
  DaemonSet: ofTemplate,
  Deployment: ofTemplate,
  Job: ofTemplate,
  Lease: [[['spec'], strategyOfLeases]],
  Node: [[['spec'], ofNodes]],
  PersistentVolumeClaim: [[['spec'], ofClaims]],
  Pod: [
    [['spec'], ofPods],
    [['status'], ofStatuses],
  ],
  PodTemplate: [[['template', 'spec'], ofPods]],
  ReplicaSet: ofTemplate,
  ReplicationController: ofTemplate,
  ResourceSlice: [[['spec'], ofSlices]],
  StatefulSet: [...ofTemplate, [['spec'], ofStatefulSets]],
};

/** Drops disabled fields directly, for callers that bypass the kind's strategy. */
export function dropSwitchedOff(kind: string, next: KubeObject, old?: KubeObject): void {
  for (const [path, parts] of ownValue(places, kind) ?? [])
    dropParts(parts, partAt(next, path), partAt(old, path));
}

/** Wraps a strategy so that it drops disabled fields before preparing an object. */
export function withoutSwitchedOff(kind: string, strategy: Strategy): Strategy {
  if (ownValue(places, kind) === undefined) return strategy;
  const drop = (next: KubeObject, old?: KubeObject): void => {
    dropSwitchedOff(kind, next, old);
  };
  return {
    ...strategy,
    prepareForCreate: (object, context) => {
      if (!isOfDeployment(object)) drop(object);
      strategy.prepareForCreate?.(object, context);
    },
    prepareForUpdate: (object, old, context) => {
      drop(object, old);
      strategy.prepareForUpdate?.(object, old, context);
    },
    prepareForStatusUpdate: (object, old, context) => {
      drop(object, old);
      strategy.prepareForStatusUpdate?.(object, old, context);
    },
  };
}

const partAt = (object: JsonObject | undefined, path: readonly string[]): JsonObject | undefined =>
  path.reduce<JsonObject | undefined>((part, name) => child(part, name), object);

function dropParts(
  parts: readonly Part[],
  next: JsonObject | undefined,
  old: JsonObject | undefined,
): void {
  if (next === undefined) return;
  for (const { owners, has, remove } of parts) {
    if (old !== undefined && owners(old).some(has)) continue;
    for (const owner of owners(next)) if (has(owner)) remove(owner);
  }
}
