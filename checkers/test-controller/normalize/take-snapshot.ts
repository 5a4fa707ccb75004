// Takes a snapshot from the recorded writes. Objects that the user ignores and the locks of leader
// election are left out.
import type { Resource } from '../../../apiserver/kinds/resource.ts';
import { isKind, type GroupKind } from '../../group-kind.ts';
import type { ClusterRecorder, ObjectRecord, ObjectWrite } from '../../live/recorder.ts';
import { wholeObject, type FieldPath } from '../model/field-path.ts';
import type { ObjectKey } from '../model/object-key.ts';
import { isIgnored, stepUser, type IgnoreRule } from '../model/scenario.ts';
import type { ObjectHistory, Snapshot } from '../model/snapshot.ts';
import { findAssignedValues } from './assigned-values.ts';
import { changedPaths, flatten } from './flatten.ts';
import { mayIgnorePartOfSchema } from './large-schema.ts';
import { isLock } from './leader-lock.ts';
import { findRecordedVersions } from './recorded-versions.ts';
import { getOrCompute } from '../../../runtime/collections/collections.ts';

export interface SnapshotOptions {
  readonly controllerUser: string;
  readonly ignore: readonly IgnoreRule[];
  readonly resources: readonly Resource[];
  readonly commands: readonly ObjectKey[];
  readonly nowMs: number;
  /** The start of the current step, on the recorder's clock. */
  readonly stepStartMs: number;
}

/** Returns what an ignore rule is matched against. */
const subjectOf = ({ group, kind, latest }: ObjectRecord) => ({
  group,
  kind,
  name: latest.metadata.name,
});

/** Without this cache, each of a run's many snapshots would compare all versions again. */
const changedFieldsCache = new WeakMap<ObjectWrite, FieldPath[]>();

/** Returns paths such as `spec.replicas`. The first recorded write of an object has none. */
function fieldsChangedBy(
  record: ObjectRecord,
  write: ObjectWrite,
  ignore: readonly IgnoreRule[],
): FieldPath[] {
  return getOrCompute(changedFieldsCache, write, () => {
    const { writes } = record;
    const before = writes[writes.lastIndexOf(write) - 1]?.object ?? write.object;
    // A write without effect keeps the resourceVersion.
    const isNewer =
      Number(write.object.metadata.resourceVersion) > Number(before.metadata.resourceVersion);
    const options = { expandsSchemas: mayIgnorePartOfSchema(ignore, subjectOf(record)) };
    return isNewer
      ? changedPaths(flatten([before], options), flatten([write.object], options))
      : [];
  });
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
  const paths = fieldsChangedBy(record, write, ignore);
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
export function takeSnapshot(recorder: ClusterRecorder, options: SnapshotOptions): Snapshot {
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
  options: SnapshotOptions,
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
        write.effect === 'changed' ? fieldsChangedBy(record, write, ignore) : wholeObject,
      ),
  };
}

/** Counts for each field, unless the user ignores it, how many of the writes have changed it. */
function countChanges(
  record: ObjectRecord,
  writes: readonly ObjectWrite[],
  ignore: readonly IgnoreRule[],
): Map<FieldPath, number> {
  const counts = new Map<FieldPath, number>();
  for (const path of writes.flatMap((write) => fieldsChangedBy(record, write, ignore))) {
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
