// Installs a chart a second time, in another cluster, under another release name and namespace.
// A problem that occurs only there becomes a warning of the main run.
//
// By default a release has its chart's name and goes into `default`. That hides mistakes such as a
// hard-coded `namespace: default`, or `.Release.Name` in place of the full name. A name or
// namespace that the user has chosen stays the same.
//
// Each installation has its own `Trial` (a cluster, and the problems found in it). A `Snapshot` is a
// snapshot of a cluster's objects. A problem is a "note" if an assumption (../assumptions.ts)
// covers its `cause`, and otherwise a "finding".
import { describeObject } from '../../report.js';
import type { TrySettings } from '../input/options.js';
import { deliberateFailure } from '../installers/helm.js';
import type { Plan } from '../installers/plan.js';
import type { ProjectStep, StepError } from '../installers/step.js';
import type { RuleName } from '../rules/all-rules.js';
import type { RuleProblem } from '../rules/rule.js';
import type { Snapshot } from '../snapshot/snapshot.js';
import type { Trial } from '../trial/trial.js';
import { checkAddresses } from './addresses.js';
import { findNewProblems } from './new-problems.js';
import { Renaming } from './renaming.js';
import { SideInstallation, type Installed } from './side-installation.js';
import { UserInput } from './user-input.js';

/** The findings of these rules usually follow from another one, such as a missing ServiceAccount. */
const symptomRules: readonly RuleName[] = [
  'workload-not-ready',
  'hook-failed',
  'warning-event',
  'deleted-workload-failed',
  'second-installation-fails',
];

/** Matches the server's error for a name that is too long. */
const lengthLimitError = /no more than \d+ (characters|bytes)/;
/**
 * Matches a name that a template has cut off at 63 characters, or 62 without a trailing hyphen. The
 * name must contain a hyphen, which tells it from an image's digest.
 */
const truncatedName = /(?=[a-z\d]*-)[a-z\d-]{62}/;

export class SecondInstallation {
  readonly #renaming: Renaming;
  readonly #hasOldVersion: boolean;
  readonly #installation: SideInstallation;

  /** Starts the installation beside the main run, if the project and the options call for one. */
  static start(plan: Plan, settings: TrySettings): SecondInstallation | undefined {
    const { releaseName, installAs } = plan.project;
    // The command of --before may create what the chart needs, for the first name and namespace.
    if (releaseName === undefined || installAs === undefined || settings.before !== undefined)
      return undefined;
    const renaming = new Renaming(releaseName, settings);
    if (!renaming.changesName && !renaming.changesNamespace) return undefined;
    return new SecondInstallation(plan, settings, renaming, installAs(renaming.second.name));
  }

  private constructor(plan: Plan, settings: TrySettings, renaming: Renaming, step: ProjectStep) {
    this.#renaming = renaming;
    this.#hasOldVersion = plan.installOld !== undefined;
    const { namespace } = renaming.second;
    this.#installation = new SideInstallation(plan, { ...settings, namespace }, step);
  }

  /** Resolves when the second cluster has stopped. */
  stop(): Promise<void> {
    return this.#installation.stop();
  }

  /** Adds the result to the main run. `mainSnapshot` is its cluster with the project installed. */
  async addTo(main: Trial, mainSnapshot: Snapshot): Promise<void> {
    const result = await this.#installation.result;
    main.settings.signal?.throwIfAborted();
    const { name, namespace } = this.#renaming.second;
    const where = `as "${name}" in namespace "${namespace}"`;
    if (result.type === 'inconclusive') {
      main.notChecked.push(`a second installation ${where}: ${result.reason}`);
      return;
    }
    main.sideTrials.push(result.trial);
    const problems = this.#listNewProblems(main, mainSnapshot, result);
    const { reported, excuses } = this.#separateExcused(problems, mainSnapshot, result);
    // If the main run has only upgraded to this version, any fresh installation may have the
    // problem, whatever its name. The message then mentions that difference too.
    const isOnlyUpgraded = this.#hasOldVersion && !main.hasCheckedFreshInstallation;
    const verb = isOnlyUpgraded ? 'installed without the old version,' : 'installed';
    const warnings = reported.map((problem) => ({
      ...problem,
      severity: 'warning' as const,
      message: `${verb} ${where}: ${problem.message}`,
      group: problem.group && `${problem.group} ${where}`,
      source: problem.source ?? result.trial.origins.sourceOf(problem),
    }));
    main.report(warnings, 'install');
    // If Helm has failed, no object was checked. Its error is among the warnings or the excuses.
    if (result.stepErrors.length === 0)
      main.checked.push(`install: a second installation, ${where}`);
    for (const reason of new Set(excuses))
      main.notChecked.push(`what breaks ${where} because ${reason}`);
  }

