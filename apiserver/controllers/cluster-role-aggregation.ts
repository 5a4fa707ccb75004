// Sets the rules of each ClusterRole that has an aggregationRule to the deduplicated rules of the
// ClusterRoles that it selects, ordered by role name. Equivalent to kube-controller-manager's
// clusterrole-aggregation-controller.
import { rbacGroup } from '../auth/authorization/rbac/rbac-authorizer.js';
import { equalJson, stringifyJson } from '../apimachinery/json/json.js';
import { isJsonObject, type Json, type KubeObject } from '../apimachinery/kube-object.js';
import { labelSelectorFrom } from '../apimachinery/selectors/label-selector.js';
import { cacheOf } from '../rest/rest-deps.js';
import { inform } from '../storage/informer.js';
import type { ControllerContext } from './framework/types.js';
import { controllerClient, refOf, unlessGone } from './framework/client.js';
import { WorkQueue } from './framework/work-queue.js';

export const aggregationName = 'clusterrole-aggregation-controller';

export async function startRoleAggregation(context: ControllerContext): Promise<void> {
  const { rest } = context;
  const roles = rest.catalog.find(rbacGroup, 'v1', 'clusterroles');
  if (roles === undefined) return;
  const client = controllerClient(rest, aggregationName);
  const aggregate = async (name: string): Promise<void> => {
    const cache = cacheOf(rest, roles);
    const role = (await cache.get(name, { type: 'fresh' }))?.read();
    if (role === undefined) return;
    const selectors = selectorsOf(role).map(labelSelectorFrom);
    const rules = new Map<string, Json>();
    for (const entry of cache.all()) {
      await cache.slices.step();
      if (entry.name === name || !selectors.some((one) => one.matches(entry.labels))) continue;
      await cache.slices.step(entry.sizeBytes);
      for (const rule of listOf(entry.read()['rules'])) rules.set(stringifyJson(rule), rule);
    }
    const wanted = [...rules.values()];
    const adopt = (now: KubeObject): boolean => {
      if (selectorsOf(now).length === 0 || equalJson([...listOf(now['rules'])], wanted))
        return false;
      now['rules'] = wanted;
      return true;
    };
    await unlessGone(client.change(refOf(roles, undefined, name), adopt));
  };
  const queue = new WorkQueue(aggregate, context, 1);
  const aggregated = new Set<string>();
  await inform({
    ...context,
    cache: () => cacheOf(rest, roles),
    tell: ({ path, after }) => {
      if (after !== undefined && selectorsOf(after.read()).length > 0) aggregated.add(path);
      else aggregated.delete(path);
      // Any aggregated role may select the role that changed.
      for (const name of aggregated) queue.add(name, name);
    },
  }).synced;
}

function selectorsOf(role: KubeObject): readonly Json[] {
  const rule = role['aggregationRule'];
  return isJsonObject(rule) ? listOf(rule['clusterRoleSelectors']) : [];
}

const listOf = (value: Json | undefined): readonly Json[] => (Array.isArray(value) ? value : []);
