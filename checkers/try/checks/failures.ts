// Explains why a step has failed or would hang: rejected writes, hooks, evictions and deletions.
import { ApiError } from '../../../apiserver/apimachinery/api-error.js';
import { getInt, getObject, getString } from '../../../apiserver/apimachinery/field-accessors.js';
import { apiVersionOf } from '../../../apiserver/apimachinery/kube-object.js';
import type { LocalClient } from '../../../apiserver/apimachinery/local-client-types.js';
import { labelSelectorFrom } from '../../../apiserver/apimachinery/selectors/label-selector.js';
import { isPodReady, isTerminating } from '../../../apiserver/kinds/objects.js';
import { claimNamesOf } from '../../../simulation/kubelet/attachment.js';
import type { RecordedRequest } from '../../recorder.js';
import { pluralize } from '../../report.js';
import { isRead, nameOf, typeOf, type Entry, type History } from '../history.js';
import type { TryProblem } from '../problem.js';
import { findUnfinishedHooks } from '../waiting-for.js';
import { labelOf, livePods } from './subject.js';

const maxDetailLength = 300;
/** The API has no reason for an immutable field, so its clients go by kube-apiserver's words. */
const immutableText = /immutable|(may not|cannot) change|updates to .* are forbidden/;

export function* checkHooks(history: History, sinceMs: number): Iterable<TryProblem> {
  for (const { entry, reason } of findUnfinishedHooks(history)) {
    if (entry.createdAtMs < sinceMs) continue;
    const events = entry.object.metadata.annotations?.['helm.sh/hook'] ?? '';
    yield {
      rule: 'hook-failed',
      severity: 'error',
      object: nameOf(entry),
      message: `this ${events} hook does not succeed: ${reason}`,
      advice:
        '; what a hook needs must exist already, or be a hook with a lower helm.sh/hook-weight',
    };
  }
}

/** Reports the writes that the server has rejected since `sinceMs`, and never accepted later. */
export function checkRejections(history: History, sinceMs: number): TryProblem[] {
  const last = new Map<string, RecordedRequest>();
  for (const request of history.requests) {
    const { resource, namespace, error, name = error?.details?.name } = request;
    if (request.startedAtMs < sinceMs || isRead(request) || request.verb === 'delete') continue;
    last.set(JSON.stringify([typeOf(resource), namespace, name]), request);
  }
  return [...last.values()].flatMap((request) => {
    const { resource, namespace, error, name = error?.details?.name ?? '' } = request;
    if (error === undefined || error.reason === 'AlreadyExists') return [];
    const apiVersion = apiVersionOf(resource.group, resource.version);
    const object = { apiVersion, kind: resource.kind, namespace, name };
    const current = history.named(typeOf(resource), namespace, name).at(-1)?.object;
    return { severity: 'error', object, ...describeRejection(error, request, current) };
  });
}

function describeRejection(
  { code, details, message }: ApiError,
  { resource, verb }: RecordedRequest,
  current: Entry['object'] | undefined,
): Pick<TryProblem, 'rule' | 'message' | 'advice' | 'cause'> {
  const causes = details?.causes ?? [];
  const fields = causes.map(({ field = '' }) => field).join(', ');
  const conflict = causes.find(({ reason }) => reason === 'FieldManagerConflict');
  if (conflict !== undefined)
    return {
      rule: 'field-conflict',
      message: `the upgrade sets ${fields}, which another manager has changed: ${conflict.message}`,
      advice: '; leave the field out of the manifest',
    };
  const fixed = causes.find((it) => immutableText.test(it.message));
  if (code === 422 && verb !== 'create' && current !== undefined && fixed !== undefined)
    return {
      rule: 'immutable-field',
      message: `the upgrade changes ${fields}, which cannot change${fixed.reason === 'FieldValueForbidden' ? ` (${fixed.message.split('\n')[0] ?? ''})` : ''}`,
      advice: '; keep versions and other changing values out of it, or give the object a new name',
      cause: { type: 'immutable-field', object: current },
    };
  // The message of an invalid patch quotes the patch.
  const detail = resource.kind === 'Secret' ? `status ${code} ${fields}` : message;
  return {
    rule: 'object-rejected',
    message: `it was rejected: ${detail.slice(0, maxDetailLength)}`,
  };
}

