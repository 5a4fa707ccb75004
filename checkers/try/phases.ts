// The five phases of an installation's life. Each acts on the cluster, and then runs its checks.
import { ApiError } from '../../apiserver/apimachinery/api-error.js';
import { getBool, isSet } from '../../apiserver/apimachinery/field-accessors.js';
import { isTerminating } from '../../apiserver/kinds/objects.js';
import { describeObject } from '../report.js';
import { checkBehaviorRules } from './checks/behavior-rules.js';
import { describeChanges } from './checks/changes.js';
import { checkObjects } from './checks/check-objects.js';
import { checkConfigChanges } from './checks/config-changes.js';
import { checkDataLoss } from './checks/data-loss.js';
import { checkDeletions } from './checks/deletions.js';
import { checkEvictions } from './checks/evictions.js';
import { checkExits } from './checks/exits.js';
import { checkHooks } from './checks/hooks.js';
import { checkOutages } from './checks/outages.js';
import { checkRejections } from './checks/rejections.js';
import { checkRollouts, findRolledOut, isBlockedByOldPods } from './checks/rollouts.js';
import { checkWorkloads } from './checks/statuses.js';
import { nameOf, type Entry } from './history.js';
import type { TryProblem } from './problem.js';
import type { Plan } from './steps/plan.js';
import type { ProjectStep } from './steps/step.js';
import type { Outcome, Trial } from './trial.js';
import type { TryChanges, TryPhase, TryPhaseResult } from './types.js';

/** An autoscaler scales down after five minutes by default. */
const autoscalerDelayMs = 330_000;
const restartedKinds = ['DaemonSet', 'Deployment', 'StatefulSet'];

const findUnready = (workloads: readonly Entry[], { readiness }: Outcome): Entry[] =>
  workloads.filter(({ object }) => readiness.get(object.metadata.uid)?.ready === false);

export class Phases {
  readonly results: TryPhaseResult[] = [];
  /** The cluster after the installation or the upgrade, which is what the report lists. */
  installed: Outcome | undefined;
  changes: TryChanges | undefined;
  readonly #trial: Trial;
  readonly #plan: Plan;

  constructor(trial: Trial, plan: Plan) {
    this.#trial = trial;
    this.#plan = plan;
  }

  /** With `keepsFailure`, a run that has failed is not uninstalled, so that it can be inspected. */
  async run(keepsFailure: boolean): Promise<void> {
    const trial = this.#trial;
    const later = {
      upgrade: (before: Outcome) => this.#upgrade(before),
      restart: (before: Outcome) => this.#restart(before),
      drain: (before: Outcome) => this.#drain(before),
      uninstall: (before: Outcome) => this.#uninstall(before),
    };
    let current = await this.#runPhase('install', () => this.#install());
    if (trial.cluster.simulation) trial.cluster.simulation.settings.attachment.isExclusive = true;
    for (const name of trial.settings.phases.filter((it) => it !== 'install')) {
      const before = current;
      const hasFailed = this.results.some(({ result }) => result === 'failed');
      const isKept = name === 'uninstall' && keepsFailure && hasFailed;
      if (before === undefined || isKept) this.results.push({ name, result: 'skipped' });
      else current = await this.#runPhase(name, () => later[name](before));
    }
    const { rules } = trial.behaviors;
    if (rules.length > 0) trial.report(checkBehaviorRules(rules, await trial.observe()), 'install');
  }

