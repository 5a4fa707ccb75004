// Finds the finalizers that the controller never removes, so that their objects cannot be deleted.
//
// A step of a clean run ends after a short quiet period, which a slow cleanup may outlast. An object
// that is still terminating then is only a suspect. One more run waits for the whole timeout, and
// the finalizer is a finding if it remains.
import { getInt, getStrings } from '../../../apiserver/apimachinery/field-accessors.ts';
import { quoteArgument } from '../../../runtime/shell/terminal-shell.ts';
import type { Expectation } from '../compare/expectation.ts';
import type { ObjectKey } from '../model/object-key.ts';
import type { ObjectHistory, Snapshot } from '../model/snapshot.ts';
import type { Run } from '../run/run.ts';
import { manifestsOf, type Inputs } from '../run/settings.ts';
import { Stopwatch } from '../run/stopwatch.ts';
import { connectionFailure } from './reported-errors.ts';
import { listLive } from './sign.ts';
import { isUnserved } from './signs.ts';

export interface StuckObject {
  readonly key: ObjectKey;
  /** The message of the warning `still-terminating`, which --accept matches. */
  readonly message: string;
}

/** Kubernetes' own controllers remove these, such as `kubernetes.io/pvc-protection`. */
const builtInFinalizer = /^(?:foregroundDeletion$|orphan$|(?:[\w.-]+\.)?kubernetes\.io\/)/;

/**
 * Whether the controller must remove a finalizer. One that a manifest brings along may belong to
 * another controller of the user's cluster, unless it has the domain of the object's API group.
 */
function isOwnFinalizer(finalizer: string, { group }: ObjectHistory, inputs: Inputs): boolean {
  if (builtInFinalizer.test(finalizer)) return false;
  const isInManifests = manifestsOf(inputs).some(({ object }) =>
    getStrings(object, 'metadata', 'finalizers').includes(finalizer),
  );
  const domain = group.split('.').slice(-2).join('.');
  return !isInManifests || (group.includes('.') && finalizer.includes(domain));
}

export const describeTerminating = ({ latest }: ObjectHistory): string =>
  `still terminating, with finalizers [${(latest.metadata.finalizers ?? []).join(', ')}]`;

/** Returns the deleted objects that still have a finalizer of the controller. */
export function listStuckObjects(
  snapshot: Snapshot,
  expectation: Expectation,
  inputs: Inputs,
): StuckObject[] {
  return snapshot.histories.flatMap((history) => {
    const { deletionTimestamp, finalizers = [] } = history.latest.metadata;
    const isTerminating = history.exists && history.isTouched && deletionTimestamp !== undefined;
    if (!isTerminating || !finalizers.some((it) => isOwnFinalizer(it, history, inputs))) return [];
    const key = expectation.keyOf(history, snapshot);
    return { key, message: `${key} is ${describeTerminating(history)}` };
  });
}

/**
 * Keeps watching after the last step, until no object is stuck or the timeout has passed.
 * @returns The objects for which the controller is to blame.
 */
export async function waitForFinalizers(
  run: Run,
  listStuck: (snapshot: Snapshot) => StuckObject[],
): Promise<StuckObject[]> {
  const { timeoutMs } = run.settings;
  const stopwatch = new Stopwatch(run);
  // The cleanup may wait for a Pod's grace period, or for a Job.
  run.timers.release();
  let changeCount = run.changeCount;
  let snapshot = await run.snapshot();
  while (listStuck(snapshot).length > 0 && stopwatch.idleMs < timeoutMs) {
    await run.tick();
    stopwatch.throwIfBusyTooLong(timeoutMs);
    if (run.changeCount === changeCount) continue;
    changeCount = run.changeCount;
    snapshot = await run.snapshot();
  }
  snapshot = await run.snapshot();
  return mayWaitForOthers(run, snapshot) ? [] : listStuck(snapshot);
}

/** Whether the cleanup may need a server that the test lacks, or a Job that is still running. */
const mayWaitForOthers = (run: Run, snapshot: Snapshot): boolean =>
  run.hasFailedConnections ||
  run.stepLog.some((line) => connectionFailure.test(line)) ||
  run.requests(run.stepStartId).some(isUnserved) ||
  listLive(snapshot, 'Job', 'batch').some(
    ({ isNew, latest }) => isNew && getInt(latest, 'status', 'active') > 0,
  );

export const adviseOnStuckObject = ({ key }: StuckObject): string =>
  `Remove the finalizer when the cleanup is done. If the cleanup takes longer, raise --timeout. If the object must stay, pass --accept ${quoteArgument(`still-terminating=${key} is`)}`;
