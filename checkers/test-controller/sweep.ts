// Performs the clean runs and then one run for each fault, and assembles the report.
import { setMaxListeners } from 'node:events';
import { setTimeout as delay } from 'node:timers/promises';
import { errorMessage } from '../../runtime/error-message.js';
import { pluralize } from '../report.js';
import { Baseline } from './baseline.js';
import type { CleanRunCache } from './clean-cache.js';
import { findGaps, findLeftovers } from './clean-remarks.js';
import {
  checkActivity,
  performCleanStep,
  waitForLateWrites,
  type Checkpoint,
} from './clean-run.js';
import { groupOf } from './compare.js';
import { Confirmation, type Attempt, type AttemptOptions, type Judgement } from './confirmation.js';
import { describeCoverage } from './coverage.js';
import type { Environment } from './environment.js';
import { collectEvidence } from './evidence.js';
import { FaultRun, type Deviation } from './fault-run.js';
import type { FaultType } from './fault-types.js';
import { OptionError } from './options.js';
import { judgeDenial, PermissionUse } from './permissions.js';
import { interleave, isSelected, planRuns, type PlannedRun } from './plan.js';
import { cleanRunId, describeFault, Results, type ResultOptions } from './results.js';
import { OverloadError, Run, seconds } from './run.js';
import { describeStep } from './scenario.js';
import {
  defaultTimeoutMs,
  DiagnosisError,
  diagnosisOf,
  InconclusiveError,
  type Settings,
} from './settings.js';
import { Slots } from './slots.js';
import type { SweepRun, TestControllerReport } from './types.js';

export interface SweepOptions extends ResultOptions {
  readonly faults: readonly FaultType[];
  readonly replay: string | undefined;
  readonly parallel: number;
  readonly budgetMs: number | undefined;
  readonly cache: CleanRunCache | undefined;
  readonly onProgress: (line: string) => void;
  /** Leaves the cluster of the first failed run open, as `Sweep.kept`. */
  readonly keepsFailedRun: boolean;
  /** Is called at the end of each attempt, while its cluster is still up. */
  readonly onRunEnd?: ((run: EndedRun) => Promise<void>) | undefined;
}

export interface EndedRun {
  readonly id: string;
  readonly cluster: Environment['cluster'];
  /** False if the attempt deviated, was inconclusive, or caused a warning. */
  readonly hasPassed: boolean;
}

export interface KeptRun {
  readonly id: string;
  readonly environment: Environment;
}

const cleanRunCount = 3;
const maxOverloads = 3;
/** The last clean run starts later, so that values with the current second differ among them. */
const lateStartMs = 1100;

type Outcome = Pick<SweepRun, 'result' | 'reason' | 'details' | 'sampledOut'>;

export class Sweep {
  /** The first failed run, whose environment the caller must close. */
  kept: KeptRun | undefined;
  readonly #settings: Settings;
  readonly #options: SweepOptions;
  /** Its reason is the first error that ended the sweep. It also ends the runs that are left over. */
  readonly #ended = new AbortController();
  readonly #results: Results;
  readonly #slots: Slots;
  readonly #pendingRuns = new Set<Promise<unknown>>();
  readonly #failedRuns = new WeakSet<Run>();
  readonly #deniedPermissions = new Set<string>();
  readonly #permissions = new PermissionUse();
  /** The longer clean run of each step, by index. It resolves to a function that adds it once. */
  readonly #longRuns = new Map<number, Promise<() => void>>();
  readonly #outcomes = new Map<string, Outcome>();
  /** The time at which the first attempt of each run began, and at which the run was judged. */
  readonly #times = new Map<string, { startMs: number; endMs?: number }>();

