// Fields of features that Kubernetes 1.36 has and leaves switched off. As with kube-apiserver they go without a word, but for those of an
// object that has some already: it comes from a cluster where they are switched on.
import { ownValue } from '../apimachinery/json/json.js';
import { isJsonObject, type JsonObject, type KubeObject } from '../apimachinery/kube-object.js';
import { isOfDeployment } from './apps/legacy-replica-set-quantities.js';
import type { Strategy } from './resource.js';
import { child, children, isEmpty, isSet, text } from './validation/field-accessors.js';

interface Part {
  /** What may have it. */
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

/** A source in another namespace. */
const ofClaims: readonly Part[] = [
  {
    ...field('dataSourceRef'),
    has: (spec) => text(spec, 'dataSourceRef', 'namespace') !== '',
  },
];

const strategyOfLeases: readonly Part[] = [field('strategy'), field('preferredHolder')];
const ofDrivers: readonly Part[] = [field('preventPodSchedulingIfMissing')];

/** Of what a device's attribute may be. */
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

/** A kubelet was once configured through its node. No server has that any more. */
const ofNodes: readonly Part[] = [field('configSource')];

/** Where the parts lie: path to a spec or a status. */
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

/** For those who prepare an object in another way than its strategy. */
export function dropSwitchedOff(kind: string, next: KubeObject, old?: KubeObject): void {
  for (const [path, parts] of ownValue(places, kind) ?? [])
    dropParts(parts, partAt(next, path), partAt(old, path));
}

/** The strategy of a kind, which prepares objects without them. */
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
