// Lists what the rules cannot decide about an installation, for the "Not checked" section of the
// report.
import { allRules } from '../rules/all-rules.ts';
import { hasFailed, Workloads } from '../snapshot/readiness.ts';
import { listObjects, type Entry, type Snapshot } from '../snapshot/snapshot.ts';
import { Subject } from '../snapshot/subject.ts';

/**
 * Finds the workloads that were deleted before they were ready. Those that had failed are left out,
 * because the rule `deleted-workload-failed` reports them.
 */
function findDeletedBeforeReady(snapshot: Snapshot): Entry[] {
  const workloads = new Workloads(snapshot);
  const remaining = new Set(snapshot.installed);
  return snapshot.entries.filter((entry) => {
    if (!entry.isUserCreated || entry.isHook || remaining.has(entry)) return false;
    const readiness = workloads.readinessOf(entry.object.metadata.uid);
    return readiness?.ready === false && !hasFailed(entry);
  });
}

export function describeBlindSpots(snapshot: Snapshot): string[] {
  const subjects = snapshot.installed.map((entry) => new Subject(snapshot, entry));
  const blindSpots = allRules.flatMap((rule) => rule.blindSpots ?? []);
  const lines = blindSpots.flatMap(({ phrase, appliesTo }) => {
    const entries = subjects.filter(appliesTo).map(({ entry }) => entry);
    return entries.length === 0 ? [] : `${phrase} ${listObjects(entries)}`;
  });
  const deleted = findDeletedBeforeReady(snapshot);
  if (deleted.length > 0)
    lines.push(`the readiness of what was deleted before it was ready: ${listObjects(deleted)}`);
  return lines;
}
