// Takes a snapshot of the cluster during a test of a controller, from the recorded writes. It holds
// each object with a summary of its history, such as "the controller created this Secret during the
// current step of the scenario, and has changed `data.password` twice". Snapshots of runs with and
// without a fault are later normalized and compared. Objects that the user ignores and the locks of
// leader election are left out.
import { getObjects, getString } from '../../apiserver/apimachinery/field-accessors.js';
import { type KubeObject } from '../../apiserver/apimachinery/kube-object.js';
import type { Resource } from '../../apiserver/kinds/resource.js';
import {
  isKind,
  type GroupKind,
  type ObjectRecord,
  type ObjectWrite,
  type ClusterRecorder,
} from '../recorder.js';
import { changedPaths, flatten } from './flatten.js';
import { isLock } from './leader-lock.js';
import { masks } from './masks.js';
import { findRecordedVersions, type VersionTarget } from './recorded-versions.js';
import { isIgnored, stepUser, type IgnoreRule } from './scenario.js';

/** The history of one UID. */
export interface ObjectHistory extends GroupKind {
  /** The kind, with its group if it is a custom resource and another group has the same kind. */
  readonly kindName: string;
  readonly latest: KubeObject;
  readonly exists: boolean;
  /** Whether it was created during the current step. */
  readonly isNew: boolean;
  /** Whether the controller or a step has written it. Only such objects are compared. */
  readonly isTouched: boolean;
  readonly isCreatedByController: boolean;
  /** Whether it was created after the deletion of its owner. */
  readonly hadDeletedOwner: boolean;
  /** False if its status belongs to a built-in controller. */
  readonly hasOwnStatus: boolean;
  /** How often the controller has changed each field. */
  readonly changes: ReadonlyMap<string, number>;
  /** The fields that the current step has changed. A creation or a deletion is `wholeObject`. */
  readonly stepChanges: readonly string[];
}

/** Plain data, so that the cache can hold it. */
export interface Snapshot {
  readonly timeMs: number;
  readonly histories: readonly ObjectHistory[];
  /**
   * The IP addresses, Nodes and zones that the simulated cluster has assigned, each with the
   * placeholder that replaces it in a comparison, such as `<address>`.
   */
  readonly assigned: ReadonlyMap<string, string>;
  /** The resourceVersions that the compared objects mention. */
  readonly versions: ReadonlyMap<string, VersionTarget>;
  /** The commands that the controller ran in this step, as in `Pod db-0: exec "pg_ctl reload"`. */
  readonly commands: readonly string[];
}

export interface JournalOptions {
  readonly controllerUser: string;
  readonly ignore: readonly IgnoreRule[];
  readonly resources: readonly Resource[];
  readonly commands: readonly string[];
  readonly nowMs: number;
  /** The start of the current step, on the recorder's clock. */
  readonly stepStartMs: number;
}

/** In a list of changed fields, this means that the object itself was created or deleted. */
export const wholeObject = '*';
const zoneLabel = 'topology.kubernetes.io/zone';

/** Whether the current step has changed the object, and has neither created nor deleted it. */
export const isUpdatedByStep = ({ isNew, stepChanges }: ObjectHistory): boolean =>
  !isNew && stepChanges.length > 0 && !stepChanges.includes(wholeObject);

export const isDeletedByStep = ({ isNew, stepChanges }: ObjectHistory): boolean =>
  !isNew && stepChanges.includes(wholeObject);

/** Returns what an ignore rule is matched against. */
const subjectOf = ({ group, kind, latest }: ObjectRecord) => ({
  group,
  kind,
  name: latest.metadata.name,
});

/** A run takes many snapshots, and each would compare all versions of each object again. */
const pathsByWrite = new WeakMap<ObjectWrite, string[]>();

/** Returns the fields that a write has changed. */
function pathsOf({ writes }: ObjectRecord, write: ObjectWrite): string[] {
  let paths = pathsByWrite.get(write);
  if (paths !== undefined) return paths;
  const before = writes[writes.lastIndexOf(write) - 1]?.object ?? write.object;
  const isNewer =
    Number(write.object.metadata.resourceVersion) > Number(before.metadata.resourceVersion);
  paths = isNewer ? changedPaths(flatten([before]), flatten([write.object])) : [];
  pathsByWrite.set(write, paths);
  return paths;
}

/** Whether a write changed something that is compared. */
export function isChange(
  record: ObjectRecord,
  write: ObjectWrite,
  ignore: readonly IgnoreRule[],
): boolean {
  const subject = subjectOf(record);
  if (write.effect === 'unchanged' || write.request.subresource === 'scale') return false;
  if (isLock(record) || isIgnored(ignore, subject)) return false;
  if (ignore.length === 0 || write.effect !== 'changed') return true;
  const paths = pathsOf(record, write);
  // A write is left out only if the user ignores each field that it is known to have changed.
  return paths.length === 0 || paths.some((path) => !isIgnored(ignore, subject, path));
}

/**
 * Returns `Service` for the built-in kind, and `Service.serving.knative.dev` for a custom namesake.
 */