  /** Like each phase, it resolves to undefined if a failure has left nothing to go on from. */
  async #runPhase(
    name: TryPhase,
    run: () => Promise<Outcome | undefined>,
  ): Promise<Outcome | undefined> {
    const trial = this.#trial;
    const { phases, hasPhases, log } = trial.settings;
    if (hasPhases) log(`frontdesk: ${name} (${this.results.length + 1} of ${phases.length})`);
    trial.phase = name;
    const outcome = await run();
    const isComplete = outcome !== undefined && trial.errors.length === 0;
    const isOk = isComplete && trial.judge(trial.problems.filter((it) => it.phase === name)).ok;
    this.results.push({ name, result: isOk ? 'passed' : 'failed' });
    if (hasPhases && !isComplete)
      trial.notChecked.push(`the state after ${name}, because that phase failed`);
    return isComplete ? outcome : undefined;
  }

  async #install(): Promise<Outcome | undefined> {
    const trial = this.#trial;
    const { prepare, installOld, project } = this.#plan;
    let isOk = prepare === undefined || (await this.#perform(prepare));
    // The project may rely on the manifests, so it starts only once all of them have taken effect.
    if (!isOk && trial.settings.command.length > 0)
      trial.settings.log('frontdesk: skipping the command');
    if (isOk && prepare !== undefined) await trial.settle();
    trial.projectStartMs = trial.clock.monotonic();
    if (isOk && installOld !== undefined) return this.#installOld(installOld);
    isOk &&= await this.#perform(project.install);
    // A project that is only half installed would give untrue findings.
    if (!isOk && trial.settings.hasPath) return undefined;
    const outcome = await trial.waitForWorkloads();
    this.installed = outcome;
    trial.report(await this.#checkInstalled(outcome, 0));
    return isOk ? outcome : undefined;
  }

  /** Of the old version, it matters only that it installs and becomes ready. */
  async #installOld(step: ProjectStep): Promise<Outcome | undefined> {
    const trial = this.#trial;
    const checkCount = trial.inputChecks.length;
    const prefix = 'the old version: ';
    if (!(await this.#perform(step, prefix))) return undefined;
    trial.inputChecks.splice(checkCount);
    const outcome = await trial.waitForWorkloads();
    this.installed = outcome;
    const problems = [...checkWorkloads(outcome.history, outcome.readiness)]
      .filter(({ severity }) => severity === 'error')
      .map((problem) => ({ ...problem, message: prefix + problem.message }));
    trial.report(problems);
    return trial.judge(problems).ok ? outcome : undefined;
  }

  async #upgrade(installed: Outcome): Promise<Outcome | undefined> {
    const trial = this.#trial;
    const { installOld, project } = this.#plan;
    const before = await this.#age(installed);
    const sinceMs = trial.clock.monotonic();
    const step = installOld ? project.upgrade : (project.upgradeSelf ?? project.upgrade);
    if (!(await this.#perform(step))) return undefined;
    const after = await trial.waitForWorkloads();
    const [old, { history }] = [before.history, after];
    this.installed = after;
    this.changes = describeChanges(old, history);

    const rolledOut = findRolledOut(old, history);
    const blocked = findUnready(rolledOut, after).filter((it) =>
      isBlockedByOldPods(it, old, history),
    );
    const blockedNames = blocked.map((entry) => describeObject(nameOf(entry)));
    const problems = await this.#checkInstalled(after, sinceMs);
    trial.report([
      ...problems.filter(
        ({ rule, object }) =>
          rule !== 'workload-not-ready' || !blockedNames.includes(describeObject(object)),
      ),
      ...checkRollouts(rolledOut, blocked, after),
      ...checkOutages(old, history, sinceMs, 'upgrade'),
      ...checkDataLoss(old, history),
    ]);

    // A second, identical upgrade shows whether a Secret changes although no input does.
    const changesSecret = [...checkConfigChanges(old, after)].some(
      (it) => it.rule === 'secret-replaced',
    );
    const repeats = changesSecret && project.isRepeatable;
    if (repeats && !(await this.#perform(project.upgrade))) return undefined;
    const again = repeats ? await trial.waitForWorkloads() : after;
    trial.report(checkConfigChanges(old, after, again.history));
    return again;
  }

  /** A real upgrade comes much later, when autoscalers have acted and Jobs have reached their TTL. */
  async #age(installed: Outcome): Promise<Outcome> {
    const trial = this.#trial;
    const { history, readiness } = installed;
    const expiring = history
      .list('Job')
      .filter(({ isGone, object }) => !isGone && isSet(object, 'spec', 'ttlSecondsAfterFinished'))
      .filter(({ object }) => readiness.get(object.metadata.uid)?.status === 'complete');
    // The TTL controller may delete a Job first.
    for (const { object } of expiring)
      await trial.client.delete(object, { propagationPolicy: 'Background' }).catch(() => undefined);
    const hasAutoscaler = history.list('HorizontalPodAutoscaler').length > 0;
    if (hasAutoscaler) await trial.advanceTime(autoscalerDelayMs);
    return hasAutoscaler || expiring.length > 0 ? trial.waitForWorkloads('idle') : installed;
  }

  async #restart(before: Outcome): Promise<Outcome> {
    const trial = this.#trial;
    const sinceMs = trial.clock.monotonic();
    const workloads = before.history.installed.filter(
      ({ type, object }) =>
        restartedKinds.includes(type) && before.readiness.get(object.metadata.uid)?.ready === true,
    );
    const annotations = {
      'kubectl.kubernetes.io/restartedAt': new Date(trial.clock.now()).toISOString(),
    };
    const patch = { spec: { template: { metadata: { annotations } } } };
    const restarted: Entry[] = [];
    for (const entry of workloads) {
      // kubectl refuses to restart a paused Deployment.
      if (getBool(entry.object, 'spec', 'paused')) continue;
      try {
        await trial.client.patch(entry.object, patch, { fieldManager: 'kubectl-rollout' });
        restarted.push(entry);
      } catch (error) {
        if (!(error instanceof ApiError)) throw error;
        const message = `the restart was rejected: ${error.message}`;
        trial.report([{ rule: 'rollout-stuck', object: nameOf(entry), message }]);
      }
    }
    const after = await trial.waitForWorkloads('idle');
    trial.report([
      ...checkRollouts(restarted, findUnready(restarted, after), after),
      ...checkOutages(before.history, after.history, sinceMs, 'restart'),
    ]);
    return after;
  }

  async #drain(before: Outcome): Promise<Outcome> {
    this.#trial.report(await checkEvictions(before.history, this.#trial.client));
    return before;
  }

  async #uninstall(before: Outcome): Promise<Outcome | undefined> {
    const trial = this.#trial;
    const sinceMs = trial.clock.monotonic();
    const { uninstall } = this.#plan.project;
    if (uninstall === undefined || !(await this.#perform(uninstall))) return undefined;
    let history = await trial.observe();
    if (history.installed.some(({ object }) => isTerminating(object))) {
      await trial.settle();
      history = await trial.observe();
    }
    trial.report([
      ...(await checkObjects(history, { ...trial.checkContext, sinceMs, onlyHooks: true })),
      ...checkDeletions(history, trial.projectStartMs),
    ]);
    return before;
  }

  /** Runs a step and reports its failure. Resolves to false unless --ignore accepts that failure. */
  async #perform(step: ProjectStep, prefix = ''): Promise<boolean> {
    const trial = this.#trial;
    const sinceMs = trial.clock.monotonic();
    trial.waitTimesMs.push(sinceMs);
    const result = await step(trial);
    if (result.ok) return true;
    const history = await trial.observe();
    this.installed ??= { history, readiness: new Map() };
    const failedHooks = trial.settings.hasPhases ? [...checkHooks(history, sinceMs)] : [];
    const causes = [
      ...failedHooks,
      ...(trial.phase === 'upgrade' ? checkRejections(history, sinceMs) : []),
    ].map((problem) => ({ ...problem, message: prefix + problem.message }));
    trial.report(causes);
    if (failedHooks.length > 0 && prefix === '')
      trial.report(
        await checkObjects(history, { ...trial.checkContext, sinceMs, onlyHooks: true }),
      );
    // Each rejected manifest has its own error, and a finding replaces only one of them.
    const isExplained = causes.length > 0 && causes.length >= result.errors.length;
    if (!isExplained) trial.errors.push(...result.errors.map((error) => prefix + error));
    const isAccepted = isExplained && trial.judge(causes).findings.every(({ ignored }) => ignored);
    if (isAccepted)
      trial.notChecked.push(`what ${trial.phase} would have applied without its accepted failure`);
    return isAccepted;
  }

  async #checkInstalled({ history, readiness }: Outcome, sinceMs: number): Promise<TryProblem[]> {
    const trial = this.#trial;
    const problems: TryProblem[] = [];
    for (const check of trial.inputChecks.splice(0)) problems.push(...(await check(history)));
    return [
      ...problems,
      ...checkWorkloads(history, readiness),
      ...checkExits(history, readiness, trial.behaviors),
      ...(await checkObjects(history, { ...trial.checkContext, sinceMs })),
    ];
  }
}
