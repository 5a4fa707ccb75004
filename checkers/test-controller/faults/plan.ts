// Plans the runs of test-controller, each of which injects one fault. The input is the `baseline`,
// which records what the controller did in the clean runs (those without a fault).
//
// - Each step of the test scenario gets one run for each fault that affects a whole step. For
//   example, `2/restart` restarts the controller after step 2.
// - Each write that the controller made in a step (a `WritePoint`) gets one run for each fault at a
//   write, such as `1/crash/create/configmaps/default/web`.
//
// The files plan-*.ts plan most of the other faults.
import type { Baseline } from '../compare/baseline.js';
import { isWatch, resourcesOf } from '../model/request-records.js';
import { stepFaultTypes, writeFaultTypes, type FaultType } from '../model/fault-types.js';
import { planDrift } from './plan-drift.js';
import { planFreshCreation, planSpans } from './plan-spans.js';
import { planStaleList, planStaleViews } from './plan-stale-views.js';
import { targetsLaterWrite, type PlannedRun, type StepContext } from './planned-run.js';
import type { Step } from '../model/scenario.js';
import { findChangesOf, findTargets, findWrites, sample, type WritePoint } from './write-points.js';

/** The time for which the faults that delay watch events hold them back. */
export const watchLagMs = 500;
/**
 * A controller often writes one object several times in a step, such as its status. Each write
 * after the first is a "later write". If there are more later writes than this, only the first, the
 * middle and the last one are tested by default. The runs for the others are "sampled out".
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
    // Unless `fields` says otherwise, the fault begins and ends within this step.
    const createRun: StepContext['createRun'] = (type, { idSuffix, ...fields }) => {
      const id = idSuffix ? `${step.number}/${type}/${idSuffix}` : `${step.number}/${type}`;
      return { id, type, step, index, endIndex: index, ...fields };
    };
    const writes = findWrites(baseline, index);
    return planStep({ baseline, steps, step, index, writes, createRun });
  });
}

function planStep(context: StepContext): PlannedRun[] {
  // Step 0 starts the controller, so it has no events, and no earlier state.
  if (context.index === 0) return planWriteFaults(context);
  // A recreation step creates the deleted objects again, so most faults would repeat the runs of
  // earlier steps. What is new is a controller that restarts, reads outdated lists, and finds the
  // deleted objects in them.
  if (context.step.isRecreation === true)
    return [planStaleList(context), ...planStaleViews(context)];
  return [
    ...planWriteFaults(context),
    ...planStepFaults(context),
    ...planKindLag(context),
    ...planStaleViews(context),
    ...planSpans(context),
    ...planFreshCreation(context),
    ...planDrift(context),
    ...planUpgrade(context),
  ];
}

/**
 * Plans the run in which an old version of the controller performs the scenario from step 0 to this
 * step, and the current version then takes over.
 */
function planUpgrade({ step, createRun }: StepContext): PlannedRun[] {
  // A deletion leaves the current version nothing to take over.
  if (step.action.type === 'delete') return [];
  const description = 'upgrade when the old version has finished the step';
  // `index` is the step at which the fault begins.
  return [createRun('upgrade', { index: 0, description })];
}

/**
 * Whether --faults selects a run. Runs at later writes (see `maxLaterWrites`) need the value
 * `later-writes`. Alone, it selects every fault at those writes, whereas `later-writes,crash`
 * selects only the crashes.
 */
export function isSelected(planned: PlannedRun, faults: readonly FaultType[]): boolean {
  if (!targetsLaterWrite(planned)) return faults.includes(planned.type);
  const isLimitedToSomeFaults = writeFaultTypes.some((type) => faults.includes(type));
  return (
    faults.includes('later-writes') && (!isLimitedToSomeFaults || faults.includes(planned.type))
  );
}

/**
 * Orders the runs in rounds, each with one run of every type, so that a test whose time budget ends
 * early has still tried all types.
 */
export function interleave(runs: readonly PlannedRun[]): PlannedRun[] {
  const counts = new Map<string, number>();
  const scheduled = runs.map((planned) => {
    const round = counts.get(planned.type) ?? 0;
    counts.set(planned.type, round + 1);
    // These types often wait for a whole timeout. All their runs start by the second round, so that
    // the other runs can proceed in the meantime.
    const isSlow = planned.type === 'drift' || planned.type === 'fresh-creation';
    return { planned, round: isSlow ? Math.min(round, 1) : round };
  });
  return scheduled.sort((a, b) => a.round - b.round).map(({ planned }) => planned);
}

function planWriteFaults(context: StepContext): PlannedRun[] {
  return context.writes.points.flatMap((point) =>
    writeFaultTypes.flatMap((type) => planFaultAtWrite(context, point, type)),
  );
}

/** Plans one run for each time that the controller makes the write in this step. */
function planFaultAtWrite(
  { baseline, index, writes, createRun }: StepContext,
  point: WritePoint,
  type: (typeof writeFaultTypes)[number],
): PlannedRun[] {
  // Only a write with a resourceVersion or another precondition can conflict.
  const match = { ...point.match, ...(type === 'conflict' && { hasPrecondition: true }) };
  // These two faults occur after the server has stored the write, and the others before.
  const isAfterCommit = type === 'crash' || type === 'lost-response';
  // Each clean run has one checkpoint, which holds its requests during this step.
  const checkpoints = baseline.checkpoints(index);
  // A target identifies one occurrence of the write, such as the second status update.
  const [first, ...later] = findTargets(checkpoints, match, { isAfterCommit });
  // Writes to many similar objects, such as `shard-0` to `shard-99`, are sampled too.
  const isSampledOut = writes.sampledOut.has(point);
  const firstRun = createRun(type, {
    idSuffix: point.path,
    description: `${descriptions[type]} ${point.label}`,
    write: point.label,
    target: first,
    // Every clean run has made the write, so `first` is missing only because of `hasPrecondition`.
    notApplicable: first ? undefined : 'the write has no resourceVersion or precondition',
    isSampledOut,
  });
  const sampled = sample(later, maxLaterWrites);
  const laterRuns = later.map((target) => {
    const number = target.earlierWrites + 1;
    const write = `${point.label} (write ${number})`;
    const changes = findChangesOf(target, checkpoints[0]);
    return createRun(type, {
      idSuffix: `${point.path}:${number}`,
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
    return context.createRun(type, {
      description: descriptions[type],
      notApplicable: lacksWatch ? 'the controller does not watch' : undefined,
    });
  });
}

/**
 * Plans one run for each watched resource that the controller writes, in which only that watch
 * lags. This finds a controller that relies on the order of events of different kinds, which
 * `watch-lag` cannot, because it delays all watches equally.
 */
function planKindLag({ baseline, index, createRun }: StepContext): PlannedRun[] {
  // A watch that is open during this step may have started in an earlier one.
  const checkpointsSoFar = baseline.runs[0]?.slice(0, index + 1) ?? [];
  const watched = resourcesOf(checkpointsSoFar.flatMap(({ requests }) => requests).filter(isWatch));
  const requests = baseline.checkpoints(index).flatMap((checkpoint) => checkpoint.requests);
  const written = resourcesOf(requests.filter(({ changed }) => changed === true));
  return [...written]
    .filter(([name]) => watched.has(name))
    .map(([name, match]) =>
      createRun('kind-lag', {
        idSuffix: name,
        description: `only the watch of ${name} lags`,
        laggingKind: match,
      }),
    );
}
