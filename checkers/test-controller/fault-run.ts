// Runs the scenario with one fault, and observes the state after each step for the verdict.
import { isRejected, writeVerbs } from '../../cluster/test-controls/match.js';
import type { RequestRecord } from '../../apiserver/apimachinery/test-control-types.js';
import { isAccepted, type AcceptRule } from './acceptance.js';
import { unmetConditions } from './actions.js';
import { classify, type Classification, type Remark } from './assumptions.js';
import type { Baseline } from './baseline.js';
import { resourceNameOf } from './request-records.js';
import {
  compare,
  compareWork,
  findReplaced,
  groupOf,
  isCorrectable,
  writesBetween,
  type Difference,
} from './compare.js';
import { collectEvidence, summarizeWrites } from './evidence.js';
import { applyFault, NeverFiredError, type ActiveFault } from './faults.js';
import { formatKey, type State } from './normalize.js';
import type { PlannedRun } from './plan.js';
import { seconds, Stopwatch, type Run } from './run.js';
import { describeStep, type Step } from './scenario.js';
import { InconclusiveError } from './settings.js';
import type { ControllerFindingType, Evidence } from './types.js';
import { judgeStep, minQuietMs, phaseOf, type Observation, type Verdict } from './verdict.js';

/** The differences after a step, which the controller may yet correct. */
export interface Suspicion {
  readonly index: number;
  /** It is the same for two runs with the same differences. */
  readonly signature: string;
  /** Whether all differences are warnings. */
  readonly isWarning: boolean;
}

/** A step that ended differently from the clean runs. */
export interface Deviation extends Suspicion, Evidence {
  /** Undefined if all differences are warnings. */
  readonly type: ControllerFindingType | undefined;
  readonly summary: string;
  readonly differences: readonly string[];
  /** The objects and fields that differ, without their values. */
  readonly subjects: readonly string[];
  readonly warnings: readonly Remark[];
  /** Whether the controller has had the whole timeout to correct it. */
  readonly hasTimedOut: boolean;
  /** An additional object whose name holds the current time. */
  readonly scheduledObject: string | undefined;
  /** Compares again, including the clean runs that have been added since. */
  persists(): boolean;
}

export interface FaultRunOptions {
  readonly baseline: Baseline;
  /** Undefined for a run that only verifies the baseline. */
  readonly planned: PlannedRun | undefined;
  /** The idle time that the controller has to recover, on top of what a step normally takes. */
  readonly timeoutMs: number;
  readonly checksSkippedWork: boolean;
  readonly accept: readonly AcceptRule[];
  /** Is called when the state has differed for a whole quiet period. */
  readonly onSuspicion?: ((suspicion: Suspicion) => void) | undefined;
}

const noFault: ActiveFault = { hasFired: () => true, quietMs: minQuietMs };

export class FaultRun {
  readonly warnings: Remark[] = [];
  readonly notes: Remark[] = [];
  readonly #run: Run;
  readonly #options: FaultRunOptions;
  /** The revision after the action of each step. */
  readonly #revisions: number[] = [];
  /** The fault, once it has been applied. */
  #applied: PlannedRun | undefined;
  /** The ID of the last request before the fault. */
  #afterId = 0;
  /** For a fault that follows its step, the state before it. */
  #before: State | undefined;
  #observed: { readonly activity: string; readonly state: State } | undefined;

  constructor(run: Run, options: FaultRunOptions) {
    this.#run = run;
    this.#options = options;
  }

  /** @throws InconclusiveError if the run deviates before the fault, or the fault never fires. */
  async perform(): Promise<Deviation | undefined> {
    const run = this.#run;
    const { planned } = this.#options;
    const { steps } = run.settings.scenario;
    for (const [index, step] of steps.slice(0, planned?.index).entries())
      await this.#finishStep(index, step);
    if (planned === undefined) return undefined;
    const fault = await this.#applyFault(planned);
    this.#applied = planned;
    const isLast = planned.type === 'drift' || planned.type === 'fresh-creation';
    for (const [index, step] of steps.entries()) {
      if (index < planned.endIndex) continue;
      const isLater = index > planned.endIndex;
      if (isLater && (isLast || step.isRecreation === true)) break;
      if (isLater) await run.perform(step);
      const deviation = await this.#wait(index, step, isLater ? noFault : fault);
      const stepSuffix = step === planned.step ? '' : `, at the end of ${describeStep(step)}`;
      if (deviation !== undefined) return { ...deviation, summary: deviation.summary + stepSuffix };
      for (const handle of run.environment.controls.faults()) handle.remove();
    }
    return undefined;
  }

