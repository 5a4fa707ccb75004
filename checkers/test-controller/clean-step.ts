// Performs one step of the test scenario, such as an apply, in a run without a fault, and records
// its result. If the controller does not finish the step, the error says why.
//
// A step is finished once nothing has happened for the quiet period (`settings.quietMs`), and its
// wait conditions hold. That period and the timeout count idle time, in which the controller could
// act but does not; see idle-time.ts.
import type { RequestRecord } from '../../apiserver/apimachinery/test-control-types.js';
import { describeUnreadyPods } from '../../cluster/test-controls/diagnosis.js';
import { writeVerbs } from '../../cluster/test-controls/match.js';
import { unmetConditions } from './actions.js';
import { describeWrite } from './describe-change.js';
import type { Difference } from './difference.js';
import { summarizeWrites } from './evidence.js';
import type { Snapshot } from './journal.js';
import { ignoreFlagFor } from './rule-flags.js';
import type { Run } from './run.js';
import type { Step } from './scenario.js';
import { findSetupHints } from './setup-hints.js';
import { InconclusiveError } from './settings.js';
import { formatKey } from './state.js';
import { seconds, Stopwatch } from './stopwatch.js';

/** The result of one step of a clean run, which is a run without a fault. */
export interface Checkpoint {
  readonly snapshot: Snapshot;
  /** The controller's requests during the step. */
  readonly requests: readonly RequestRecord[];
  /** The changes that each of those requests made to an existing object, by the request's ID. */
  readonly changesByRequest: ReadonlyMap<number, readonly string[]>;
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

/** The wait is shorter where little is left to happen, as after the controller has opened its watches. */
const shortQuietPeriodMs = (run: Run): number => run.settings.quietMs / 3;

/** @throws InconclusiveError with a diagnosis, if the controller does not finish the step. */
export async function performCleanStep(run: Run, step: Step): Promise<Checkpoint> {
  await run.perform(step);
  const stopwatch = new Stopwatch(run);
  await waitUntilFinished(run, step, stopwatch);
  return takeCheckpoint(run, stopwatch);
}

async function waitUntilFinished(run: Run, step: Step, stopwatch: Stopwatch): Promise<void> {
  const { quietMs: quietPeriodMs, timeoutMs } = run.settings;
  for (;;) {
    await run.tick();
    checkProcess(run, stopwatch);
    const hasFinishedStarting = step.action.type === 'start' && run.tracker.watches().length > 0;
    const requiredQuietMs = hasFinishedStarting ? shortQuietPeriodMs(run) : quietPeriodMs;
    const isQuiet = run.quietForMs >= requiredQuietMs;
    // A controller in a write loop is never idle, so real time limits it instead.
    const isLooping =
      !isQuiet && stopwatch.wallMs >= timeoutMs && stopwatch.writeCount > manyWrites;
    const isExpired = isLooping || stopwatch.idleMs >= timeoutMs + quietPeriodMs;
    if ((isQuiet || isExpired) && run.tracker.isConnected) {
      const unmet = await unmetConditions(run, step);
      if (isQuiet && unmet.length === 0) return;
      if (isExpired) throw await diagnoseTimeout(run, unmet);
    }
    stopwatch.checkProgress(timeoutMs);
  }
}

async function takeCheckpoint(run: Run, { idleMs, writeCount }: Stopwatch): Promise<Checkpoint> {
  const snapshot = await run.snapshot();
  const requests = run.requests(run.stepStartId);
  const { recorder } = run.environment.cluster;
  const effective = requests.filter(({ changed }) => changed === true);
  return {
    snapshot,
    requests,
    changesByRequest: new Map(effective.map((it) => [it.id, describeWrite(it, recorder)])),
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
  const hasConnected = run.tracker.hasEverConnected;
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

/** Names the fields that the controller keeps changing, with the flags that ignore them. */
async function adviseOnPeriodicWrites(run: Run): Promise<string[]> {
  const { histories } = await run.snapshot();
  const subjects = histories.flatMap(({ kindName, latest: { metadata }, changes }) => {
    const object = formatKey(kindName, metadata.namespace, metadata.name ?? '');
    const fields = [...changes].filter(([, count]) => count >= manyChanges);
    return fields.map(([field]) => ({ object, field, name: `${kindName} ${field}` }));
  });
  if (subjects.length === 0) return [];
  const shown = subjects.slice(0, 3);
  const names = [...new Set(shown.map(({ name }) => name))].join(', ');
  return [`If it updates ${names} periodically, pass ${shown.map(ignoreFlagFor).join(' ')}`];
}

/** If more than half of the writes are distinct, they are progress and not a loop. */
function isMakingProgress(run: Run): boolean {
  const writes = run
    .requests(run.stepStartId)
    .filter(({ verb, changed }) => writeVerbs.includes(verb) && changed !== false);
  const distinct = new Set(writes.map(({ verb, path, name }) => `${verb} ${path} ${name}`));
  return distinct.size > writes.length / 2;
}

async function diagnoseTimeout(run: Run, unmet: readonly Difference[]): Promise<InconclusiveError> {
  const timeout = seconds(run.settings.timeoutMs);
  const unreadyPods = await describeUnreadyPods(run.environment.client, true);
  const details = [
    ...unmet.map(({ message }) => message),
    ...summarizeWrites(run, run.stepStartId),
    ...unreadyPods,
  ];
  if (unmet.length > 0)
    return new InconclusiveError(`a wait condition was not met within ${timeout}`, details);
  const advice = await adviseOnPeriodicWrites(run);
  if (advice.length === 0 && isMakingProgress(run))
    return new InconclusiveError(`the controller was still making progress after ${timeout}`, [
      ...details,
      'Raise --timeout, or use a smaller sample.',
    ]);
  return new InconclusiveError(`the controller did not settle within ${timeout}`, [
    ...details,
    ...advice,
  ]);
}

/** Says what a step was still waiting for when the test was interrupted. */
export async function describeUnfinishedStep(run: Run, step: Step): Promise<string[]> {
  const { pod } = run.settings;
  if (!run.tracker.hasEverConnected) {
    const hints = findSetupHints(run.controller.log, { pod, hasConnected: false });
    return ['The controller had not connected yet.', ...hints];
  }
  const unmet = await unmetConditions(run, step);
  return [
    ...unmet.map(({ message }) => `It was waiting for ${message}`),
    ...(await adviseOnPeriodicWrites(run)),
    ...summarizeWrites(run, run.stepStartId),
  ];
}

/** @throws InconclusiveError if the run gives nothing to test. */
export function checkActivity(run: Run): void {
  if (run.controllerChangeCount > 0) return;
  const rejections = summarizeWrites(run);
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
  while (stopwatch.idleMs < timeoutMs || run.quietForMs < shortQuietPeriodMs(run)) {
    const { quietForMs: pauseMs, changeCount: earlierChanges } = run;
    await run.tick();
    if (run.changeCount > earlierChanges) longestPauseMs = Math.max(longestPauseMs, pauseMs);
    stopwatch.checkProgress(timeoutMs);
  }
  return { snapshot: await run.snapshot(), longestPauseMs };
}