  constructor(settings: Settings, options: SweepOptions) {
    const signal = AbortSignal.any([settings.signal, this.#ended.signal]);
    setMaxListeners(0, signal);
    this.#settings = { ...settings, signal };
    this.#options = options;
    this.#results = new Results(options);
    this.#slots = new Slots(options.parallel);
  }

  /** @throws UsageError if the set-up is invalid. */
  async perform(): Promise<TestControllerReport> {
    const startMs = performance.now();
    const { signal } = this.#settings;
    const { budgetMs } = this.#options;
    const end = (reason: string): void => {
      this.#ended.abort(new InconclusiveError(reason));
    };
    const budget =
      budgetMs && setTimeout(end, budgetMs, `the time budget of ${seconds(budgetMs)} was spent`);
    let baseline: Baseline | undefined;
    let plan: PlannedRun[] = [];
    try {
      const cached = await this.#replayFromCache();
      baseline = cached ?? (await this.#performCleanRuns());
      this.#times.set(cleanRunId, { startMs, endMs: performance.now() });
      plan = this.#selectRuns(baseline);
      if (cached === undefined) await this.#performFaultRuns(baseline, plan);
    } catch (error) {
      if (!signal.aborted) this.#ended.abort(error);
    }
    clearTimeout(budget);
    const reason: unknown = signal.reason;
    const isInterrupted = reason !== this.#ended.signal.reason;
    const error = isInterrupted
      ? new InconclusiveError(`the sweep was ${errorMessage(reason)}`)
      : reason;
    end('the sweep has ended');
    while (this.#pendingRuns.size > 0) await Promise.allSettled(this.#pendingRuns);
    const durationMs = Math.round(performance.now() - startMs);
    return { ...this.#report(baseline, plan, error), durationMs };
  }

  #report(baseline: Baseline | undefined, plan: readonly PlannedRun[], error: unknown) {
    const { serviceAccount, scenario, setupNotes = [] } = this.#settings;
    const { replay, faults } = this.#options;
    const results = this.#results;
    const diagnosis = error === undefined ? undefined : diagnosisOf(error);
    const runs = new Map(plan.map((planned) => [planned, this.#describeRun(planned)]));
    for (const note of setupNotes) results.addNote(note);
    if (baseline !== undefined) this.#addRemarks(baseline, [...runs.values()]);
    // Findings are dropped if the clean runs have turned out to be no usable reference.
    const findings = error instanceof DiagnosisError ? [] : results.findings(plan);
    const isInconclusive =
      diagnosis !== undefined || [...runs.values()].some(({ result }) => result === 'inconclusive');
    const hasFailed = findings.length > 0 || (diagnosis === undefined && results.hasFailingRemark);
    const isComplete = serviceAccount && !diagnosis && replay === undefined;
    const selected = replay === undefined ? faults : undefined;
    return {
      result: hasFailed ? 'failed' : isInconclusive ? 'inconclusive' : 'passed',
      diagnosis,
      findings,
      warnings: results.warnings,
      notes: results.notes,
      coverage: baseline
        ? describeCoverage(baseline, scenario, runs, selected)
        : { checked: [], notChecked: [] },
      unusedPermissions: isComplete ? this.#permissions.unused() : undefined,
      runs: [...runs.values()],
      cleanRunsDurationMs: this.#durationOf(cleanRunId),
    } as const;
  }

  #addRemarks(baseline: Baseline, runs: readonly SweepRun[]): void {
    const { steps } = this.#settings.scenario;
    for (const warning of findLeftovers(baseline, steps)) this.#results.addWarning(warning);
    for (const note of findGaps(baseline, steps)) this.#results.addNote(note);
    const omitted = runs.filter(({ sampledOut }) => sampledOut === true);
    if (omitted[0] === undefined) return;
    const message = `sampled the first, middle and last of similar writes, and left out ${pluralize(omitted.length, 'run')} such as ${omitted[0].id}; assuming that they end alike (--faults every-write adds them)`;
    this.#results.addNote({ assumption: 'similar-writes', message });
  }

  #durationOf(id: string): number {
    const { startMs = 0, endMs = startMs } = this.#times.get(id) ?? {};
    return Math.round(endMs - startMs);
  }

  #describeRun(planned: PlannedRun): SweepRun {
    const { id } = planned;
    const outcome = this.#outcomes.get(id) ?? this.#whyOmitted(planned) ?? { result: 'not-run' };
    const replay = this.#options.replayCommand(id);
    const durationMs = this.#durationOf(id);
    return { id, fault: describeFault(planned), ...outcome, durationMs, replay };
  }

  #whyOmitted({ notApplicable, isSampledOut }: PlannedRun): Outcome | undefined {
    const { faults, replay } = this.#options;
    if (notApplicable !== undefined) return { result: 'not-applicable', reason: notApplicable };
    if (isSampledOut !== true || replay !== undefined || faults.includes('every-write'))
      return undefined;
    return { result: 'not-run', reason: 'similar writes were sampled', sampledOut: true };
  }

  /**
   * Returns the cached baseline if the replayed run passes with it, and a quick run without a fault
   * still matches it. Any other result needs new clean runs, because the program may have changed.
   */
  async #replayFromCache(): Promise<Baseline | undefined> {
    const { cache, replay, onProgress } = this.#options;
    const { scenario, timeoutMs, quietMs } = this.#settings;
    const runs = replay === undefined ? undefined : cache?.read();
    const baseline = runs && new Baseline(runs, scenario);
    const planned = baseline && planRuns(baseline, scenario.steps).find(({ id }) => id === replay);
    if (!baseline || !planned || planned.notApplicable !== undefined) return undefined;
    onProgress('Using the cached clean runs of the same command and inputs');
    const options = { timeoutMs: Math.min(timeoutMs, quietMs), isRepeat: false };
    const attempts = [planned, undefined].map((it) => this.#attempt(baseline, it, options));
    if ((await Promise.all(attempts)).some((it) => it.type !== 'passed' || it.exit)) {
      onProgress('The result differs from the cached clean runs, so they are repeated');
      return undefined;
    }
    this.#finish(planned, { result: 'passed' });
    return baseline;
  }

  async #performCleanRuns(): Promise<Baseline> {
    const { scenario, serviceAccount, signal } = this.#settings;
    const { onProgress, parallel, cache } = this.#options;
    onProgress(`Running the scenario ${cleanRunCount} times without faults`);
    const runs: Checkpoint[][] = [];
    const perform = async (_: unknown, number: number): Promise<void> => {
      if (number === cleanRunCount - 1 && parallel > 1) await delay(lateStartMs, null, { signal });
      await this.#performCleanRun(scenario.steps.length, async (run, checkpoints) => {
        checkActivity(run);
        if (serviceAccount)
          await this.#permissions.readGrants(run.environment.client, serviceAccount);
        runs.push(checkpoints);
        onProgress(`[${runs.length}/${cleanRunCount}] clean run finished`);
      });
    };
    await Promise.all(Array.from({ length: cleanRunCount }, perform));
    // A replay from the cache would not report the denials of the clean runs.
    if (this.#deniedPermissions.size === 0) cache?.write(runs);
    return new Baseline(runs, scenario);
  }

  #performCleanRun<T>(
    stepCount: number,
    atEnd: (run: Run, checkpoints: Checkpoint[]) => Promise<T>,
  ): Promise<T> {
    return this.#withRun(undefined, true, async (run) => {
      const checkpoints: Checkpoint[] = [];
      let stepSuffix = '';
      try {
        for (const step of this.#settings.scenario.steps.slice(0, stepCount)) {
          stepSuffix = `, in ${describeStep(step)}`;
          checkpoints.push(await performCleanStep(run, step));
        }
        stepSuffix = '';
        return await atEnd(run, checkpoints);
      } catch (error) {
        if (!(error instanceof InconclusiveError) || this.#settings.signal.aborted) throw error;
        this.#keepCluster(run, undefined);
        const message = `without any fault${stepSuffix}: ${error.message}`;
        throw new DiagnosisError({ message, details: error.details, ...collectEvidence(run, 0) });
      }
    });
  }

  #withRun<T>(planned: PlannedRun | undefined, isUrgent: boolean, use: (run: Run) => Promise<T>) {
    const perform = (park: () => void): Promise<T> => {
      if (planned && !this.#times.has(planned.id))
        this.#times.set(planned.id, { startMs: performance.now() });
      return Run.with(this.#settings, (run) => {
        run.onWaiting = park;
        return use(run).finally(async () => {
          if (this.#settings.serviceAccount) this.#recordPermissions(run, planned);
          const [id, { cluster }] = [planned?.id ?? cleanRunId, run.environment];
          await this.#options.onRunEnd?.({ id, cluster, hasPassed: !this.#failedRuns.has(run) });
        });
      });
    };
    const performUntilValid = (count: number): Promise<T> =>
      this.#slots.run(perform, isUrgent).catch((error: unknown) => {
        if (!(error instanceof OverloadError)) throw error;
        const reason = `the machine was too slow for ${planned?.id ?? 'a clean run'}: ${error.message}`;
        if (count === maxOverloads) throw new InconclusiveError(`${reason}; lower --parallel`);
        this.#options.onProgress(`Repeating a run, because ${reason}`);
        return performUntilValid(count + 1);
      });
    const pending = performUntilValid(1);
    this.#pendingRuns.add(pending);
    return pending.finally(() => this.#pendingRuns.delete(pending));
  }

  /** The roles are those of the current version, so the requests of an old one do not count. */
  #recordPermissions(run: Run, planned: PlannedRun | undefined): void {
    const { streamedResources, usesPreviousVersion, upgradeId } = run;
    for (const record of usesPreviousVersion ? [] : run.allRequests(upgradeId)) {
      this.#permissions.recordUse(record, streamedResources);
      const { recorder } = run.environment.cluster;
      const denial = judgeDenial(record, recorder, this.#settings.scenario.optionalPermissions);
      if (denial.type === 'note') this.#results.addNote(denial.note);
      if (denial.type !== 'finding' || this.#deniedPermissions.has(denial.permission)) continue;
      const { permission } = denial;
      this.#deniedPermissions.add(permission);
      this.#keepCluster(run, planned);
      this.#results.addProblem(planned, {
        type: 'denied-request',
        summary: `RBAC denied "${permission}"`,
        differences: [record.message ?? ''],
        subjects: [permission],
        ...collectEvidence(run, record.id - 1),
      });
    }
  }

  #keepCluster(run: Run, planned: PlannedRun | undefined): void {
    this.#failedRuns.add(run);
    if (!this.#options.keepsFailedRun || this.kept !== undefined) return;
    run.isKept = true;
    this.kept = { id: planned?.id ?? cleanRunId, environment: run.environment };
  }

  #selectRuns(baseline: Baseline): PlannedRun[] {
    const { faults, replay } = this.#options;
    const { scenario, upgradeFrom } = this.#settings;
    const plan = planRuns(baseline, scenario.steps).filter(
      (it) => upgradeFrom ?? it.type !== 'upgrade',
    );
    if (replay === undefined) return plan.filter((planned) => isSelected(planned, faults));
    const selected = plan.filter(({ id }) => id === replay);
    if (selected.length > 0 || replay === cleanRunId) return selected;
    throw new OptionError(
      'replay',
      `the clean runs led to no run ${JSON.stringify(replay)}; -o json lists the IDs`,
    );
  }

  async #performFaultRuns(baseline: Baseline, plan: readonly PlannedRun[]): Promise<void> {
    const { onProgress, parallel, replay, keepsFailedRun } = this.#options;
    const { timeoutMs, stallTimeoutMs } = this.#settings;
    const selected = interleave(plan.filter((planned) => this.#whyOmitted(planned) === undefined));
    if (replay === cleanRunId) return;
    if (selected.length === 0) throw new InconclusiveError(noFaultApplies);
    const omitted = plan.length - selected.length;
    const others = omitted === 0 ? '' : ` (and ${omitted} that are not applicable or sampled out)`;
    onProgress(`Runs with a fault: ${selected.length}${others}, ${parallel} at a time`);
    const confirmation = new Confirmation({
      attempt: (planned, options) => this.#attempt(baseline, planned, options),
      startLongRun: (index) => void this.#startLongRun(baseline, index).catch(() => undefined),
      addLongRun: async (index) => {
        (await this.#startLongRun(baseline, index))();
      },
      onScheduledWork: this.#noteScheduledWork,
      onExit: this.#results.addExit,
      onProgress,
      // A run that starts early may turn out not to have failed, and must then not be kept.
      startsEarly: parallel > 1 && !keepsFailedRun,
    });
    const perform = async (planned: PlannedRun): Promise<void> => {
      const limitMs = planned.type === 'watch-stall' ? stallTimeoutMs : timeoutMs;
      const { result } = this.#finish(planned, await confirmation.judge(planned, limitMs));
      onProgress(`[${this.#outcomes.size}/${selected.length}] ${result.padEnd(6)} ${planned.id}`);
    };
    // With one slot, a run is judged before the next starts, so that a time budget ends with verdicts.
    if (parallel === 1) for (const planned of selected) await perform(planned);
    else await Promise.all(selected.map(perform));
    if ([...this.#outcomes.values()].every(({ result }) => result === 'not-applicable'))
      throw new InconclusiveError(noFaultApplies);
  }

  #finish(planned: PlannedRun, judgement: Judgement): Outcome {
    const outcome =
      judgement.result === 'confirmed'
        ? this.#addDeviation(planned, judgement.deviation)
        : judgement;
    const { startMs = performance.now() } = this.#times.get(planned.id) ?? {};
    this.#times.set(planned.id, { startMs, endMs: performance.now() });
    this.#outcomes.set(planned.id, outcome);
    return outcome;
  }

  #addDeviation(planned: PlannedRun, deviation: Deviation): Outcome {
    const { type, summary, differences, subjects, requests, log, hasTimedOut } = deviation;
    if (type === undefined) {
      for (const warning of deviation.warnings) this.#results.addWarning(warning, planned.id);
      return { result: 'passed' };
    }
    const mayBeWaiting =
      hasTimedOut && type !== 'never-at-rest' && this.#settings.timeoutMs < defaultTimeoutMs;
    const problem = { type, summary, differences, subjects, requests, log, mayBeWaiting };
    this.#results.addProblem(planned, problem);
    return { result: 'failed', reason: summary };
  }

  #attempt(baseline: Baseline, planned: PlannedRun | undefined, options: AttemptOptions) {
    const { timeoutMs, isRepeat, confirmsIndex, onSuspicion } = options;
    const { accept, faults } = this.#options;
    const checksSkippedWork = faults.includes('skipped-work');
    const runOptions = { baseline, planned, timeoutMs, checksSkippedWork, accept, onSuspicion };
    return this.#withRun(planned, isRepeat, async (run): Promise<Attempt> => {
      const faultRun = new FaultRun(run, runOptions);
      try {
        const deviation = await faultRun.perform();
        for (const warning of faultRun.warnings) this.#results.addWarning(warning, planned?.id);
        for (const { type, message } of faultRun.notes)
          this.#results.addNote({ assumption: type, message });
        const [exit] = run.controller.exits;
        if (deviation ?? exit ?? faultRun.warnings[0]) this.#failedRuns.add(run);
        if (deviation === undefined) return { type: 'passed', exit };
        if (deviation.type && deviation.index === confirmsIndex) this.#keepCluster(run, planned);
        return { type: 'deviated', deviation };
      } catch (error) {
        if (!(error instanceof InconclusiveError) || this.#settings.signal.aborted) throw error;
        this.#failedRuns.add(run);
        return { type: 'inconclusive', error };
      }
    });
  }

  readonly #noteScheduledWork = (object: string): void => {
    const message = `${object} was created in only some runs; assuming that its schedule was due in those`;
    this.#results.addNote({ assumption: 'scheduled-work', message });
  };

  /**
   * A fault can merely bring forward what the controller would do later, as after `RequeueAfter`.
   * One clean run for each step that deviates therefore waits for the whole timeout.
   */
  #startLongRun(baseline: Baseline, index: number): Promise<() => void> {
    const { timeoutMs, quietMs, scenario } = this.#settings;
    const atEnd = async (run: Run, checkpoints: readonly Checkpoint[]): Promise<() => void> => {
      const { snapshot, longestPauseMs } = await waitForLateWrites(run, timeoutMs);
      const state = baseline.normalize(snapshot);
      const evidence = collectEvidence(run, 0);
      let isAdded = false;
      return () => {
        const lateChanges = isAdded ? [] : baseline.addLongRun(checkpoints, state);
        isAdded = true;
        const scheduled = lateChanges.find(({ object }) => groupOf(state, object).isScheduled);
        const step = scenario.steps[index];
        if (scheduled !== undefined) this.#noteScheduledWork(scheduled.object);
        if (lateChanges.length === 0 || scheduled !== undefined || step === undefined) return;
        throw new DiagnosisError({
          message: `without any fault: the controller went on with ${describeStep(step)} after a pause of more than ${seconds(quietMs)}`,
          details: [
            `It paused for ${seconds(longestPauseMs)}. Raise --quiet-period above that, add a wait step for the final state, or ignore these fields:`,
            ...lateChanges.map(({ message }) => message),
          ],
          ...evidence,
        });
      };
    };
    const started = this.#longRuns.get(index) ?? this.#performCleanRun(index + 1, atEnd);
    this.#longRuns.set(index, started);
    return started;
  }
}

const noFaultApplies = 'no selected fault applies to this controller';
