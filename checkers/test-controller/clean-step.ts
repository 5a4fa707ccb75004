// Performs one step of a run without a fault, and records its result. If the controller does not
// finish the step, the error says why.
import type { RequestRecord } from '../../apiserver/apimachinery/test-control-types.js';
import { writeVerbs } from '../../cluster/test-controls/match.js';
import { unmetConditions } from './actions.js';
import type { Difference } from './difference.js';
import { summarizeWrites } from './evidence.js';
import type { Snapshot } from './journal.js';
import type { Run } from './run.js';
import type { Step } from './scenario.js';
import { findSetupHints } from './setup-hints.js';
import { InconclusiveError } from './settings.js';
import { seconds, Stopwatch } from './stopwatch.js';

/** The result of one step of a clean run. */
export interface Checkpoint {
  readonly snapshot: Snapshot;
  /** The controller's requests during the step. */
  readonly requests: readonly RequestRecord[];
  /** The resources that it has read with streaming lists so far. */
  readonly streamedResources: readonly string[];
  /** Its latest output. */
  readonly log: readonly string[];
  /** The idle time that the step took, and the number of the controller's writes in it. */
  readonly idleMs: number;
  readonly writeCount: number;
}

const maxConnectMs = 15_000;
/** A controller that writes this often until the timeout is never idle for long enough. */
const manyWrites = 200;
/** A field that changes this often in one step is probably updated periodically. */
const manyChanges = 4;

/** @throws InconclusiveError with a diagnosis, if the controller does not finish the step. */
export async function performCleanStep(run: Run, step: Step): Promise<Checkpoint> {
  const afterId = run.tracker.lastId;
  await run.perform(step);
  const { quietMs, timeoutMs } = run.settings;
  const stopwatch = new Stopwatch(run);
  for (;;) {
    await run.tick();
    checkProcess(run, stopwatch);
    // The start step needs a shorter quiet period once the controller has started its watches.
    const isStarted = step.action.type === 'start' && run.tracker.watches().length > 0;
    const isQuiet = run.quietMs >= (isStarted ? quietMs / 3 : quietMs);
    const isLooping =
      !isQuiet && stopwatch.wallMs >= timeoutMs && stopwatch.writeCount > manyWrites;
    const isExpired = isLooping || stopwatch.idleMs >= timeoutMs + quietMs;
    if ((isQuiet || isExpired) && run.tracker.isConnected) {
      const unmet = await unmetConditions(run, step);
      if (isQuiet && unmet.length === 0) break;
      if (isExpired) throw await diagnoseTimeout(run, afterId, unmet);
    }
    stopwatch.checkProgress(timeoutMs);
  }
  const { idleMs, writeCount } = stopwatch;
  const snapshot = await run.snapshot();
  return {
    snapshot,
    requests: run.requests(afterId),
    streamedResources: run.tracker.streamedResources,
    log: [...run.controller.log],
    idleMs,
    writeCount,
  };
}

/** @throws InconclusiveError if the controller does not start, does not connect, or keeps exiting. */
function checkProcess(run: Run, stopwatch: Stopwatch): void {
  const { exits, log } = run.controller;
  const exit = exits.at(-1);
  const hasConnected = run.tracker.lastId > 0;
  const hints = (): string[] => findSetupHints(log, { pod: run.settings.pod, hasConnected });
  if (exit !== undefined && (!hasConnected || stopwatch.isCrashLooping)) {
    const when = hasConnected
      ? `, and has now exited ${exits.length} times`
      : ' before it connected';
    const suffix = exit.hadStarted ? when : '';
    throw new InconclusiveError(`the controller ${exit.description}${suffix}`, hints());
  }
  const limitMs = Math.min(run.settings.timeoutMs, maxConnectMs);
  if (!hasConnected && stopwatch.idleMs >= limitMs)
    throw new InconclusiveError(
      `the controller did not connect within ${seconds(limitMs)}`,
      hints(),
    );
}

async function diagnoseTimeout(run: Run, afterId: number, unmet: readonly Difference[]) {
  const within = `within ${seconds(run.settings.timeoutMs)}`;
  const pods = (await run.environment.controls.diagnose()).filter((line) =>
    line.startsWith('Pod '),
  );
  const details = [
    ...unmet.map(({ message }) => message),
    ...summarizeWrites(run, afterId),
    ...pods,
  ];
  if (unmet.length > 0)
    return new InconclusiveError(`a wait condition was not met ${within}`, details);
  const periodic = (await run.snapshot()).histories.flatMap(({ kindName, changes }) =>
    [...changes].flatMap(([field, count]) => (count < manyChanges ? [] : `${kindName} ${field}`)),
  );
  const writes = run
    .requests(afterId)
    .filter(({ verb, changed }) => writeVerbs.includes(verb) && changed !== false);
  const distinct = new Set(writes.map(({ verb, path, name }) => `${verb} ${path} ${name}`));
  // Writes that rarely repeat are progress, and not a loop.
  if (periodic.length === 0 && distinct.size > writes.length / 2)
    return new InconclusiveError(
      `the controller was still making progress after ${seconds(run.settings.timeoutMs)}`,
      [...details, 'Raise --timeout, or use a smaller sample.'],
    );
  const fields = [...new Set(periodic)].slice(0, 3).join(', ');
  const advice = `If it updates ${fields} periodically, list that under "ignore" in a scenario.`;
  return new InconclusiveError(
    `the controller did not settle ${within}`,
    fields === '' ? details : [...details, advice],
  );
}

/** @throws InconclusiveError if the run gives nothing to test. */
export function checkActivity(run: Run): void {
  if (run.controllerChangeCount > 0) return;
  const rejections = summarizeWrites(run, 0);
  throw new InconclusiveError('the controller changed nothing, so there is nothing to test', [
    ...rejections,
    rejections.length > 0
      ? 'If it needs a namespace, a CRD or a role, add the manifest with -f.'
      : 'Check that it watches the namespace of the samples. If it is slow to react, raise --quiet-period.',
  ]);
}

/** Waits for as long as a run with a fault may, to reveal work that follows a long pause. */
export async function waitForLateWrites(
  run: Run,
  timeoutMs: number,
): Promise<{ snapshot: Snapshot; longestPauseMs: number }> {
  const stopwatch = new Stopwatch(run);
  let longestPauseMs = 0;
  while (stopwatch.idleMs < timeoutMs || run.quietMs < run.settings.quietMs / 3) {
    const { quietMs, changeCount } = run;
    await run.tick();
    if (run.changeCount > changeCount) longestPauseMs = Math.max(longestPauseMs, quietMs);
    stopwatch.checkProgress(timeoutMs);
  }
  return { snapshot: await run.snapshot(), longestPauseMs };
}
