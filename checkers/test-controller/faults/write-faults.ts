// The faults that strike at one write of the controller, and those that start the next step of the
// test scenario early. For example, `crash` lets the API server commit `create Secret default/db`,
// holds the response, and restarts the controller.
//
// A fault injects a rule into the server, performs its step, and returns an `ActiveFault`, which
// `expectPromptReaction` or `expectDelayedReaction` builds. It tells the caller whether the fault
// has affected the controller (`hasFired`), and how long to wait before it compares the state.
//
// Waits count idle time, in which the controller could act but does not. `cleanIdleMs` is the idle
// time that the controller's start and the step take without a fault.
import { ApiError } from '../../../apiserver/apimachinery/api-error.js';
import type {
  FaultAction,
  FaultHandle,
  RequestRecord,
} from '../../../apiserver/apimachinery/test-control-types.js';
import { matchesRequest } from '../../../cluster/test-controls/match.js';
import { InconclusiveError } from '../model/errors.js';
import { isDeleting } from '../run/actions.js';
import type { Run } from '../run/run.js';
import { Stopwatch } from '../run/stopwatch.js';
import {
  expectDelayedReaction,
  expectPromptReaction,
  inject,
  NeverFiredError,
  passIdleTime,
  performEarly,
  reactionMs,
  waitWhile,
  type ActiveFault,
  type FaultContext,
} from './fault-context.js';

/**
 * Injects a rule that applies `action` to the planned write. Returns a getter for that rule, which
 * gives undefined until the rule has fired.
 *
 * Several requests may match, so two numbers select the write. Suppose that a step updates a status
 * three times, and that the second update changes nothing. The third one then has:
 * - `earlierWrites: 1`: the rule is injected only after one update has changed the object.
 * - `skip: 1`: the rule then lets one request pass, and fires at the next.
 */
function injectAtWrite(context: FaultContext, action: FaultAction): () => FaultHandle | undefined {
  const { match = {}, skip = 0, earlierWrites = 0 } = context.planned.target ?? {};
  const { requestLog, user } = context.run.environment;
  const injectRule = (): FaultHandle => inject(context, action, { match, skip, times: 1 });
  let rule = earlierWrites === 0 ? injectRule() : undefined;
  let seenWrites = 0;
  requestLog.onFinished((record) => {
    const isMatchingChange = record.changed === true && matchesRequest({ ...match, user }, record);
    if (!isMatchingChange) return;
    seenWrites += 1;
    if (seenWrites === earlierWrites) rule = injectRule();
  });
  // `count` is the number of times that the rule has fired.
  return () => (rule?.count === 1 ? rule : undefined);
}

/** Answers the write with an error, before or after it is committed. */
export async function failWrite(context: FaultContext, action: FaultAction): Promise<ActiveFault> {
  const getFiredRule = injectAtWrite(context, action);
  await context.run.perform(context.planned.step);
  return expectDelayedReaction(context, () => getFiredRule() !== undefined);
}

/**
 * Performs the step, and calls `onHeld` once, while the write is held. The write may come after this
 * function has returned, so `run.onTick`, which is called repeatedly while the run waits, polls for it.
 * @returns A function that tells whether `onHeld` has been called.
 */
async function holdWrite(
  context: FaultContext,
  at: 'before-commit' | 'after-commit',
  onHeld: (rule: FaultHandle) => Promise<void>,
): Promise<() => boolean> {
  const { run, planned } = context;
  const getFiredRule = injectAtWrite(context, { type: 'hold', at });
  let hasFired = false;
  run.onTick = async (): Promise<void> => {
    const rule = getFiredRule();
    if (hasFired || rule === undefined) return;
    hasFired = true;
    await onHeld(rule);
  };
  await run.perform(planned.step);
  return () => hasFired;
}

/** The response is held, so the controller is killed before it learns that the write succeeded. */
export async function crash(context: FaultContext): Promise<ActiveFault> {
  const hasCrashed = await holdWrite(context, 'after-commit', ({ id }) => {
    // The report uses this ID to mark the request at which the controller was killed.
    context.run.crashRuleId = id;
    return context.run.restart();
  });
  return expectPromptReaction(context, hasCrashed);
}

/**
 * Causes a real conflict: it holds the write, and lets another client change the object first. An
 * injected 409 would differ in two ways. It would come without the watch event for which a correct
 * controller may wait, and a JSON patch that tests the resourceVersion really fails with a 422.
 */
