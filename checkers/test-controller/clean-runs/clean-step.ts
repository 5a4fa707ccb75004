// Performs one step of a clean run, and records its checkpoint. The step is finished once the quiet
// period has passed and its wait conditions hold. If that does not happen, the error says why.
import { getString } from '../../../apiserver/apimachinery/field-accessors.ts';
import { describeUnreadyPods } from '../../../cluster/test-controls/diagnosis.ts';
import { writeVerbs } from '../../../cluster/test-controls/match.ts';
import type { Checkpoint, StepObservation } from '../compare/checkpoint.ts';
import { describeWrite } from '../compare/describe-change.ts';
import type { Difference } from '../model/difference.ts';
import { InconclusiveError, SetupError } from '../model/errors.ts';
import { formatKey } from '../model/object-key.ts';
import { ignoreFlagFor } from '../model/rule-flags.ts';
import type { Step } from '../model/scenario.ts';
import type { Snapshot } from '../model/snapshot.ts';
import { RejectedManifestError, unmetConditions } from '../run/actions.ts';
import { summarizeNotableRequests } from '../run/evidence.ts';
import type { Run } from '../run/run.ts';
import { manifestFilesOf, manifestsOf } from '../run/settings.ts';
import { findSetupProblem, type SetupProblem } from '../run/setup-hints.ts';
import { seconds, Stopwatch } from '../run/stopwatch.ts';
import { explainRejection, recordMissingNamespaces } from './rejected-samples.ts';
import { isCause, type Sign } from './sign.ts';
import { findSigns } from './signs.ts';
import { describeSigns, findStuckSteps, noReactionAdvice } from './stuck-steps.ts';

const maxConnectMs = 15_000;
const quietPeriodsOfSlowStart = 4;
/** A controller that exceeds this many writes and is still active at the timeout is in a loop. */
const manyWrites = 200;
/** A field that changes this often in one step is probably updated periodically. */
const manyChanges = 4;

/** A shorter quiet period, for when the controller is expected to have nothing left to do. */
const shortQuietPeriodMs = (run: Run): number => run.settings.quietMs / 3;

/** Receives the state of a step that takes long, so that the user need not wait for its timeout. */
interface StepListener {
  /** Is called when the cluster is set up, and the controller is about to start. */
  onBeforeStart(run: Run): Promise<void>;
  /** Is called if the controller is quiet but a wait condition does not hold, and again after new output. */
  onUnmetWait(run: Run, step: Step): Promise<void>;
  /** Is called at doubling intervals, if there was activity in the interval. */
  onStillActive(run: Run, step: Step): Promise<void>;
}

const firstActivityCheckMs = 4000;

/** @throws InconclusiveError with a diagnosis, if the controller does not finish the step. */
export async function performCleanStep(
  run: Run,
  step: Step,
  listener?: StepListener,
): Promise<Checkpoint> {
  if (step.action.type === 'start') await listener?.onBeforeStart(run);
  await recordMissingNamespaces(run, step);
  await run.perform(step).catch((error: unknown) => {
    throw error instanceof RejectedManifestError ? explainRejection(error, step, run) : error;
  });
  const stopwatch = new Stopwatch(run);
  await waitUntilFinished(run, step, stopwatch, listener);
  return takeCheckpoint(run, stopwatch);
}

async function waitUntilFinished(
  run: Run,
  step: Step,
  stopwatch: Stopwatch,
  listener?: StepListener,
): Promise<void> {
  let reportedLineCount: number | undefined;
  let check = { atMs: firstActivityCheckMs, activity: run.activity };
  for (;;) {
    await run.tick();
    throwIfControllerCannotRun(run, stopwatch);
    const isQuiet = hasQuietPeriodPassed(run, step);
    const hasTimedOut =
      isPastIdleTimeout(run, stopwatch) || (!isQuiet && isInWriteLoop(run, stopwatch));
    // A process that has sent no request yet is quiet only because it is still starting.
    const canJudgeStep = (isQuiet || hasTimedOut) && run.tracker.isConnected;
    if (canJudgeStep) {
      const unmet = await unmetConditions(run, step);
      if (isQuiet && unmet.length === 0) return;
      if (hasTimedOut) throw await diagnoseTimeout(run, unmet);
      // In a long run, the wait may need a timer that the initial runs set with another delay.
      if (run.hasOverdueTimer) run.timers.release();
      const { lineCount } = run.controller;
      if (lineCount !== reportedLineCount) await listener?.onUnmetWait(run, step);
      reportedLineCount = lineCount;
    }
    if (stopwatch.wallMs >= check.atMs) {
      if (!isQuiet && run.activity !== check.activity) await listener?.onStillActive(run, step);
      check = { atMs: 2 * stopwatch.wallMs, activity: run.activity };
    }
    stopwatch.throwIfBusyTooLong(run.settings.timeoutMs);
  }
}

