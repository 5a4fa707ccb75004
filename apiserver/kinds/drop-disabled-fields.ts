// Drops the fields of features whose gates are disabled by default in Kubernetes 1.36. As in
// kube-apiserver, they are dropped silently unless the old object already uses them, which means
// that it came from a cluster with the feature enabled.
import { ownValue } from '../apimachinery/json/json.js';
import { isJsonObject, type JsonObject, type KubeObject } from '../apimachinery/kube-object.js';
import { isOwnedByDeployment } from './apps/legacy-replica-set-quantities.js';
import type { Strategy } from './resource.js';
import {
  getObject,
  getObjects,
  isEmpty,
  isSet,
  getString,
} from '../apimachinery/field-accessors.js';

interface GatedField {
  /** Returns the nested objects that can contain the field. */
  readonly parents: (spec: JsonObject) => readonly JsonObject[];
  readonly has: (parent: JsonObject) => boolean;
  readonly remove: (parent: JsonObject) => void;
}

const gatedField = (
  name: string,
  parents: GatedField['parents'] = (spec) => [spec],
): GatedField => ({
  parents,
  has: (parent) => isSet(parent, name),
  remove: (parent) => Reflect.deleteProperty(parent, name),
});

/** Returns the items of the same list in each parent. It is faster than `flatMap`. */
function itemsIn(parents: readonly JsonObject[], key: string, ...path: string[]): JsonObject[] {
  const items: JsonObject[] = [];
  for (const parent of parents)
    for (const item of getObjects(parent, key, ...path)) items.push(item);
  return items;
}

const projections: GatedField['parents'] = (spec) =>
  itemsIn(getObjects(spec, 'volumes'), 'projected', 'sources');

const stopSignal: GatedField = {
  parents: (spec) => [
    ...getObjects(spec, 'containers'),
    ...getObjects(spec, 'initContainers'),
    ...getObjects(spec, 'ephemeralContainers'),
  ],
  has: (container) => isSet(getObject(container, 'lifecycle'), 'stopSignal'),
  remove: (container) => {
    const lifecycle = getObject(container, 'lifecycle');
    delete lifecycle?.['stopSignal'];
    if (isEmpty(lifecycle)) delete container['lifecycle'];
  },
};

const podSpecFields: readonly GatedField[] = [
  gatedField('schedulingGroup'),
  gatedField('clusterTrustBundle', projections),
  gatedField('podCertificate', projections),
  stopSignal,
];

const statefulSetFields: readonly GatedField[] = [
  gatedField('maxUnavailable', (spec) => {
    const update = getObject(spec, 'updateStrategy', 'rollingUpdate');
    return update === undefined ? [] : [update];
  }),
];

/** Cross-namespace data sources. */
const pvcFields: readonly GatedField[] = [
  {
    ...gatedField('dataSourceRef'),
    has: (spec) => getString(spec, 'dataSourceRef', 'namespace') !== '',
  },
];

const leaseFields: readonly GatedField[] = [gatedField('strategy'), gatedField('preferredHolder')];
const csiDriverFields: readonly GatedField[] = [gatedField('preventPodSchedulingIfMissing')];

const listAttributeFields = ['bools', 'ints', 'strings', 'versions'];
const devices: GatedField['parents'] = (spec) => getObjects(spec, 'devices');
const resourceSliceFields: readonly GatedField[] = [
  gatedField('nodeAllocatableResourceMappings', devices),
  {
    parents: (spec) =>
      devices(spec).flatMap((device) =>
        Object.values(getObject(device, 'attributes') ?? {}).filter(isJsonObject),
      ),
    has: (attribute) => listAttributeFields.some((list) => isSet(attribute, list)),
    remove: (attribute) => {
      for (const list of listAttributeFields) Reflect.deleteProperty(attribute, list);
    },
  },
];

const podStatusFields: readonly GatedField[] = [
  gatedField('nodeAllocatableResourceClaimStatuses'),
  gatedField('volumeStatus', (status) =>
    itemsIn(
      [
        ...getObjects(status, 'containerStatuses'),
        ...getObjects(status, 'initContainerStatuses'),
        ...getObjects(status, 'ephemeralContainerStatuses'),
      ],
      'volumeMounts',
    ),
  ),
];

/** Dynamic kubelet configuration has been removed from Kubernetes. */
const nodeFields: readonly GatedField[] = [gatedField('configSource')];

/** Pairs the path of a spec or status with the gated fields under it. */
type GatedFieldLocations = readonly (readonly [
  path: readonly string[],
  fields: readonly GatedField[],
])[];

const podTemplateLocations: GatedFieldLocations = [[['spec', 'template', 'spec'], podSpecFields]];
const locationsByKind: Readonly<Record<string, GatedFieldLocations>> = {
  CSIDriver: [[['spec'], csiDriverFields]],
  CronJob: [[['spec', 'jobTemplate', 'spec', 'template', 'spec'], podSpecFields]],
  DaemonSet: podTemplateLocations,
  Deployment: podTemplateLocations,
  Job: podTemplateLocations,
  Lease: [[['spec'], leaseFields]],
  Node: [[['spec'], nodeFields]],
  PersistentVolumeClaim: [[['spec'], pvcFields]],
  Pod: [
    [['spec'], podSpecFields],
    [['status'], podStatusFields],
  ],
  PodTemplate: [[['template', 'spec'], podSpecFields]],
  ReplicaSet: podTemplateLocations,
  ReplicationController: podTemplateLocations,
  ResourceSlice: [[['spec'], resourceSliceFields]],
  StatefulSet: [...podTemplateLocations, [['spec'], statefulSetFields]],
};

/** Drops disabled fields directly, for callers that bypass the kind's strategy. */
export function dropDisabledFields(kind: string, next: KubeObject, old?: KubeObject): void {
  for (const [path, fields] of ownValue(locationsByKind, kind) ?? [])
    dropFields(fields, objectAtPath(next, path), objectAtPath(old, path));
}

/** Wraps a strategy so that it drops disabled fields before preparing an object. */
export function withDisabledFieldsDropped(kind: string, strategy: Strategy): Strategy {
  if (ownValue(locationsByKind, kind) === undefined) return strategy;
  const drop = (next: KubeObject, old?: KubeObject): void => {
    dropDisabledFields(kind, next, old);
  };
  return {
    ...strategy,
    prepareForCreate: (object, context) => {
      // A ReplicaSet must keep its Deployment's template, or the controller creates new ones
      // endlessly.
      if (!isOwnedByDeployment(object)) drop(object);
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

const objectAtPath = (
  object: JsonObject | undefined,
  path: readonly string[],
): JsonObject | undefined =>
  path.reduce<JsonObject | undefined>((parent, name) => getObject(parent, name), object);

function dropFields(
  fields: readonly GatedField[],
  next: JsonObject | undefined,
  old: JsonObject | undefined,
): void {
  if (next === undefined || next === old) return;
  for (const { parents, has, remove } of fields) {
    const found = parents(next).filter(has);
    if (found.length > 0 && (old === undefined || !parents(old).some(has))) found.forEach(remove);
  }
}
