// A sweep is one whole test of a controller. This class connects its stages:
//
//   1. Clean runs go through the steps of the scenario without a fault. Their results form the
//      baseline, which is the expected state after each step.
//   2. Runs with a fault are planned from the baseline, such as a crash after each write.
//   3. Each planned run is attempted, on a new cluster each time, until `Confirmation` has judged
//      it. An attempt "deviates" if a step ends differently from the baseline.
//   4. The findings, warnings and notes are assembled into the report.
//
// README.md in this directory names the files of each stage.
import { setMaxListeners } from 'node:events';
import { quoteArgument } from '../../cluster/terminal-shell.js';
import { errorMessage } from '../../runtime/error-message.js';
import { CleanRuns } from './clean-runs/clean-runs.js';
import { Baseline } from './compare/baseline.js';
import { interleave, isSelected, planRuns } from './faults/plan.js';
import type { PlannedRun } from './faults/planned-run.js';
import type { Subject } from './model/difference.js';
import { DiagnosisError, diagnosisOf, InconclusiveError, OptionError } from './model/errors.js';
import type { FaultType } from './model/fault-types.js';
import type { SweepDiagnosis, SweepRun, TestControllerReport } from './model/types.js';
import { describeFault, Results, type ResultOptions } from './report/results.js';
import { assembleReport } from './report/sweep-report.js';
import { collectEvidence } from './run/evidence.js';
import { judgeDenial, PermissionUse } from './run/permissions.js';
import { RunPool, type KeptRun, type RunPoolOptions } from './run/run-pool.js';
import type { Run } from './run/run.js';
import { cleanRunId, defaultTimeoutMs, type Settings } from './run/settings.js';
import { seconds } from './run/stopwatch.js';
import {
  Confirmation,
  type Attempt,
  type AttemptOptions,
  type Judgement,
} from './verdict/confirmation.js';
import type { Deviation } from './verdict/deviation.js';
import { FaultRun } from './verdict/fault-run.js';

export interface SweepOptions extends ResultOptions, RunPoolOptions {
  readonly faults: readonly FaultType[];
  /** The ID of the only run to perform, such as `2/restart`. `clean` selects only the clean runs. */
  readonly replay: string | undefined;
  readonly budgetMs: number | undefined;
}

type Outcome = Pick<SweepRun, 'result' | 'reason' | 'details' | 'sampledOut'>;

const noFaultApplies = 'no selected fault applies to this controller';

class BudgetError extends InconclusiveError {}

export class Sweep {
  readonly #settings: Settings;
  readonly #options: SweepOptions;
  /** Aborting it stops all runs. Its reason is the first error that ended the sweep. */
  readonly #ended = new AbortController();
  readonly #results: Results;
  /** Gives each attempt a new cluster, and limits how many run at once. */
  readonly #pool: RunPool;
  readonly #cleanRuns: CleanRuns;
  /** The permissions whose denial has been reported, so that each gives only one finding. */
  readonly #deniedPermissions = new Set<string>();
  readonly #permissionUse = new PermissionUse();
  /** The objects and fields in which some attempt has differed from the clean runs. */
  readonly #differingSubjects: Subject[] = [];
  /** These three are by run ID. A run lasts from its first attempt until it is judged. */
  readonly #outcomes = new Map<string, Outcome>();
  readonly #startTimesMs = new Map<string, number>();
  readonly #durationsMs = new Map<string, number>();
  #cleanRunsDurationMs = 0;

  constructor(settings: Settings, options: SweepOptions) {
    const signal = AbortSignal.any([settings.signal, this.#ended.signal]);
    // All runs listen to this signal, so Node's warning about too many listeners is turned off.
    setMaxListeners(0, signal);
    this.#settings = { ...settings, signal };
    this.#options = options;
    this.#results = new Results(options);
    const inspectEndedRun = (run: Run, id: string): void => {
      if (settings.serviceAccount) this.#recordPermissions(run, id);
    };
    this.#pool = new RunPool(this.#settings, options, inspectEndedRun);
    this.#cleanRuns = new CleanRuns({
      settings: this.#settings,
      pool: this.#pool,
      isParallel: options.parallel > 1,
      onProgress: options.onProgress,
      onScheduledWork: this.#results.addScheduledWork,
    });
  }

  /** The first failed run, if its cluster is kept open for inspection. The caller must close it. */
  get kept(): KeptRun | undefined {
    return this.#pool.kept;
  }

