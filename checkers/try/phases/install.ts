// The phase `install` applies the manifests of `-f`, and then installs the project. If the plan has
// an old version, it installs that, and the phase `upgrade` leads to the current one.
import type { Plan } from '../installers/plan.ts';
import type { ProjectStep, StepInput } from '../installers/step.ts';
import { provideDeclaredApis } from '../prerequisites/stand-ins.ts';
import { applyRules } from '../rules/apply-rules.ts';
import type { Trial } from '../trial/trial.ts';
import { checkInstalled, describeObjectChecks } from './check-installed.ts';
import { findDowngraded } from './compare-with-base.ts';
import { stoppedAtFailure, type PhaseResult } from './phase.ts';
import { oldVersionPrefix, runStep, type StepEnd } from './run-step.ts';
import { waitForProject } from './wait-for-project.ts';

export async function install(trial: Trial, plan: Plan): Promise<PhaseResult> {
  const preparation = await prepare(trial, plan);
  // A command may run Helm, which must find the APIs of --api-versions in discovery.
  // Its objects are not known in advance, so the list of the project's own CRDs is empty.
  if (trial.settings.command.length > 0) await provideDeclaredApis(trial, []);
  trial.projectStartMs = trial.clock.monotonic();
  if (preparation.hasFailed) return stopAtFailure(trial, [preparation.input]);
  if (plan.installOld !== undefined) return installOld(trial, plan.installOld, preparation.input);
  const { hasFailed, input } = await runStep(trial, plan.project.install);
  const inputs = [preparation.input, input];
  return hasFailed ? stopAtFailure(trial, inputs) : checkInstallation(trial, inputs);
}

async function prepare(trial: Trial, plan: Plan): Promise<StepEnd> {
  if (plan.prepare === undefined) return { hasFailed: false, input: {} };
  const end = await runStep(trial, plan.prepare);
  // The project may rely on the manifests, so it starts only once all of them have taken effect.
  if (!end.hasFailed) await trial.settle();
  else if (trial.settings.command.length > 0) trial.settings.log('frontdesk: skipping the command');
  return end;
}

async function stopAtFailure(trial: Trial, inputs: readonly StepInput[]): Promise<PhaseResult> {
  // A partly installed project would give false findings. A command, however, may have failed
  // while it waited for a workload, which the findings then explain.
  if (trial.settings.command.length === 0) return stoppedAtFailure('the installation');
  return { ...(await checkInstallation(trial, inputs)), next: 'stopped' };
}

async function checkInstallation(trial: Trial, inputs: readonly StepInput[]): Promise<PhaseResult> {
  const state = await waitForProject(trial);
  return {
    next: state,
    installed: state,
    currentVersion: state.snapshot,
    problems: await checkInstalled(trial, state, { inputs }),
    checked: [describeObjectChecks(state)],
  };
}

/** Installs the old version, and reports only whether it installs and becomes ready. */
async function installOld(
  trial: Trial,
  step: ProjectStep,
  preparation: StepInput,
): Promise<PhaseResult> {
  const name = trial.settings.upgradeFrom ?? 'the old version';
  const { hasFailed, input } = await runStep(trial, step, { isOldVersion: true });
  if (hasFailed) return stoppedAtFailure(`the installation of ${name}`);
  const state = await waitForProject(trial);
  const oldProblems = await checkInstalled(trial, state, { inputs: [preparation, input] });
  const unready = applyRules('workloads', { ...state, stuck: [] }, trial.runContext())
    .filter(({ severity }) => severity === 'error')
    .map((problem) => ({
      ...problem,
      message: oldVersionPrefix + problem.message,
      isInOldVersion: true,
    }));
  // One delivery does not keep the others from being upgraded. The upgrade reports what stays unready.
  const { hasDeliveries, failed } = trial.gitOps;
  const problems = hasDeliveries && trial.settings.toleratesOldFailures ? [] : unready;
  const isHealthy =
    failed.length === 0 && (!hasDeliveries || trial.judge(unready).findings.length === 0);
  return {
    next: hasDeliveries || trial.judge(problems).ok ? state : 'stopped',
    installed: state,
    oldVersion: {
      problems: oldProblems,
      downgraded: findDowngraded(trial, oldProblems),
      preparation,
    },
    problems,
    checked: [
      isHealthy
        ? `that ${name} installs and becomes ready`
        : `${name}, of which some deliveries fail`,
    ],
  };
}
