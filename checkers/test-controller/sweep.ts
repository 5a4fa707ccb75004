// Performs the clean runs and then one run for each fault. A deviation becomes a finding only if a
// longer clean run does not explain it, and a second run with the same fault shows it too.
import { UsageError } from '../../runtime/flag-parser.js';
import { Baseline } from './baseline.js';
import { performCleanStep, waitForLateWrites, type Checkpoint } from './clean-run.js';
import type { Environment } from './environment.js';
import { collectEvidence, summarizeWrites } from './evidence.js';
import { FaultRun, type Deviation } from './fault-run.js';
import type { FaultType } from './fault-types.js';
import { formatKey } from './normalize.js';
import { denialOf, PermissionUse } from './permissions.js';
import { planRuns, type PlannedRun } from './plan.js';
import type {
  ControllerFinding as Finding,
  SweepDiagnosis as Diagnosis,
  SweepRun as RunResult,
  TestControllerReport,
} from './types.js';
import { Run, seconds } from './run.js';
import { describeStep } from './scenario.js';
import { InconclusiveError, type Settings } from './settings.js';

export interface SweepOptions {
  readonly faults: readonly FaultType[];
  readonly replay: string | undefined;
  readonly parallel: number;
  /** Returns the shell command that repeats one run. */
  readonly replayCommand: (id: string) => string;
  readonly onProgress: (line: string) => void;
  /** Leaves the cluster of the first failed run open, as `Sweep.kept`. */
  readonly keepsFailedRun?: boolean;
}

export interface KeptRun {
  readonly id: string;
  readonly environment: Environment;
}

export interface SweepResult {
  readonly report: TestControllerReport;
}

const cleanRunCount = 3;
const cleanRunId = 'clean';
const maxAttempts = 4;
/** The timeout for confirming a deviation that has already outlasted the full timeout. */
const repeatTimeoutMs = 5000;

/** The clean runs are not a usable reference, which ends the sweep. */
class DiagnosisError extends Error {
  readonly diagnosis: Diagnosis;

  constructor(diagnosis: Diagnosis) {
    super(diagnosis.message);
    this.diagnosis = diagnosis;
  }
}

type Outcome = Pick<RunResult, 'result' | 'reason' | 'details'>;

export class Sweep {
  /** The first failed run, whose environment the caller must close. */
  kept: KeptRun | undefined;
  readonly #settings: Settings;
  readonly #options: SweepOptions;
  /** Its reason is the first error that ended the sweep. */
  readonly #failed = new AbortController();
  readonly #findings: Finding[] = [];
  /** The run IDs for each warning. */
  readonly #warnings = new Map<string, Set<string>>();
  readonly #deniedPermissions = new Set<string>();
  readonly #permissions = new PermissionUse();
  /** The longer clean run for each step, by index. */
  readonly #longRuns = new Map<number, Promise<void>>();

