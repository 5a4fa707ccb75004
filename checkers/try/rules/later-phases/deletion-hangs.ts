// After the uninstallation, a finalizer keeps a deleted object. For example, a chart removes an
// operator together with a custom resource that only this operator can finalize.
// https://kubernetes.io/docs/concepts/overview/working-with-objects/finalizers/
import { getString } from '../../../../apiserver/apimachinery/field-accessors.ts';
import type { PolicyRule } from '../../../../apiserver/auth/authorization/authorizer.ts';
import { ruleAllows } from '../../../../apiserver/auth/authorization/rbac/policy-rule.ts';
import { isTerminating, type Pod } from '../../../../apiserver/kinds/objects.ts';
import { claimNamesOf } from '../../../../simulation/kubelet/attachment.ts';
import { hookEventsOf } from '../../snapshot/helm.ts';
import { livePods, podOf } from '../../snapshot/pods.ts';
import { isLive, labelOf, nameOf, type Entry, type Snapshot } from '../../snapshot/snapshot.ts';
import type { Problem, Rule } from '../rule.ts';
import { rulesOf } from '../shared/permissions.ts';

interface Facts {
  /** Whether the uninstallation has removed nothing that looks like the finalizer's controller. */
  readonly keepsController?: boolean;
  /** Whether only the operator, which does not run here, would add the finalizer. */
  readonly hasNoFinalizerYet?: boolean;
}

export const deletionHangsRule: Rule<Facts> = {
  name: 'deletion-hangs',
  severity: 'warning',
  summary: 'An object cannot be deleted when the project is uninstalled.',
  example:
    "A hook's Pod still uses a claim, or a custom resource has a finalizer and its operator is uninstalled.",
  fix: 'Delete that object first.',
  checks: {
    *uninstall(snapshot, { projectStartMs, sinceMs }) {
      yield* checkDeletions(snapshot, projectStartMs);
      yield* checkOperatorsResources(snapshot, projectStartMs, sinceMs);
    },
  },
  assumptions: [
    {
      name: 'controller-removes-finalizer',
      summary: 'The controller of a finalizer is not part of the project, and keeps running.',
      explain: ({ keepsController }) => keepsController && 'your cluster runs that controller',
    },
    {
      name: 'operator-adds-no-finalizer',
      summary: 'The operator that is uninstalled with its custom resource adds no finalizer to it.',
      explain: ({ hasNoFinalizerYet }) => hasNoFinalizerYet && 'the operator adds none',
    },
  ],
};

/** The garbage collector removes these finalizers from any object. */
const garbageCollectorFinalizers = ['foregroundDeletion', 'orphan'];
/**
 * Matches finalizers such as `kubernetes.io/pvc-protection`. Kubernetes removes them from a
 * built-in object once nothing uses that object.
 */
const kubernetesFinalizer = /(^|\.)(kubernetes|k8s)\.io(\/|$)/;

/** Reports the objects that are still terminating after the uninstallation. */
function* checkDeletions(snapshot: Snapshot, projectStartMs: number): Iterable<Problem<Facts>> {
  for (const entry of snapshot.installed) {
    if (entry.isGone || !isTerminating(entry.object)) continue;
    if (entry.type === 'PersistentVolumeClaim') yield* checkClaimInUse(entry, snapshot);
    if (entry.type === 'PersistentVolume') yield* checkVolumeInUse(entry, snapshot);
    yield* checkFinalizers(entry, snapshot, projectStartMs);
  }
}

/** A claim is protected while a Pod uses it. A Pod that is only still stopping does not count. */
function* checkClaimInUse(claim: Entry, snapshot: Snapshot): Iterable<Problem<Facts>> {
  const { name, namespace } = claim.object.metadata;
  const pod = livePods(snapshot, namespace).find((it) => claimNamesOf(it).includes(name));
  if (pod === undefined) return;
  const workload = snapshot.ownerOf(pod)?.object ?? pod;
  yield {
    object: nameOf(claim),
    message: `its deletion hangs, because ${labelOf(workload)} remains and still uses it`,
    advice: '; delete that too, as with a helm.sh/hook-delete-policy',
  };
}

/** A volume is protected while it is bound, and the claims of a StatefulSet outlive it. */
function* checkVolumeInUse(volume: Entry, snapshot: Snapshot): Iterable<Problem<Facts>> {
  const claim = snapshot.get(getString(volume.object, 'spec', 'claimRef', 'uid'));
  if (!isLive(claim)) return;
  yield {
    object: nameOf(volume),
    message: `its deletion hangs, because ${labelOf(claim.object)} remains and is still bound to it`,
    advice: '; keep the volume too, as with helm.sh/resource-policy: keep',
  };
}

/** Returns the finalizers that Kubernetes does not remove by itself, and that need an operator. */
export function findWaitingFinalizers(
  entry: Entry,
  snapshot: Snapshot,
  projectStartMs: number,
): { readonly finalizers: readonly string[]; readonly keepsController: boolean } | undefined {
  const isCustom = entry.resource?.isCustom === true;
  const finalizers = (entry.object.metadata.finalizers ?? [])
    .filter((name) => !garbageCollectorFinalizers.includes(name))
    .filter((name) => isCustom || !kubernetesFinalizer.test(name));
  if (finalizers.length === 0) return undefined;
  // An operator names its finalizers after its API group, as in `example.com/cleanup`.
  const possibleOperatorGroups = finalizers.map((name) => name.replace(/\/.*/s, ''));
  if (isCustom) possibleOperatorGroups.push(entry.resource.group);
  const isOperatorRemoved = possibleOperatorGroups.some((it) =>
    removesOperatorOf(it, snapshot, projectStartMs),
  );
  return { finalizers, keepsController: !isOperatorRemoved };
}

