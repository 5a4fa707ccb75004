// The faults that affect all watches of the controller during a step.
import { isWatch } from '../../model/request-records.ts';
import type { Run } from '../../run/run.ts';
import {
  expectPromptReaction,
  inject,
  watchLagMs,
  type ActiveFault,
  type FaultContext,
} from '../fault-context.ts';
import { defineFault, type PlanContext, type RunPlan } from '../fault.ts';
import { performAndEndWatches, stallOpenWatches } from '../shared/suspension.ts';

export const watchLag = defineFault({
  name: 'watch-lag',
  set: 'default',
  summary: 'All watch events arrive 500 ms late, or later on a slow machine.',
  plan: (context) => planIfWatching(context, `watch events arrive ${watchLagMs} ms late`),
  apply: lagWatches,
});

export const watchExpiry = defineFault({
  name: 'watch-expiry',
  set: 'default',
  summary:
    'As with `watch-close`, but the watches end with 410, so the controller must list again.',
  // A controller that lists again, but does not watch again, misses only the next step.
  hasDelayedEffect: true,
  plan: (context) => planIfWatching(context, 'watches expire, and their events are lost'),
  apply: (context) => performAndEndWatches(context, 'watch-expiry'),
});

export const watchClose = defineFault({
  name: 'watch-close',
  set: 'default',
  summary: "The controller's watches end before they deliver the step's events.",
  hasDelayedEffect: true,
  coveredBy: watchExpiry,
  plan: (context) => planIfWatching(context, 'watches are closed'),
  apply: (context) => performAndEndWatches(context, 'watch-close'),
});

export const watchStall = defineFault({
  name: 'watch-stall',
  // A run takes too long for either set.
  set: 'explicit',
  summary: 'Watches stay open, but deliver nothing. The controller has 11 minutes to notice.',
  // A controller recovers by renewing its watch, as client-go does within 10 minutes.
  defaultTimeoutMs: 11 * 60_000,
  plan: (context) => planIfWatching(context, 'watches stall'),
  async apply(context) {
    const stall = stallOpenWatches(context);
    await context.run.perform(context.planned.step);
    return expectPromptReaction(context, () => stall.count > 0);
  },
});

function planIfWatching({ expectation }: PlanContext, description: string): RunPlan[] {
  const isWatching = expectation.requests.some(isWatch);
  return [{ description, notApplicable: isWatching ? undefined : 'the controller does not watch' }];
}

/**
 * Delays each event by a fixed idle time, so that the controller acts on its outdated cache on a slow
 * machine too. Holding the events and releasing them at once, as `kind-lag` does, would send an
 * outdated event together with its successor. A framework such as kopf then skips the outdated one.
 */
async function lagWatches(context: FaultContext): Promise<ActiveFault> {
  context.run.environment.controls.measureLagWith(() => readLagClock(context.run));
  const rule = inject(context, { type: 'watch-lag', ms: watchLagMs });
  await context.run.perform(context.planned.step);
  const fault = expectPromptReaction(context, () => rule.count > 0);
  return { ...fault, requiredQuietMs: fault.requiredQuietMs + watchLagMs };
}

/** This many rejected writes show that the controller has acted on its outdated cache. */
const rejectionsPerLag = 10;
/** At least this many lags fit into the timeout, however busy the controller is. */
const minLagsPerTimeout = 7;

/**
 * Returns the idle time, plus allowances for a controller that retries until its cache is current.
 * That one is never idle, and would otherwise be taken for a write loop.
 */
function readLagClock({ idleMs, tracker, settings }: Run): number {
  const lagsByRejections = tracker.rejectionCount / rejectionsPerLag;
  const lagsByRealTime = (minLagsPerTimeout * settings.clock.monotonic()) / settings.timeoutMs;
  return idleMs + watchLagMs * (lagsByRejections + lagsByRealTime);
}
