// Lists, for the report of `frontdesk try`, which workloads an upgrade has restarted, which objects it
// has deleted, and what an uninstallation has left behind. It also has the rule `object-deleted`.
// `before` and `after` are snapshots of the cluster around the upgrade.
import { isSet } from '../../../apiserver/apimachinery/field-accessors.js';
import type { ObjectName } from '../../report.js';
import { isLive, isReleaseRecord, nameOf, type Entry, type History } from '../history.js';
import { runningPods } from '../pods.js';
import type { TryProblem } from '../problem.js';
import { hasSucceeded } from '../readiness.js';
import type { TryChanges } from '../types.js';

/** Helm's hooks are left out, because they come and go by design. */
const listDeleted = (before: History, after: History): Entry[] =>
  before.installed.filter(({ type, isHook, object: { metadata } }) => {
    const current = after.latest(type, metadata.namespace, metadata.name);
    return !isHook && current?.deletedAtMs !== undefined;
  });

export function describeChanges(before: History, after: History): TryChanges {
  const replacedPods = runningPods(before).filter((pod) => !isLive(after.get(pod.metadata.uid)));
  const restarted = new Set(replacedPods.map((pod) => after.ownerOf(pod)).filter(isLive));
  return { restarted: [...restarted].map(nameOf), deleted: listDeleted(before, after).map(nameOf) };
}

/** The rule `data-lost` reports the deletion of these types. */
const typesWithData = ['PersistentVolumeClaim', 'CustomResourceDefinition'];

/**
 * Finds the objects that an upgrade to the same templates and values deletes without a successor.
 * Helm deletes whatever a template no longer renders, as behind `.Release.IsInstall` or `lookup`.
 */
export function* checkDeletedObjects(before: History, after: History): Iterable<TryProblem> {
  const created = after.installed.filter(
    ({ object, isHook }) =>
      !isHook && !isReleaseRecord(object) && before.get(object.metadata.uid) === undefined,
  );
  for (const entry of listDeleted(before, after)) {
    // A Job that has done its work is not needed any more.
    if (typesWithData.includes(entry.type) || hasSucceeded(entry)) continue;
    // An object whose name has a version, a revision or a hash is replaced by one with a new name.
    const successor = created.findIndex(({ type }) => type === entry.type);
    if (successor >= 0) {
      created.splice(successor, 1);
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

/** Lists what the project has left after its uninstallation, apart from what will be removed soon. */
export function listLeftovers(history: History, projectStartMs: number): ObjectName[] {
  const isTemporary = ({ type, object }: Entry): boolean =>
    (object.metadata.ownerReferences ?? []).length > 0 ||
    (type === 'Job' && isSet(object, 'spec', 'ttlSecondsAfterFinished'));
  return (
    history.entries
      // The StatefulSet controller creates claims that outlive their StatefulSet.
      .filter(({ isUserCreated, type }) => isUserCreated || type === 'PersistentVolumeClaim')
      .filter((entry) => !entry.isGone && entry.createdAtMs > projectStartMs && !isTemporary(entry))
      .map(nameOf)
  );
}
