// Takes a snapshot of the cluster during a test of a controller, from the recorded writes. It holds
// each object with a summary of its history, such as "the controller created this Secret during the
// current step of the scenario, and has changed `data.password` twice". Snapshots of runs with and
// without a fault are later normalized and compared. Objects that the user ignores and the locks of
// leader election are left out.
import { type KubeObject } from '../../apiserver/apimachinery/kube-object.js';
import type { Resource } from '../../apiserver/kinds/resource.js';
import {
  isKind,
  type GroupKind,
  type ObjectRecord,
  type ObjectWrite,
  type ClusterRecorder,
} from '../recorder.js';
import { findAssignedValues } from './assigned-values.js';
import { changedPaths, flatten } from './flatten.js';
import { isLock } from './leader-lock.js';
import { findRecordedVersions, type VersionTarget } from './recorded-versions.js';
import { isIgnored, stepUser, type IgnoreRule } from './scenario.js';

/** The history of one object. An object that is deleted and created again has two, one per UID. */
export interface ObjectHistory extends GroupKind {
  /** The kind, with its group if it is a custom resource and another group has the same kind. */
  readonly kindName: string;
  readonly latest: KubeObject;
  readonly exists: boolean;
  /** Whether the object was created during the current step. */
  readonly isNew: boolean;
  /** Whether the controller or a step has written it. Only such objects are compared. */
  readonly isTouched: boolean;
  readonly isCreatedByController: boolean;
  /** Whether the object was created after the deletion of its owner. */
  readonly hadDeletedOwner: boolean;
  /** Whether its status is compared. It is not if only built-in controllers write it. */
  readonly hasOwnStatus: boolean;
  /** How often the controller has changed each field. */
  readonly changes: ReadonlyMap<string, number>;
  /** The fields that the current step has changed. A creation or a deletion is `wholeObject`. */
  readonly stepChanges: readonly string[];
}

/** A snapshot is plain data, so that it can be cached on disk. */
export interface Snapshot {
  readonly timeMs: number;
  readonly histories: readonly ObjectHistory[];
  /**
   * The IP addresses, Nodes and zones that the simulated cluster has assigned, each with the
   * placeholder that replaces it in a comparison, such as `<address>`.
   */
  readonly assigned: ReadonlyMap<string, string>;
  /** The resourceVersions that occur in the compared objects, each with the object that had it. */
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

/** Without this cache, each of a run's many snapshots would compare all versions again. */
const changedFieldsCache = new WeakMap<ObjectWrite, string[]>();

/** Returns paths such as `spec.replicas`. The first recorded write of an object has none. */
function fieldsChangedBy({ writes }: ObjectRecord, write: ObjectWrite): string[] {
  const cached = changedFieldsCache.get(write);
  if (cached !== undefined) return cached;
  const before = writes[writes.lastIndexOf(write) - 1]?.object ?? write.object;
  // A write without effect keeps the resourceVersion.
  const isNewer =
    Number(write.object.metadata.resourceVersion) > Number(before.metadata.resourceVersion);
  const paths = isNewer ? changedPaths(flatten([before]), flatten([write.object])) : [];
  changedFieldsCache.set(write, paths);
  return paths;
}

/** Whether a write changed something that is compared. */
export function isChange(
  record: ObjectRecord,
  write: ObjectWrite,
  ignore: readonly IgnoreRule[],
): boolean {
  const subject = subjectOf(record);
  if (write.effect === 'unchanged') return false;
  // The response to a scale does not show the object, so it is not known to have changed anything.
  if (write.request.subresource === 'scale') return false;
  if (isLock(record) || isIgnored(ignore, subject)) return false;
  const isUpdate = write.effect === 'changed';
  if (!isUpdate || ignore.length === 0) return true;
  const paths = fieldsChangedBy(record, write);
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
    assigned: findAssignedValues(recorder),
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
  const byCurrentStep = bySteps.filter(({ request }) => request.startedAtMs >= stepStartMs);
  // An object without a recorded creation is older than the run.
  const creation = writes.find(({ effect }) => effect === 'created');
  return {
    group,
    kind,
    kindName: kindNameOf(record, resources),
    latest,
    exists: !isGone,
    isNew: creation !== undefined && creation.request.endedAtMs >= stepStartMs,
    isTouched: byController.length + bySteps.length > 0,
    isCreatedByController: creation?.request.user === controllerUser,
    hadDeletedOwner: creation !== undefined && followsOwnerDeletion(creation, recorder),
    changes: countChanges(record, byController, ignore),
    stepChanges: byCurrentStep
      .filter(({ effect }) => effect !== 'unchanged')
      .flatMap((write) =>
        write.effect === 'changed' ? fieldsChangedBy(record, write) : wholeObject,
      ),
  };
}

/** Counts for each field, unless the user ignores it, how many of the writes have changed it. */
function countChanges(
  record: ObjectRecord,
  writes: readonly ObjectWrite[],
  ignore: readonly IgnoreRule[],
): Map<string, number> {
  const counts = new Map<string, number>();
  for (const path of writes.flatMap((write) => fieldsChangedBy(record, write))) {
    if (isIgnored(ignore, subjectOf(record), path)) continue;
    counts.set(path, (counts.get(path) ?? 0) + 1);
  }
  return counts;
}

/** Whether the deletion of one of an object's owners had begun when its creation ended. */
function followsOwnerDeletion(creation: ObjectWrite, recorder: ClusterRecorder): boolean {
  const owners = creation.object.metadata.ownerReferences ?? [];
  const isEarlierDeletion = ({ effect, request }: ObjectWrite): boolean =>
    effect === 'deleted' && request.startedAtMs <= creation.request.endedAtMs;
  return owners.some(({ uid }) => recorder.get(uid)?.writes.some(isEarlierDeletion));
}
