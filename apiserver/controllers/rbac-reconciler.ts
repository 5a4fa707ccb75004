// Restores missing rules and subjects of the default RBAC roles and bindings at each start, unless
// their autoupdate annotation is false. Added rules and subjects are kept.
import { missingRules } from '../auth/authorization/rbac/escalation-check.js';
import { readRules } from '../auth/authorization/rbac/policy-rule.js';
import { autoUpdate, defaultRbac } from '../bootstrap/default-rbac.js';
import { seedMissing } from '../bootstrap/seed.js';
import { equalJson } from '../apimachinery/json/json.js';
import { parseApiVersion, type Json, type KubeObject } from '../apimachinery/kube-object.js';
import { apiServer } from '../apimachinery/user-info.js';
import { cacheOf, pathOf } from '../rest/rest-deps.js';
import { inLaterTurns } from '../../runtime/scheduler/yield.js';
import type { ControllerContext } from './framework/types.js';
import { ownClient, refOf, unlessGone } from './framework/client.js';
import { WorkQueue } from './framework/work-queue.js';

/**
 * Runs in the background. Startup need not wait, because an unmodified cluster has all defaults.
 */
export function startStandingRoles(context: ControllerContext): void {
  const restoreAll = async (): Promise<void> => {
    for (const wanted of defaultRbac()) await restore(context, wanted);
  };
  new WorkQueue(restoreAll, context, 1).add('all', undefined);
}

async function restore({ rest }: ControllerContext, wanted: KubeObject): Promise<void> {
  const { group, version } = parseApiVersion(wanted.apiVersion);
  const resource = rest.catalog.findKind(group, version, wanted.kind);
  if (resource === undefined) return;
  const { name = '', namespace } = wanted.metadata;
  const path = pathOf(resource, namespace, name);
  const found = (await cacheOf(rest, resource).get(path, { type: 'any' }))?.read();
  if (found === undefined || found.metadata.annotations?.[autoUpdate] === 'false') return;
  const client = ownClient(rest, 'rbac-defaults');
  const ref = refOf(resource, namespace, name);
  if (wanted['roleRef'] !== undefined && !equalJson(found['roleRef'], wanted['roleRef'])) {
    // roleRef is immutable, so the binding is recreated.
    await unlessGone(client.delete(ref, { preconditions: { uid: found.metadata.uid ?? '' } }));
    await seedMissing(rest, [wanted]);
    return;
  }
  const whole = await restored(found, wanted);
  if (!equalJson(whole, found)) await client.update(whole);
}

async function restored(found: KubeObject, wanted: KubeObject): Promise<KubeObject> {
  const object = { ...found };
  const { aggregationRule } = wanted;
  if (aggregationRule !== undefined) object['aggregationRule'] ??= aggregationRule;
  else if (wanted['rules'] !== undefined) {
    const held = readRules(found);
    const lost: Json[] = [];
    for (const rule of listOf(wanted['rules'])) {
      const missing = missingRules(apiServer, held, readRules({ rules: [rule] }));
      if ((await inLaterTurns(missing)).length > 0) lost.push(rule);
    }
    if (lost.length > 0) object['rules'] = [...listOf(found['rules']), ...lost];
  }
  const known = listOf(found['subjects']);
  const lost = listOf(wanted['subjects']).filter(
    (subject) => !known.some((other) => equalJson(subject, other)),
  );
  if (lost.length > 0) object['subjects'] = [...known, ...lost];
  return object;
}

const listOf = (value: Json | undefined): readonly Json[] => (Array.isArray(value) ? value : []);
