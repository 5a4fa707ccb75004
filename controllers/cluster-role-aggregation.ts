// Sets the rules of each ClusterRole that has an aggregationRule to the deduplicated rules of the
// ClusterRoles that it selects, ordered by selector and then by role name. Equivalent to
// kube-controller-manager's clusterrole-aggregation-controller.
import { yieldBeforeItem } from '../runtime/scheduler/yield.ts';
import { equalJson, stringifyJson } from '../apiserver/apimachinery/json/json.ts';
import type { JsonObject, KubeObject } from '../apiserver/apimachinery/kube-object.ts';
import { labelSelectorFrom } from '../apiserver/apimachinery/selectors/label-selector.ts';
import { getObjects, getString, isSet } from '../apiserver/apimachinery/field-accessors.ts';
import type { StoredEntry } from '../apiserver/storage/cache/entry.ts';
import { controllerIdentity } from './framework/client.ts';
import type { ListerReconciler } from './framework/reconcile/reconciler.ts';
import { apply } from './framework/reconcile/writes.ts';

export const roleAggregationControllerName = 'clusterrole-aggregation-controller';

export const roleAggregation: ListerReconciler = {
  kind: 'ClusterRole',
  identity: controllerIdentity(roleAggregationControllerName),
  filter: (entry) => selectorsOf(entry.read()).length > 0,
  // Any aggregated role may select the role that changed.
  watches: { ClusterRole: () => 'all' },
  reconcile: async (role, { cluster }) => {
    const rules = await collectRules(role, await cluster('ClusterRole').list());
    if (equalJson([...getObjects(role, 'rules')], rules)) return {};
    // Upstream then applies no rules at all, which leaves those of another manager.
    if (rules.length === 0 && hasOwnRules(role)) return {};
    return { writes: [apply(role, { rules })] };
  },
};

async function collectRules(role: KubeObject, all: readonly StoredEntry[]): Promise<JsonObject[]> {
  const rulesByText = new Map<string, JsonObject>();
  const remaining = new Set(all.filter(({ name }) => name !== role.metadata.name));
  for (const selector of selectorsOf(role).map(labelSelectorFrom))
    for (const entry of remaining) {
      await yieldBeforeItem();
      if (!selector.matches(entry.labels)) continue;
      remaining.delete(entry);
      await yieldBeforeItem(entry.sizeBytes);
      for (const rule of getObjects(entry.read(), 'rules'))
        rulesByText.set(stringifyJson(rule), rule);
    }
  return [...rulesByText.values()];
}

/** The aggregated rules of a default role have no manager, until an apply adds `before-first-apply`. */
const hasOwnRules = (role: KubeObject): boolean =>
  getObjects(role, 'metadata', 'managedFields').some(
    (entry) =>
      isSet(entry, 'fieldsV1', 'f:rules') &&
      ![roleAggregationControllerName, 'before-first-apply'].includes(getString(entry, 'manager')),
  );

const selectorsOf = (role: KubeObject): readonly JsonObject[] =>
  getObjects(role, 'aggregationRule', 'clusterRoleSelectors');
