// Sets the rules of each ClusterRole that has an aggregationRule to the deduplicated rules of the
// ClusterRoles that it selects, ordered by role name. Equivalent to kube-controller-manager's
// clusterrole-aggregation-controller.
import { yieldBeforeItem } from '../runtime/scheduler/yield.js';
import { equalJson, stringifyJson } from '../apiserver/apimachinery/json/json.js';
import type { JsonObject, KubeObject } from '../apiserver/apimachinery/kube-object.js';
import { labelSelectorFrom } from '../apiserver/apimachinery/selectors/label-selector.js';
import { getObjects } from '../apiserver/apimachinery/field-accessors.js';
import { controllerIdentity } from './framework/client.js';
import { startReconciler } from './framework/reconcile/start-reconciler.js';
import { apply } from './framework/reconcile/writes.js';
import type { ControllerContext } from './framework/types.js';

export const roleAggregationControllerName = 'clusterrole-aggregation-controller';

export const startRoleAggregation = (context: ControllerContext): Promise<void> =>
  startReconciler(context, {
    kind: 'ClusterRole',
    identity: controllerIdentity(roleAggregationControllerName),
    filter: (entry) => selectorsOf(entry.read()).length > 0,
    // Any aggregated role may select the role that changed.
    watches: { ClusterRole: () => 'all' },
    reconcile: async (role, { cluster }) => {
      const selectors = selectorsOf(role).map(labelSelectorFrom);
      const rulesByText = new Map<string, JsonObject>();
      for (const entry of await cluster('ClusterRole').list()) {
        await yieldBeforeItem();
        if (entry.name === role.metadata.name) continue;
        if (!selectors.some((selector) => selector.matches(entry.labels))) continue;
        await yieldBeforeItem(entry.sizeBytes);
        for (const rule of getObjects(entry.read(), 'rules'))
          rulesByText.set(stringifyJson(rule), rule);
      }
      const rules = [...rulesByText.values()];
      if (equalJson([...getObjects(role, 'rules')], rules)) return {};
      return { writes: [apply(role, { rules })] };
    },
  });

const selectorsOf = (role: KubeObject): readonly JsonObject[] =>
  getObjects(role, 'aggregationRule', 'clusterRoleSelectors');
