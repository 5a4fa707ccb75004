// The entry point of `frontdesk try`, as in `tryInstall({ path: 'charts/shop' })`. `runTry` goes
// through the stages that README.md describes.
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { asClusterError } from '../../cluster/cluster-error.ts';
import { hideSecretsInError } from '../repository/secrets/hide-secrets.ts';
import { confineInputs } from './input/confinement.ts';
import { requireOldVersion, resolveOptions, type TrySettings } from './input/options.ts';
import { listUnusedSources } from '../repository/flux/flux-sources.ts';
import { loadPlan } from './installers/plan.ts';
import { runPhases } from './phases/run-phases.ts';
import { selectReleases } from './phases/select-releases.ts';
import { withTrial } from './phases/with-trial.ts';
import { buildReport } from './report/build-report.ts';
import { withSideInstallations } from './side-installations/side-installations.ts';
import type { Trial } from './trial/trial.ts';
import type { TryVerdict } from './trial/verdict.ts';
import type { TryOptions, TryReport } from './types.ts';

/** Lets the command line, or the runner of several projects, extend a run. */
export interface TryHooks {
  /** Leaves out the uninstallation of a run that has failed, so that its cluster can be inspected. */
  readonly keepsFailure?: boolean;
  /** Runs before the first request. */
  readonly onStart?: (trial: Trial) => Promise<void>;
  /** Runs while the cluster, with its request log, is still up. */
  readonly onReport?: (report: TryReport, trial: Trial, verdict: TryVerdict) => Promise<void>;
}

export async function tryInstall(options: TryOptions): Promise<TryReport> {
  try {
    const nameInErrors = (option: string): string => option;
    const settings = resolveOptions(options, nameInErrors);
    requireOldVersion(options, nameInErrors, 'upgradeFrom');
    await confineInputs([options], 'confineToRepository');
    return await runTry(settings);
  } catch (error) {
    throw asClusterError(error);
  }
}

export async function runTry(given: TrySettings, hooks: TryHooks = {}): Promise<TryReport> {
  given.signal?.throwIfAborted();
  await using directory = await mkdtempDisposable(join(tmpdir(), 'frontdesk-try-'));
  try {
    const plan = await loadPlan(given, directory.path);
    const settings = await selectReleases(plan, given);
    return await withTrial(settings, hooks.onStart, async (trial) => {
      const results = await withSideInstallations(plan, settings, () =>
        runPhases(trial, plan, hooks),
      );
      const verdict = trial.judge(results.problems, results.sideTrials);
      for (const { text } of verdict.unusedPatterns)
        settings.log(`frontdesk: --ignore ${text} matches no finding`);
      for (const name of listUnusedSources(trial.settings.localSources, trial.origins))
        settings.log(
          `frontdesk: --source ${name} matches no GitRepository or OCIRepository of the project`,
        );
      const report = buildReport(trial, plan, results, verdict);
      await hooks.onReport?.(report, trial, verdict);
      return report;
    });
  } catch (error) {
    throw hideSecretsInError(error, given.secrets);
  }
}
