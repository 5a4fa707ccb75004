// Runs the phases of `frontdesk try` in order: install, upgrade, restart, drain and uninstall. Each
// phase acts on the cluster, runs its checks, and adds a line to the report's "Checked" section.
// For example, `restart` restarts each Deployment, and reports a rollout that does not finish.
//
// The `Trial` is the run, with its cluster and its problems. The `Plan` has the steps that install,
// upgrade and remove the project. An `ClusterState` is a snapshot (`Snapshot`) of the settled cluster,
// with the readiness of each workload. An `Entry` is one object of that snapshot.
//
// If the plan has an old version (`installOld`), `install` installs that, and `upgrade` leads to the
// current one. Otherwise `install` installs the current version, which is then upgraded to itself.
import { isSet } from '../../../apiserver/apimachinery/field-accessors.js';
import { isTerminating } from '../../../apiserver/kinds/objects.js';
import { describeObject, pluralize, type ObjectName } from '../../report.js';
import { listOf } from '../input/values-files.js';
import type { Plan } from '../installers/plan.js';
import type { ProjectStep } from '../installers/step.js';
import { provideDeclaredApis } from '../prerequisites/stand-ins.js';
import { checkObjects } from '../rules/apply-rules.js';
import { checkExits } from '../rules/installation/container-always-fails.js';
import { checkWorkloads } from '../rules/installation/statuses.js';
import { checkBehaviorRules } from '../rules/installation/unused-behavior-rule.js';
import {
  checkConfigChanges,
  describeUncheckedSecrets,
} from '../rules/later-phases/config-changes.js';
import { checkDataLoss } from '../rules/later-phases/data-lost.js';
import { checkDeletions, checkOperatorsResources } from '../rules/later-phases/deletion-hangs.js';
import { checkEvictions, choosePodsToEvict } from '../rules/later-phases/drain-blocked.js';
import {
  checkDeletedObjects,
  describeChanges,
  listLeftovers,
} from '../rules/later-phases/object-deleted.js';
import {
  checkRollouts,
  findRolledOut,
  isBlockedByOldPods,
} from '../rules/later-phases/rollout-stuck.js';
import { checkOutages } from '../rules/later-phases/service-outage.js';
import type { RuleProblem } from '../rules/rule.js';
import { rolloutKinds } from '../snapshot/pods.js';
import { hasSucceeded } from '../snapshot/readiness.js';
import { labelOf, nameOf, type Entry, type Snapshot } from '../snapshot/snapshot.js';
import type { ClusterState, Trial } from '../trial/trial.js';
import { identityOf } from '../trial/verdict.js';
import type { Readiness, TryChanges, TryPhase, TryPhaseResult } from '../types.js';
import { findRestartObstacle, restartWorkload } from './restart.js';
import { oldVersionPrefix, runStep } from './run-step.js';

/** An autoscaler scales down after five minutes by default. */
const autoscalerDelayMs = 330_000;

/** The state from which the next phase starts, or `stopped` if a failure prevents later phases. */
type PhaseEnd = ClusterState | 'stopped';

const readinessOf = ({ object }: Entry, { readiness }: ClusterState): Readiness | undefined =>
  readiness.get(object.metadata.uid);

const findUnready = (workloads: readonly Entry[], outcome: ClusterState): Entry[] =>
  workloads.filter((workload) => readinessOf(workload, outcome)?.ready === false);

const describeObjectChecks = ({ snapshot }: ClusterState): string =>
  `the admission, references and readiness of ${pluralize(snapshot.installed.length, 'object')}`;

export class Phases {
  /** The cluster after the installation or the upgrade, which is what the report lists. */
  installed: ClusterState | undefined;
  /** The snapshot in which the project's current version, not an old one, was first checked. */
  checkedProject: Snapshot | undefined;
  /** The workloads that the upgrade has restarted, and the objects that it has deleted. */
  changes: TryChanges | undefined;
  /** The objects that still exist after the uninstallation. */
  leftovers: ObjectName[] | undefined;
  readonly #trial: Trial;
  readonly #plan: Plan;
  readonly #statusByPhase = new Map<TryPhase, 'completed' | 'stopped' | 'skipped'>();
  /** The identities of the problems that the old version had before the upgrade. */
  #oldProblems = new Set<string>();

  constructor(trial: Trial, plan: Plan) {
    this.#trial = trial;
    this.#plan = plan;
  }

