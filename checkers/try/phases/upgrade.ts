// The phase `upgrade` leads from the old version to the current one. Without an old version, it
// upgrades the current one to a copy of itself.
import { isSet } from '../../../apiserver/apimachinery/field-accessors.ts';
import type { TrySettings } from '../input/options.ts';
import { listOf } from '../input/values-files.ts';
import { applyRules } from '../rules/apply-rules.ts';
import {
  checkReplacedSecrets,
  describeUncheckedSecrets,
} from '../rules/later-phases/config-changes.ts';
import { isBlockedByOldPods } from '../rules/later-phases/rollout-stuck.ts';
import type { Rollout, RunContext } from '../rules/moments.ts';
import type { RuleProblem } from '../rules/rule.ts';
import { describeChanges, findRolledOut } from '../snapshot/changes.ts';
import { findUnready, hasSucceeded, type ClusterState } from '../snapshot/readiness.ts';
import type { Snapshot } from '../snapshot/snapshot.ts';
import type { Trial } from '../trial/trial.ts';
import { compareWithOldVersion } from '../trial/verdict.ts';
import { checkInstalled, describeObjectChecks } from './check-installed.ts';
import { describeUnprunedObjects, describeUnvalidatedChanges } from './compare-with-base.ts';
import { stoppedAtFailure, type PhaseContext, type PhaseResult, type Results } from './phase.ts';
import { runStep } from './run-step.ts';
import { finishRollouts, waitForProject } from './wait-for-project.ts';

/** An autoscaler scales down after five minutes by default. */
const autoscalerDelayMs = 330_000;

export async function upgrade(context: PhaseContext): Promise<PhaseResult> {
  const { trial, earlier } = context;
  const { installOld, project } = context.plan;
  const { snapshot: before } = await letTimePass(trial, context.before);
  // This previews `helm upgrade --reuse-values`, so it must run while the old version is installed.
  // Its error counts only if the upgrade without that flag succeeds.
  const reuseError = installOld && (await project.findReuseError?.(trial));
  const sinceMs = trial.clock.monotonic();
  const step = installOld ? project.upgrade : (project.upgradeSelf ?? project.upgrade);
  const description = describeUpgrade(context);
  const earlierManifestCount = trial.origins.count;
  trial.hasStartedUpgrade = true;
  const { hasFailed, input } = await runStep(trial, step, { phase: 'upgrade' });
  const { unappliedCrds = [] } = input;
  const declared = trial.origins
    .listManifests(earlierManifestCount)
    .map((it) => trial.nameOfManifest(it));
  const checkCrds = (snapshot: Snapshot): RuleProblem[] =>
    applyRules('chartCrds', { snapshot, unappliedCrds, declared }, trial.runContext(sinceMs));
  if (hasFailed)
    return { ...stoppedAtFailure(description), problems: checkCrds(await trial.observe()) };

  const rollout = await waitForRollout(trial, before);
  const { after, stuck } = rollout;
  const run = trial.runContext(sinceMs);
  const inputs = [earlier.oldVersion?.preparation ?? {}, input];
  const changesOnlyVersions = installOld === undefined && !hasNewValues(trial.settings);
  const upgraded = {
    before,
    after: after.snapshot,
    declared,
    unappliedCrds,
    changesOnlyVersions,
    reuseError,
  };
  const ofObjects = await checkInstalled(trial, after, { inputs, sinceMs, stuck });
  const problems = [
    // With --base, `runPhase` compares the problems of every phase.
    ...(trial.settings.base === undefined ? attributeToOldVersion(ofObjects, earlier) : ofObjects),
    ...applyRules('rollout', rollout, run),
    ...applyRules('upgrade', upgraded, run),
    ...checkCrds(after.snapshot),
  ];
  const repetition = await repeatAndCheck(context, before, after, run);
  return {
    ...repetition,
    installed: after,
    beforeUpgrade: before,
    currentVersion: earlier.currentVersion ?? after.snapshot,
    changes: describeChanges(before, after.snapshot),
    problems: [...problems, ...(repetition.problems ?? [])],
    notChecked: [
      ...(repetition.notChecked ?? []),
      ...(installOld ? describeUnvalidatedChanges(trial, earlierManifestCount) : []),
      ...describeUnprunedObjects(context, declared),
    ],
    checked: [installOld ? `${description}, and then ${describeObjectChecks(after)}` : description],
  };
}

