// The faults that keep the controller from seeing a step of the test scenario in time: its watches
// lag, stall or end, or it is down. For example, `downtime` kills the controller, applies the
// step's manifests, and starts it again. A stalled watch stays open, and its events are queued
// until the rule that stalls it is removed.
//
// Each fault returns once the controller is free to recover. The result tells the caller whether
// the fault has affected the controller (`hasFired`), and how long to wait before it compares the
// state.
import { setImmediate } from 'node:timers/promises';
import type {
  FaultHandle,
  RequestMatch,
} from '../../../apiserver/apimachinery/test-control-types.js';
import { isDeleting } from '../run/actions.js';
import {
  expectPromptReaction,
  inject,
  NotApplicableError,
  passIdleTime,
  performEarly,
  reactionMs,
  type ActiveFault,
  type FaultContext,
} from './fault-context.js';
import { watchLagMs } from './plan.js';
import { describeStep, type Step } from '../model/scenario.js';

/** Holds back the events of the steps, and then ends the watches without sending those events. */
export const endWatches = (
  context: FaultContext,
  type: 'watch-close' | 'watch-expiry',
): Promise<ActiveFault> => performWhileSuspended(context, suspendWatches(context, type));

export const downtime = async (context: FaultContext): Promise<ActiveFault> =>
  performWhileSuspended(context, await suspendProcess(context));

/**
 * Keeps the controller from seeing the states between several steps. If it watches, its events are
 * dropped, so that it stays up and keeps serving its webhooks. If it polls, it must be stopped.
 */
export function hideSteps(context: FaultContext): Promise<ActiveFault> {
  const isWatching = context.run.tracker.watches().some(({ open }) => open);
  return isWatching ? endWatches(context, 'watch-expiry') : downtime(context);
}

/** A state in which the controller learns nothing about the cluster. */
interface Suspension {
  /** Ends the suspension. Later calls have no effect. */
  readonly resume: () => Promise<void> | void;
  readonly hasFired: () => boolean;
}

/** Affects the watches that are open now, and not their successors. */
function stallOpenWatches(context: FaultContext): FaultHandle {
  const openWatches = context.run.tracker.watches().filter(({ open }) => open);
  // A rule affects at most `times` requests, and the open watches come first. With three open
  // watches and `times: 3`, a watch that the controller opens later works normally.
  return inject(context, { type: 'watch-stall' }, { times: Math.max(1, openWatches.length) });
}

/**
 * Holds back all events. `resume` ends the watches before it lifts the stall, so the controller
 * learns of the changes only when it watches or lists again.
 */
function suspendWatches(context: FaultContext, type: 'watch-close' | 'watch-expiry'): Suspension {
  const stall = stallOpenWatches(context);
  let endRule: FaultHandle | undefined;
  return {
    resume: () => {
      endRule ??= inject(context, { type });
      stall.remove();
    },
    hasFired: () => endRule !== undefined && endRule.count > 0,
  };
}

async function suspendProcess({ run: { controller } }: FaultContext): Promise<Suspension> {
  await controller.kill();
  let started: Promise<void> | undefined;
  return { resume: () => (started ??= controller.start()), hasFired: () => true };
}

const needsControllerError = (step: Step): NotApplicableError =>
  new NotApplicableError(`${describeStep(step)} cannot end without the controller`);

/**
 * Performs the fault's steps (one, or several for `hideSteps`), and resumes the controller when the
 * built-in controllers have reacted.
 */
async function performWhileSuspended(
  context: FaultContext,
  { resume, hasFired }: Suspension,
): Promise<ActiveFault> {
  const { run, steps } = context;
  for (const [position, step] of steps.entries()) {
    if (steps.length === 1) {
      // A step is blocked if it needs the controller, as for a webhook. The suspension then ends early.
      const onBlocked = resume;
      await run.perform(step, onBlocked);
    } else {
      // Resuming early would show the controller the state between the steps.
      await performWithoutController(context, step);
    }
    await passIdleTime(context, reactionMs);
    // If the step's deletion has not finished by now, the object waits for the suspended controller
    // to remove its finalizer. It stays until then, so the next step could not create it again.
    const next = steps[position + 1];
    const mayRecreateObject = next !== undefined && next.action.type !== 'delete';
    if (mayRecreateObject && (await isDeleting(run, step))) throw needsControllerError(step);
  }
  await resume();
  // The controller could not react until now, so the wait for it to become quiet starts again.
  run.restartQuietPeriod();
  return expectPromptReaction(context, hasFired);
}

