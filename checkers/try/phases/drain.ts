// The phase `drain` evicts one Pod of each workload in a dry run, as a Node drain would.
import { ApiError } from '../../../apiserver/apimachinery/api-error.ts';
import { isPodReady, type Pod } from '../../../apiserver/kinds/objects.ts';
import { pluralize } from '../../../runtime/text/pluralize.ts';
import { applyRules } from '../rules/apply-rules.ts';
import type { RuleProblem } from '../rules/rule.ts';
import { livePods } from '../snapshot/pods.ts';
import type { Entry, Snapshot } from '../snapshot/snapshot.ts';
import type { PhaseContext, PhaseResult } from './phase.ts';

export async function drain({ trial, before }: PhaseContext): Promise<PhaseResult> {
  const { snapshot } = before;
  const podByWorkload = choosePodsToEvict(snapshot);
  const problems: RuleProblem[] = [];
  for (const [workload, pod] of podByWorkload) {
    const { name, namespace } = pod.metadata;
    try {
      const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name, namespace } };
      await trial.client.subresource(pod, 'eviction').create(eviction, { dryRun: true });
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      const refusal = { snapshot, workload, pod, error };
      problems.push(...applyRules('refusedEviction', refusal, trial.runContext()));
    }
  }
  const description = `the eviction of ${pluralize(podByWorkload.size, 'Pod')}, one for each workload that has a ready one, apart from DaemonSets`;
  return { next: before, problems, checked: [description] };
}

/** Chooses one ready Pod of each workload. A drain leaves the Pods of DaemonSets alone. */
function choosePodsToEvict(snapshot: Snapshot): Map<Entry, Pod> {
  const podByWorkload = new Map<Entry, Pod>();
  for (const pod of livePods(snapshot).filter(isPodReady)) {
    const workload = snapshot.ownerOf(pod);
    if (workload === undefined || workload.type === 'DaemonSet') continue;
    if (!podByWorkload.has(workload)) podByWorkload.set(workload, pod);
  }
  return podByWorkload;
}
