// Compares the snapshots before and after an upgrade.
import { getObject, semanticDeepEqual } from '../../../apiserver/apimachinery/field-accessors.ts';
import type { TryChanges } from '../types.ts';
import { rolloutKinds, runningPods } from './pods.ts';
import { isLive, isReleaseRecord, nameOf, type Entry, type Snapshot } from './snapshot.ts';

/** Helm's hooks are left out, because they come and go by design. */
export const listDeleted = (before: Snapshot, after: Snapshot): Entry[] =>
  before.installed.filter(({ type, isHook, object: { metadata } }) => {
    // A claim that is created again has still lost its data.
    const current =
      type === 'PersistentVolumeClaim'
        ? after.get(metadata.uid)
        : after.latest(type, metadata.namespace, metadata.name);
    return !isHook && current?.deletedAtMs !== undefined;
  });

export const listDeletedNamespaces = (before: Snapshot, after: Snapshot): Entry[] =>
  before
    .list('Namespace')
    .filter((entry) => isLive(entry) && !isLive(after.get(entry.object.metadata.uid)));

/** Returns the user's objects that Kubernetes has deleted together with their Namespace. */
function listDeletedWithNamespace(before: Snapshot, after: Snapshot): Entry[] {
  const namespaces = listDeletedNamespaces(before, after).map(({ object }) => object.metadata.name);
  return before.installed.filter(
    ({ isHook, object }) => !isHook && namespaces.includes(object.metadata.namespace ?? ''),
  );
}

export function describeChanges(before: Snapshot, after: Snapshot): TryChanges {
  const replacedPods = runningPods(before).filter((pod) => !isLive(after.get(pod.metadata.uid)));
  const restarted = new Set(replacedPods.map((pod) => after.ownerOf(pod)).filter(isLive));
  const deleted = new Set([
    ...listDeleted(before, after),
    ...listDeletedWithNamespace(before, after),
  ]);
  const ownDeleted = [...deleted].filter(({ object }) => !isReleaseRecord(object));
  return { restarted: [...restarted].map(nameOf), deleted: ownDeleted.map(nameOf) };
}

const templateOf = ({ object }: Entry) => getObject(object, 'spec', 'template');

/** Returns the workloads whose Pod template has changed. */
export const findRolledOut = (before: Snapshot, after: Snapshot): Entry[] =>
  after.installed
    .filter(({ object }) => rolloutKinds.includes(object.kind))
    .filter((workload) => {
      const old = before.get(workload.object.metadata.uid);
      return old !== undefined && !semanticDeepEqual(templateOf(old), templateOf(workload));
    });