/** @throws NotApplicableError if the step's action has to wait for the suspended controller. */
function performWithoutController(context: FaultContext, step: Step): Promise<void> {
  // A step can be blocked in two ways. A command that takes long is presumably waiting for the
  // controller to react, which cannot happen. A request whose webhook has failed can succeed on a
  // retry if the controller is running, because it may only be slow to listen.
  const isCommand = step.action.type === 'run';
  const canRetry = !isCommand && context.run.controller.isRunning;
  const onBlocked = (): void => {
    if (!canRetry) throw needsControllerError(step);
  };
  // The step is early in that the controller has not reacted to the previous one.
  return performEarly(context, step, onBlocked);
}

export async function stallWatches(context: FaultContext): Promise<ActiveFault> {
  const stall = stallOpenWatches(context);
  await context.run.perform(context.planned.step);
  return expectPromptReaction(context, () => stall.count > 0);
}

/**
 * Delays all events by a fixed real time, which keeps the intervals between them. Holding them and
 * releasing them at once, as `lagKind` does, would send an outdated event together with its
 * successor. A framework such as kopf then skips the outdated one.
 */
export async function lagWatches(context: FaultContext): Promise<ActiveFault> {
  const rule = inject(context, { type: 'watch-lag', ms: watchLagMs });
  await context.run.perform(context.planned.step);
  const fault = expectPromptReaction(context, () => rule.count > 0);
  return { ...fault, requiredQuietMs: fault.requiredQuietMs + watchLagMs };
}

/** Delays only the events of one resource, so that the controller sees other kinds change first. */
export function lagKind(context: FaultContext): Promise<ActiveFault> {
  const { laggingKind: match = {} } = context.planned;
  let eventCount = 0;
  context.run.environment.cluster.recorder.onWrite((_, { request: { resource }, effect }) => {
    const isLagging = resource.plural === match.resource && resource.group === match.group;
    if (isLagging && effect !== 'unchanged') eventCount += 1;
  });
  return deliverInRounds(context, { match, countEvents: () => eventCount });
}

/** `deliverInRounds` ends after this many, even if each has led to further events. */
const maxRounds = 5;

interface LagOptions {
  /** Selects the watches. */
  readonly match: RequestMatch;
  /** Returns the number of events so far for those watches. */
  readonly countEvents: () => number;
}

/**
 * Performs the step, and delivers events in rounds. Each round holds them until the controller has
 * been idle for `watchLagMs`, so it acts on its outdated cache however slow the machine is. Its
 * reaction to the released events can cause new ones, which the next round holds in turn.
 */
async function deliverInRounds(context: FaultContext, options: LagOptions): Promise<ActiveFault> {
  const { run, planned } = context;
  const { match, countEvents } = options;
  let hasFired = false;
  for (let round = 0; round < maxRounds; round++) {
    const earlierEvents = countEvents();
    const stall = inject(context, { type: 'watch-stall' }, { match });
    const release = (): void => {
      stall.remove();
    };
    // If the action itself waits for the controller, the events are released early.
    if (round === 0) await run.perform(planned.step, release);
    await passIdleTime(context, watchLagMs);
    hasFired ||= stall.count > 0;
    release();
    // The queued events are sent before the next stall begins.
    await setImmediate();
    const hadNewEvents = countEvents() !== earlierEvents;
    if (!hadNewEvents) break;
  }
  run.restartQuietPeriod();
  return expectPromptReaction(context, () => hasFired);
}
