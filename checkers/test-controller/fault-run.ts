// Runs the scenario with one fault, and judges the state after each step.
import type { Baseline } from './baseline.js';
import { writesBetween, type Difference } from './compare.js';
import { collectEvidence, summarizeWrites, type Evidence } from './evidence.js';
import { applyFault, type ActiveFault } from './faults.js';
import { isStatusPath } from './flatten.js';
import { isGeneratedKey, type State } from './normalize.js';
import type { PlannedRun } from './plan.js';
import { isBackground, seconds, Stopwatch, type Run } from './run.js';
import { describeStep, type Step } from './scenario.js';
import { InconclusiveError } from './settings.js';

export type ProblemType =
  | 'different-end-state'
  | 'extra-creations'
  | 'no-recovery'
  | 'never-at-rest'
  | 'writes-after-restart'
  | 'denied-request';

export interface Problem {
  readonly type: ProblemType;
  readonly summary: string;
  readonly differences: readonly string[];
}

/** A step that ended differently from the clean runs. */
export interface Deviation extends Problem, Evidence {
  readonly index: number;
  /** Whether the controller has had the whole timeout to correct it. */
  readonly hasTimedOut: boolean;
  /** Compares again, including the clean runs that have been added since. */
  persists(): boolean;
}

export interface FaultRunOptions {
  readonly baseline: Baseline;
  readonly planned: PlannedRun;
  /** The idle time that the controller has to recover, on top of what a step normally takes. */
  readonly timeoutMs: number;
}

/** Once a step without a fault has its expected result, there is little reason to wait. */
const minQuietMs = 200;

export class FaultRun {
  readonly warnings = new Set<string>();
  readonly #run: Run;
  readonly #options: FaultRunOptions;
  /** The ID of the last request before the step with the fault. */
  #afterId = 0;
  /** For a fault that follows its step, the state before the restart. */
  #beforeRestart: State | undefined;

  constructor(run: Run, options: FaultRunOptions) {
    this.#run = run;
    this.#options = options;
  }

  /** @throws InconclusiveError if the run deviates before the fault, or the fault never fires. */
  async perform(): Promise<Deviation | undefined> {
    const run = this.#run;
    const { planned } = this.#options;
    const { requestLog, controls } = run.environment;
    let staleRevision = requestLog.revision;
    for (const [index, step] of run.settings.scenario.steps.entries()) {
      const finishStep = async (): Promise<void> => {
        await run.perform(step);
        if (index < planned.index) staleRevision = requestLog.revision;
        const earlyDeviation = await this.#wait(index, step, undefined);
        if (earlyDeviation === undefined) return;
        const message = 'the run differed from the clean runs before the fault';
        throw new InconclusiveError(message, [
          earlyDeviation.summary,
          ...earlyDeviation.differences,
        ]);
      };
      if (index < planned.index) {
        await finishStep();
        continue;
      }
      const fault =
        index === planned.index
          ? await this.#applyFault(staleRevision, finishStep)
          : await run.perform(step).then(() => ({ hasFired: () => true, quietMs: minQuietMs }));
      const deviation = await this.#wait(index, step, fault);
      if (deviation !== undefined) {
        const stepSuffix = index === planned.index ? '' : `, at the end of ${describeStep(step)}`;
        return { ...deviation, summary: deviation.summary + stepSuffix };
      }
      for (const handle of controls.faults()) handle.remove();
    }
    // The restart hides a panic from the comparison.
    for (const exit of run.controller.exits)
      this.warnings.add(`the controller ${exit}, and recovered after a restart`);
    return undefined;
  }

