// Installs a chart a second time, under another release name and namespace. A problem that occurs
// only there becomes a warning of the main run.
//
// By default a release has its chart's name and goes into `default`. That hides mistakes such as a
// hard-coded `namespace: default`, or `.Release.Name` in place of the full name. A name or
// namespace that the user has chosen stays the same.
import { applyAssumptions } from '../../live/assumptions.ts';
import { describeObject } from '../../report.ts';
import type { TrySettings } from '../input/options.ts';
import type { Plan } from '../installers/plan.ts';
import type { Results } from '../phases/phase.ts';
import { inPhase } from '../phases/run-phases.ts';
import { applyRules } from '../rules/apply-rules.ts';
import { secondInstallationFailsRule } from '../rules/installation/side-installation-fails.ts';
import { problemOf, type RuleProblem } from '../rules/rule.ts';
import { Renaming } from '../rules/shared/renaming.ts';
import type { Snapshot } from '../snapshot/snapshot.ts';
import { checkAddresses } from './addresses.ts';
import { assumptions } from './assumptions.ts';
import { findNewProblems } from './new-problems.ts';
import { SideInstallation, type Installed } from './side-installation.ts';
import { UserInput } from './user-input.ts';

export interface SecondInstallation {
  readonly installation: SideInstallation;
  readonly renaming: Renaming;
}

/** Starts the installation beside the main run, if the project and the options call for one. */
export function startSecondInstallation(
  plan: Plan,
  settings: TrySettings,
): SecondInstallation | undefined {
  const { releaseName, installAs } = plan.project;
  // The command of --before may create what the chart needs, for the first name and namespace.
  if (releaseName === undefined || installAs === undefined || settings.before !== undefined)
    return undefined;
  const renaming = new Renaming(releaseName, settings);
  if (!renaming.changesName && !renaming.changesNamespace) return undefined;
  const { name, namespace } = renaming.second;
  return {
    installation: new SideInstallation(plan, { ...settings, namespace }, installAs(name)),
    renaming,
  };
}

export const describeSecond = ({ second: { name, namespace } }: Renaming): string =>
  `as "${name}" in namespace "${namespace}"`;

interface MainRun extends Results {
  readonly currentVersion: Snapshot;
  readonly hasFreshInstallation: boolean;
}

/** Returns what the second installation adds to the results of the main run. */
export function compareWithSecond(
  main: MainRun,
  second: Installed,
  renaming: Renaming,
): Partial<Results> {
  const where = describeSecond(renaming);
  // The manifests of -f are applied before the project.
  const fileObjects = second.snapshot.installed.filter(
    (it) => it.createdAtMs < second.trial.projectStartMs,
  );
  const userInput = new UserInput(main.currentVersion, fileObjects, renaming);
  const { standing, downgraded } = applyAssumptions(
    listNewProblems(main, second, renaming),
    assumptions,
    userInput,
  );
  // If the main run has only upgraded to this version, any fresh installation may have the
  // problem, whatever its name. The message then mentions that difference too.
  const isOnlyUpgraded = main.oldVersion !== undefined && !main.hasFreshInstallation;
  const verb = isOnlyUpgraded ? 'installed without the old version,' : 'installed';
  const warnings = standing.map((problem) => ({
    ...problem,
    severity: 'warning' as const,
    message: `${verb} ${where}: ${problem.message}`,
    group: problem.group && `${problem.group} ${where}`,
    source: problem.source ?? second.trial.origins.sourceOf(problem),
  }));
  const both = { first: main.currentVersion, second: second.snapshot, renaming };
  const reasons = new Set(downgraded.map(({ reason }) => reason));
  return {
    problems: inPhase('install', [
      ...warnings,
      ...applyRules('secondInstallation', both, second.trial.runContext()),
    ]),
    // If Helm has failed, no object was checked. Its error is among the warnings or under "Not checked".
    checked: second.stepErrors.length === 0 ? [`install: a second installation, ${where}`] : [],
    notChecked: [...reasons].map((reason) => `what breaks ${where} because ${reason}`),
  };
}

/** Returns the problems that only the second installation has, without mere symptoms of others. */
function listNewProblems(main: MainRun, second: Installed, renaming: Renaming): RuleProblem[] {
  const hasOldVersion = main.oldVersion !== undefined;
  // Normally the main run's install phase is the one to compare with. If that has installed an old
  // version, the problems of the current version show only from the upgrade on, so all count.
  const known = main.problems.filter(({ phase }) => hasOldVersion || phase === 'install');
  const added = findNewProblems(known, second.problems, renaming);
  const findings = [
    ...added.findings,
    ...checkAddresses(main.currentVersion, second.snapshot, renaming),
    ...second.stepErrors.map(({ message, source }) =>
      problemOf(secondInstallationFailsRule, { message, source, evidence: message }),
    ),
  ];
  // Each of `clusterNotes` says that something is missing, such as the Secret `alt-db`, and assumes
  // that the user's cluster provides it. The main run did not miss it, so the chart has probably
  // got a name wrong, and the note becomes a finding. That does not follow if the main run was an
  // upgrade, which does not run the install hooks, and so never saw what they need.
  const clusterNeeds = added.clusterNotes.map((it) => ({ ...it, isCertain: !hasOldVersion }));
  return withoutExplainedSymptoms(
    [...findings, ...clusterNeeds, ...added.otherNotes],
    findings,
    second,
  );
}

const isSymptom = ({ rule }: RuleProblem): boolean => rule.isSymptom === true;

/**
 * Drops a symptom, such as a Deployment that is not ready, if a likely root cause is known: one
 * among the new findings, or one that the second installation has found on the same object.
 */
function withoutExplainedSymptoms(
  problems: readonly RuleProblem[],
  newFindings: readonly RuleProblem[],
  second: Installed,
): RuleProblem[] {
  const hasNewRootCause = newFindings.some((finding) => !isSymptom(finding));
  const rootCauses = second.problems.filter((problem) => !isSymptom(problem));
  const objectsWithRootCause = new Set(rootCauses.map(({ object }) => describeObject(object)));
  const isExplainedSymptom = (problem: RuleProblem): boolean => {
    if (!isSymptom(problem)) return false;
    // A problem without an object, such as Helm's own error, is always kept.
    if (problem.object === undefined) return false;
    return hasNewRootCause || objectsWithRootCause.has(describeObject(problem.object));
  };
  return problems.filter((problem) => !isExplainedSymptom(problem));
}