function hasQuietPeriodPassed(run: Run, step: Step): boolean {
  const isStart = step.action.type === 'start';
  return run.quietForMs >= (isStart ? quietPeriodOfStartMs(run) : run.settings.quietMs);
}

/**
 * A controller has little left to do in the step `start` once it watches a kind of the scenario. If
 * it watches only other kinds, it may still be waiting, as for the files of a certificate that it has
 * generated. The faults of step 1 would then miss its reconcilers.
 */
function quietPeriodOfStartMs(run: Run): number {
  const { quietMs, timeoutMs, scenario } = run.settings;
  const watches = run.tracker.watches();
  if (watches.length === 0) return quietMs;
  const kinds = scenario.steps
    .flatMap(({ action }) => ('manifests' in action ? action.manifests : []))
    .map(({ object }) => object.kind);
  if (kinds.length === 0 || watches.some(({ kind }) => kinds.includes(kind)))
    return shortQuietPeriodMs(run);
  // The wait must end well before the timeout, because the controller may never watch those kinds.
  return Math.max(
    shortQuietPeriodMs(run),
    Math.min(quietPeriodsOfSlowStart * quietMs, timeoutMs / 2),
  );
}

/** A controller that finishes just at the timeout still gets the quiet period to show that. */
const isPastIdleTimeout = ({ settings }: Run, stopwatch: Stopwatch): boolean =>
  stopwatch.idleMs >= settings.timeoutMs + settings.quietMs;

/** No idle time passes during a write loop, so the timeout counts real time for it. */
const isInWriteLoop = ({ settings }: Run, stopwatch: Stopwatch): boolean =>
  stopwatch.wallMs >= settings.timeoutMs && stopwatch.writeCount > manyWrites;

async function observeStep(run: Run): Promise<StepObservation> {
  const events = await run.environment.client.list({ apiVersion: 'v1', kind: 'Event' });
  return {
    snapshot: await run.snapshot(),
    requests: run.requests(run.stepStartId),
    stepLog: run.stepLog,
    programs: run.programEvidence,
    hasFailedConnections: run.hasFailedConnections,
    warningEvents: events.items.filter((event) => getString(event, 'type') === 'Warning'),
  };
}

async function takeCheckpoint(run: Run, { idleMs, writeCount }: Stopwatch): Promise<Checkpoint> {
  const observation = await observeStep(run);
  const { recorder } = run.environment.cluster;
  const effectiveWrites = observation.requests.filter(({ changed }) => changed === true);
  return {
    ...observation,
    changesByRequest: new Map(effectiveWrites.map((it) => [it.id, describeWrite(it, recorder)])),
    streamedResources: run.tracker.streamedResources,
    log: [...run.controller.log],
    idleMs,
    writeCount,
    timerDelaysMs: run.timers.firedDelaysMs,
  };
}

/** @throws InconclusiveError if the controller does not start, does not connect, or keeps exiting. */
function throwIfControllerCannotRun(run: Run, stopwatch: Stopwatch): void {
  const { exits } = run.controller;
  const exit = exits.at(-1);
  const hasConnected = run.tracker.hasEverConnected;
  // Once the controller has connected, an occasional exit is tolerated: it is restarted, as in a Pod.
  if (exit !== undefined && (!hasConnected || stopwatch.isCrashLooping)) {
    const message = `the controller ${exit.description}`;
    // The program could not be launched at all, for example because it was not found.
    if (!exit.hadStarted) throw new SetupError(message, diagnoseSetup(run));
    const when = hasConnected
      ? `, and has now exited ${exits.length} times`
      : ' before it connected';
    throw new SetupError(message + when, diagnoseSetup(run));
  }
  const connectTimeoutMs = Math.min(run.settings.timeoutMs, maxConnectMs);
  if (!hasConnected && stopwatch.idleMs >= connectTimeoutMs)
    throw new SetupError(
      `the controller did not connect within ${seconds(connectTimeoutMs)}`,
      diagnoseSetup(run),
    );
}

const diagnoseSetup = ({ controller, settings, tracker }: Run): SetupProblem =>
  findSetupProblem(controller.log, {
    pod: settings.pod,
    hasConnected: tracker.hasEverConnected,
    files: manifestFilesOf(settings),
  });

