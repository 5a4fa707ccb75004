// Performs steps while the controller learns nothing about the cluster, because it is down or its
// watches are stalled. A stalled watch stays open, and its events are queued until the rule that
// stalls it is removed.
import type { FaultHandle } from '../../../../apiserver/apimachinery/test-control-types.ts';
import { describeStep, type Step } from '../../model/scenario.ts';
import { isDeleting } from '../../run/actions.ts';
import {
  expectPromptReaction,
  inject,
  notApplicableError,
  passIdleTime,
  performEarly,
  reactionMs,
  type ActiveFault,
  type FaultContext,
  type MissedFaultError,
} from '../fault-context.ts';

/** Holds back the events of the steps, and then ends the watches without sending those events. */
export const performAndEndWatches = (
  context: FaultContext,
  type: 'watch-close' | 'watch-expiry',
): Promise<ActiveFault> => performWhileSuspended(context, suspendWatches(context, type));

export const performWhileDown = async (context: FaultContext): Promise<ActiveFault> =>
  performWhileSuspended(context, await suspendProcess(context));

/**
 * Keeps the controller from seeing the states between several steps. If it watches, its events are
 * dropped, so that it stays up and keeps serving its webhooks. If it polls, it must be stopped.
 */
export function hideSteps(context: FaultContext): Promise<ActiveFault> {
  const isWatching = context.run.tracker.watches().some(({ open }) => open);
  return isWatching ? performAndEndWatches(context, 'watch-expiry') : performWhileDown(context);
}

/** A state in which the controller learns nothing about the cluster. */
interface Suspension {
  /** Ends the suspension. Later calls have no effect. */
  readonly resume: () => Promise<void> | void;
  readonly hasFired: () => boolean;
}

/** Affects the watches that are open now, and not their successors. */
export function stallOpenWatches(context: FaultContext): FaultHandle {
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

const needsControllerError = (step: Step): MissedFaultError =>
  notApplicableError(`${describeStep(step)} cannot end without the controller`);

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

/** @throws MissedFaultError if the step's action has to wait for the suspended controller. */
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
