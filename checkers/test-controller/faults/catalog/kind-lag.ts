// Only the watch of one resource lags. This finds a controller that relies on the order of events
// of different kinds, which `watch-lag` cannot, because it delays all watches equally.
import { setImmediate } from 'node:timers/promises';
import type {
  FaultHandle,
  RequestMatch,
} from '../../../../apiserver/apimachinery/test-control-types.ts';
import { isWatch, resourcesOf } from '../../model/request-records.ts';
import { Stopwatch } from '../../run/stopwatch.ts';
import {
  expectPromptReaction,
  inject,
  passIdleTime,
  waitWhile,
  watchLagMs,
  type ActiveFault,
  type FaultContext,
} from '../fault-context.ts';
import { defineFault, type PlanContext, type RunPlan } from '../fault.ts';

/** `deliverInRounds` ends after this many rounds with events, even if each has led to further events. */
const maxRounds = 5;

export const kindLag = defineFault<RequestMatch>({
  name: 'kind-lag',
  set: 'all',
  summary:
    'The operator has created the Secret, but only its watch of Secrets lags, so its cache lacks the Secret.',
  plan: planKindLag,
  apply: lagKind,
});

/** Plans one run for each watched resource that the controller writes. */
function planKindLag({ expectation, index }: PlanContext): RunPlan<RequestMatch>[] {
  // A watch that is open during this step may have started in an earlier one.
  const checkpointsSoFar = expectation.runs[0]?.slice(0, index + 1) ?? [];
  const watched = resourcesOf(checkpointsSoFar.flatMap(({ requests }) => requests).filter(isWatch));
  const requests = expectation.checkpoints(index).flatMap((checkpoint) => checkpoint.requests);
  const written = resourcesOf(requests.filter(({ changed }) => changed === true));
  return [...written]
    .filter(([name]) => watched.has(name))
    .map(([name, match]) => ({
      idSuffix: name,
      description: `only the watch of ${name} lags`,
      params: match,
    }));
}

/** Delays only the events of one resource, so that the controller sees other kinds change first. */
function lagKind(context: FaultContext, match: RequestMatch): Promise<ActiveFault> {
  let eventCount = 0;
  context.run.environment.cluster.recorder.onWrite((_, { request: { resource }, effect }) => {
    const isLagging = resource.plural === match.resource && resource.group === match.group;
    if (isLagging && effect !== 'unchanged') eventCount += 1;
  });
  return deliverInRounds(context, { match, countEvents: () => eventCount });
}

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
  const { run, planned, cleanIdleMs } = context;
  const { match, countEvents } = options;
  const startStall = (): FaultHandle => inject(context, { type: 'watch-stall' }, { match });
  let stall = startStall();
  let hasFired = false;
  const release = (): void => {
    hasFired ||= stall.count > 0;
    stall.remove();
  };
  // If the action itself waits for the controller, the events are released until it has ended.
  const action = { wasBlocked: false };
  await run.perform(planned.step, () => {
    action.wasBlocked = true;
    release();
  });
  if (action.wasBlocked) stall = startStall();

  const sinceAction = new Stopwatch(run);
  let deliveredCount = 0;
  for (let rounds = 0; ; stall = startStall()) {
    // A controller may pause before its first write, whose event must still lag for the whole time.
    // It may also be waiting for a watch to start, so a round without events ends too.
    if (countEvents() === 0)
      await waitWhile(context, ({ idleMs }) => countEvents() === 0 && idleMs < watchLagMs);
    if (countEvents() > 0) await passIdleTime(context, watchLagMs);
    release();
    // The queued events are sent before the next stall begins.
    await setImmediate();
    if (countEvents() === 0 && sinceAction.idleMs < cleanIdleMs) continue;
    rounds += 1;
    if (countEvents() === deliveredCount || rounds === maxRounds) break;
    deliveredCount = countEvents();
  }
  run.restartQuietPeriod();
  return expectPromptReaction(context, () => hasFired);
}
