// Sets the rules of each ClusterRole that has an aggregationRule to the deduplicated rules of the
// ClusterRoles that it selects, ordered by role name. Equivalent to kube-controller-manager's
// clusterrole-aggregation-controller.
import { rbacGroup } from '../auth/authorization/rbac/rbac-authorizer.js';
import { equalJson, stringifyJson } from '../apimachinery/json/json.js';
import { isJsonObject, type Json, type KubeObject } from '../apimachinery/kube-object.js';
import { labelSelectorFrom } from '../apimachinery/selectors/label-selector.js';
import { cacheOf } from '../rest/rest-deps.js';
import { startInformer } from '../storage/informer.js';
import type { ControllerContext } from './framework/types.js';
import { controllerClient, objectRef, ignoreNotFoundOrConflict } from './framework/client.js';
import { WorkQueue } from './framework/work-queue.js';
import { yieldBeforeItem } from '../../runtime/scheduler/yield.js';

export const roleAggregationControllerName = 'clusterrole-aggregation-controller';

export async function startRoleAggregation(context: ControllerContext): Promise<void> {
  const { deps } = context;
  const roles = deps.resources.find(rbacGroup, 'v1', 'clusterroles');
  if (roles === undefined) return;
  const client = controllerClient(deps, roleAggregationControllerName);
  const aggregate = async (name: string): Promise<void> => {
    const cache = cacheOf(deps, roles);
    const role = (await cache.get(name, { type: 'fresh' }))?.read();
    if (role === undefined) return;
    const selectors = selectorsOf(role).map(labelSelectorFrom);
    const rules = new Map<string, Json>();
    for (const entry of cache.all()) {
      await yieldBeforeItem();
      if (entry.name === name || !selectors.some((one) => one.matches(entry.labels))) continue;
      await yieldBeforeItem(entry.sizeBytes);
      for (const rule of asArray(entry.read()['rules'])) rules.set(stringifyJson(rule), rule);
    }
    const desired = [...rules.values()];
    const setRules = (current: KubeObject): boolean => {
      if (selectorsOf(current).length === 0 || equalJson([...asArray(current['rules'])], desired))
        return false;
      current['rules'] = desired;
      return true;
    };
    await ignoreNotFoundOrConflict(client.change(objectRef(roles, undefined, name), setRules));
  };
  const queue = new WorkQueue(aggregate, context, 1);
  const aggregated = new Set<string>();
  await startInformer({
    ...context,
    cache: () => cacheOf(deps, roles),
    onChange: ({ path, after }) => {
      if (after !== undefined && selectorsOf(after.read()).length > 0) aggregated.add(path);
      else aggregated.delete(path);
      // Any aggregated role may select the role that changed.
      for (const name of aggregated) queue.add(name, name);
    },
  }).synced;
}

function selectorsOf(role: KubeObject): readonly Json[] {
  const rule = role['aggregationRule'];
  return isJsonObject(rule) ? asArray(rule['clusterRoleSelectors']) : [];
}

const asArray = (value: Json | undefined): readonly Json[] => (Array.isArray(value) ? value : []);
