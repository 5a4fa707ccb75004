// Installs a chart a second time, in another cluster, under another release name and namespace.
// A problem that occurs only there becomes a warning of the main run.
//
// By default a release has its chart's name and goes into `default`. That hides mistakes such as a
// hard-coded `namespace: default`, or `.Release.Name` in place of the full name. A name or
// namespace that the user has chosen stays the same.
//
// Each installation has its own `Trial` (a cluster, and the problems found in it). A `History` is a
// snapshot of a cluster's objects.
import { describeObject } from '../../report.js';
import type { History } from '../history.js';
import type { TrySettings } from '../options.js';
import type { TryProblem } from '../problem.js';
import type { RuleName } from '../rules.js';
import { deliberateFailure } from '../steps/helm.js';
import type { Plan } from '../steps/plan.js';
import type { ProjectStep, StepError } from '../steps/step.js';
import type { Trial } from '../trial.js';
import { checkAddresses } from './addresses.js';
import { findNewProblems } from './new-problems.js';
import { Renaming } from './renaming.js';
import { SideInstallation, type Installed } from './side-installation.js';
import { UserNames } from './user-names.js';

/** The findings of these rules usually follow from another one, such as a missing ServiceAccount. */
const symptomRules: readonly RuleName[] = [
  'workload-not-ready',
  'hook-failed',
  'warning-event',
  'deleted-workload-failed',
  'second-installation-fails',
];

/**
 * Matches the server's limits on names, and a name that a template has cut off at 63 characters. An
 * image's digest is as long, but has no hyphen.
 */
const longName = /no more than \d+ (characters|bytes)|(?=[a-z\d]*-)[a-z\d-]{62}/;

export class SecondInstallation {
  readonly #renaming: Renaming;
  readonly #hasOldVersion: boolean;
  readonly #side: SideInstallation;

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
    this.#side = new SideInstallation(plan, { ...settings, namespace }, step);
  }

  /** Resolves when the second cluster has stopped. */
  stop(): Promise<void> {
    return this.#side.stop();
  }

  /** Adds the result to the main run. `history` is its cluster with the project installed. */
  async addTo(main: Trial, history: History): Promise<void> {
    const result = await this.#side.result;
    main.settings.signal?.throwIfAborted();
    const { name, namespace } = this.#renaming.second;
    const where = `as "${name}" in namespace "${namespace}"`;
    if (result.type === 'inconclusive') {
      main.notChecked.push(`a second installation ${where}: ${result.reason}`);
      return;
    }
    main.sideTrials.push(result.trial);
    const { reported, leftOut } = this.#compare(main, history, result);
    // If the main run has only upgraded, the fault may be one of every new installation.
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
    // If Helm has failed, no object was checked, and a warning or a reason has the cause.
    if (result.stepErrors.length === 0)
      main.checked.push(`install: a second installation, ${where}`);
    for (const reason of new Set(leftOut))
      main.notChecked.push(`what breaks ${where} because ${reason}`);
  }

  /**
   * Returns the new problems to report, and in `leftOut` why the others are not the chart's fault.
   */
  #compare(main: Trial, history: History, second: Installed) {
    const renaming = this.#renaming;
    // With an old version, the main run checks the current version in its upgrade phase.
    const known = main.problems.filter(({ phase }) => phase === 'install' || this.#hasOldVersion);
    const { standing, provided, otherNotes } = findNewProblems(
      known,
      second.trial.problems,
      renaming,
    );
    // If only the second installation needs the cluster to provide something, that is a mistake, so
    // the note becomes a finding: without a `cause`, no assumption excuses it. After an upgrade it
    // stays a note, because an upgrade runs different hooks, which alone may explain the
    // difference.
    const promoted = provided.map((it) => (this.#hasOldVersion ? it : { ...it, cause: undefined }));
    const findings = [
      ...standing,
      ...checkAddresses(history, second.history, renaming),
      ...second.stepErrors.map(toProblem),
    ];
    const problems = [...findings, ...promoted, ...otherNotes];
    const reported: TryProblem[] = [];
    const leftOut: string[] = [];
    if (problems.length === 0) return { reported, leftOut };

    const { projectStartMs } = second.trial;
    const accompanying = second.history.installed.filter((it) => it.createdAtMs < projectStartMs);
    const userNames = new UserNames(history, accompanying, renaming);
    const hasCause = (symptom: TryProblem): boolean =>
      findings.some((it) => !isSymptom(it)) ||
      second.trial.problems.some(
        (it) => !isSymptom(it) && describeObject(it.object) === describeObject(symptom.object),
      );
    for (const problem of problems) {
      if (isSymptom(problem) && problem.object !== undefined && hasCause(problem)) continue;
      const reason = findExcuse(problem, userNames);
      if (reason === undefined) reported.push(problem);
      else leftOut.push(reason);
    }
    return { reported, leftOut };
  }
}

const isSymptom = ({ rule }: TryProblem): boolean => symptomRules.includes(rule);

const toProblem = ({ message, source }: StepError): TryProblem => ({
  rule: 'second-installation-fails',
  message,
  source,
});

/** Returns why a problem says nothing about the chart, if that is so. */
function findExcuse(problem: TryProblem, userNames: UserNames): string | undefined {
  const { rule, object, target, message } = problem;
  if (rule === 'unused-behavior-rule') return '--pod-behavior-file has the first name or namespace';
  if (longName.test([object?.name, target?.name, message].join(' ')))
    return 'a name becomes too long';
  if (message.includes(deliberateFailure)) return 'a template rejects that on purpose';
  const isUsers = isSymptom(problem) ? userNames.isAnyFixed : userNames.explains(problem);
  return isUsers ? 'your values or -f have the first name or namespace' : undefined;
}
