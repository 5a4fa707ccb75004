// The rule `drain-blocked` of `frontdesk try`: the server refuses to evict a Pod, so that a Node
// drain would hang. The usual cause is a PodDisruptionBudget with `minAvailable: 1` for a single
// replica. The `snapshot` is a snapshot of the cluster, with an `Entry` for each object.
// https://kubernetes.io/docs/concepts/scheduling-eviction/api-eviction/
import { ApiError } from '../../../../apiserver/apimachinery/api-error.js';
import { getInt, getObject } from '../../../../apiserver/apimachinery/field-accessors.js';
import type { LocalClient } from '../../../../apiserver/apimachinery/local-client-types.js';
import { labelSelectorFrom } from '../../../../apiserver/apimachinery/selectors/label-selector.js';
import { isPodReady, type Pod } from '../../../../apiserver/kinds/objects.js';
import { pluralize } from '../../../report.js';
import { livePods } from '../../snapshot/pods.js';
import { labelOf, nameOf, type Entry, type Snapshot } from '../../snapshot/snapshot.js';
import type { RuleProblem } from '../rule.js';

/** Chooses one ready Pod of each workload. A drain leaves the Pods of DaemonSets alone. */
export function choosePodsToEvict(snapshot: Snapshot): Map<Entry, Pod> {
  const podByWorkload = new Map<Entry, Pod>();
  for (const pod of livePods(snapshot).filter(isPodReady)) {
    const workload = snapshot.ownerOf(pod);
    if (workload === undefined || workload.type === 'DaemonSet') continue;
    if (!podByWorkload.has(workload)) podByWorkload.set(workload, pod);
  }
  return podByWorkload;
}

/** Evicts the chosen Pods in a dry run, and returns a problem for each refusal. */
export async function checkEvictions(
  podByWorkload: ReadonlyMap<Entry, Pod>,
  snapshot: Snapshot,
  client: LocalClient,
): Promise<RuleProblem[]> {
  const problems: RuleProblem[] = [];
  for (const [workload, pod] of podByWorkload) {
    const { name, namespace } = pod.metadata;
    try {
      const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name, namespace } };
      await client.subresource(pod, 'eviction').create(eviction, { dryRun: true });
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      problems.push(explainRefusal(workload, budgetsOf(pod, snapshot), error));
    }
  }
  return problems;
}

const budgetsOf = ({ metadata }: Pod, snapshot: Snapshot): Entry[] =>
  snapshot.list('PodDisruptionBudget', metadata.namespace).filter(({ isGone, object }) => {
    const selector = labelSelectorFrom(getObject(object, 'spec', 'selector'));
    return !isGone && selector.matches(metadata.labels);
  });

/** A problem's `advice` is appended to its `message`. */
function explainRefusal(workload: Entry, budgets: readonly Entry[], error: ApiError): RuleProblem {
  const rule = 'drain-blocked';
  if (budgets.length > 1) {
    const names = budgets.map(({ object }) => object.metadata.name).join(', ');
    return {
      rule,
      object: nameOf(workload),
      message: `its Pods cannot be evicted, because several budgets select them: ${names}`,
      advice: '; let only one select each Pod',
    };
  }
  const [budget] = budgets;
  // A budget refuses with 429. Any other code comes from elsewhere, such as an admission policy.
  if (budget === undefined || error.code !== 429) {
    const message = `its Pods cannot be evicted: ${error.message}`;
    return { rule, object: nameOf(workload), message };
  }
  const needed = pluralize(getInt(budget.object, 'status', 'desiredHealthy'), 'healthy Pod');
  const current = getInt(budget.object, 'status', 'currentHealthy');
  return {
    rule,
    object: nameOf(budget),
    message: `it needs ${needed} and has ${current}, so no Pod of ${labelOf(workload.object)} can be evicted, and a Node drain hangs`,
    advice: '; add a replica, or use maxUnavailable: 1',
  };
}
