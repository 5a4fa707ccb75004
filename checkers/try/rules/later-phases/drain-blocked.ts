// The server refuses to evict a Pod, so that a Node drain would hang. The usual cause is a
// PodDisruptionBudget with `minAvailable: 1` for a single replica.
// https://kubernetes.io/docs/concepts/scheduling-eviction/api-eviction/
import { getInt, getObject } from '../../../../apiserver/apimachinery/field-accessors.ts';
import { labelSelectorFrom } from '../../../../apiserver/apimachinery/selectors/label-selector.ts';
import type { Pod } from '../../../../apiserver/kinds/objects.ts';
import { pluralize } from '../../../../runtime/text/pluralize.ts';
import { labelOf, nameOf, type Entry, type Snapshot } from '../../snapshot/snapshot.ts';
import type { RefusedEviction } from '../moments.ts';
import type { Problem, Rule } from '../rule.ts';

export const drainBlockedRule: Rule = {
  name: 'drain-blocked',
  severity: 'warning',
  summary: 'A Pod cannot be evicted, so a Node drain hangs.',
  example: 'One replica has a budget with `minAvailable: 1`, or two budgets select a Pod.',
  fix: 'Add a replica, or use `maxUnavailable: 1`.',
  checks: { refusedEviction: (refusal) => [explainRefusal(refusal)] },
};

const budgetsOf = ({ metadata }: Pod, snapshot: Snapshot): Entry[] =>
  snapshot.list('PodDisruptionBudget', metadata.namespace).filter(({ isGone, object }) => {
    const selector = labelSelectorFrom(getObject(object, 'spec', 'selector'));
    return !isGone && selector.matches(metadata.labels);
  });

function explainRefusal({ snapshot, workload, pod, error }: RefusedEviction): Problem {
  const budgets = budgetsOf(pod, snapshot);
  if (budgets.length > 1) {
    const names = budgets.map(({ object }) => object.metadata.name).join(', ');
    return {
      object: nameOf(workload),
      message: `its Pods cannot be evicted, because several budgets select them: ${names}`,
      advice: '; let only one select each Pod',
    };
  }
  const [budget] = budgets;
  // A budget refuses with 429. Any other code comes from elsewhere, such as an admission policy.
  if (budget === undefined || error.code !== 429) {
    const message = `its Pods cannot be evicted: ${error.message}`;
    return { object: nameOf(workload), message };
  }
  const needed = pluralize(getInt(budget.object, 'status', 'desiredHealthy'), 'healthy Pod');
  const current = getInt(budget.object, 'status', 'currentHealthy');
  return {
    object: nameOf(budget),
    message: `it needs ${needed} and has ${current}, so no Pod of ${labelOf(workload.object)} can be evicted, and a Node drain hangs`,
    advice: '; add a replica, or use maxUnavailable: 1',
  };
}