function kindNameOf(wanted: GroupKind, resources: readonly Resource[]): string {
  const { group, kind } = wanted;
  const withSameKind = resources.filter((resource) => resource.kind === kind);
  const isBuiltIn = withSameKind.some((it) => it.group === group && it.isCustom !== true);
  const isAmbiguous = withSameKind.some((it) => it.group !== group);
  return isAmbiguous && !isBuiltIn ? `${kind}.${group}` : kind;
}

/** The caller must first call `recorder.refresh()`, so that the records hold the latest objects. */
export function takeSnapshot(recorder: ClusterRecorder, options: JournalOptions): Snapshot {
  const { controllerUser, ignore } = options;
  const records = recorder.records.filter((it) => !isLock(it) && !isIgnored(ignore, subjectOf(it)));
  const statusWrites = recorder.requests.filter(
    ({ user, verb, subresource }) =>
      user === controllerUser && subresource === 'status' && verb !== 'get',
  );
  // The status of a built-in kind is compared only if the controller under test writes it.
  const kindsWithOwnStatus = [
    ...options.resources.filter(({ isCustom }) => isCustom),
    ...new Set(statusWrites.map(({ resource }) => resource)),
  ];
  const histories = records.map((record) => ({
    ...historyOf(record, recorder, options),
    hasOwnStatus: kindsWithOwnStatus.some((kind) => isKind(kind, record)),
  }));
  const compared = histories.filter(({ exists, isTouched }) => exists && isTouched);
  return {
    timeMs: options.nowMs,
    histories,
    assigned: new Map(findAssigned(recorder)),
    versions: findRecordedVersions(
      compared.map(({ latest }) => latest),
      recorder.records,
    ),
    commands: options.commands,
  };
}

function historyOf(
  record: ObjectRecord,
  recorder: ClusterRecorder,
  options: JournalOptions,
): Omit<ObjectHistory, 'hasOwnStatus'> {
  const { controllerUser, ignore, resources, stepStartMs } = options;
  const { group, kind, latest, writes, isGone } = record;
  const byController = writes.filter(({ request }) => request.user === controllerUser);
  const bySteps = writes.filter(({ request }) => request.user === stepUser);
  const changes = new Map<string, number>();
  for (const path of byController.flatMap((write) => pathsOf(record, write)))
    if (!isIgnored(ignore, subjectOf(record), path))
      changes.set(path, (changes.get(path) ?? 0) + 1);
  const creation = writes.find(({ effect }) => effect === 'created');
  // An object without a recorded creation is older than the run.
  const createdAtMs = creation?.request.endedAtMs ?? -Infinity;
  const precedesCreation = ({ effect, request }: ObjectWrite): boolean =>
    effect === 'deleted' && request.startedAtMs <= createdAtMs;
  return {
    group,
    kind,
    kindName: kindNameOf(record, resources),
    latest,
    exists: !isGone,
    isNew: createdAtMs >= stepStartMs,
    isTouched: byController.length + bySteps.length > 0,
    isCreatedByController: creation?.request.user === controllerUser,
    hadDeletedOwner: (creation?.object.metadata.ownerReferences ?? []).some(({ uid }) =>
      recorder.get(uid)?.writes.some(precedesCreation),
    ),
    changes,
    stepChanges: bySteps
      .filter(({ request, effect }) => request.startedAtMs >= stepStartMs && effect !== 'unchanged')
      .flatMap((write) => (write.effect === 'changed' ? pathsOf(record, write) : wholeObject)),
  };
}

/** Returns what the simulation has assigned by chance. The recorder must have listed the Nodes. */
function findAssigned(recorder: ClusterRecorder): [value: string, placeholder: string][] {
  const objectsOf = (kind: string, group = '') =>
    recorder.list({ group, kind }).map(({ latest }) => latest);
  const pods = objectsOf('Pod');
  // Which Nodes get a Pod is chance, so all are masked once any is in use.
  const isScheduled = pods.some((pod) => getString(pod, 'spec', 'nodeName') !== '');
  const nodes = isScheduled ? objectsOf('Node') : [];
  const services = objectsOf('Service');
  const addresses = [
    ...pods.map((pod) => getString(pod, 'status', 'podIP')),
    ...services.map((service) => getString(service, 'spec', 'clusterIP')),
    ...[...services, ...objectsOf('Ingress', 'networking.k8s.io')]
      .flatMap((object) => getObjects(object, 'status', 'loadBalancer', 'ingress'))
      .map((ingress) => getString(ingress, 'ip')),
    ...nodes
      .flatMap((node) => getObjects(node, 'status', 'addresses'))
      .map((entry) => getString(entry, 'address')),
  ].filter((address) => /^[\d.]+$/.test(address));
  const nodeNames = nodes.map(({ metadata }) => metadata.name);
  const zones = nodes.flatMap(({ metadata }) => metadata.labels?.[zoneLabel] ?? []);
  const withPlaceholder = (values: readonly string[], placeholder: string) =>
    values.map((value): [string, string] => [value, placeholder]);
  return [
    // A Pod's DNS name has its address with dashes.
    ...withPlaceholder(
      [...addresses, ...addresses.map((it) => it.replaceAll('.', '-'))],
      masks.address,
    ),
    ...withPlaceholder(nodeNames, masks.node),
    ...withPlaceholder(zones, masks.zone),
  ];
}
