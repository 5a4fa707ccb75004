// Runs the scenario without faults, and records the state after each step.
import type { RequestRecord } from '../../apiserver/apimachinery/test-control-types.js';
import { summarizeWrites } from './evidence.js';
import type { Snapshot } from './journal.js';
import { seconds, Stopwatch, type Run } from './run.js';
import type { Step } from './scenario.js';
import { findSetupHints } from './setup-hints.js';
import { InconclusiveError } from './settings.js';

export interface Checkpoint {
  readonly snapshot: Snapshot;
  /** The controller's requests during the step. */
  readonly requests: readonly RequestRecord[];
  readonly idleMs: number;
  readonly writeCount: number;
}

const maxConnectMs = 15_000;
/** A controller that writes this often until the timeout is never idle for long enough. */
const manyWrites = 200;

/** @throws InconclusiveError with a diagnosis, if the controller does not finish the step. */
export async function performCleanStep(run: Run, step: Step): Promise<Checkpoint> {
  const afterId = run.lastRequestId;
  await run.perform(step);
  const { quietMs, timeoutMs } = run.settings;
  const stopwatch = new Stopwatch(run);
  for (;;) {
    await run.tick();
    checkProcess(run, stopwatch);
    // The start step needs a shorter quiet period once the controller has started its watches.
    const isStarted = step.action.type === 'start' && run.watches().length > 0;
    const isQuiet = run.quietMs >= (isStarted ? quietMs / 3 : quietMs);
    const isExpired =
      stopwatch.idleMs >= timeoutMs + quietMs ||
      (stopwatch.wallMs >= timeoutMs && stopwatch.writeCount > manyWrites && !isQuiet);
    if ((isQuiet || isExpired) && run.isConnected) {
      const unmet = await run.unmetConditions(step);
      if (isQuiet && unmet.length === 0) break;
      if (isExpired) throw await diagnoseTimeout(run, afterId, unmet);
    }
    stopwatch.checkProgress(timeoutMs);
  }
  const { idleMs, writeCount } = stopwatch;
  return { snapshot: await run.snapshot(), requests: run.requests(afterId), idleMs, writeCount };
}

function checkProcess(run: Run, stopwatch: Stopwatch): void {
  const { exits, log } = run.controller;
  const [exit] = exits.slice(-1);
  const hasConnected = run.lastRequestId > 0;
  if (exit !== undefined && (!hasConnected || stopwatch.isCrashLooping)) {
    const hints = findSetupHints(log, { pod: run.settings.pod, hasConnected });
    const when = hasConnected
      ? `, and has now exited ${exits.length} times`
      : ' before it connected';
    const suffix = exit.startsWith('could not') ? '' : when;
    throw new InconclusiveError(`the controller ${exit}${suffix}`, hints);
  }
  const limitMs = Math.min(run.settings.timeoutMs, maxConnectMs);
  if (!hasConnected && stopwatch.idleMs >= limitMs)
    throw new InconclusiveError(
      `the controller did not connect within ${seconds(limitMs)}`,
      findSetupHints(log, { pod: run.settings.pod, hasConnected }),
    );
}

async function diagnoseTimeout(run: Run, afterId: number, unmet: readonly string[]) {
  const within = `within ${seconds(run.settings.timeoutMs)}`;
  const pods = (await run.environment.controls.diagnose()).filter((line) =>
    line.startsWith('Pod '),
  );
  const details = [...unmet, ...summarizeWrites(run, afterId), ...pods];
  return unmet.length > 0
    ? new InconclusiveError(`a wait condition was not met ${within}`, details)
    : new InconclusiveError(`the controller did not settle ${within}`, [
        ...details,
        'If it updates a field periodically, list the field under "ignore" in a scenario.',
      ]);
}

/** Waits for as long as a run with a fault may, to reveal work that follows a long pause. */
export async function waitForLateWrites(run: Run, timeoutMs: number): Promise<Snapshot> {
  const stopwatch = new Stopwatch(run);
  while (stopwatch.idleMs < timeoutMs || run.quietMs < run.settings.quietMs / 3) {
    await run.tick();
    stopwatch.checkProgress(timeoutMs);
  }
  return run.snapshot();
}