  #applyFault(staleRevision: number, finishStep: () => Promise<void>): Promise<ActiveFault> {
    const run = this.#run;
    const { planned, baseline } = this.#options;
    this.#afterId = run.lastRequestId;
    return applyFault[planned.type]({
      run,
      planned,
      staleRevision,
      finishStep: async () => {
        await finishStep();
        this.#afterId = run.lastRequestId;
        this.#beforeRestart = baseline.normalize(await run.snapshot());
      },
    });
  }

  /**
   * Waits until the state after a step is that of the clean runs, and then returns undefined.
   * Returns a deviation if the controller never stops writing, has done something that it cannot
   * undo, or has not reached that state at the timeout. `fault` is undefined before the fault is
   * applied.
   */
  async #wait(index: number, step: Step, fault?: ActiveFault): Promise<Deviation | undefined> {
    const run = this.#run;
    const { baseline } = this.#options;
    const clean = baseline.checkpoints(index);
    const extraMs = fault === undefined ? run.settings.quietMs : this.#options.timeoutMs;
    const timeoutMs = extraMs + Math.max(...clean.map(({ idleMs }) => idleMs));
    // A controller that keeps writing may never be idle, so writes and real time limit it too.
    const maxWrites = 20 + 5 * Math.max(...clean.map(({ writeCount }) => writeCount));
    const stopwatch = new Stopwatch(run);
    let observed: { changeCount: number; state: State; differences: Difference[] } | undefined;
    for (;;) {
      await run.tick();
      stopwatch.checkProgress(timeoutMs);
      const isQuiet = run.quietMs >= (fault?.quietMs ?? minQuietMs);
      const keepsWriting =
        !isQuiet && stopwatch.wallMs >= timeoutMs && stopwatch.writeCount > maxWrites;
      const isExpired = stopwatch.idleMs >= timeoutMs && run.quietMs >= minQuietMs;
      const hasTimedOut = keepsWriting || isExpired;
      const isAtRest = isQuiet && this.#isReady();
      if (!hasTimedOut && !isAtRest) continue;
      // A snapshot lists every written kind, so it is reused until an object changes.
      const { changeCount } = run;
      if (observed?.changeCount !== changeCount) {
        const state = baseline.normalize(await run.snapshot());
        observed = { changeCount, state, differences: baseline.compare(index, state) };
      }
      const { state, differences } = observed;
      const unmet = await run.unmetConditions(step);
      const isAsExpected = unmet.length === 0 && !differences.some(isCorrectable);
      // The state proves nothing until the fault has fired.
      if (fault?.hasFired() === false) {
        if (hasTimedOut || (isAsExpected && run.quietMs >= run.settings.quietMs))
          throw new InconclusiveError('the fault never applied, because the request was not sent');
        continue;
      }
      const judgeHistory = () => this.#judgeHistory(index, state);
      const irreversible = judgeHistory();
      const report = (problem: Problem, persists: () => boolean): Deviation => ({
        ...problem,
        ...collectEvidence(run, this.#afterId),
        index,
        hasTimedOut,
        persists,
      });
      if (keepsWriting) return report(this.#describeEndlessWrites(irreversible), () => true);
      if (irreversible !== undefined)
        return report(irreversible, () => judgeHistory() !== undefined);
      if (isAsExpected && this.#isReady()) {
        this.#noteWarnings(index, state);
        return undefined;
      }
      if (!hasTimedOut) continue;
      // If the state is right at the timeout, only `#isReady` can have failed.
      if (isAsExpected && !stopwatch.isCrashLooping)
        throw new InconclusiveError('the controller did not start its watches again');
      const lines = [...unmet, ...differences.filter(isCorrectable).map(({ message }) => message)];
      // Further clean runs can explain a difference, but not an unmet condition or a crash loop.
      const isCertain = unmet.length > 0 || (isAsExpected && stopwatch.isCrashLooping);
      return report(
        this.#describeTimeout(stopwatch, lines),
        () => isCertain || baseline.compare(index, state).some(isCorrectable),
      );
    }
  }

  /** A process that has just started is quiet, but has not yet had a chance to act. */
  #isReady(): boolean {
    const run = this.#run;
    const watched = new Set(run.watches().map(({ resource }) => resource));
    return (
      run.controller.isRunning &&
      run.isConnected &&
      this.#options.baseline.watchedResources.every((resource) => watched.has(resource))
    );
  }

  /** Finds what the controller has done and cannot undo. */
  #judgeHistory(index: number, state: State): Problem | undefined {
    const differences = this.#options.baseline
      .compare(index, state)
      .filter((difference) => !this.#isUnavoidable(difference, state));
    const lines = differences.map(({ message }) => message);

    const writes = this.#writesAfterRestart(index, state).filter((write) => !isStatusWrite(write));
    if (writes.length > 0) {
      const summary = 'the controller wrote after a restart, although nothing had changed';
      const messages = writes.map(({ message }) => message);
      return { type: 'writes-after-restart', summary, differences: messages };
    }
    if (differences.every(isCorrectable)) return undefined;
    return differences.some(({ type }) => type === 'surplus')
      ? { type: 'extra-creations', summary: 'extra creations or deletions', differences: lines }
      : { type: 'different-end-state', summary: 'a value was generated again', differences: lines };
  }

  #writesAfterRestart(index: number, state: State): Difference[] {
    const { planned, baseline } = this.#options;
    if (planned.type !== 'restart' || index !== planned.index) return [];
    const writes = writesBetween(this.#beforeRestart ?? state, state);
    return writes.filter((write) => !baseline.isPeriodic(write));
  }

  /** Whether a correct controller can cause this difference in history, too. */
  #isUnavoidable({ type, object, excess }: Difference, state: State): boolean {
    const fault = this.#options.planned.type;
    if (type !== 'surplus') return false;
    // The controller cannot know the name of an object whose response it never got.
    if (fault === 'crash' || fault === 'lost-response')
      return excess === 1 && isGeneratedKey(object);
    if (fault !== 'stale-list') return false;
    // A stale cache makes it repeat earlier work. That does harm only if it replaces an object.
    const before = this.#beforeRestart?.get(object)?.uids ?? [];
    const after = state.get(object)?.uids ?? [];
    return (
      isGeneratedKey(object) || after.length === 0 || before.every((uid) => after.includes(uid))
    );
  }

  #noteWarnings(index: number, state: State): void {
    const { planned, baseline } = this.#options;
    if (index !== planned.index) return;
    for (const { message } of baseline.compare(index, state))
      this.warnings.add(`${message}; the surplus was removed again`);
    for (const { message } of this.#writesAfterRestart(index, state))
      this.warnings.add(`${message} after a restart`);
  }

  #describeEndlessWrites(irreversible: Problem | undefined): Problem {
    const writes = summarizeWrites(this.#run, this.#afterId);
    const differences = [...(irreversible?.differences ?? []), ...writes];
    return { type: 'never-at-rest', summary: 'the controller never comes to rest', differences };
  }

  #describeTimeout(stopwatch: Stopwatch, differences: readonly string[]): Problem {
    const run = this.#run;
    const timeout = seconds(this.#options.timeoutMs);
    if (stopwatch.isCrashLooping) {
      const summary = `no recovery: the controller keeps exiting (it ${run.controller.exits.at(-1)})`;
      return { type: 'no-recovery', summary, differences };
    }
    const last = run
      .requests(this.#afterId)
      .filter((record) => !isBackground(record))
      .findLast(({ changed, fault }) => changed === true || fault !== undefined);
    // A successful write after the last injected fault shows that the controller did resume work.
    return last?.changed === true && last.fault === undefined
      ? {
          type: 'different-end-state',
          summary: `different end state after ${timeout}`,
          differences,
        }
      : { type: 'no-recovery', summary: `no recovery within ${timeout}`, differences };
  }
}

/** Whether the difference is in the present state, which the controller can still change. */
const isCorrectable = ({ type }: Difference): boolean => type === 'count' || type === 'field';
const isStatusWrite = ({ field }: Difference): boolean => isStatusPath(field ?? '');