  /** @throws UsageError if the set-up is invalid. */
  async perform(): Promise<TestControllerReport> {
    const { clock, signal } = this.#settings;
    const startMs = clock.monotonic();
    const elapsedMs = (): number => Math.round(clock.monotonic() - startMs);
    const cancelBudget = this.#startBudget();
    let baseline: Baseline | undefined;
    let plan: PlannedRun[] = [];
    try {
      baseline = await this.#createBaseline();
      this.#cleanRunsDurationMs = elapsedMs();
      plan = this.#selectRuns(baseline);
      await this.#performFaultRuns(baseline, plan);
    } catch (error) {
      // The error becomes the signal's reason, from which `#whyEndedEarly` reads it.
      if (!signal.aborted) this.#ended.abort(error);
    }
    cancelBudget();
    const error = this.#whyEndedEarly();
    // Runs that were started in case they would be needed may still be going on.
    this.#ended.abort(new InconclusiveError('the sweep has ended'));
    await this.#pool.drain();
    return { ...this.#report(baseline, plan, error), durationMs: elapsedMs() };
  }

  /** Ends the sweep when its time budget is spent. Returns a function that cancels that. */
  #startBudget(): () => void {
    const { budgetMs } = this.#options;
    if (budgetMs === undefined) return () => undefined;
    return this.#settings.clock.after(budgetMs, () => {
      this.#ended.abort(new BudgetError(`the time budget of ${seconds(budgetMs)} was spent`));
    });
  }

  /** Returns the error that has ended the sweep, or undefined if it has run to its end. */
  #whyEndedEarly(): unknown {
    // This signal combines `#ended` with the caller's signal, and has the reason of the first to abort.
    const { signal } = this.#settings;
    if (!signal.aborted) return undefined;
    const reason: unknown = signal.reason;
    const hasEndedItself = reason === this.#ended.signal.reason;
    if (hasEndedItself) return reason;
    // The caller has interrupted the sweep, as on Ctrl+C.
    return new InconclusiveError(`the sweep was ${errorMessage(reason)}`);
  }

  async #createBaseline(): Promise<Baseline> {
    const { scenario, serviceAccount } = this.#settings;
    const runs = await this.#cleanRuns.performAll(async ({ environment }) => {
      if (serviceAccount) await this.#permissionUse.readGrants(environment.client, serviceAccount);
    });
    return new Baseline(runs, scenario);
  }

  #selectRuns(baseline: Baseline): PlannedRun[] {
    const { faults, replay } = this.#options;
    const { scenario, upgradeFrom } = this.#settings;
    const plan = planRuns(baseline, scenario.steps).filter(
      ({ type }) => type !== 'upgrade' || upgradeFrom !== undefined,
    );
    if (replay === undefined) return plan.filter((planned) => isSelected(planned, faults));
    const selected = plan.filter(({ id }) => id === replay);
    if (selected.length > 0 || replay === cleanRunId) return selected;
    const problem = `the clean runs led to no run ${JSON.stringify(replay)}; -o json lists the IDs`;
    throw new OptionError('replay', problem);
  }

  /** Returns the outcome of a run that is listed, but not performed. */
  #outcomeIfOmitted({ notApplicable, isSampledOut }: PlannedRun): Outcome | undefined {
    const { faults, replay } = this.#options;
    if (notApplicable !== undefined) return { result: 'not-applicable', reason: notApplicable };
    const usesSampling = replay === undefined && !faults.includes('every-write');
    if (isSampledOut === true && usesSampling)
      return { result: 'not-run', reason: 'similar writes were sampled', sampledOut: true };
    return undefined;
  }

  async #performFaultRuns(baseline: Baseline, plan: readonly PlannedRun[]): Promise<void> {
    const { onProgress, parallel, replay } = this.#options;
    const { timeoutMs, stallTimeoutMs } = this.#settings;
    if (replay === cleanRunId) return;
    const selected = interleave(
      plan.filter((planned) => this.#outcomeIfOmitted(planned) === undefined),
    );
    if (selected.length === 0) throw new InconclusiveError(noFaultApplies);
    const omitted = plan.length - selected.length;
    const others = omitted === 0 ? '' : ` (and ${omitted} that are not applicable or sampled out)`;
    onProgress(`Runs with a fault: ${selected.length}${others}, ${parallel} at a time`);
    const confirmation = this.#createConfirmation(baseline);
    const perform = async (planned: PlannedRun): Promise<void> => {
      const limitMs = planned.type === 'watch-stall' ? stallTimeoutMs : timeoutMs;
      const judgement = await confirmation.judge(planned, limitMs);
      const { result } = this.#recordJudgement(planned, judgement);
      onProgress(`[${this.#outcomes.size}/${selected.length}] ${result.padEnd(6)} ${planned.id}`);
    };
    // Without parallelism, each run is judged before the next starts. Otherwise the time budget
    // could end with many runs started and few judged.
    if (parallel === 1) for (const planned of selected) await perform(planned);
    else await Promise.all(selected.map(perform));
    if ([...this.#outcomes.values()].every(({ result }) => result === 'not-applicable'))
      throw new InconclusiveError(noFaultApplies);
  }

  /**
   * `Confirmation` checks a deviation in two ways. It repeats the attempt, and it adds a "long run"
   * to the baseline: a clean run that waits for the whole timeout at the step that deviated.
   */
  #createConfirmation(baseline: Baseline): Confirmation {
    const { onProgress, parallel, keepsFailedRun } = this.#options;
    return new Confirmation({
      attempt: (planned, options) => this.#attempt(baseline, planned, options),
      startLongRun: (stepIndex) => {
        // If the result turns out to be needed, `addLongRun` reports the error.
        this.#cleanRuns.startLongRun(baseline, stepIndex).catch(() => undefined);
      },
      addLongRun: (stepIndex) => this.#cleanRuns.addLongRun(baseline, stepIndex),
      onScheduledWork: this.#results.addScheduledWork,
      onExit: this.#results.addExit,
      onProgress,
      // To save time, the repeat can start before the long run has ended. But a repeat that deviates
      // has its cluster kept for the user (`keepsFailedRun`), and the long run may yet show that the
      // deviation is harmless. So with that option, the repeat waits.
      startsEarly: parallel > 1 && !keepsFailedRun,
    });
  }

  /** Performs a run once, and compares it with the baseline. Without `planned`, it has no fault. */
  #attempt(
    baseline: Baseline,
    planned: PlannedRun | undefined,
    { timeoutMs, isRepeat, confirmsIndex, onSuspicion }: AttemptOptions,
  ): Promise<Attempt> {
    const { accept, faults } = this.#options;
    const checksSkippedWork = faults.includes('skipped-work');
    const runOptions = { baseline, planned, timeoutMs, checksSkippedWork, accept, onSuspicion };
    const id = planned?.id ?? cleanRunId;
    return this.#pool.withRun({ id, isUrgent: isRepeat }, async (run): Promise<Attempt> => {
      if (planned && !this.#startTimesMs.has(planned.id))
        this.#startTimesMs.set(planned.id, this.#settings.clock.monotonic());
      const faultRun = new FaultRun(run, runOptions);
      try {
        const deviation = await faultRun.perform();
        this.#addWarningsAndNotes(faultRun, planned);
        if (deviation === undefined) {
          const [exit] = run.controller.exits;
          // A warning does not fail the attempt. `markFailed` only makes the caller's `onRunEnd`
          // callback receive `hasPassed: false`.
          const hasWarning = exit !== undefined || faultRun.warnings.length > 0;
          if (hasWarning) this.#pool.markFailed(run);
          return { type: 'passed', exit };
        }
        // In a repeat, `confirmsIndex` is the step at which the earlier attempt deviated.
        const confirmsFinding =
          deviation.type !== 'warning' && deviation.stepIndex === confirmsIndex;
        // Both calls mark the run as failed. `keepFailed` may also keep its cluster open.
        if (confirmsFinding) this.#pool.keepFailed(run, id);
        else this.#pool.markFailed(run);
        return { type: 'deviated', deviation };
      } catch (error) {
        if (!(error instanceof InconclusiveError) || this.#settings.signal.aborted) throw error;
        this.#pool.markFailed(run);
        return { type: 'inconclusive', error };
      } finally {
        this.#differingSubjects.push(...faultRun.subjects);
      }
    });
  }

  #addWarningsAndNotes(faultRun: FaultRun, planned: PlannedRun | undefined): void {
    for (const warning of faultRun.warnings) this.#results.addWarning(warning, planned?.id);
    for (const { type, message } of faultRun.notes)
      this.#results.addNote({ assumption: type, message });
  }

  /**
   * Records which permissions a run has used or was denied. In an upgrade, the roles are those of
   * the new version, so the requests of the old one do not count.
   */
  #recordPermissions(run: Run, id: string): void {
    if (run.usesPreviousVersion) return;
    const { streamedResources } = run.tracker;
    const { recorder } = run.environment.cluster;
    const requestsOfCurrentVersion = run.tracker.all(run.lastIdBeforeUpgrade);
    for (const record of requestsOfCurrentVersion) {
      this.#permissionUse.recordUse(record, streamedResources);
      const denial = judgeDenial(record, recorder, this.#settings.scenario.optionalPermissions);
      if (denial.type === 'note') this.#results.addNote(denial.note);
      if (denial.type !== 'finding' || this.#deniedPermissions.has(denial.permission)) continue;
      const { permission } = denial;
      this.#deniedPermissions.add(permission);
      this.#pool.keepFailed(run, id);
      this.#results.addFailure(id, {
        type: 'denied-request',
        summary: `RBAC denied "${permission}"`,
        differences: [record.message ?? ''],
        subjects: [{ object: permission }],
        hint: `If the controller works without it, pass --optional-permission ${quoteArgument(permission)}`,
        // The excerpt starts with the denied request.
        ...collectEvidence(run, record.id - 1),
      });
    }
  }

  #recordJudgement(planned: PlannedRun, judgement: Judgement): Outcome {
    const outcome =
      judgement.result === 'confirmed'
        ? this.#recordConfirmedDeviation(planned, judgement.deviation)
        : judgement;
    const nowMs = this.#settings.clock.monotonic();
    const startMs = this.#startTimesMs.get(planned.id) ?? nowMs;
    this.#durationsMs.set(planned.id, Math.round(nowMs - startMs));
    this.#outcomes.set(planned.id, outcome);
    return outcome;
  }

  #recordConfirmedDeviation(planned: PlannedRun, deviation: Deviation): Outcome {
    const { type, summary, hasTimedOut } = deviation;
    if (type === 'warning') {
      for (const warning of deviation.warnings) this.#results.addWarning(warning, planned.id);
      return { result: 'passed' };
    }
    // With a shortened --timeout, a correct controller may still be waiting to retry. One that is
    // `never-at-rest` is still active, so it is not waiting.
    const mayBeWaiting =
      hasTimedOut && type !== 'never-at-rest' && this.#settings.timeoutMs < defaultTimeoutMs;
    this.#results.addFailure(planned.id, { ...deviation, type, mayBeWaiting });
    return { result: 'failed', reason: summary };
  }

  #report(
    baseline: Baseline | undefined,
    plan: readonly PlannedRun[],
    error: unknown,
  ): Omit<TestControllerReport, 'durationMs'> {
    const { serviceAccount, scenario, setupNotes } = this.#settings;
    const isReplay = this.#options.replay !== undefined;
    const hasEndedEarly = error !== undefined;
    // A permission counts as unused only if all runs have had the chance to use it.
    const knowsAllUses = serviceAccount !== undefined && !hasEndedEarly && !isReplay;
    const report = assembleReport(this.#results, {
      baseline,
      areCleanRunsUnfit: error instanceof DiagnosisError,
      diagnosis: hasEndedEarly ? this.#diagnose(error, baseline) : undefined,
      scenario,
      setupNotes,
      runs: new Map(plan.map((planned) => [planned, this.#describeRun(planned)])),
      faults: isReplay ? undefined : this.#options.faults,
      differing: this.#differingSubjects,
      unusedPermissions: knowsAllUses ? this.#permissionUse.unused() : undefined,
    });
    return { ...report, cleanRunsDurationMs: this.#cleanRunsDurationMs };
  }

  #diagnose(error: unknown, baseline: Baseline | undefined): SweepDiagnosis {
    const diagnosis = diagnosisOf(error);
    if (!(error instanceof BudgetError)) return diagnosis;
    if (baseline === undefined) return { ...diagnosis, ...this.#cleanRuns.explainSpentBudget() };
    const advice = `The runs without a fault took ${seconds(this.#cleanRunsDurationMs)} of it. Raise --time-budget, or select fewer --faults.`;
    return { ...diagnosis, details: [advice] };
  }

  #describeRun(planned: PlannedRun): SweepRun {
    const { id } = planned;
    const outcome = this.#outcomes.get(id) ??
      this.#outcomeIfOmitted(planned) ?? { result: 'not-run' };
    return {
      id,
      fault: describeFault(planned),
      ...outcome,
      durationMs: this.#durationsMs.get(id) ?? 0,
      replay: this.#options.replayCommand(id),
    };
  }
}