  constructor(settings: Settings, options: SweepOptions) {
    const signal = AbortSignal.any([settings.signal, this.#failed.signal]);
    this.#settings = { ...settings, signal };
    this.#options = options;
  }

  /** @throws UsageError if the set-up is invalid. */
  async perform(): Promise<SweepResult> {
    const startMs = performance.now();
    const { signal, serviceAccount } = this.#settings;
    const baseline = await this.#performCleanRuns();
    const runs = baseline === undefined ? [] : await this.#performFaultRuns(baseline);
    const error: unknown = signal.reason;
    let diagnosis: Diagnosis | undefined;
    if (error instanceof DiagnosisError) diagnosis = error.diagnosis;
    else if (error instanceof InconclusiveError)
      diagnosis = { message: error.message, details: [], requests: [], log: [] };
    else signal.throwIfAborted();
    const order = runs.map(({ id }) => id);
    // Findings are dropped if the clean runs have turned out to be no usable reference.
    const findings = error instanceof DiagnosisError ? [] : this.#findings;
    const isInconclusive =
      diagnosis !== undefined || runs.some(({ result }) => result === 'inconclusive');
    const isComplete = serviceAccount && !diagnosis && this.#options.replay === undefined;
    const report: TestControllerReport = {
      notes: this.#settings.setupNotes ?? [],
      coverage: { checked: [], notChecked: [] },
      result: findings.length > 0 ? 'failed' : isInconclusive ? 'inconclusive' : 'passed',
      diagnosis,
      findings: findings.sort((a, b) => order.indexOf(a.run) - order.indexOf(b.run)),
      warnings: [...this.#warnings].map(([message, ids]) => ({ message, runs: [...ids] })),
      unusedPermissions: isComplete ? this.#permissions.unused() : undefined,
      runs,
      durationMs: Math.round(performance.now() - startMs),
    };
    return { report };
  }

  /** Calls `work` for each item, with limited concurrency. An error stops the whole sweep. */
  async #forEach<T>(items: readonly T[], work: (item: T) => Promise<void>): Promise<void> {
    const queue = [...items];
    const worker = async (): Promise<void> => {
      for (let item = queue.shift(); item !== undefined; item = queue.shift()) await work(item);
    };
    await Promise.all(
      Array.from({ length: this.#options.parallel }, () =>
        worker().catch((error: unknown) => {
          this.#failed.abort(error);
        }),
      ),
    );
  }

  async #performCleanRuns(): Promise<Baseline | undefined> {
    const { scenario, signal } = this.#settings;
    const runs: Checkpoint[][] = [];
    const numbers = Array.from({ length: cleanRunCount }, (_, index) => index);
    this.#options.onProgress(`Running the scenario ${cleanRunCount} times without faults`);
    await this.#forEach(numbers, async () => {
      runs.push(
        await this.#performCleanRun(scenario.steps.length, (run, checkpoints) =>
          this.#checkCleanRun(run, checkpoints),
        ),
      );
      this.#options.onProgress(`[${runs.length}/${cleanRunCount}] clean run finished`);
    });
    return signal.aborted ? undefined : new Baseline(runs, scenario.ignore);
  }

  #performCleanRun(
    stepCount: number,
    atEnd: (run: Run, checkpoints: readonly Checkpoint[]) => Promise<void>,
  ): Promise<Checkpoint[]> {
    return this.#withRun(undefined, async (run) => {
      const checkpoints: Checkpoint[] = [];
      let stepSuffix = '';
      try {
        for (const step of this.#settings.scenario.steps.slice(0, stepCount)) {
          stepSuffix = `, in ${describeStep(step)}`;
          checkpoints.push(await performCleanStep(run, step));
        }
        stepSuffix = '';
        await atEnd(run, checkpoints);
        return checkpoints;
      } catch (error) {
        if (!(error instanceof InconclusiveError) || this.#settings.signal.aborted) throw error;
        this.#keepCluster(run, undefined);
        const message = `without any fault${stepSuffix}: ${error.message}`;
        throw new DiagnosisError({ message, details: error.details, ...collectEvidence(run, 0) });
      }
    });
  }

  /** Checks the end of a clean run. */
  async #checkCleanRun(run: Run, checkpoints: readonly Checkpoint[]): Promise<void> {
    const { scenario, serviceAccount } = this.#settings;
    if (run.controllerChangeCount === 0) {
      const rejections = summarizeWrites(run, 0);
      throw new InconclusiveError('the controller changed nothing, so there is nothing to test', [
        ...rejections,
        rejections.length > 0
          ? 'If it needs a namespace, a CRD or a role, add the manifest with -f.'
          : 'Check that it watches the namespace of the samples. If it is slow to react, raise --quiet-period.',
      ]);
    }
    if (serviceAccount) await this.#permissions.readGrants(run.environment.client, serviceAccount);
    const [first, last] = [checkpoints[0]?.snapshot, checkpoints.at(-1)?.snapshot];
    if (!first || !last || scenario.steps.at(-1)?.action.type !== 'delete') return;
    for (const { kind, metadata } of last.objects) {
      const { uid = '', namespace, name = '', generateName, finalizers = [] } = metadata;
      const history = last.histories.get(uid);
      const key = formatKey(kind, namespace, generateName ? `${generateName}*` : name);
      if (history?.isTouched === true && metadata.deletionTimestamp !== undefined)
        this.#warn(`${key} is still terminating, with finalizers [${finalizers.join(', ')}]`);
      else if (history?.isCreatedByController === true && !first.histories.has(uid))
        this.#warn(`${key} is left after the deletion`);
    }
  }

  #warn(message: string, id = cleanRunId): void {
    this.#warnings.set(message, (this.#warnings.get(message) ?? new Set()).add(id));
  }

  /** Also records the permissions that the run uses and lacks. */
  #withRun<T>(planned: PlannedRun | undefined, use: (run: Run) => Promise<T>): Promise<T> {
    const { serviceAccount, scenario } = this.#settings;
    return Run.with(this.#settings, async (run) => {
      try {
        return await use(run);
      } finally {
        for (const record of serviceAccount ? run.requests() : []) {
          this.#permissions.recordUse(record);
          const { permission, message = '' } = denialOf(record) ?? {};
          if (permission === undefined || this.#deniedPermissions.has(permission)) continue;
          this.#deniedPermissions.add(permission);
          if (scenario.optionalPermissions.includes(permission)) continue;
          const problem = { summary: `RBAC denied "${permission}"`, differences: [message] };
          const evidence = collectEvidence(run, record.id - 1);
          this.#keepCluster(run, planned);
          this.#addFinding(planned, { type: 'denied-request', ...problem, ...evidence });
        }
      }
    });
  }

  #keepCluster(run: Run, planned: PlannedRun | undefined): void {
    if (this.#options.keepsFailedRun !== true || this.kept !== undefined) return;
    run.isKept = true;
    this.kept = { id: planned?.id ?? cleanRunId, environment: run.environment };
  }

  #addFinding(
    planned: PlannedRun | undefined,
    { type, summary, differences, requests, log }: Omit<Finding, 'run' | 'fault' | 'replay'>,
  ): void {
    const run = planned?.id ?? cleanRunId;
    const fault = planned ? describeFault(planned) : 'none';
    const replay = this.#options.replayCommand(run);
    this.#findings.push({ type, summary, run, fault, differences, requests, log, replay });
  }

  #selectRuns(baseline: Baseline): PlannedRun[] {
    const { faults, replay } = this.#options;
    const plan = planRuns(baseline, this.#settings.scenario.steps);
    if (replay === undefined) return plan.filter(({ type }) => faults.includes(type));
    const selected = plan.filter(({ id }) => id === replay);
    if (selected.length > 0 || replay === cleanRunId) return selected;
    throw new UsageError(
      `--replay: the clean runs led to no run ${JSON.stringify(replay)}; -o json lists the IDs`,
    );
  }

  async #performFaultRuns(baseline: Baseline): Promise<RunResult[]> {
    const { onProgress, parallel, replay } = this.#options;
    const plan = this.#selectRuns(baseline);
    const applicable = plan.filter(({ notApplicable }) => notApplicable === undefined);
    if (applicable.length === 0 && replay !== cleanRunId)
      this.#failed.abort(new InconclusiveError('no selected fault applies to this controller'));
    else onProgress(`Runs with a fault: ${applicable.length}, ${parallel} at a time`);
    const outcomes = new Map<PlannedRun, Outcome & { durationMs: number }>();
    await this.#forEach(applicable, async (planned) => {
      const startMs = performance.now();
      const outcome = await this.#judgeFault(baseline, planned);
      outcomes.set(planned, { ...outcome, durationMs: Math.round(performance.now() - startMs) });
      onProgress(
        `[${outcomes.size}/${applicable.length}] ${outcome.result.padEnd(6)} ${planned.id}`,
      );
    });
    return plan.map((planned) => {
      const { id, notApplicable: reason } = planned;
      const result = reason === undefined ? 'not-run' : 'not-applicable';
      const outcome = outcomes.get(planned) ?? { result, reason, durationMs: 0 };
      const replay = this.#options.replayCommand(id);
      return { id, fault: describeFault(planned), ...outcome, replay };
    });
  }

  /**
   * Repeats the run, up to `maxAttempts` times, until it has a verdict. A deviation that a longer
   * clean run does not explain becomes `unconfirmed`. From then on the run cannot pass: it fails if
   * another attempt deviates at the same step, and is otherwise inconclusive.
   */
  async #judgeFault(baseline: Baseline, planned: PlannedRun): Promise<Outcome> {
    const { timeoutMs, stallTimeoutMs } = this.#settings;
    const fullTimeoutMs = planned.type === 'watch-stall' ? stallTimeoutMs : timeoutMs;
    let unconfirmed: Deviation | undefined;
    // This initial reason stands if the clean runs explain the deviation of every attempt.
    let lastError = new InconclusiveError('the clean runs vary too much');
    for (let attempt = 0; attempt < maxAttempts; attempt++) {
      // The number of writes that change nothing varies, so `skip` can pass over the target. After
      // two attempts without a result, the fault therefore applies to the first matching request.
      const skipsNone = attempt > 1 && unconfirmed === undefined;
      const { target } = planned;
      const variant =
        skipsNone && target ? { ...planned, target: { ...target, skip: 0 } } : planned;
      const limitMs =
        unconfirmed?.hasTimedOut === true
          ? Math.min(fullTimeoutMs, repeatTimeoutMs)
          : fullTimeoutMs;
      const result = await this.#attempt(baseline, variant, limitMs, unconfirmed);
      if (result === undefined && unconfirmed === undefined) return { result: 'passed' };
      if (result instanceof InconclusiveError) {
        lastError = result;
        this.#options.onProgress(`Inconclusive attempt at ${planned.id}: ${result.message}`);
      } else if (unconfirmed !== undefined && result?.index === unconfirmed.index) {
        this.#addFinding(planned, unconfirmed);
        return { result: 'failed', reason: unconfirmed.summary };
      } else if (result !== undefined && unconfirmed === undefined) {
        this.#options.onProgress(`Confirming ${planned.id}: ${result.summary}`);
        await this.#performLongRun(baseline, result.index);
        if (result.persists()) unconfirmed = result;
      }
    }
    if (unconfirmed === undefined)
      return { result: 'inconclusive', reason: lastError.message, details: lastError.details };
    const reason = `seen once and not again: ${unconfirmed.summary}`;
    return { result: 'inconclusive', reason, details: unconfirmed.differences };
  }

  /**
   * Resolves to the deviation, to an InconclusiveError, or to undefined if the run passed.
   * @param unconfirmed The deviation of an earlier attempt, which this one may confirm.
   */
  #attempt(baseline: Baseline, planned: PlannedRun, timeoutMs: number, unconfirmed?: Deviation) {
    return this.#withRun(planned, async (run) => {
      const faultRun = new FaultRun(run, { baseline, planned, timeoutMs });
      try {
        const deviation = await faultRun.perform();
        for (const warning of faultRun.warnings) this.#warn(warning, planned.id);
        if (unconfirmed !== undefined && deviation?.index === unconfirmed.index)
          this.#keepCluster(run, planned);
        return deviation;
      } catch (error) {
        if (error instanceof InconclusiveError && !this.#settings.signal.aborted) return error;
        throw error;
      }
    });
  }

  /**
   * A fault can merely bring forward what the controller would do later, as after `RequeueAfter`.
   * One clean run for each step that deviates therefore waits for the whole timeout.
   */
  #performLongRun(baseline: Baseline, index: number): Promise<void> {
    const { timeoutMs, quietMs, scenario } = this.#settings;
    const atEnd = async (run: Run, checkpoints: readonly Checkpoint[]): Promise<void> => {
      const lateChanges = baseline.addLongRun(checkpoints, await waitForLateWrites(run, timeoutMs));
      const step = scenario.steps[index];
      if (lateChanges.length === 0 || step === undefined) return;
      throw new InconclusiveError(
        `the controller went on with ${describeStep(step)} after a pause of more than ${seconds(quietMs)}`,
        [
          ...lateChanges.map(({ message }) => message),
          'Add a wait step for the final state, raise --quiet-period, or ignore these fields.',
        ],
      );
    };
    const started =
      this.#longRuns.get(index) ?? this.#performCleanRun(index + 1, atEnd).then(() => undefined);
    this.#longRuns.set(index, started);
    return started;
  }
}

const describeFault = ({ description, step }: PlannedRun): string =>
  `${description}, in ${describeStep(step)}`;
