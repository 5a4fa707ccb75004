// Skips simulated time while Flux or Argo CD would wait: for workloads to become healthy, or for
// objects to be deleted.
import { isTerminating } from '../../../../../apiserver/kinds/objects.ts';
import type { ObjectName } from '../../../../report.ts';
import type { Target } from '../../../rules/rule.ts';
import { describeReadiness, readinessTypes, Workloads } from '../../../snapshot/readiness.ts';
import { nameOf } from '../../../snapshot/snapshot.ts';
import type { Trial } from '../../../trial/trial.ts';

/** Resolves to what is still pending when time no longer changes its `state`. */
async function skipTimeWhilePending<T extends { readonly state: string }>(
  trial: Trial,
  listPending: () => Promise<T[]>,
): Promise<T[]> {
  const stateOf = (items: readonly T[]): string => items.map((it) => it.state).join();
  const seenStates = new Set<string>();
  let skippedSinceProgressMs = 0;
  await trial.idle();
  for (;;) {
    const pending = await listPending();
    if (pending.length === 0) return pending;
    const state = stateOf(pending);
    if (!seenStates.has(state)) skippedSinceProgressMs = 0;
    seenStates.add(state);
    const skippedMs = await trial.skipAhead({ alreadySkippedMs: skippedSinceProgressMs });
    if (skippedMs === 0) {
      // A controller may still be acting on the last write, although no timer is due.
      await trial.settle();
      if (stateOf(await listPending()) === state) return pending;
    }
    skippedSinceProgressMs += skippedMs;
  }
}

export interface UnreadyWorkload {
  readonly object: ObjectName;
  /** Its status with the reasons. */
  readonly description: string;
}

/** Resolves to the targets that are workloads, and do not become ready. */
export async function waitForHealth(
  trial: Trial,
  targets: readonly Target[],
): Promise<UnreadyWorkload[]> {
  const candidates = targets.filter(({ kind }) => readinessTypes.includes(kind));
  if (candidates.length === 0) return [];
  return skipTimeWhilePending(trial, async () => {
    const snapshot = await trial.observe('workloads');
    const workloads = new Workloads(snapshot);
    return candidates.flatMap(({ kind, namespace, name }) => {
      const entry = snapshot.latest(kind, namespace, name);
      if (entry === undefined || entry.isGone) return [];
      const readiness = workloads.readinessOf(entry.object.metadata.uid);
      if (readiness?.ready !== false) return [];
      const description = describeReadiness(readiness);
      return { object: nameOf(entry), description, state: `${name} ${readiness.status}` };
    });
  });
}

/** A deletion that waits for the finalizer of an operator does not end here. */
export async function waitForDeletions(trial: Trial): Promise<void> {
  await skipTimeWhilePending(trial, async () => {
    const { entries } = await trial.observe();
    return entries
      .filter(({ isGone, object }) => !isGone && isTerminating(object))
      .map(({ object }) => ({ state: object.metadata.uid }));
  });
}
