// The controller finishes a step, restarts, and fills its cache from an API server that lags behind.
// With several API servers, a list with resourceVersion=0 can return any earlier state. For example,
// the controller may see a deleted object again, and clean up after it a second time.
//
// If the previous step creates an App with 1 replica, and this step scales it to 3, the views are:
//
//   step      edge    The App in the view                       Name in the descriptions
//   previous  after   1 replica, not reconciled yet             the start of the previous step
//   this      before  1 replica, with finalizers and a status   the settled state before this step
//   this      after   3 replicas, but still the old status      the start of this step
import assert from 'node:assert/strict';
import type { RequestMatch } from '../../../../apiserver/apimachinery/test-control-types.ts';
import type { Resource } from '../../../../apiserver/kinds/resource.ts';
import { matchesAny } from '../../../../cluster/test-controls/match.ts';
import { isKind } from '../../../group-kind.ts';
import type { ObjectRecord } from '../../../live/recorder.ts';
import { describeStaleView } from '../../compare/describe-change.ts';
import type { Difference } from '../../model/difference.ts';
import { isOwnAnnotation } from '../../model/field-path.ts';
import { isGeneratedKey } from '../../model/object-key.ts';
import { acceptsStaleData, resourceNameOf, resourcesOf } from '../../model/request-records.ts';
import { stepUser, type Step } from '../../model/scenario.ts';
import { isUpdatedByStep } from '../../model/snapshot.ts';
import { groupOf, hasSameValue, isPod } from '../../model/state.ts';
import type { ActionEdge, Run } from '../../run/run.ts';
import {
  expectPromptReaction,
  inject,
  passIdleTime,
  waitWhile,
  watchLagMs,
  type ActiveFault,
  type FaultContext,
} from '../fault-context.ts';
import {
  defineFault,
  type Circumstances,
  type DifferenceAssumption,
  type PlanContext,
  type RunPlan,
} from '../fault.ts';

/** The reads that return old data, and the moment that they show. */
interface StaleView {
  readonly matches: readonly RequestMatch[];
  readonly step: Step;
  /** Whether the data is from just before the action of `step`, or from just after it. */
  readonly edge: ActionEdge;
  /**
   * A streaming list (a watch with `sendInitialEvents`) is never stale. If the server refuses it,
   * the client falls back to an ordinary list, which can be.
   */
  readonly refusesStreamingLists?: boolean;
  /** Whether the view shows objects with the spec that they had before the step updated them. */
  readonly hidesUpdate?: boolean;
}

const noStaleListsReason = 'the controller never lists with resourceVersion=0';

/** An empty match selects every request. */
const allResources: readonly RequestMatch[] = [{}];

const staleRepeatsWork: DifferenceAssumption = {
  name: 'stale-repeats-work',
  severity: 'note',
  summary:
    'After a stale list, the operator created a Job again and deleted it, and replaced no existing object.',
  explain: (difference, circumstances) =>
    isHarmlessRepetition(difference, circumstances) &&
    'it does no harm to repeat earlier work and to undo it again',
};

/** All lists show the moment after the previous action. */
export const staleList = defineFault<StaleView>({
  name: 'stale-list',
  set: 'default',
  summary:
    'As with `restart`, but lists with `resourceVersion=0` then return the data from before the step.',
  // At that step, the old lists hold the deleted objects.
  isPlannedAtRecreation: true,
  plan: ({ expectation, steps, step, index }) => [
    {
      description: 'restart onto a stale list when the step is finished',
      params: { matches: allResources, step: steps[index - 1] ?? step, edge: 'after' },
      notApplicable: expectation.requests.some(acceptsStaleData) ? undefined : noStaleListsReason,
    },
  ],
  apply: restartOntoStaleData,
  assumptions: [staleRepeatsWork],
});

/**
 * Only the kinds that the steps write are stale. This finds bugs that `stale-list` misses: if all
 * kinds are stale, a write often fails with a conflict before the controller can do harm.
 */
export const staleView = defineFault<StaleView>({
  name: 'stale-view',
  set: 'all',
  summary:
    'After a restart, the operator sees the Database as it was before the resize, and current objects of all other kinds.',
  needsRecreation: true,
  isPlannedAtRecreation: true,
  plan: planStaleViews,
  apply: restartOntoStaleData,
  assumptions: [
    staleRepeatsWork,
    {
      name: 'stale-rollback',
      severity: 'warning',
      summary:
        'The operator followed a stale view back to the old spec and then forward again, which replaced its Pods.',
      explain: (difference, circumstances) =>
        isTraceOfRollback(difference, circumstances) &&
        `${difference.message}; the controller followed the older spec in a stale view`,
    },
  ],
});