export async function conflict(context: FaultContext): Promise<ActiveFault> {
  const { run } = context;
  const hasFired = await holdWrite(context, 'before-commit', async (rule) => {
    const held = run.requests().find(({ fault }) => fault?.id === rule.id);
    if (held !== undefined) await changeResourceVersion(run, held);
    rule.release();
  });
  return expectDelayedReaction(context, hasFired);
}

/**
 * Gives the request's object a new resourceVersion by adding an entry to its `managedFields`. A new
 * label or annotation would do that too, but the controller might copy it to other objects, which
 * would then differ from those of a run without a fault.
 */
async function changeResourceVersion({ environment }: Run, record: RequestRecord): Promise<void> {
  const { path, kind, namespace, name } = record;
  // `/apis/apps/v1/…` gives `apps/v1`. The paths of the core group start with `/api/v1`.
  const apiVersion = /^\/apis\/([^/]+\/[^/]+)/.exec(path)?.[1] ?? 'v1';
  const entry = {
    manager: 'frontdesk-conflict',
    operation: 'Update',
    apiVersion,
    fieldsType: 'FieldsV1',
    fieldsV1: { 'f:metadata': { 'f:annotations': { 'f:conflict': {} } } },
  } as const;
  try {
    await environment.cluster
      .adminClient('frontdesk-conflict')
      .change({ apiVersion, kind, namespace, name }, ({ metadata }) => {
        metadata.managedFields = [...(metadata.managedFields ?? []), entry];
      });
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    throw new InconclusiveError(`the conflicting write failed: ${error.message}`);
  }
}

/** Starts the next step while the controller waits for the response to the write. */
export async function overlap(context: FaultContext): Promise<ActiveFault> {
  const { run, planned, cleanIdleMs } = context;
  const getFiredRule = injectAtWrite(context, { type: 'hold', at: 'after-commit' });
  const releaseResponse = (): void => getFiredRule()?.release();
  // The step itself may need the controller, for example to answer a webhook. If the step is
  // blocked, `perform` calls `releaseResponse`, so that the two do not wait for each other.
  await run.perform(planned.step, releaseResponse);
  // Without a fault, the write comes within `cleanIdleMs`, so the wait for it ends there.
  await waitWhile(context, ({ idleMs }) => getFiredRule() === undefined && idleMs < cleanIdleMs);
  if (getFiredRule() === undefined) throw new NeverFiredError();

  await performSecondStep(context, releaseResponse);
  // The controller's informers get time to see the second step before the response arrives.
  await passIdleTime(context, reactionMs);
  releaseResponse();
  // The controller was silent because it was held, so the wait for it to settle starts again.
  run.restartQuietPeriod();
  return expectPromptReaction(context);
}

/** Performs a step that deletes objects, and creates them again as soon as they are gone. */
export async function recreate(context: FaultContext): Promise<ActiveFault> {
  await context.run.perform(context.planned.step);
  await performSecondStep(context);
  return expectPromptReaction(context);
}

/**
 * Performs the second of a fault's two steps. If the first was a deletion and the second is not, it
 * waits until the objects are gone. It calls `releaseResponse` if a finalizer or a webhook needs
 * the controller to go on.
 */
async function performSecondStep(
  context: FaultContext,
  releaseResponse = (): void => undefined,
): Promise<void> {
  const { planned, steps } = context;
  const secondStep = steps.at(-1) ?? planned.step;
  if (secondStep.action.type !== 'delete') await waitForDeletions(context, releaseResponse);
  await performEarly(context, secondStep, releaseResponse);
}

/** Waits until the objects that the first step has deleted, if any, are gone. */
async function waitForDeletions(
  { run, planned, cleanIdleMs }: FaultContext,
  releaseResponse: () => void,
): Promise<void> {
  const stopwatch = new Stopwatch(run);
  while (await isDeleting(run, planned.step)) {
    // A deletion that hangs needs no error here, because the comparison after the second step
    // shows it.
    if (stopwatch.idleMs > cleanIdleMs + run.settings.timeoutMs) return;
    // The controller may have to remove a finalizer, which it cannot do while its write is held.
    releaseResponse();
    await run.tick();
    // A controller that is never idle would not reach the limit above.
    stopwatch.throwIfBusyTooLong(run.settings.timeoutMs);
  }
}
