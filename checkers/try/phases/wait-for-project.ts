// Waits for the workloads of a project. If one hangs on something that the user's cluster is assumed
// to have, the trial gets that too, so that an assumption never stands in for a workload's readiness.
import { provideDevices } from '../prerequisites/provide-devices.ts';
import { provideSpareNodes } from '../prerequisites/provide-nodes.ts';
import { provideAssumedObjects } from '../prerequisites/stubs.ts';
import { isBlockedByOldPods } from '../rules/later-phases/rollout-stuck.ts';
import type { Rollout } from '../rules/moments.ts';
import { findUnready, type ClusterState } from '../snapshot/readiness.ts';
import type { Entry, Snapshot } from '../snapshot/snapshot.ts';
import type { Trial } from '../trial/trial.ts';

export async function waitForProject(trial: Trial): Promise<ClusterState> {
  const state = await trial.waitForWorkloads();
  return (await provideAssumedObjects(trial, state)) ? trial.waitForWorkloads() : state;
}

/** Gives a spare Node to each rollout that has stalled in `state` for lack of one, and waits again. */
export async function finishRollouts(
  trial: Trial,
  rolledOut: readonly Entry[],
  before: Snapshot,
  state: ClusterState,
): Promise<Pick<Rollout, 'after' | 'givenSpareNode'>> {
  const blocked = findUnready(rolledOut, state).filter((it) =>
    isBlockedByOldPods(it, before, state.snapshot),
  );
  const givenSpareNode = await provideSpareNodes(trial, blocked, state.snapshot);
  if (givenSpareNode.length === 0) return { after: state, givenSpareNode };
  await provideDevices(
    trial,
    givenSpareNode.map(({ object }) => object),
  );
  return { after: await trial.waitForWorkloads(), givenSpareNode };
}
