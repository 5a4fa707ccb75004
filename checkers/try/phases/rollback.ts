// The phase `rollback` runs `helm rollback` to the revision that the upgrade started from.
import assert from 'node:assert/strict';
import { applyRules } from '../rules/apply-rules.ts';
import { latestRevisionOf } from '../snapshot/helm.ts';
import { stoppedAtFailure, type PhaseContext, type PhaseResult } from './phase.ts';
import { runStep } from './run-step.ts';

export async function rollback({ trial, plan, earlier }: PhaseContext): Promise<PhaseResult> {
  const { releaseName, rollBackTo } = plan.project;
  const old = earlier.beforeUpgrade;
  // The options ensure that the project is a chart, and that the phase `upgrade` has run.
  assert(releaseName !== undefined && rollBackTo !== undefined && old !== undefined);
  // That need not be the previous revision, because the upgrade may have run twice.
  const revision = latestRevisionOf(releaseName, old);
  const description = `helm rollback to revision ${revision}`;
  const run = trial.runContext(trial.clock.monotonic());
  const { hasFailed } = await runStep(trial, rollBackTo(revision), { phase: 'rollback' });
  if (hasFailed) return stoppedAtFailure(description);

  const after = await trial.waitForWorkloads();
  const problems = [
    ...applyRules('workloads', { ...after, stuck: [] }, run),
    ...applyRules('rollback', { old, after: after.snapshot }, run),
  ];
  const checked = [
    `${description}, the readiness of the workloads, and their ConfigMaps, Secrets and claims`,
  ];
  if (plan.installOld === undefined || !trial.settings.phases.includes('uninstall'))
    return { next: after, problems, checked };
  // The phase `uninstall` must remove the current version, whose hooks may differ.
  const again = await runStep(trial, plan.project.upgrade, { phase: 'upgrade' });
  return { next: again.hasFailed ? 'stopped' : await trial.waitForWorkloads(), problems, checked };
}
