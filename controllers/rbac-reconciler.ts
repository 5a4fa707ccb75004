// Restores missing rules and subjects of the default RBAC roles and bindings at each start, unless
// their autoupdate annotation is false. Added rules and subjects are kept.
import { keyFor } from '../apiserver/apimachinery/object-key.ts';
import { missingRules } from '../apiserver/auth/authorization/rbac/escalation-check.ts';
import { readRules } from '../apiserver/auth/authorization/rbac/policy-rule.ts';
import { rbacAutoUpdateAnnotation, defaultRbac } from '../apiserver/bootstrap/default-rbac.ts';
import { equalJson } from '../apiserver/apimachinery/json/json.ts';
import {
  parseApiVersion,
  type Json,
  type KubeObject,
} from '../apiserver/apimachinery/kube-object.ts';
import { apiServer } from '../apiserver/apimachinery/user-info.ts';
import { runIncrementally } from '../runtime/scheduler/yield.ts';
import type { ControllerContext } from './framework/types.ts';
import { loopbackClient, objectRef, ignoreNotFoundOrConflict } from './framework/client.ts';
import { WorkQueue } from '../runtime/concurrency/work-queue.ts';
import {
  kubeletGroup,
  kubeletRoleBinding,
  kubeletSubject,
} from '../apiserver/bootstrap/simulated-kubelet-binding.ts';
import { anyVersion } from './framework/controller-api.ts';
import { resourceFor } from './framework/listed-kinds.ts';

/**
 * Runs in the background. Startup need not wait, because an unmodified cluster has all defaults.
 */
export function startRbacReconciler(context: ControllerContext): void {
  const reconcileAll = async (): Promise<void> => {
    for (const desired of defaultRbac(context.api.release)) await reconcile(context, desired);
  };
  new WorkQueue(() => reconcileKubeletBinding(context), context, 1).add(kubeletGroup, undefined);
  new WorkQueue(reconcileAll, context, 1).add('all', undefined);
}

/**
 * Revokes the simulated kubelets' role if this server has no simulated nodes, and restores it if
 * another member has done so.
 */
async function reconcileKubeletBinding({ api }: ControllerContext): Promise<void> {
  if (api.hasSimulatedNodes) return api.storage.seedMissing([kubeletRoleBinding]);
  const resource = resourceFor(api, 'ClusterRoleBinding');
  const found = (await api.lister(resource).get(kubeletGroup))?.read();
  if (found === undefined) return;
  const client = loopbackClient(api, 'rbac-defaults');
  const subjects = asArray(found['subjects']).filter((each) => !equalJson(each, kubeletSubject));
  if (subjects.length > 0) await client.update({ ...found, subjects });
  else await client.delete(objectRef(resource, undefined, kubeletGroup));
}

async function reconcile({ api }: ControllerContext, desired: KubeObject): Promise<void> {
  const { group, version } = parseApiVersion(desired.apiVersion);
  const resource = api.resources.findKind(group, version, desired.kind);
  if (resource === undefined) return;
  const { name = '', namespace } = desired.metadata;

  const found = (await api.lister(resource).get(keyFor(namespace, name), anyVersion))?.read();
  if (found === undefined || found.metadata.annotations?.[rbacAutoUpdateAnnotation] === 'false')
    return;
  const client = loopbackClient(api, 'rbac-defaults');
  const ref = objectRef(resource, namespace, name);
  if (desired['roleRef'] !== undefined && !equalJson(found['roleRef'], desired['roleRef'])) {
    // roleRef is immutable, so the binding is recreated.
    await ignoreNotFoundOrConflict(
      client.delete(ref, { preconditions: { uid: found.metadata.uid ?? '' } }),
    );
    await api.storage.seedMissing([desired]);
    return;
  }
  const updated = await mergeDefaults(found, desired);
  if (!equalJson(updated, found)) await client.update(updated);
}

async function mergeDefaults(found: KubeObject, desired: KubeObject): Promise<KubeObject> {
  const object = { ...found };
  const { aggregationRule } = desired;
  if (aggregationRule !== undefined) object['aggregationRule'] ??= aggregationRule;
  else if (desired['rules'] !== undefined && !equalJson(found['rules'], desired['rules'])) {
    const currentRules = readRules(found);
    const absent: Json[] = [];
    for (const rule of asArray(desired['rules'])) {
      const missing = missingRules(apiServer, currentRules, readRules({ rules: [rule] }));
      if ((await runIncrementally(missing)).length > 0) absent.push(rule);
    }
    if (absent.length > 0) object['rules'] = [...asArray(found['rules']), ...absent];
  }
  const currentSubjects = asArray(found['subjects']);
  const absent = asArray(desired['subjects']).filter(
    (subject) => !currentSubjects.some((other) => equalJson(subject, other)),
  );
  if (absent.length > 0) object['subjects'] = [...currentSubjects, ...absent];
  return object;
}

const asArray = (value: Json | undefined): readonly Json[] => (Array.isArray(value) ? value : []);