function planStaleViews(context: PlanContext): RunPlan<StaleView>[] {
  const { expectation, steps, step, index } = context;
  const streamedResources = expectation.runs
    .flat()
    .flatMap((checkpoint) => checkpoint.streamedResources);
  const matches = selectStaleResources(context, streamedResources);
  const notApplicable =
    matches.length === 0 ? `${noStaleListsReason} what the steps write` : undefined;
  const changed = expectation.changedByStep(index);
  const hidesUpdate = changed.length > 0 && changed.every(isUpdatedByStep);
  const previous = steps[index - 1] ?? step;
  const prefix = "restart onto a view of the scenario's objects from";
  const view = { matches, refusesStreamingLists: true };
  const runs: RunPlan<StaleView>[] = [
    {
      idSuffix: 'previous',
      description: `${prefix} the start of the previous step`,
      params: { ...view, step: previous, edge: 'after', hidesUpdate },
      notApplicable,
    },
    // In the view above, the controller may first add a finalizer or a status, get a conflict, and
    // go no further. In this one, the objects already have both.
    {
      idSuffix: 'settled',
      description: `${prefix} the settled state before this step`,
      params: { ...view, step, edge: 'before', hidesUpdate },
      notApplicable,
    },
    {
      idSuffix: 'current',
      variant: 'settled',
      isSecondChoice: true,
      description: `${prefix} the start of this step`,
      params: { ...view, step, edge: 'after' },
      notApplicable,
    },
  ];
  // A view in which all kinds are stale is normally left to `stale-list`. But that fault does not
  // refuse streaming lists, so this controller would still get current data from them.
  if (streamedResources.length > 0)
    runs.push({
      idSuffix: 'all',
      variant: 'previous',
      isSecondChoice: true,
      description: 'restart onto a view of all objects from the start of the previous step',
      params: { ...view, matches: allResources, step: previous, edge: 'after', hidesUpdate },
    });
  return runs;
}

/** Selects the resources that the steps write, if the controller could read a stale list of them. */
function selectStaleResources(
  { expectation, steps }: PlanContext,
  streamedResources: readonly string[],
): RequestMatch[] {
  const scenarioObjects = steps.flatMap((_, index) => expectation.changedByStep(index));
  const reads = expectation.requests.filter((request) => {
    const isKindOfScenario = scenarioObjects.some((object) => isKind(object, request));
    const isStreamed = streamedResources.includes(resourceNameOf(request));
    return isKindOfScenario && (acceptsStaleData(request) || isStreamed);
  });
  return [...resourcesOf(reads).values()];
}

/**
 * Restarts the controller onto old lists, as an API server with a lagging cache would serve them, and
 * stalls its watches so that it has time to act on the old data.
 */
async function restartOntoStaleData(context: FaultContext, view: StaleView): Promise<ActiveFault> {
  const { run } = context;
  const { matches, step: shownStep, edge } = view;
  await context.finishStep();
  await context.recordState();
  await run.controller.kill();
  if (view.refusesStreamingLists === true) run.environment.controls.refuseStreamingLists();

  const moment = run.actions.get(shownStep)?.[edge];
  assert(moment);
  const faultDetails = describeStaleView(selectScenarioObjects(run, matches), moment.timeMs);
  const staleReadRules = matches.map((match) =>
    inject(context, { type: 'stale-read', revision: moment.revision }, { match }),
  );
  const watchStallRules = matches.map((match) =>
    inject(context, { type: 'watch-stall' }, { match }),
  );

  await run.controller.start();
  await waitForStartAndReaction(context);

  const hasReadStaleData = (): boolean => staleReadRules.some(({ count }) => count > 0);
  // A slow controller may not have listed anything yet. The stale reads then stay in force, so that
  // its first list still gets the old data. Its watch, no longer stalled, corrects that at once.
  if (hasReadStaleData()) for (const rule of staleReadRules) rule.remove();
  for (const rule of watchStallRules) rule.remove();
  run.restartQuietPeriod();
  return { ...expectPromptReaction(context, hasReadStaleData), faultDetails };
}

/** Gives the controller the time of a normal start to open its watches, and then some time to act. */
async function waitForStartAndReaction(context: FaultContext): Promise<void> {
  const { isReady: hasOpenedWatches, cleanIdleMs: idleMsWithoutFault } = context;
  await waitWhile(context, ({ idleMs }) => !hasOpenedWatches() && idleMs < idleMsWithoutFault);
  await passIdleTime(context, watchLagMs);
}

/** Returns the objects that the steps have written, if their resource is among the matches. */
function selectScenarioObjects(run: Run, matches: readonly RequestMatch[]): ObjectRecord[] {
  const isMatch = ({ group, plural }: Resource): boolean =>
    matches.some((it) => matchesAny(it.group, group) && matchesAny(it.resource, plural));
  return run.environment.cluster.recorder.records.filter(({ writes }) =>
    writes.some(({ request }) => request.user === stepUser && isMatch(request.resource)),
  );
}

/** After a stale read, the controller has redone old work and undone it, and has lost nothing. */
function isHarmlessRepetition(difference: Difference, { before, state }: Circumstances): boolean {
  const { type, object } = difference;
  // A random value was generated again, but the field ends with its value from before the fault.
  if (type === 'changes') return hasSameValue(difference, before, state);
  if (type !== 'surplus') return false;
  // More objects were created. That does harm only if one with a fixed name, such as a
  // PersistentVolumeClaim, was deleted and created again: it then exists with another UID.
  if (isGeneratedKey(object)) return true;
  const currentUids = groupOf(state, object).uids;
  const earlierUids = groupOf(before, object).uids;
  const wasReplaced =
    currentUids.length > 0 && earlierUids.some((uid) => !currentUids.includes(uid));
  return !wasReplaced;
}

/**
 * A controller that trusts its cache rolls back to the older spec and then forward again, as those of
 * Deployments and StatefulSets do. That replaces Pods and shows in its records of revisions.
 */
function isTraceOfRollback(
  difference: Difference,
  { params, state }: Circumstances<StaleView>,
): boolean {
  if (params.hidesUpdate !== true) return false;
  const { type, object, field } = difference;
  const group = groupOf(state, object);
  if (type === 'surplus') return isPod(group);
  const isRevision = group.histories[0]?.kind === 'ControllerRevision' && field === 'revision';
  return type === 'field' && (isRevision || isOwnAnnotation(field));
}