/** Evicts one ready Pod of each workload in a dry run. A drain leaves those of DaemonSets alone. */
export async function checkEvictions(history: History, client: LocalClient): Promise<TryProblem[]> {
  const problems: TryProblem[] = [];
  const tried = new Set<Entry>();
  for (const pod of livePods(history).filter(isPodReady)) {
    const { name, namespace, uid, labels } = pod.metadata;
    const root = history.rootOf(history.get(uid));
    if (root === undefined || root.type === 'DaemonSet' || tried.has(root)) continue;
    tried.add(root);
    try {
      const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name, namespace } };
      await client.subresource(pod, 'eviction').create(eviction, { dryRun: true });
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      const budgets = history
        .list('PodDisruptionBudget', namespace)
        .filter(
          (it) =>
            !it.isGone &&
            labelSelectorFrom(getObject(it.object, 'spec', 'selector')).matches(labels),
        );
      problems.push({ rule: 'drain-blocked', ...describeRefusal(root, budgets, error) });
    }
  }
  return problems;
}

function describeRefusal(
  root: Entry,
  budgets: readonly Entry[],
  error: ApiError,
): Omit<TryProblem, 'rule'> {
  const [budget, another] = budgets;
  if (another !== undefined)
    return {
      object: nameOf(root),
      message: `its Pods cannot be evicted, because several budgets select them: ${budgets.map((it) => it.object.metadata.name).join(', ')}`,
      advice: '; let only one select each Pod',
    };
  if (budget === undefined || error.code !== 429)
    return { object: nameOf(root), message: `its Pods cannot be evicted: ${error.message}` };
  const count = (field: string): number => getInt(budget.object, 'status', field);
  return {
    object: nameOf(budget),
    message:
      `it needs ${pluralize(count('desiredHealthy'), 'healthy Pod')} and has ${count('currentHealthy')}, so no ` +
      `Pod of ${labelOf(root.object)} can be evicted, and a Node drain hangs`,
    advice: '; add a replica, or use maxUnavailable: 1',
  };
}

/** Reports the deleted objects that a finalizer keeps, although no Pod is still stopping for them. */
export function* checkDeletions(history: History): Iterable<TryProblem> {
  const pods = livePods(history);
  for (const entry of history.installed) {
    const { object } = entry;
    if (entry.isGone || !isTerminating(object)) continue;
    const { name, namespace, finalizers = [] } = object.metadata;
    const user = pods.find(
      (pod) => pod.metadata.namespace === namespace && claimNamesOf(pod).includes(name),
    );
    if (entry.type === 'PersistentVolumeClaim' && user !== undefined) {
      const owner = history.rootOf(history.get(user.metadata.uid))?.object ?? user;
      const message = `its deletion hangs, because ${labelOf(owner)} remains and still uses it`;
      const advice = '; delete that too, as with a helm.sh/hook-delete-policy';
      yield { rule: 'deletion-hangs', object: nameOf(entry), message, advice };
    }
    const foreign = finalizers.filter((it) => !builtInFinalizer.test(it));
    if (foreign.length === 0) continue;
    const crd = history
      .list('CustomResourceDefinition')
      .find((it) => getString(it.object, 'spec', 'group') === entry.resource?.group);
    const hasRemovedWorkload = history
      .list('Deployment')
      .some((it) => it.isUserCreated && it.isGone);
    yield {
      rule: 'deletion-hangs',
      object: nameOf(entry),
      message: `its deletion waits for a controller to remove the finalizer ${foreign.join(', ')}`,
      advice: ', but the operator is uninstalled with it; delete it first, as in a pre-delete hook',
      cause: {
        type: 'finalizer',
        isOperatorRemoved: crd?.isUserCreated === true && hasRemovedWorkload,
      },
    };
  }
}

const builtInFinalizer = /^(foregroundDeletion|orphan)$|(^|\.)(kubernetes|k8s)\.io(\/|$)/;
