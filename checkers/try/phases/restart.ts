// The phase `restart` restarts each workload as `kubectl rollout restart` does, to see whether a
// rollout can finish.
import { ApiError } from '../../../apiserver/apimachinery/api-error.js';
import {
  getBool,
  getInt,
  getOptionalInt,
  getString,
} from '../../../apiserver/apimachinery/field-accessors.js';
import { pluralize } from '../../report.js';
import { applyRules } from '../rules/apply-rules.js';
import { rolloutStuckRule } from '../rules/later-phases/rollout-stuck.js';
import type { Rollout } from '../rules/moments.js';
import { problemOf, type RuleProblem } from '../rules/rule.js';
import { rolloutKinds } from '../snapshot/pods.js';
import { findUnready, readinessOf } from '../snapshot/readiness.js';
import { labelOf, nameOf, type Entry } from '../snapshot/snapshot.js';
import type { Trial } from '../trial/trial.js';
import type { Readiness } from '../types.js';
import type { PhaseContext, PhaseResult } from './phase.js';

export async function restart({ trial, before, earlier }: PhaseContext): Promise<PhaseResult> {
  const run = trial.runContext(trial.clock.monotonic());
  const rolledOut: Entry[] = [];
  const rejections: RuleProblem[] = [];
  const notChecked: string[] = [];
  const base = trial.settings.assumesBaseWorks === true ? earlier.beforeUpgrade : undefined;
  const isAsInBase = ({ object: { metadata } }: Entry): boolean =>
    base?.get(metadata.uid)?.object.metadata.generation === metadata.generation;
  const workloads = before.snapshot.installed.filter(
    (it) => rolloutKinds.includes(it.type) && !isAsInBase(it),
  );
  for (const workload of workloads) {
    const obstacle = findRestartObstacle(workload, readinessOf(workload, before));
    if (obstacle !== undefined) {
      notChecked.push(`a rollout of ${labelOf(workload.object)}, because ${obstacle}`);
      continue;
    }
    try {
      await restartWorkload(trial, workload);
      rolledOut.push(workload);
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      const message = `the restart was rejected: ${error.message}`;
      rejections.push(problemOf(rolloutStuckRule, { object: nameOf(workload), message }));
    }
  }
  const after = await trial.waitForWorkloads('idle');
  const stuck = findUnready(rolledOut, after);
  const rollout: Rollout = { during: 'restart', before: before.snapshot, after, rolledOut, stuck };
  return {
    next: after,
    problems: [...rejections, ...applyRules('rollout', rollout, run)],
    checked: [`a rollout of ${pluralize(rolledOut.length, 'workload')}`],
    notChecked,
  };
}

/** Returns why a restart would replace no Pod of the workload, or would show nothing new. */
function findRestartObstacle(
  { object }: Entry,
  readiness: Readiness | undefined,
): string | undefined {
  if (readiness?.ready !== true) return 'it was not ready';
  if (getBool(object, 'spec', 'paused')) return 'it is paused';
  if (getString(object, 'spec', 'updateStrategy', 'type') === 'OnDelete')
    return 'its strategy is OnDelete';
  // A DaemonSet has no `spec.replicas`, so its status gives the number of Pods.
  const replicas =
    getOptionalInt(object, 'spec', 'replicas') ??
    getInt(object, 'status', 'desiredNumberScheduled');
  if (replicas === 0) return 'it has no Pods';
  const partition = getInt(object, 'spec', 'updateStrategy', 'rollingUpdate', 'partition');
  return partition >= replicas ? 'its partition holds back all Pods' : undefined;
}

async function restartWorkload({ clock, client }: Trial, workload: Entry): Promise<void> {
  const annotations = { 'kubectl.kubernetes.io/restartedAt': new Date(clock.now()).toISOString() };
  const patch = { spec: { template: { metadata: { annotations } } } };
  await client.patch(workload.object, patch, { fieldManager: 'kubectl-rollout' });
}
