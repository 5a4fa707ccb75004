// With --upgrade-from-ref, the main run reaches the new version only by an upgrade, which can hide
// what a new user would meet. For example, an upgrade runs no pre-install hook, and a Secret that the
// new manifests lack is still there. So the new version is also installed in an empty cluster, and
// the problems that occur only there are added to the main run, which is a `Trial`.
import type { TrySettings } from '../input/options.js';
import type { Plan } from '../installers/plan.js';
import type { RuleProblem } from '../rules/rule.js';
import type { Trial } from '../trial/trial.js';
import { findNewProblems } from './new-problems.js';
import { Renaming } from './renaming.js';
import { SideInstallation } from './side-installation.js';

/** Starts the installation beside the main run, if the options call for one. */
export function startFreshInstallation(
  plan: Plan,
  settings: TrySettings,
): SideInstallation | undefined {
  if (settings.checksFreshInstallation !== true) return undefined;
  const { releaseName, installAs, install } = plan.project;
  // Only a chart has a release name. Its `install` would use the old version's values, whereas
  // `installAs` uses those of the upgrade, which are meant for the new version.
  const step = releaseName === undefined ? install : (installAs?.(releaseName) ?? install);
  return new SideInstallation(plan, settings, step);
}

/** Adds the result to the main run, and resolves to false if the installation has failed. */
export async function addFreshInstallation(main: Trial, fresh: SideInstallation): Promise<boolean> {
  const result = await fresh.result;
  main.settings.signal?.throwIfAborted();
  // A check that could not be completed does not count against the project.
  if (result.type === 'inconclusive') return true;
  const { trial: freshTrial, stepErrors } = result;
  main.sideTrials.push(freshTrial);
  // Both installations use the same names, so their problems are compared without renaming.
  const { findings } = findNewProblems(main.problems, freshTrial.problems, Renaming.none);
  const failures = stepErrors.map(({ message, source }): RuleProblem => ({
    rule: 'fresh-installation-fails',
    severity: 'error',
    message,
    source,
  }));
  const problems = [...findings, ...failures].map((problem) => ({
    ...problem,
    message: `in a fresh installation: ${problem.message}`,
    source: problem.source ?? freshTrial.origins.sourceOf(problem),
  }));
  const phase = 'install';
  main.report(problems, phase);
  main.checked.push('install: a fresh installation of the new version');
  main.hasCheckedFreshInstallation = true;
  return problems.every(({ severity }) => severity !== 'error');
}
