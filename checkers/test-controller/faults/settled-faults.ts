// The faults that strike once the controller has finished a step of the test scenario: a restart, a
// restart onto stale data, a change by another client, and an upgrade. Each records the state
// before it acts, so that the controller's reaction can be told from its earlier work.
//
// Each returns as soon as the controller is free to recover. `expectPromptReaction` and
// `expectDelayedReaction` tell the caller how long to wait before it compares the state.
// A controller counts as finished once nothing has changed for the quiet period.
import assert from 'node:assert/strict';
import { ApiError } from '../../../apiserver/apimachinery/api-error.js';
import type { RequestMatch } from '../../../apiserver/apimachinery/test-control-types.js';
import type { Resource } from '../../../apiserver/kinds/resource.js';
import { matchesAny } from '../../../cluster/test-controls/match.js';
import type { ObjectRecord } from '../../recorder.js';
import { performCleanStep } from '../clean-runs/clean-step.js';
import { describeStaleView } from '../compare/describe-change.js';
import { InconclusiveError } from '../model/errors.js';
import { describeStep, stepUser } from '../model/scenario.js';
import { groupOf } from '../model/state.js';
import type { Run } from '../run/run.js';
import {
  expectDelayedReaction,
  expectPromptReaction,
  inject,
  NotApplicableError,
  passIdleTime,
  waitWhile,
  type ActiveFault,
  type FaultContext,
} from './fault-context.js';
import { watchLagMs } from './plan.js';

const maxOldVersionLogLines = 5;

export async function restart(context: FaultContext): Promise<ActiveFault> {
  await context.finishStep();
  await context.recordState();
  await context.run.restart();
  return expectPromptReaction(context);
}

/**
 * Restarts the controller onto old lists, as an API server with a lagging cache would serve them, and
 * stalls its watches so that it has time to act on the old data.
 *
 * Only an ordinary list can be stale. A streaming list (a watch with `sendInitialEvents`) is always
 * consistent. The two faults that use this function differ in how they treat it:
 * - `stale-list` serves streaming lists as usual, so a client that uses them gets no old data.
 * - `stale-view` refuses them, so that the client falls back to ordinary lists.
 */
export async function restartOntoStaleData(context: FaultContext): Promise<ActiveFault> {
  const { run, planned } = context;
  assert(planned.staleView);
  // `matches` select the requests that get old data. They will show the cluster as it was just
  // before or just after the action of `shownStep`.
  const { matches, step: shownStep, edge: beforeOrAfter } = planned.staleView;
  await context.finishStep();
  await context.recordState();
  await run.controller.kill();
  if (planned.type === 'stale-view') run.environment.controls.refuseStreamingLists();

  const moment = run.actions.get(shownStep)?.[beforeOrAfter];
  assert(moment);
  const details = describeStaleView(selectScenarioObjects(run, matches), moment.timeMs);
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
  return { ...expectPromptReaction(context, hasReadStaleData), details };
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

/** Another client edits or deletes an object that the controller has created. */
export async function drift(context: FaultContext): Promise<ActiveFault> {
  const { run, planned } = context;
  // A key such as `Pod default/web-*` can stand for several objects, including deleted ones.
  assert(planned.drift);
  const { key, patch } = planned.drift;
  await context.finishStep();
  const state = await context.recordState();
  const child = groupOf(state, key).histories.find(({ exists }) => exists);
  if (child === undefined) throw new InconclusiveError(`${key} does not exist`);
  const client = run.environment.cluster.adminClient('frontdesk-drift');
  try {
    if (patch) await client.patch(child.latest, patch);
    else await client.delete(child.latest, { propagationPolicy: 'Background' });
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    throw new NotApplicableError(`the change was rejected: ${error.message}`);
  }
  run.restartQuietPeriod();
  return expectPromptReaction(context);
}

/** The old version performs all steps so far, and then the new one takes over. */
export async function upgrade(context: FaultContext): Promise<ActiveFault> {
  const { run, steps } = context;
  run.usesPreviousVersion = true;
  for (const step of steps) {
    try {
      await performCleanStep(run, step);
    } catch (error) {
      if (!(error instanceof InconclusiveError)) throw error;
      const message = `with the old version, in ${describeStep(step)}: ${error.message}`;
      const log = run.controller.log.slice(-maxOldVersionLogLines);
      throw new InconclusiveError(message, [...error.details, ...log]);
    }
  }
  await context.recordState();
  await run.controller.kill();
  run.usesPreviousVersion = false;
  run.lastIdBeforeUpgrade = run.tracker.lastId;
  await run.controller.start();
  return expectDelayedReaction(context);
}
