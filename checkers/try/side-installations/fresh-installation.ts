// With --upgrade-from-ref, the main run reaches the new version only by an upgrade, which can hide
// what a new user would meet. For example, an upgrade runs no pre-install hook, and a Secret that
// the new manifests lack is still there. So the new version is also installed in an empty cluster.
import { describeObject, type ObjectName } from '../../report.ts';
import type { TrySettings } from '../input/options.ts';
import type { Plan } from '../installers/plan.ts';
import type { Results } from '../phases/phase.ts';
import { inPhase } from '../phases/run-phases.ts';
import { freshInstallationFailsRule } from '../rules/installation/side-installation-fails.ts';
import { problemOf, type RuleProblem } from '../rules/rule.ts';
import { compareWithOldVersion } from '../trial/verdict.ts';
import { findNewProblems } from './new-problems.ts';
import { Renaming } from '../rules/shared/renaming.ts';
import { SideInstallation, type Installed } from './side-installation.ts';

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

/** Returns the problems that only the fresh installation has. */
export function compareWithFresh(
  main: Results,
  fresh: Installed,
): Pick<Results, 'problems' | 'checked'> {
  // Both installations use the same names, so their problems are compared without renaming.
  const added = findNewProblems(main.problems, fresh.problems, Renaming.none);
  // An object that only the old version has created does not come with the user's cluster.
  const isLeftover = ({ target }: RuleProblem): boolean =>
    target !== undefined &&
    main.installed?.snapshot.latest(target.kind, target.namespace, target.name)?.isUserCreated ===
      true;
  const findings = [
    ...added.findings,
    ...added.clusterNotes.filter(isLeftover).map((it) => ({ ...it, isCertain: true })),
  ];
  // The main run has reported a delivery that fails in both.
  const isNew = (object: ObjectName | undefined): boolean =>
    main.failedObjects?.has(describeObject(object)) !== true;
  const failures = fresh.stepErrors
    .filter((it) =>
      isNew(it.delivery ?? (it.type === 'object' ? { apiVersion: '', ...it.object } : undefined)),
    )
    .map(({ message, source, delivery }) =>
      problemOf(freshInstallationFailsRule, {
        message,
        source: source ?? fresh.trial.origins.sourceOf({ object: delivery }),
      }),
    );
  const ownFindings = compareWithOldVersion(
    findings.filter(({ object }) => isNew(object)),
    main.oldVersion?.problems ?? [],
  );
  const problems = [...ownFindings, ...failures].map((problem) => ({
    ...problem,
    message: `in a fresh installation: ${problem.message}`,
    source: problem.source ?? fresh.trial.origins.sourceOf(problem),
  }));
  return {
    problems: inPhase('install', problems),
    checked: ['install: a fresh installation of the new version'],
  };
}
