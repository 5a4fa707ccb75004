// Lists the runs with a fault, from what the controller did in the clean runs (those without one),
// which the `baseline` records. Each step of the test scenario gets one run for each fault that
// affects a whole step, such as `2/restart`. Each write that the controller made in it (a
// `WritePoint`) gets one for each fault at a write, such as
// `1/crash/create/configmaps/default/web`. The files plan-*.ts plan the other faults.
import type { Baseline } from './baseline.js';
import { isWatch, resourcesOf } from './request-records.js';
import { stepFaultTypes, writeFaultTypes, type FaultType } from './fault-types.js';
import { planDrift } from './plan-drift.js';
import { planFreshCreation, planSpans } from './plan-spans.js';
import { planStaleList, planStaleViews } from './plan-stale-views.js';
import type { PlannedRun, StepContext } from './planned-run.js';
import type { Step } from './scenario.js';
import { findChangesOf, findTargets, findWrites, sample, type WritePoint } from './write-points.js';

/** The time for which the faults that delay watch events hold them back. */
export const watchLagMs = 500;
/**
 * If a step repeats a write more often than this, only the first, middle and last repeat are
 * tested.
 */
const maxLaterWrites = 4;

const descriptions = {
  crash: 'crash after',
  'lost-response': 'lost response to',
  conflict: 'another client writes just before',
  'server-error': '500 for',
  'watch-lag': `watch events arrive ${watchLagMs} ms late`,
  'watch-close': 'watches are closed',
  'watch-expiry': 'watches expire, and their events are lost',
  downtime: 'the controller is down',
  restart: 'restart when the step is finished',
  'watch-stall': 'watches stall',
};

/** Returns the runs of all faults, in the order of the steps. */
export function planRuns(baseline: Baseline, steps: readonly Step[]): PlannedRun[] {
  return steps.flatMap((step, index) => {
    const plan: StepContext['plan'] = (type, path, fields) => {
      const id = [step.number, type, path].filter((part) => part !== '').join('/');
      return { id, type, step, index, endIndex: index, ...fields };
    };
    const context = { baseline, steps, step, index, writes: findWrites(baseline, index), plan };
    // Step 0 starts the controller, so it has no events, and no earlier state.
    if (index === 0) return planWriteFaults(context);
    // This step was appended to create the deleted objects again. That repeats earlier steps, so
    // only a restart onto old data tests something new: the controller then sees the deleted
    // objects.
    if (step.isRecreation === true) return [planStaleList(context), ...planStaleViews(context)];
    // The old version performs every step from the start.
    const upgrade = { index: 0, description: 'upgrade when the old version has finished the step' };
    return [
      ...planWriteFaults(context),
      ...planStepFaults(context),
      ...planKindLag(context),
      ...planStaleViews(context),
      ...planSpans(context),
      ...planFreshCreation(context),
      ...planDrift(context),
      ...(step.action.type === 'delete' ? [] : [plan('upgrade', '', upgrade)]),
    ];
  });
}

/**
 * Whether --faults selects a run. A "later write" is the second or a further one of its kind to the
 * same object in a step.
 */
export function isSelected(planned: PlannedRun, faults: readonly FaultType[]): boolean {
  const isLaterWrite = (planned.target?.earlierWrites ?? 0) > 0;
  if (!isLaterWrite) return faults.includes(planned.type);
  // Alone, `later-writes` selects all faults at writes. With some of them, it selects only those.
  const namesWriteFault = writeFaultTypes.some((type) => faults.includes(type));
  return faults.includes('later-writes') && (!namesWriteFault || faults.includes(planned.type));
}

/** Puts one run of each type first, so that a time budget covers all types. */
export function interleave(plan: readonly PlannedRun[]): PlannedRun[] {
  const counts = new Map<string, number>();
  const ranked = plan.map((planned) => {
    const rank = counts.get(planned.type) ?? 0;
    counts.set(planned.type, rank + 1);
    // These are the most likely to wait for a whole timeout, which the other runs can overlap.
    const isSlow = planned.type === 'drift' || planned.type === 'fresh-creation';
    return { planned, rank: isSlow ? Math.min(rank, 1) : rank };
  });
  return ranked.sort((a, b) => a.rank - b.rank).map(({ planned }) => planned);
}

function planWriteFaults(context: StepContext): PlannedRun[] {
  return context.writes.points.flatMap((point) =>
    writeFaultTypes.flatMap((type) => planFaultAtWrite(context, point, type)),
  );
}

/** Plans one run for each time that the controller makes the write in this step. */
function planFaultAtWrite(
  { baseline, index, writes, plan }: StepContext,
  point: WritePoint,
  type: (typeof writeFaultTypes)[number],
): PlannedRun[] {
  // Only a write with a resourceVersion or another precondition can conflict.
  const match = { ...point.match, ...(type === 'conflict' && { hasPrecondition: true }) };
  const isAfterCommit = type === 'crash' || type === 'lost-response';
  const checkpoints = baseline.checkpoints(index);
  const [first, ...later] = findTargets(checkpoints, match, isAfterCommit);
  const isSampledOut = writes.sampledOut.has(point);
  const firstRun = plan(type, point.path, {
    description: `${descriptions[type]} ${point.label}`,
    write: point.label,
    target: first,
    notApplicable: first ? undefined : 'the write has no resourceVersion or precondition',
    isSampledOut,
  });
  const sampled = sample(later, maxLaterWrites);
  const laterRuns = later.map((target) => {
    const number = target.earlierWrites + 1;
    const write = `${point.label} (write ${number})`;
    const changes = findChangesOf(target, checkpoints[0]);
    return plan(type, `${point.path}:${number}`, {
      description: `${descriptions[type]} ${write}`,
      details: changes.length === 0 ? [] : [`write ${number} changes ${changes.join(', ')}`],
      write,
      target,
      isSampledOut: isSampledOut || !sampled.includes(target),
    });
  });
  return [firstRun, ...laterRuns];
}

function planStepFaults(context: StepContext): PlannedRun[] {
  const isWatching = context.baseline.requests.some(isWatch);
  return stepFaultTypes.map((type) => {
    if (type === 'stale-list') return planStaleList(context);
    const lacksWatch = type.startsWith('watch-') && !isWatching;
    return context.plan(type, '', {
      description: descriptions[type],
      notApplicable: lacksWatch ? 'the controller does not watch' : undefined,
    });
  });
}

/**
 * Plans one run for each watched resource that the controller writes, in which only that watch
 * lags. `watch-lag` delays all equally, which keeps an order between kinds that a controller must
 * not rely on.
 */
function planKindLag({ baseline, index, plan }: StepContext): PlannedRun[] {
  const earlier = baseline.runs[0]?.slice(0, index + 1).flatMap(({ requests }) => requests) ?? [];
  const watched = resourcesOf(earlier.filter(isWatch));
  const requests = baseline.checkpoints(index).flatMap((checkpoint) => checkpoint.requests);
  return [...resourcesOf(requests.filter(({ changed }) => changed === true))]
    .filter(([name]) => watched.has(name))
    .map(([name, match]) =>
      plan('kind-lag', name, { description: `only the watch of ${name} lags`, laggingKind: match }),
    );
}