function* checkFinalizers(
  entry: Entry,
  snapshot: Snapshot,
  projectStartMs: number,
): Iterable<Problem<Facts>> {
  const waiting = findWaitingFinalizers(entry, snapshot, projectStartMs);
  if (waiting === undefined) return;
  const { finalizers, keepsController } = waiting;
  yield {
    object: nameOf(entry),
    message: `its deletion waits for a controller to remove the finalizer ${finalizers.join(', ')}`,
    advice: ', but the operator is uninstalled with it; delete it first, as in a pre-delete hook',
    keepsController,
  };
}

/** Returns the templates of the workloads that the uninstallation has removed, apart from Jobs. */
const removedLongRunningPods = (snapshot: Snapshot): Pod[] =>
  snapshot.entries
    .filter((entry) => entry.isUserCreated && !entry.isHook && !isLive(entry))
    .flatMap((entry) => podOf(entry) ?? [])
    .filter(({ spec }) => (spec.restartPolicy ?? 'Always') === 'Always');

/** Whether the project itself has installed a CRD of the API group. Older CRDs are the cluster's. */
const projectHasCrdOf = (group: string, snapshot: Snapshot, projectStartMs: number): boolean =>
  snapshot
    .list('CustomResourceDefinition')
    .filter(({ isUserCreated, createdAtMs }) => isUserCreated && createdAtMs > projectStartMs)
    .some(({ object }) => getString(object, 'spec', 'group') === group);

/**
 * Whether the uninstallation has removed a workload that is likely the operator of an API group.
 * If the project brings a CRD of the group, any long-running workload counts. Otherwise the workload
 * must have the permission to update that group.
 */
function removesOperatorOf(group: string, snapshot: Snapshot, projectStartMs: number): boolean {
  const projectHasCrd = projectHasCrdOf(group, snapshot, projectStartMs);
  const mayUpdateGroup = (pod: Pod): boolean =>
    rulesOf(pod, pod.metadata.namespace ?? '', snapshot)
      .filter(({ apiGroups }) => apiGroups.includes(group))
      .some(({ verbs }) => verbs.some((verb) => ['update', 'patch', '*'].includes(verb)));
  return removedLongRunningPods(snapshot).some((pod) => projectHasCrd || mayUpdateGroup(pod));
}

/** Returns the RBAC rules that let the Pod use one of the verbs on the object of `entry`. */
function rulesAllowing(
  pod: Pod,
  verbs: readonly string[],
  entry: Entry,
  snapshot: Snapshot,
): PolicyRule[] {
  if (entry.resource === undefined) return [];
  const { group, version, plural } = entry.resource;
  const { name, namespace = '' } = entry.object.metadata;
  const resource = { group, version, plural, subresource: '', namespace, name };
  return rulesOf(pod, namespace, snapshot).filter((rule) =>
    verbs.some((verb) => ruleAllows(rule, { verb, resource, path: '' })),
  );
}

/** Returns the first of the Pods whose permissions suggest that it manages the custom resource. */
function findOperatorOf(
  entry: Entry,
  pods: readonly Pod[],
  snapshot: Snapshot,
  projectStartMs: number,
): Pod | undefined {
  if (entry.resource === undefined) return undefined;
  const { group } = entry.resource;
  const projectHasCrd = projectHasCrdOf(group, snapshot, projectStartMs);
  return pods.find((pod) => {
    const updateRules = rulesAllowing(pod, ['update', 'patch'], entry, snapshot);
    if (projectHasCrd) return updateRules.length > 0;
    // For a CRD from elsewhere, a wildcard is not enough: Argo CD may update `*`, but is not the
    // operator of every kind.
    return updateRules.some(({ apiGroups }) => apiGroups.includes(group));
  });
}

/**
 * Finds the custom resources that are deleted together with their operator. Their deletion succeeds
 * here, where no operator runs, but would hang if the real operator added a finalizer.
 */
function* checkOperatorsResources(
  snapshot: Snapshot,
  projectStartMs: number,
  uninstallStartMs: number,
): Iterable<Problem<Facts>> {
  const preDeleteHooks = snapshot.entries
    .filter((entry) => hookEventsOf(entry).includes('pre-delete'))
    .flatMap((entry) => podOf(entry) ?? []);
  const removedPods = removedLongRunningPods(snapshot);
  for (const entry of snapshot.customResources) {
    const isUninstalled = (entry.deletedAtMs ?? 0) >= uninstallStartMs;
    // `checkDeletions` covers an object that already has a finalizer.
    const hasFinalizer = (entry.object.metadata.finalizers ?? []).length > 0;
    if (!isUninstalled || hasFinalizer) continue;
    const operator = findOperatorOf(entry, removedPods, snapshot, projectStartMs);
    if (operator === undefined) continue;
    // A pre-delete hook can delete the object while the operator is still running.
    const mayBeDeletedByHook = preDeleteHooks.some(
      (pod) => rulesAllowing(pod, ['delete', 'deletecollection'], entry, snapshot).length > 0,
    );
    if (mayBeDeletedByHook) continue;
    yield {
      object: nameOf(entry),
      message: `it is deleted together with its operator ${operator.metadata.name}, so a finalizer would make its deletion hang`,
      group: `the operator ${operator.metadata.name} is uninstalled`,
      hasNoFinalizerYet: true,
    };
  }
}
