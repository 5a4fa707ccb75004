// The phase `restart` restarts each workload as `kubectl rollout restart` does, to see whether a
// rollout can finish.
import { ApiError } from '../../../apiserver/apimachinery/api-error.ts';
import {
  getBool,
  getInt,
  getObject,
  getOptionalInt,
  getString,
} from '../../../apiserver/apimachinery/field-accessors.ts';
import { equalJson } from '../../../apiserver/apimachinery/json/json.ts';
import { pluralize } from '../../../runtime/text/pluralize.ts';
import { applyRules } from '../rules/apply-rules.ts';
import { rolloutStuckRule } from '../rules/later-phases/rollout-stuck.ts';
import type { Rollout } from '../rules/moments.ts';
import { problemOf, type RuleProblem } from '../rules/rule.ts';
import { podOf, rolloutKinds } from '../snapshot/pods.ts';
import { findUnready, readinessOf } from '../snapshot/readiness.ts';
import type { Snapshot } from '../snapshot/snapshot.ts';
import { labelOf, nameOf, type Entry } from '../snapshot/snapshot.ts';
import type { Trial } from '../trial/trial.ts';
import type { Readiness } from '../types.ts';
import { admitPod } from './check-installed.ts';
import type { PhaseContext, PhaseResult } from './phase.ts';
import { finishRollouts } from './wait-for-project.ts';

export async function restart({ trial, before, earlier }: PhaseContext): Promise<PhaseResult> {
  const run = trial.runContext(trial.clock.monotonic());
  const rolledOut: Entry[] = [];
  const rejections: RuleProblem[] = [];
  const notChecked: string[] = [];
  const base = trial.settings.assumesBaseWorks === true ? earlier.beforeUpgrade : undefined;
  for (const workload of before.snapshot.installed.filter(({ type }) =>
    rolloutKinds.includes(type),
  )) {
    if (base !== undefined && !(await isConcerned(workload, base, before.snapshot, trial)))
      continue;
    const readiness = readinessOf(workload, before);
    const skipReason = findSkipReason(workload, readiness);
    if (skipReason !== undefined) {
      // The report of --base has no list of workloads, which would give the reason.
      const reason =
        base !== undefined && readiness?.ready === false ? readiness.reasons[0] : undefined;
      const detail = reason === undefined ? '' : `: ${reason}`;
      notChecked.push(`a rollout of ${labelOf(workload.object)}, because ${skipReason}${detail}`);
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
  const state = await trial.waitForWorkloads('idle');
  const { after, givenSpareNode } = await finishRollouts(trial, rolledOut, before.snapshot, state);
  const stuck = findUnready(rolledOut, after);
  const rollout: Rollout = {
    during: 'restart',
    before: before.snapshot,
    after,
    rolledOut,
    stuck,
    givenSpareNode,
  };
  return {
    next: after,
    problems: [...rejections, ...applyRules('rollout', rollout, run)],
    checked: [`a rollout of ${pluralize(rolledOut.length, 'workload')}`],
    notChecked,
  };
}

/** The kinds that decide whether a Pod is admitted. A Namespace does with its Pod Security labels. */
const admissionKind = /^(LimitRange|Namespace|ResourceQuota|\w+AdmissionPolicy(Binding)?)$/;

/** The fields of a workload's spec that decide whether a rollout can finish without an outage. */
const rolloutFields = ['template', 'replicas', 'strategy', 'updateStrategy', 'paused'];

/** Whether the change has touched the rollout, or a rule of admission that now rejects its Pod. */
async function isConcerned(
  workload: Entry,
  base: Snapshot,
  current: Snapshot,
  trial: Trial,
): Promise<boolean> {
  const { uid, namespace } = workload.object.metadata;
  const oldSpec = getObject(base.get(uid)?.object, 'spec');
  const spec = getObject(workload.object, 'spec');
  if (rolloutFields.some((field) => !equalJson(oldSpec?.[field], spec?.[field]))) return true;
  const rulesIn = ({ entries }: Snapshot) =>
    entries
      .filter(({ isGone, type }) => !isGone && admissionKind.test(type))
      .filter(
        ({ type, object: { metadata } }) =>
          namespace === (type === 'Namespace' ? metadata.name : (metadata.namespace ?? namespace)),
      )
      .map(({ object }) => ({ spec: getObject(object, 'spec'), labels: object.metadata.labels }));
  const pod = podOf(workload);
  if (pod === undefined || equalJson(rulesIn(base), rulesIn(current))) return false;
  return (await admitPod(trial, pod)) instanceof ApiError;
}

/** Returns why a restart would replace no Pod of the workload, or would show nothing new. */
function findSkipReason({ object }: Entry, readiness: Readiness | undefined): string | undefined {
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