  /** Returns the problems that only the second installation has, without mere symptoms of others. */
  #listNewProblems(main: Trial, mainSnapshot: Snapshot, second: Installed): RuleProblem[] {
    // Normally the main run's install phase is the one to compare with. If that has installed an old
    // version, the problems of the current version show only from the upgrade on, so all count.
    const known = this.#hasOldVersion
      ? main.problems
      : main.problems.filter(({ phase }) => phase === 'install');
    const added = findNewProblems(known, second.trial.problems, this.#renaming);
    const findings = [
      ...added.findings,
      ...checkAddresses(mainSnapshot, second.snapshot, this.#renaming),
      ...second.stepErrors.map(toProblem),
    ];
    // Each of `clusterNotes` says that something is missing, such as the Secret `alt-db`, and assumes
    // that the user's cluster provides it. The main run did not miss it, so the chart has probably
    // got a name wrong, and the note becomes a finding. That does not follow if the main run was an
    // upgrade, which does not run the install hooks, and so never saw what they need.
    const clusterNeeds = this.#hasOldVersion
      ? added.clusterNotes
      : added.clusterNotes.map(promoteToFinding);
    const problems = [...findings, ...clusterNeeds, ...added.otherNotes];
    return withoutExplainedSymptoms(problems, findings, second);
  }

  /** Returns the problems to report, and for each of the others why it is not the chart's fault. */
  #separateExcused(
    problems: readonly RuleProblem[],
    mainSnapshot: Snapshot,
    second: Installed,
  ): { reported: RuleProblem[]; excuses: string[] } {
    const reported: RuleProblem[] = [];
    const excuses: string[] = [];
    if (problems.length === 0) return { reported, excuses };

    // The manifests of -f are applied before the project.
    const { projectStartMs } = second.trial;
    const fileObjects = second.snapshot.installed.filter((it) => it.createdAtMs < projectStartMs);
    const userInput = new UserInput(mainSnapshot, fileObjects, this.#renaming);
    for (const problem of problems) {
      const excuse = findExcuse(problem, userInput);
      if (excuse === undefined) reported.push(problem);
      else excuses.push(excuse);
    }
    return { reported, excuses };
  }
}

/** A problem without a `cause` is never reduced to a note. */
const promoteToFinding = (note: RuleProblem): RuleProblem => ({ ...note, cause: undefined });

const isSymptom = ({ rule }: RuleProblem): boolean => symptomRules.includes(rule);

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
  const rootCauses = second.trial.problems.filter((problem) => !isSymptom(problem));
  const objectsWithRootCause = new Set(rootCauses.map(({ object }) => describeObject(object)));
  const isExplainedSymptom = (problem: RuleProblem): boolean => {
    if (!isSymptom(problem)) return false;
    // A problem without an object, such as Helm's own error, is always kept.
    if (problem.object === undefined) return false;
    return hasNewRootCause || objectsWithRootCause.has(describeObject(problem.object));
  };
  return problems.filter((problem) => !isExplainedSymptom(problem));
}

const toProblem = ({ message, source }: StepError): RuleProblem => ({
  rule: 'second-installation-fails',
  message,
  source,
});

/** Returns why a problem says nothing about the chart, if that is so. */
function findExcuse(problem: RuleProblem, userInput: UserInput): string | undefined {
  const { rule, object, target, message } = problem;
  if (rule === 'unused-behavior-rule') return '--pod-behavior-file has the first name or namespace';
  const text = [object?.name, target?.name, message].join(' ');
  if (lengthLimitError.test(text) || truncatedName.test(text)) return 'a name becomes too long';
  if (message.includes(deliberateFailure)) return 'a template rejects that on purpose';
  // The user's values and -f manifests are the same in both installations. A value such as
  // `existingSecret: shop-db` may fit only the release `shop`, which is not the chart's fault. A
  // symptom cannot be traced to one value, so any mention of the first name or namespace excuses it.
  const isCausedByInput = isSymptom(problem)
    ? userInput.namesFirstInstallation
    : userInput.explains(problem);
  return isCausedByInput ? 'your values or -f have the first name or namespace' : undefined;
}
