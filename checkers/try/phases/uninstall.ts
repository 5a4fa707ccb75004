// The phase `uninstall` removes the project, and lists what stays behind.
import { isSet } from '../../../apiserver/apimachinery/field-accessors.ts';
import { isTerminating } from '../../../apiserver/kinds/objects.ts';
import type { ObjectName } from '../../report.ts';
import { isAccepted } from '../prerequisites/is-accepted.ts';
import { applyRules, checkNewHooks } from '../rules/apply-rules.ts';
import { findWaitingFinalizers } from '../rules/later-phases/deletion-hangs.ts';
import { nameOf, type Entry, type Snapshot } from '../snapshot/snapshot.ts';
import type { Trial } from '../trial/trial.ts';
import { objectRunContext } from './check-installed.ts';
import { stoppedAtFailure, type PhaseContext, type PhaseResult } from './phase.ts';
import { runStep } from './run-step.ts';

export async function uninstall({
  trial,
  plan: { project },
  before,
}: PhaseContext): Promise<PhaseResult> {
  const sinceMs = trial.clock.monotonic();
  const description =
    project.releaseName === undefined ? 'the deletions' : 'the hooks and the deletions';
  if (
    project.uninstall === undefined ||
    (await runStep(trial, project.uninstall, { phase: 'uninstall' })).hasFailed
  )
    return stoppedAtFailure(description);
  let snapshot = await trial.observe();
  if (snapshot.installed.some(({ object }) => isTerminating(object))) {
    await trial.settle();
    snapshot = await trial.observe();
  }
  const run = await objectRunContext(trial, snapshot, sinceMs);
  const problems = [...checkNewHooks(snapshot, run), ...applyRules('uninstall', snapshot, run)];
  if (await removeAssumedFinalizers(trial, snapshot)) {
    await trial.settle();
    snapshot = await trial.observe();
  }
  return {
    next: before,
    problems,
    leftovers: listLeftovers(snapshot, trial.projectStartMs),
    checked: [description],
  };
}

/** Acts as the controllers that the user's cluster is assumed to run. Resolves to whether any did. */
async function removeAssumedFinalizers(trial: Trial, snapshot: Snapshot): Promise<boolean> {
  let hasRemoved = false;
  for (const entry of snapshot.installed.filter(({ object }) => isTerminating(object))) {
    const waiting = findWaitingFinalizers(entry, snapshot, trial.projectStartMs);
    if (waiting?.keepsController !== true) continue;
    const { metadata } = entry.object;
    const finalizers = metadata.finalizers?.filter((name) => !waiting.finalizers.includes(name));
    const patch = trial.client.patch(entry.object, { metadata: { finalizers } });
    if (await isAccepted(patch)) hasRemoved = true;
  }
  return hasRemoved;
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
function listLeftovers(snapshot: Snapshot, projectStartMs: number): ObjectName[] {
  // A PVC counts even if the user has not created it, because those of a StatefulSet outlive it.
  const belongsToProject = ({ isUserCreated, type, createdAtMs }: Entry): boolean =>
    createdAtMs > projectStartMs && (isUserCreated || type === 'PersistentVolumeClaim');
  return snapshot.entries
    .filter((entry) => belongsToProject(entry) && !entry.isGone && !isCleanedUpLater(entry))
    .map(nameOf);
}
