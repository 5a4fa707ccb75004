// Lists, for the report of `frontdesk try`, which workloads an upgrade has restarted, which objects it
// has deleted, and what an uninstallation has left behind. It also has the rule `object-deleted`.
// `before` and `after` are snapshots of the cluster around the upgrade.
import { isSet } from '../../../../apiserver/apimachinery/field-accessors.js';
import type { ObjectName } from '../../../report.js';
import { runningPods } from '../../snapshot/pods.js';
import { hasSucceeded } from '../../snapshot/readiness.js';
import {
  isLive,
  isReleaseRecord,
  nameOf,
  type Entry,
  type Snapshot,
} from '../../snapshot/snapshot.js';
import type { TryChanges } from '../../types.js';
import type { RuleProblem } from '../rule.js';

/** Helm's hooks are left out, because they come and go by design. */
const listDeleted = (before: Snapshot, after: Snapshot): Entry[] =>
  before.installed.filter(({ type, isHook, object: { metadata } }) => {
    const current = after.latest(type, metadata.namespace, metadata.name);
    return !isHook && current?.deletedAtMs !== undefined;
  });

export function describeChanges(before: Snapshot, after: Snapshot): TryChanges {
  const replacedPods = runningPods(before).filter((pod) => !isLive(after.get(pod.metadata.uid)));
  const restarted = new Set(replacedPods.map((pod) => after.ownerOf(pod)).filter(isLive));
  return { restarted: [...restarted].map(nameOf), deleted: listDeleted(before, after).map(nameOf) };
}

/** The rule `data-lost` reports the deletion of these types. */
const typesWithData = ['PersistentVolumeClaim', 'CustomResourceDefinition'];

/**
 * Finds the objects that an upgrade deletes although the templates and values are the same. For
 * example, Helm deletes a Secret that the chart renders only `if .Release.IsInstall`.
 */
export function* checkDeletedObjects(before: Snapshot, after: Snapshot): Iterable<RuleProblem> {
  // Each upgrade creates a release record, which is Helm's own Secret and replaces no object.
  const possibleSuccessors = after.installed.filter(
    ({ object, isHook }) =>
      !isHook && !isReleaseRecord(object) && before.get(object.metadata.uid) === undefined,
  );
  for (const entry of listDeleted(before, after)) {
    // A Job that has done its work is not needed any more.
    if (typesWithData.includes(entry.type) || hasSucceeded(entry)) continue;
    // A new object of the same type may be this one under a new name, as `config-v2` is for
    // `config-v1`. Each new object accounts for only one deletion.
    const successorIndex = possibleSuccessors.findIndex(({ type }) => type === entry.type);
    if (successorIndex >= 0) {
      possibleSuccessors.splice(successorIndex, 1);
      continue;
    }
    yield {
      rule: 'object-deleted',
      object: nameOf(entry),
      message: 'an upgrade that changes only versions deletes it',
      advice: '; render it in upgrades too, or annotate it with helm.sh/resource-policy: keep',
    };
  }
}

/** Whether a controller will delete the object, together with its owner or after a Job's TTL. */
function isCleanedUpLater({ type, object }: Entry): boolean {
  const hasOwner = (object.metadata.ownerReferences ?? []).length > 0;
  return hasOwner || (type === 'Job' && isSet(object, 'spec', 'ttlSecondsAfterFinished'));
}

/**
 * Lists the project's objects that remain after its uninstallation.
 * @param projectStartMs When its installation began. Older objects belong to the cluster.
 */
export function listLeftovers(snapshot: Snapshot, projectStartMs: number): ObjectName[] {
  // A PVC counts even if the user has not created it, because those of a StatefulSet outlive it.
  const belongsToProject = ({ isUserCreated, type, createdAtMs }: Entry): boolean =>
    createdAtMs > projectStartMs && (isUserCreated || type === 'PersistentVolumeClaim');
  return snapshot.entries
    .filter((entry) => belongsToProject(entry) && !entry.isGone && !isCleanedUpLater(entry))
    .map(nameOf);
}