/** Names the fields that the controller keeps changing, with the flags that ignore them. */
async function adviseOnPeriodicWrites(run: Run): Promise<string[]> {
  const { histories } = await run.snapshot();
  const periodicFields = histories.flatMap(({ kindName, latest: { metadata }, changes }) => {
    const object = formatKey(kindName, metadata.namespace, metadata.name ?? '');
    const fields = [...changes].filter(([, count]) => count >= manyChanges);
    return fields.map(([field]) => ({ object, field, name: `${kindName} ${field}` }));
  });
  if (periodicFields.length === 0) return [];
  const shown = periodicFields.slice(0, 3);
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
  const isSimulated = true;
  const unreadyPods = await describeUnreadyPods(run.environment.client, isSimulated);
  const details = [
    ...unmet.map(({ message }) => message),
    ...summarizeNotableRequests(run, run.stepStartId),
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
  if (!run.tracker.hasEverConnected)
    return ['The controller had not connected yet.', ...diagnoseSetup(run).hints];
  const unmet = await unmetConditions(run, step);
  return [
    ...unmet.map(({ message }) => `It was waiting for ${message}`),
    ...(await adviseOnPeriodicWrites(run)),
    ...summarizeNotableRequests(run, run.stepStartId),
  ];
}

/** @throws InconclusiveError if the run gives nothing to test. */
export function throwIfNothingToTest(run: Run, checkpoints: readonly Checkpoint[]): void {
  if (run.controllerChangeCount > 0) return;
  const message = 'the controller changed nothing, so there is nothing to test';
  const attemptedWrites = summarizeNotableRequests(run);
  const [stuck] = findStuckSteps([checkpoints], run.settings.scenario);
  if (stuck !== undefined)
    throw new InconclusiveError(message, [...describeSigns(stuck.sign), ...attemptedWrites]);
  throw new InconclusiveError(message, [
    ...attemptedWrites,
    attemptedWrites.length > 0
      ? 'If it needs a namespace, a CRD or a role, add the manifest with -f.'
      : (adviseOnUnwatchedNamespace(run) ?? noReactionAdvice),
  ]);
}

/** Returns advice if the controller watches a sample's kind, but only in other namespaces. */
function adviseOnUnwatchedNamespace({ settings, tracker }: Run): string | undefined {
  for (const { object } of manifestsOf({ ...settings, setup: [] })) {
    const namespace = object.metadata.namespace || settings.namespace;
    const watches = tracker.watches().filter(({ kind }) => kind === object.kind);
    const watched = new Set(watches.map((watch) => watch.namespace));
    const allNamespaces = '';
    if (watched.size === 0 || watched.has(allNamespaces) || watched.has(namespace)) continue;
    const flag =
      namespace === settings.namespace
        ? ''
        : `, as with -n ${namespace} if it uses the kubeconfig's namespace`;
    return `It watches ${object.kind} only in the namespace ${[...watched].join(', ')}. Move the sample there, or make it watch ${namespace}${flag}.`;
  }
  return undefined;
}

/**
 * Keeps watching after a step has seemed finished, to catch a controller that writes again after a
 * long pause, such as a delayed requeue. It waits for all of `timeoutMs`, because a run with a fault
 * may wait that long, and would then see those writes too.
 * @returns The final objects, and the longest quiet time that a change has followed.
 */
export async function waitForLateWrites(
  run: Run,
  timeoutMs: number,
): Promise<{ snapshot: Snapshot; longestPauseMs: number }> {
  const stopwatch = new Stopwatch(run);
  run.timers.holdUnexpected();
  let longestPauseMs = 0;
  // If the controller is at work when the time is up, the wait goes on until it pauses.
  while (stopwatch.idleMs < timeoutMs || run.quietForMs < shortQuietPeriodMs(run)) {
    // A change resets `quietForMs`, so the length of the pause is read before the tick.
    const pauseMs = run.quietForMs;
    const changeCountBefore = run.changeCount;
    await run.tick();
    const hasPauseEnded = run.changeCount > changeCountBefore;
    if (hasPauseEnded) longestPauseMs = Math.max(longestPauseMs, pauseMs);
    stopwatch.throwIfBusyTooLong(timeoutMs);
  }
  return { snapshot: await run.snapshot(), longestPauseMs };
}

/** Returns the signs that the controller is stuck in the run's current step. */
export async function findCurrentSigns(run: Run, step: Step): Promise<Sign[]> {
  const { havePodsSettled } = run;
  const signs = findSigns({
    ...(await observeStep(run)),
    step,
    scenario: run.settings.scenario,
    hasMetWait: false,
    harmlessLog: [],
  });
  // A step can fail or be interrupted at any moment, and every Pod is Pending at first.
  return havePodsSettled ? signs : signs.filter(({ type }) => type !== 'pending-pod');
}

/** Returns a cause, or else a possible one. */
export const findCause = async (run: Run, step: Step): Promise<Sign | undefined> =>
  (await findCurrentSigns(run, step)).find(({ type }) => type !== 'symptom');

/** Keeps watching after a step, until the cause appears or the time has passed. */
export async function waitForCause(
  run: Run,
  step: Step,
  timeoutMs: number,
): Promise<Sign | undefined> {
  const stopwatch = new Stopwatch(run);
  let checkedLineCount = run.controller.lineCount;
  // A connection times out in real time, however busy the machine is.
  while (stopwatch.wallMs < timeoutMs) {
    await run.tick();
    if (run.controller.lineCount === checkedLineCount) continue;
    checkedLineCount = run.controller.lineCount;
    const cause = await findCause(run, step);
    if (cause !== undefined && isCause(cause)) return cause;
  }
  return undefined;
}