async function waitForRollout(trial: Trial, before: Snapshot): Promise<Rollout> {
  const state = await waitForProject(trial);
  const rolledOut = findRolledOut(before, state.snapshot);
  const { after, givenSpareNode } = await finishRollouts(trial, rolledOut, before, state);
  const stuck = findUnready(rolledOut, after).filter((it) =>
    isBlockedByOldPods(it, before, after.snapshot),
  );
  return { during: 'upgrade', before, after, rolledOut, stuck, givenSpareNode };
}

/**
 * A real upgrade comes long after the installation. To imitate that, this deletes the successful
 * Jobs that have a TTL, and advances the clock so that autoscalers can scale down.
 */
async function letTimePass(trial: Trial, installed: ClusterState): Promise<ClusterState> {
  const { snapshot } = installed;
  const expiring = snapshot
    .list('Job')
    .filter(({ isGone, object }) => !isGone && isSet(object, 'spec', 'ttlSecondsAfterFinished'))
    .filter(hasSucceeded);
  // A failure is ignored, because the TTL controller may have deleted the Job first.
  for (const { object } of expiring)
    await trial.client.delete(object, { propagationPolicy: 'Background' }).catch(() => undefined);
  const hasAutoscaler = snapshot.list('HorizontalPodAutoscaler').length > 0;
  if (hasAutoscaler) await trial.advanceTime(autoscalerDelayMs);
  return hasAutoscaler || expiring.length > 0 ? trial.waitForWorkloads('idle') : installed;
}

function describeUpgrade({ trial, plan: { installOld, project } }: PhaseContext): string {
  if (installOld) return `from ${trial.settings.upgradeFrom ?? 'the old version'}`;
  const isChart = project.releaseName !== undefined;
  return isChart ? 'to a copy with raised versions' : 'by applying the manifests again';
}

const hasNewValues = ({ upgradeValues, upgradeSet, upgradeSetString }: TrySettings): boolean =>
  [upgradeValues, upgradeSet, upgradeSetString].some((it) => listOf(it).length > 0);

/** A problem that the old version already had is not due to the upgrade. */
function attributeToOldVersion(
  problems: readonly RuleProblem[],
  { oldVersion }: Results,
): RuleProblem[] {
  return compareWithOldVersion(problems, oldVersion?.problems ?? []).map((it) =>
    it.isInOldVersion === true ? { ...it, phase: 'install' } : it,
  );
}

/**
 * If the upgrade has replaced a Secret's value, the same upgrade runs again: a value that then
 * changes once more is random, as with `randAlphaNum`.
 */
async function repeatAndCheck(
  { trial, plan: { project } }: PhaseContext,
  before: Snapshot,
  after: ClusterState,
  run: RunContext,
): Promise<PhaseResult> {
  const replaced = [...checkReplacedSecrets({ before, after, afterRepeat: after.snapshot })];
  let last = after;
  if (replaced.length > 0 && project.isRepeatable) {
    const { hasFailed } = await runStep(trial, project.upgrade, { phase: 'upgrade' });
    if (hasFailed) return { next: 'stopped' };
    last = await trial.waitForWorkloads();
  }
  return {
    next: last,
    problems: applyRules('repeatedUpgrade', { before, after, afterRepeat: last.snapshot }, run),
    notChecked: describeUncheckedSecrets(before, after.snapshot, replaced),
  };
}