  get results(): TryPhaseResult[] {
    const trial = this.#trial;
    return [...this.#statusByPhase].map(([name, status]) => {
      if (status === 'skipped') return { name, result: 'skipped' };
      const { ok } = trial.judge(trial.problems.filter(({ phase }) => phase === name));
      return { name, result: status === 'completed' && ok ? 'passed' : 'failed' };
    });
  }

  /** With `keepsFailure`, a run that has failed is not uninstalled, so that it can be inspected. */
  async run(keepsFailure: boolean): Promise<void> {
    const trial = this.#trial;
    const laterPhases = {
      upgrade: (before: ClusterState) => this.#upgrade(before),
      restart: (before: ClusterState) => this.#restart(before),
      drain: (before: ClusterState) => this.#drain(before),
      uninstall: (before: ClusterState) => this.#uninstall(before),
    };
    const hasFailedPhase = (): boolean => this.results.some(({ result }) => result === 'failed');
    let current = await this.#runPhase('install', () => this.#install());
    // From here on, a Pod waits for a ReadWriteOnce volume that another Node holds, which can block a
    // rollout. In the installation, the rule `volume-multi-attach` reports a shared volume instead.
    if (trial.cluster.simulation) trial.cluster.simulation.settings.attachment.isExclusive = true;
    for (const name of trial.settings.phases.filter((it) => it !== 'install')) {
      const before = current;
      const keepsInstallation = name === 'uninstall' && keepsFailure && hasFailedPhase();
      if (before === 'stopped' || keepsInstallation) this.#statusByPhase.set(name, 'skipped');
      else current = await this.#runPhase(name, () => laterPhases[name](before));
    }
    // Only now is it known which rules of --pod-behavior-file have never matched a Pod.
    const { rules } = trial.behaviors;
    if (rules.length > 0) trial.report(checkBehaviorRules(rules, await trial.observe()), 'install');
  }

  async #runPhase(name: TryPhase, run: () => Promise<PhaseEnd>): Promise<PhaseEnd> {
    const trial = this.#trial;
    const { phases, hasPhases, log } = trial.settings;
    // `hasPhases` is false for a plain `try -f` or command, whose progress is not shown by phase.
    if (hasPhases) log(`frontdesk: ${name} (${this.#statusByPhase.size + 1} of ${phases.length})`);
    trial.phase = name;
    const end = await run();
    const isCompleted = end !== 'stopped' && trial.errors.length === 0;
    this.#statusByPhase.set(name, isCompleted ? 'completed' : 'stopped');
    if (isCompleted) return end;
    if (hasPhases) trial.notChecked.push(`the state after ${name}, because that phase failed`);
    // The report lists what a failed installation has created.
    this.installed ??= { snapshot: await trial.observe(), readiness: new Map() };
    return 'stopped';
  }

  #addChecked(description: string): void {
    this.#trial.checked.push(`${this.#trial.phase}: ${description}`);
  }

  #stopAtFailure(description: string): 'stopped' {
    this.#addChecked(`${description}, up to the failure`);
    return 'stopped';
  }

  async #install(): Promise<PhaseEnd> {
    const trial = this.#trial;
    const { installOld, project } = this.#plan;
    const isPrepared = await this.#prepare();
    // A command may run Helm, which must find the APIs of --api-versions in discovery.
    // Its objects are not known in advance, so the list of the project's own CRDs is empty.
    if (trial.settings.command.length > 0) await provideDeclaredApis(trial, []);
    trial.projectStartMs = trial.clock.monotonic();
    if (!isPrepared) return this.#stopAtIncompleteInstallation();
    if (installOld !== undefined) return this.#installOld(installOld);
    if ((await runStep(trial, project.install)) === 'failed')
      return this.#stopAtIncompleteInstallation();
    return this.#reportInstallation();
  }

  async #stopAtIncompleteInstallation(): Promise<'stopped'> {
    // Checking a partly installed project would give false findings.
    if (this.#trial.settings.hasPath) return this.#stopAtFailure('the installation');
    // A run without a project path has only `-f` or a command. What those have created is checked.
    await this.#reportInstallation();
    return 'stopped';
  }

  /** Waits for the workloads of the current version, and reports the problems of its objects. */
  async #reportInstallation(): Promise<ClusterState> {
    const trial = this.#trial;
    const outcome = await trial.waitForWorkloads();
    this.installed = outcome;
    this.checkedProject = outcome.snapshot;
    trial.report(await this.#checkInstalled(outcome));
    this.#addChecked(describeObjectChecks(outcome));
    return outcome;
  }

  /** Applies the manifests of `-f` before the project, and resolves to whether all were accepted. */
  async #prepare(): Promise<boolean> {
    const trial = this.#trial;
    const { prepare } = this.#plan;
    if (prepare === undefined) return true;
    if ((await runStep(trial, prepare)) === 'failed') {
      if (trial.settings.command.length > 0) trial.settings.log('frontdesk: skipping the command');
      return false;
    }
    // The project may rely on the manifests, so it starts only once all of them have taken effect.
    await trial.settle();
    return true;
  }

  /** Installs the old version, and reports only whether it installs and becomes ready. */
  async #installOld(step: ProjectStep): Promise<PhaseEnd> {
    const trial = this.#trial;
    const oldVersion = trial.settings.upgradeFrom ?? 'the old version';
    // Each step queues checks of its own files in `inputChecks`. So far, those are the files of `-f`.
    const checksOfPreparation = [...trial.inputChecks];
    if ((await runStep(trial, step, 'old')) === 'failed')
      return this.#stopAtFailure(`the installation of ${oldVersion}`);
    const outcome = await trial.waitForWorkloads();
    this.installed = outcome;
    // These problems are only remembered, so that the upgrade is not blamed for them.
    const oldProblems = await this.#checkInstalled(outcome);
    this.#oldProblems = new Set(oldProblems.map(identityOf));
    // `#checkInstalled` has used up the queued checks, and nothing has reported their results. Those
    // of `-f` are queued again, so that they are reported after the upgrade.
    trial.inputChecks.push(...checksOfPreparation);
    const errors = [...checkWorkloads(outcome.snapshot, outcome.readiness)]
      .filter(({ severity }) => severity === 'error')
      .map((problem) => ({ ...problem, message: oldVersionPrefix + problem.message }));
    trial.report(errors);
    this.#addChecked(`that ${oldVersion} installs and becomes ready`);
    return trial.judge(errors).ok ? outcome : 'stopped';
  }

  async #upgrade(installed: ClusterState): Promise<PhaseEnd> {
    const trial = this.#trial;
    const { installOld, project } = this.#plan;
    const { snapshot: before } = await this.#letTimePass(installed);
    // This previews `helm upgrade --reuse-values`, so it must run while the old version is installed.
    const reuseProblems = installOld && (await project.checkReusedValues?.(trial));
    const sinceMs = trial.clock.monotonic();
    const step = installOld ? project.upgrade : (project.upgradeSelf ?? project.upgrade);
    const description = this.#describeUpgrade();
    if ((await runStep(trial, step)) === 'failed') return this.#stopAtFailure(description);
    const after = await trial.waitForWorkloads();
    this.installed = after;
    this.changes = describeChanges(before, after.snapshot);
    // This is still unset if `install` has installed an old version.
    this.checkedProject ??= after.snapshot;
    await this.#checkUpgraded(before, after, sinceMs);
    // A failure with --reuse-values is reported only now that the upgrade without it has succeeded.
    trial.report(reuseProblems ?? []);
    if (this.#changesOnlyVersions) trial.report(checkDeletedObjects(before, after.snapshot));
    this.#addChecked(
      installOld ? `${description}, and then ${describeObjectChecks(after)}` : description,
    );
    return this.#reportConfigChanges(before, after);
  }

  /**
   * Reports what the upgrade did to Secrets and ConfigMaps. If it replaced a Secret's value, the same
   * upgrade runs again: a value that then changes once more is random, as with `randAlphaNum`.
   */
  async #reportConfigChanges(before: Snapshot, after: ClusterState): Promise<PhaseEnd> {
    const trial = this.#trial;
    const { project } = this.#plan;
    // This first check only finds the replaced Secrets. The one that is reported follows below.
    const replaced = [...checkConfigChanges(before, after)].filter(
      ({ rule }) => rule === 'secret-replaced',
    );
    let lastOutcome = after;
    if (replaced.length > 0 && project.isRepeatable) {
      if ((await runStep(trial, project.upgrade)) === 'failed') return 'stopped';
      lastOutcome = await trial.waitForWorkloads();
    }
    trial.report(checkConfigChanges(before, after, lastOutcome.snapshot));
    trial.notChecked.push(...describeUncheckedSecrets(before, after.snapshot, replaced));
    return lastOutcome;
  }

  /** Whether the project is upgraded to a copy of itself, with the same values. */
  get #changesOnlyVersions(): boolean {
    const { upgradeValues, upgradeSet, upgradeSetString } = this.#trial.settings;
    const hasNewValues = [upgradeValues, upgradeSet, upgradeSetString].some(
      (it) => listOf(it).length > 0,
    );
    return this.#plan.installOld === undefined && !hasNewValues;
  }

  #describeUpgrade(): string {
    const { installOld, project } = this.#plan;
    if (installOld) return `from ${this.#trial.settings.upgradeFrom ?? 'the old version'}`;
    const isChart = project.releaseName !== undefined;
    return isChart ? 'to a copy with raised versions' : 'by applying the manifests again';
  }

  async #checkUpgraded(before: Snapshot, after: ClusterState, sinceMs: number): Promise<void> {
    const trial = this.#trial;
    const rolledOut = findRolledOut(before, after.snapshot);
    const blocked = findUnready(rolledOut, after).filter((workload) =>
      isBlockedByOldPods(workload, before, after.snapshot),
    );
    const blockedNames = blocked.map((workload) => describeObject(nameOf(workload)));
    for (const problem of await this.#checkInstalled(after, sinceMs)) {
      const { rule, object } = problem;
      // `rollout-stuck` reports such a workload, with its cause.
      if (rule === 'workload-not-ready' && blockedNames.includes(describeObject(object))) continue;
      // A problem that the old version already had is not due to the upgrade.
      const phase = this.#oldProblems.has(identityOf(problem)) ? 'install' : 'upgrade';
      trial.report([problem], phase);
    }
    trial.report(checkRollouts(rolledOut, blocked, after));
    trial.report(checkOutages(before, after.snapshot, sinceMs, 'upgrade'));
    trial.report(checkDataLoss(before, after.snapshot));
  }

  /**
   * A real upgrade comes long after the installation. To imitate that, this deletes the successful
   * Jobs that have a TTL, and advances the clock so that autoscalers can scale down.
   */
  async #letTimePass(installed: ClusterState): Promise<ClusterState> {
    const trial = this.#trial;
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

  async #restart(before: ClusterState): Promise<PhaseEnd> {
    const trial = this.#trial;
    const sinceMs = trial.clock.monotonic();
    const restarted: Entry[] = [];
    for (const workload of before.snapshot.installed) {
      if (!rolloutKinds.includes(workload.type)) continue;
      const obstacle = findRestartObstacle(workload, readinessOf(workload, before));
      if (obstacle !== undefined)
        trial.notChecked.push(`a rollout of ${labelOf(workload.object)}, because ${obstacle}`);
      else if (await restartWorkload(trial, workload)) restarted.push(workload);
    }
    const after = await trial.waitForWorkloads('idle');
    trial.report(checkRollouts(restarted, findUnready(restarted, after), after));
    trial.report(checkOutages(before.snapshot, after.snapshot, sinceMs, 'restart'));
    this.#addChecked(`a rollout of ${pluralize(restarted.length, 'workload')}`);
    return after;
  }

  async #drain(before: ClusterState): Promise<PhaseEnd> {
    const pods = choosePodsToEvict(before.snapshot);
    this.#trial.report(await checkEvictions(pods, before.snapshot, this.#trial.client));
    this.#addChecked(
      `the eviction of ${pluralize(pods.size, 'Pod')}, one for each workload that has a ready one, apart from DaemonSets`,
    );
    return before;
  }

  async #uninstall(before: ClusterState): Promise<PhaseEnd> {
    const trial = this.#trial;
    const sinceMs = trial.clock.monotonic();
    const { uninstall, releaseName } = this.#plan.project;
    const description = releaseName === undefined ? 'the deletions' : 'the hooks and the deletions';
    if (uninstall === undefined || (await runStep(trial, uninstall)) === 'failed')
      return this.#stopAtFailure(description);
    let snapshot = await trial.observe();
    if (snapshot.installed.some(({ object }) => isTerminating(object))) {
      await trial.settle();
      snapshot = await trial.observe();
    }
    trial.report(await checkObjects(snapshot, { ...trial.checkContext, sinceMs, onlyHooks: true }));
    trial.report(checkDeletions(snapshot, trial.projectStartMs));
    trial.report(checkOperatorsResources(snapshot, trial.projectStartMs, sinceMs));
    this.leftovers = listLeftovers(snapshot, trial.projectStartMs);
    this.#addChecked(description);
    return before;
  }

  /**
   * Runs the checks of an installed project. It skips objects that were deleted before `sinceMs`.
   */
  async #checkInstalled(
    { snapshot, readiness }: ClusterState,
    sinceMs = 0,
  ): Promise<RuleProblem[]> {
    const trial = this.#trial;
    const problems: RuleProblem[] = [];
    // The steps have queued checks of their files or commands. Each is removed, so that it runs once.
    const queuedChecks = trial.inputChecks.splice(0);
    for (const check of queuedChecks) problems.push(...(await check(snapshot)));
    return [
      ...problems,
      ...checkWorkloads(snapshot, readiness),
      ...checkExits(snapshot, readiness, trial.behaviors),
      ...(await checkObjects(snapshot, { ...trial.checkContext, sinceMs })),
    ];
  }
}