  async #finishStep(index: number, step: Step): Promise<void> {
    await this.#run.perform(step);
    this.#revisions[index] = this.#run.actionRevision;
    const deviation = await this.#wait(index, step, noFault);
    if (deviation === undefined) return;
    const message = 'the run differed from the clean runs before the fault';
    throw new InconclusiveError(message, [deviation.summary, ...deviation.differences]);
  }

  #applyFault(planned: PlannedRun): Promise<ActiveFault> {
    const run = this.#run;
    const { type, index, endIndex, step } = planned;
    this.#afterId = run.lastRequestId;
    return applyFault[type]({
      run,
      planned,
      steps: run.settings.scenario.steps.slice(index, endIndex + 1),
      cleanIdleMs: this.#maxClean(index, 'idleMs') + this.#maxClean(0, 'idleMs'),
      revisionAfter: (each) => this.#revisions[each] ?? 0,
      finishStep: () => this.#finishStep(index, step),
      recordState: async () => {
        this.#afterId = run.lastRequestId;
        return (this.#before = await this.#observeState());
      },
      isReady: () => this.#isReady(),
    });
  }

  /** Returns the most that a clean run has spent on a step, or on all steps of the fault. */
  #maxClean(index: number, measure: 'idleMs' | 'writeCount'): number {
    const { baseline } = this.#options;
    const from = index === this.#applied?.endIndex ? this.#applied.index : index;
    const totals = baseline.runs.map((run) =>
      run.slice(from, index + 1).reduce((sum, checkpoint) => sum + checkpoint[measure], 0),
    );
    return Math.max(...totals);
  }

  /** Waits until the step has a verdict, and returns undefined if it has passed. */
  async #wait(index: number, step: Step, fault: ActiveFault): Promise<Deviation | undefined> {
    const run = this.#run;
    const extraMs = this.#applied === undefined ? run.settings.quietMs : this.#options.timeoutMs;
    const limits = {
      timeoutMs: extraMs + this.#maxClean(index, 'idleMs'),
      quietMs: fault.quietMs,
      maxWrites: 20 + 5 * this.#maxClean(index, 'writeCount'),
    };
    const stopwatch = new Stopwatch(run);
    let judged: { readonly state: State; readonly result: Classification } | undefined;
    for (;;) {
      await run.tick();
      stopwatch.checkProgress(limits.timeoutMs);
      const phase = phaseOf(stopwatch, limits);
      if (phase === 'working' || (phase === 'quiet' && !this.#isReady())) continue;
      const state = await this.#observeState();
      if (judged?.state !== state || step.conditions.length > 0)
        judged = { state, result: this.#classify(index, state, await unmetConditions(run, step)) };
      const { result } = judged;
      const isLongQuiet = run.quietMs >= run.settings.quietMs;
      const observation = this.#observe(phase, result, fault, stopwatch);
      const verdict = judgeStep(observation);
      if (verdict.type === 'never-fired') throw new NeverFiredError();
      if (verdict.type === 'never-ready')
        throw new InconclusiveError('the controller did not start its watches again');
      if (verdict.type === 'passed') {
        if (this.#applied !== undefined) this.warnings.push(...result.warnings);
        this.notes.push(...result.notes);
        return undefined;
      }
      if (verdict.type !== 'wait') return this.#describe(index, verdict, observation, judged);
      if (isLongQuiet && this.#applied !== undefined && observation.fault === 'fired')
        this.#options.onSuspicion?.(suspicionOf(index, observation));
    }
  }

  #observe(
    phase: Observation['phase'],
    { errors, warnings }: Classification,
    fault: ActiveFault,
    stopwatch: Stopwatch,
  ): Observation {
    const run = this.#run;
    const unfired = run.quietMs >= run.settings.quietMs ? 'overdue' : 'pending';
    const unready = stopwatch.isCrashLooping ? 'crash-looping' : 'starting';
    const requests = phase === 'quiet' ? [] : run.requests(this.#afterId);
    const last = requests.findLast((it) => it.changed === true || it.fault !== undefined);
    return {
      phase,
      fault: fault.hasFired() ? 'fired' : unfired,
      controller: this.#isReady() ? 'ready' : unready,
      hasResumed: last?.changed === true && last.fault === undefined,
      errors,
      // There is no need to wait for the controller to correct what the user has accepted.
      warnings: warnings
        .filter(({ type, message }) => !isAccepted(this.#options.accept, type, message))
        .map(({ difference }) => difference),
    };
  }

  /** A snapshot lists every written kind, so it is reused until something happens. */
  async #observeState(): Promise<State> {
    const { activity } = this.#run;
    if (this.#observed?.activity !== activity) {
      const state = this.#options.baseline.normalize(await this.#run.snapshot());
      this.#observed = { activity, state };
    }
    return this.#observed.state;
  }

  /** A process that has just started is quiet, but has not yet had a chance to act. */
  #isReady(): boolean {
    const run = this.#run;
    const watched = new Set(run.watches().map(resourceNameOf));
    return (
      run.controller.isRunning &&
      run.isConnected &&
      this.#options.baseline.watchedResources.every((resource) => watched.has(resource))
    );
  }

  #classify(index: number, state: State, unmet: readonly Difference[]): Classification {
    const { periodicWrites } = this.#options.baseline;
    const { type: fault, span, hidesUpdate } = this.#applied ?? {};
    const circumstances = { fault, span, hidesUpdate, state, before: this.#before, periodicWrites };
    return classify(this.#findDifferences(index, state, unmet), circumstances);
  }

  #findDifferences(index: number, state: State, unmet: readonly Difference[]): Difference[] {
    const { baseline, checksSkippedWork } = this.#options;
    const clean = baseline.states(index);
    const differences = [...unmet, ...compare(clean, state)];
    const { type, drift, span, endIndex } = this.#applied ?? {};
    const before = index === endIndex ? this.#before : undefined;
    // In these runs, the objects have another history on purpose.
    const present = differences.filter(isCorrectable);
    // Only the drift itself counts, and not an annotation that records its repair.
    if (type === 'drift')
      return present.filter(
        ({ object, field = '' }) =>
          object === drift?.key && !field.startsWith('metadata.annotations'),
      );
    if (type === 'fresh-creation') return present;
    if (type === 'upgrade')
      return [
        ...(before ? findReplaced(clean, before, state) : []),
        ...findRejected(this.#run.requests(this.#afterId), baseline),
        ...present,
      ];
    const writes = before && type === 'restart' ? writesBetween(before, state) : [];
    const work = checksSkippedWork && span === undefined ? compareWork(clean, state) : [];
    return [...writes, ...differences, ...work];
  }

  #describe(
    index: number,
    verdict: Verdict,
    observation: Observation,
    { state, result }: { readonly state: State; readonly result: Classification },
  ): Deviation {
    const run = this.#run;
    const type = verdict.type === 'finding' ? verdict.finding : undefined;
    const { errors, warnings, phase, controller } = observation;
    const writes = errors.filter((difference) => difference.type === 'write');
    const shown = [writes, errors, warnings].find(({ length }) => length > 0) ?? [];
    const isRestless = type === 'never-at-rest';
    const lines = shown.filter((it) => !isRestless || !isCorrectable(it)).map((it) => it.message);
    // Further clean runs can explain a difference, but not an unmet condition or a crash loop.
    const isCertain =
      isRestless || controller === 'crash-looping' || shown.some((it) => it.type === 'condition');
    const isPermanent = errors.some((difference) => !isCorrectable(difference));
    const { baseline } = this.#options;
    const objects = shown.map(({ object }) => object);
    return {
      ...suspicionOf(index, observation),
      type,
      summary: this.#summarize(type, observation),
      differences: isRestless ? [...lines, ...summarizeWrites(run, this.#afterId)] : lines,
      subjects: shown.map(({ object, field = '' }) => `${object} ${field}`),
      warnings: result.warnings,
      hasTimedOut: phase !== 'quiet' && !isPermanent,
      scheduledObject: shown.find(
        ({ type, object }) => type === 'surplus' && groupOf(state, object).isScheduled,
      )?.object,
      ...collectEvidence(
        run,
        this.#afterId,
        objects,
        baseline.runs[0]?.map(({ log }) => log),
      ),
      persists: () => {
        const again = this.#classify(index, state, []);
        const remaining =
          type === undefined ? again.warnings.map((it) => it.difference) : again.errors;
        return isCertain || remaining.some((it) => isCorrectable(it) !== isPermanent);
      },
    };
  }

  #summarize(type: ControllerFindingType | undefined, { controller, errors }: Observation): string {
    const timeout = seconds(this.#options.timeoutMs);
    if (type === 'no-recovery' && controller === 'crash-looping')
      return `no recovery: the controller keeps exiting (it ${this.#run.controller.exits.at(-1)?.description})`;
    if (type === 'different-end-state' && errors.some((error) => error.type === 'changes'))
      return 'a value was generated again';
    return {
      'different-end-state': `different end state after ${timeout}`,
      'no-recovery': `no recovery within ${timeout}`,
      'extra-creations': 'extra creations or deletions',
      'never-at-rest': 'the controller never comes to rest',
      'writes-after-restart': 'the controller wrote after a restart, although nothing had changed',
      'skipped-work': `work of the clean runs was not done within ${timeout}`,
      'replaced-in-upgrade': 'the upgrade replaced what the old version had created',
      'rejected-in-upgrade': 'a write of the new version is rejected',
      'denied-request': 'RBAC denied a request',
    }[type ?? 'different-end-state'];
  }
}

const suspicionOf = (index: number, observation: Observation): Suspicion => {
  const { errors, warnings, phase, controller } = observation;
  return {
    index,
    signature: JSON.stringify([index, [...errors, ...warnings].map(({ message }) => message)]),
    isWarning: errors.length === 0 && phase !== 'restless' && controller === 'ready',
  };
};

/** Finds the objects whose last write was invalid, although no clean run had such a write. */
function findRejected(requests: readonly RequestRecord[], baseline: Baseline): Difference[] {
  const lastWrites = new Map(
    requests
      .filter(({ verb, code }) => writeVerbs.includes(verb) && code !== 409 && code !== 404)
      .map((record) => [formatKey(record.kind, record.namespace, record.name), record]),
  );
  const isUsual = ({ path, code }: RequestRecord): boolean =>
    baseline.requests.some((record) => record.path === path && record.code === code);
  return [...lastWrites]
    .filter(([, record]) => isRejected(record) && !isUsual(record))
    .map(([object, { verb, message = '' }]) => ({
      type: 'rejected',
      object,
      message: `${object}: ${verb} was rejected: ${message}`,
    }));
}
