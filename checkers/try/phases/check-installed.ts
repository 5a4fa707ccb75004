// Applies the rules to an installed project, after the installation and again after the upgrade.
import { ApiError } from '../../../apiserver/apimachinery/api-error.ts';
import type { Pod } from '../../../apiserver/kinds/objects.ts';
import { pluralize } from '../../../runtime/text/pluralize.ts';
import type { StepInput } from '../installers/step.ts';
import { applyRules, checkObjects } from '../rules/apply-rules.ts';
import type { RunContext } from '../rules/moments.ts';
import type { RuleProblem } from '../rules/rule.ts';
import { podOf } from '../snapshot/pods.ts';
import type { ClusterState } from '../snapshot/readiness.ts';
import type { Entry, Snapshot } from '../snapshot/snapshot.ts';
import type { Trial } from '../trial/trial.ts';

interface CheckOptions {
  /** The inputs of the steps that have led to this state. */
  readonly inputs: readonly StepInput[];
  /** Objects that were deleted before this time are not checked again. */
  readonly sinceMs?: number;
  /** The workloads whose new Pods wait for their old ones. */
  readonly stuck?: readonly Entry[];
}

export async function checkInstalled(
  trial: Trial,
  state: ClusterState,
  { inputs, sinceMs, stuck = [] }: CheckOptions,
): Promise<RuleProblem[]> {
  const { snapshot } = state;
  const run = await objectRunContext(trial, snapshot, sinceMs);
  return [
    ...inputs.flatMap(({ manifests, kustomization, command, problems = [] }) => [
      ...(manifests ? applyRules('manifests', { ...manifests, snapshot }, run) : []),
      ...(kustomization ? applyRules('kustomization', { ...kustomization, snapshot }, run) : []),
      ...(command ? applyRules('command', { ...command, snapshot }, run) : []),
      ...problems,
    ]),
    ...applyRules('workloads', { ...state, stuck }, run),
    ...checkObjects(snapshot, run),
    ...applyRules('installed', snapshot, run),
  ];
}

export const describeObjectChecks = ({ snapshot }: ClusterState): string =>
  `the admission, references and readiness of ${pluralize(snapshot.installed.length, 'object')}`;

/** Returns the context for the moment `object`, for which each CronJob's Pod is created in a dry run. */
export async function objectRunContext(
  trial: Pick<Trial, 'client' | 'runContext'>,
  snapshot: Snapshot,
  sinceMs?: number,
): Promise<RunContext> {
  const cronJobPods = new Map<string, Pod | ApiError>();
  for (const cronJob of snapshot.list('CronJob')) {
    const pod = podOf(cronJob);
    if (pod === undefined || cronJob.isGone || !cronJob.isUserCreated) continue;
    cronJobPods.set(pod.metadata.uid, await admitPod(trial, pod));
  }
  return { ...trial.runContext(sinceMs), cronJobPods };
}

/** Creates the Pod of a template in a dry run, and resolves to the result or the rejection. */
export async function admitPod(
  { client }: Pick<Trial, 'client'>,
  pod: Pod,
): Promise<Pod | ApiError> {
  const { name, namespace, labels, annotations } = pod.metadata;
  const metadata = { generateName: `${name}-`, namespace, labels, annotations };
  try {
    // Safe because the response is the Pod, with the requests that default from its limits.
    return (await client.create({ ...pod, metadata }, { dryRun: true })) as Pod;
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    return error;
  }
}
