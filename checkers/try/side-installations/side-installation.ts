// Installs the project in a cluster of its own, beside the main run, and checks only that
// installation.
import { errorMessage } from '../../../runtime/text/error-message.ts';
import type { TrySettings } from '../input/options.ts';
import type { Plan } from '../installers/plan.ts';
import type { ProjectStep, StepError } from '../installers/step.ts';
import { runPhases } from '../phases/run-phases.ts';
import { withTrial } from '../phases/with-trial.ts';
import type { RuleProblem } from '../rules/rule.ts';
import type { Snapshot } from '../snapshot/snapshot.ts';
import type { Trial } from '../trial/trial.ts';

/** The results of the installation, which stay readable after its cluster has stopped. */
export interface Installed {
  readonly type: 'installed';
  readonly trial: Trial;
  readonly snapshot: Snapshot;
  readonly problems: readonly RuleProblem[];
  /** The errors of Helm, or the rejected manifests, that no finding explains. */
  readonly stepErrors: readonly StepError[];
}

type Result = Installed | { readonly type: 'inconclusive'; readonly reason: string };

export class SideInstallation {
  /** Resolves when the cluster has stopped. It never rejects. */
  readonly result: Promise<Result>;
  readonly #abortController = new AbortController();

  /** Applies the plan's manifests of `-f`, and then runs `step` in place of the plan's installation. */
  constructor(plan: Plan, settings: TrySettings, step: ProjectStep) {
    const signals = [this.#abortController.signal, settings.signal ?? []].flat();
    const sideSettings: TrySettings = {
      ...settings,
      phases: ['install'],
      signal: AbortSignal.any(signals),
      log: () => undefined,
    };
    this.result = withTrial(sideSettings, undefined, (trial) => install(trial, plan, step)).catch(
      (error: unknown) => ({ type: 'inconclusive', reason: errorMessage(error) }),
    );
  }

  async stop(): Promise<void> {
    this.#abortController.abort();
    await this.result;
  }
}

async function install(trial: Trial, plan: Plan, step: ProjectStep): Promise<Result> {
  const allStepErrors: StepError[] = [];
  const installAndRecordErrors: ProjectStep = async () => {
    const result = await step(trial);
    if (!result.ok) allStepErrors.push(...result.errors);
    return result;
  };
  const project = { ...plan.project, install: installAndRecordErrors };
  const { problems, errors, installed } = await runPhases(trial, {
    prepare: plan.prepare,
    installOld: undefined,
    project,
  });
  // The results have only those errors of the step that no finding explains.
  const stepErrors = allStepErrors.filter((error) => errors.some(({ cause }) => cause === error));
  // Other errors say nothing about the project: a manifest of -f may be rejected in another
  // namespace, and a busy cluster may not settle in time.
  const hasErrorsOutsideStep = errors.length > stepErrors.length;
  if (hasErrorsOutsideStep)
    return { type: 'inconclusive', reason: 'the manifests of -f failed, or it did not settle' };
  const snapshot = installed?.snapshot ?? (await trial.observe());
  return { type: 'installed', trial, snapshot, problems, stepErrors };
}
