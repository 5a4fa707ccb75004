// Lists what an upgrade has done, for the report of `frontdesk try`: the workloads whose Pods it
// replaced, and the objects that it deleted. `before` and `after` are snapshots of the cluster
// around the upgrade. Helm's hooks are left out of the deletions, because they come and go by
// design.
import { isLive, nameOf, type History } from '../history.js';
import { runningPods } from '../pods.js';
import type { TryChanges } from '../types.js';

export function describeChanges(before: History, after: History): TryChanges {
  const replacedPods = runningPods(before).filter((pod) => !isLive(after.get(pod.metadata.uid)));
  const restarted = new Set(replacedPods.map((pod) => after.ownerOf(pod)).filter(isLive));
  const deleted = before.installed.filter(({ type, isHook, object: { metadata } }) => {
    const current = after.latest(type, metadata.namespace, metadata.name);
    return !isHook && current?.deletedAtMs !== undefined;
  });
  return { restarted: [...restarted].map(nameOf), deleted: deleted.map(nameOf) };
}
