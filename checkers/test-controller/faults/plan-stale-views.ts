// Plans the runs in which the controller finishes a step of the test scenario, restarts, and fills
// its cache from an API server that lags behind. With several API servers, a list with
// resourceVersion=0 can return any earlier state, which is called a "stale view" here. For example,
// the controller may see a deleted object again, and clean up after it a second time.
//
// Each step starts with an action, such as an apply. A `staleView` names the reads that get old
// data (`matches`), and the moment that they show: just before or just after (`edge`) the action of
// a `step`. If the previous step creates an App with 1 replica, and this step scales it to 3:
//
//   step      edge    The App in the view                       Name in the descriptions
//   previous  after   1 replica, not reconciled yet             the start of the previous step
//   this      before  1 replica, with finalizers and a status   the settled state before this step
//   this      after   3 replicas, but still the old status      the start of this step
//
// The `baseline` holds the requests and objects of the runs without a fault. A run's
// `notApplicable` is the reason why its fault cannot affect this controller, if there is one.
import type { RequestMatch } from '../../../apiserver/apimachinery/test-control-types.js';
import { isKind } from '../../recorder.js';
import { acceptsStaleData, resourceNameOf, resourcesOf } from '../model/request-records.js';
import { isUpdatedByStep } from '../model/snapshot.js';
import type { PlannedRun, StepContext } from './planned-run.js';

const noStaleListsReason = 'the controller never lists with resourceVersion=0';
/** An empty match selects every request. */
const allResources: readonly RequestMatch[] = [{}];

/** Plans the fault `stale-list`, in which all lists show the moment after the previous action. */
export function planStaleList({
  baseline,
  steps,
  step,
  index,
  createRun,
}: StepContext): PlannedRun {
  return createRun('stale-list', {
    description: 'restart onto a stale list when the step is finished',
    staleView: { matches: allResources, step: steps[index - 1] ?? step, edge: 'after' },
    notApplicable: baseline.requests.some(acceptsStaleData) ? undefined : noStaleListsReason,
  });
}

/**
 * Plans the fault `stale-view`, in which only the kinds that the steps write are stale. It finds
 * bugs that `stale-list` misses: if all kinds are stale, a write often fails with a conflict before
 * the controller can do harm.
 */
export function planStaleViews(context: StepContext): PlannedRun[] {
  const { baseline, steps, step, index, createRun } = context;
  // A streaming list (a watch with `sendInitialEvents`) is never stale. So during this fault the
  // server refuses such lists, and the client falls back to ordinary ones, which can be stale.
  const streamedResources = baseline.runs
    .flat()
    .flatMap((checkpoint) => checkpoint.streamedResources);
  const matches = selectStaleResources(context, streamedResources);
  const notApplicable =
    matches.length === 0 ? `${noStaleListsReason} what the steps write` : undefined;
  const changed = baseline.changedByStep(index);
  // If the view hides an update, even a correct controller goes back to the old spec for a moment,
  // and may replace Pods. With `hidesUpdate`, such effects are only warnings; see `stale-rollback`
  // in assumptions.ts.
  const isUpdateOnlyStep = changed.length > 0 && changed.every(isUpdatedByStep);
  const previous = steps[index - 1] ?? step;
  const prefix = "restart onto a view of the scenario's objects from";
  const runs = [
    createRun('stale-view', {
      idSuffix: 'previous',
      description: `${prefix} the start of the previous step`,
      staleView: { matches, step: previous, edge: 'after' },
      hidesUpdate: isUpdateOnlyStep,
      notApplicable,
    }),
    // In the view above, the controller may first add a finalizer or a status, get a conflict, and
    // go no further. In this one, the objects already have both.
    createRun('stale-view', {
      idSuffix: 'settled',
      description: `${prefix} the settled state before this step`,
      staleView: { matches, step, edge: 'before' },
      hidesUpdate: isUpdateOnlyStep,
      notApplicable,
    }),
    createRun('stale-view', {
      idSuffix: 'current',
      description: `${prefix} the start of this step`,
      staleView: { matches, step, edge: 'after' },
      notApplicable,
    }),
  ];
  if (streamedResources.length === 0) return runs;
  // A view in which all kinds are stale is normally left to `stale-list`. But that fault does not
  // refuse streaming lists, so this controller would still get current data from them.
  const allKindsRun = createRun('stale-view', {
    idSuffix: 'all',
    description: 'restart onto a view of all objects from the start of the previous step',
    staleView: { matches: allResources, step: previous, edge: 'after' },
    hidesUpdate: isUpdateOnlyStep,
  });
  return [...runs, allKindsRun];
}

/** Selects the resources that the steps write, if the controller could read a stale list of them. */
function selectStaleResources(
  { baseline, steps }: StepContext,
  streamedResources: readonly string[],
): RequestMatch[] {
  const scenarioObjects = steps.flatMap((_, index) => baseline.changedByStep(index));
  const reads = baseline.requests.filter((request) => {
    const isKindOfScenario = scenarioObjects.some((object) => isKind(object, request));
    const isStreamed = streamedResources.includes(resourceNameOf(request));
    return isKindOfScenario && (acceptsStaleData(request) || isStreamed);
  });
  return [...resourcesOf(reads).values()];
}
