// pods/eviction deletes a Pod subject to its PodDisruptionBudget (PDB). An exhausted PDB returns
// 429. Otherwise the PDB is decremented in the same transaction that deletes the Pod.
import { ApiError } from '../../apimachinery/api-error.ts';
import type { KubeObject } from '../../apimachinery/kube-object.ts';
import { setCondition } from '../../crd/conditions.ts';
import { setPodCondition } from '../../kinds/core/pod/set-condition.ts';
import { formatTime } from '../../apimachinery/time.ts';
import {
  labelSelectorFrom,
  type LabelSelector,
} from '../../apimachinery/selectors/label-selector.ts';
import { getObject, getInt, getString } from '../../apimachinery/field-accessors.ts';
import { isConditionTrue } from '../../kinds/validation/status.ts';
import { requireUnchanged, type StoredEntry, type WritePrecondition } from '../../storage/index.ts';
import { deleteOptions } from '../delete-options.ts';
import { removeObject } from '../verbs/delete.ts';
import { checkParentName } from '../read-body.ts';
import {
  withRequestChanges,
  type RestRequest,
  type RestReply,
  createdReply,
} from '../rest-request.ts';
import { objectTimeMs, type RestDeps } from '../rest-deps.ts';
import { yieldBeforeItem } from '../../../runtime/scheduler/yield.ts';
import type { WriteContext } from '../write-context.ts';
import { createActionHandler, type Admitted } from './action.ts';

const evictionKind = {
  gvk: { group: 'policy', version: 'v1', kind: 'Eviction' },
  schemaName: 'io.k8s.api.policy.v1.Eviction',
  // This API version is no longer served, but the fabric8 Java client still sends it.
  olderVersion: 'policy/v1beta1',
};

export const evict = createActionHandler({
  kind: evictionKind,
  prepare: ({ request }, eviction) => {
    checkParentName(request, eviction, 'Eviction');
  },
  act: removePod,
});

async function removePod(write: WriteContext, admitted: Admitted): Promise<RestReply> {
  const { deps, request, parameters } = write;
  const { name = '', namespace } = request;
  const value = getObject(admitted.body, 'deleteOptions') ?? {};
  const requested = await deleteOptions(withRequestChanges(request, { value }));
  const options = { ...requested, isDryRun: requested.isDryRun || parameters.isDryRun };
  // Evaluated on each attempt, because a newer state of the Pod may be subject to a PDB.
  const preconditions = async (pod?: KubeObject): Promise<readonly WritePrecondition[]> =>
    pod === undefined || mayIgnoreBudgets(pod)
      ? admitted.preconditions
      : admitted.preconditions.concat(await spendBudget(deps, request, pod));
  const removal = { namespace, name, options, onMarked: addDisruptionTarget, isAdmitted: true };
  await removeObject(deps, withRequestChanges(request, { preconditions }), removal);
  return createdReply;
}

/** Adds the DisruptionTarget condition (KEP-3329). */
const addDisruptionTarget = (pod: KubeObject, now: string): void => {
  setPodCondition(pod, 'DisruptionTarget', now, {
    reason: 'EvictionByEvictionAPI',
    message: 'Eviction API: evicting',
  });
};

/** Evicting a finished, pending or terminating Pod is not a disruption. */
const mayIgnoreBudgets = (pod: KubeObject): boolean =>
  ['Succeeded', 'Failed', 'Pending'].includes(getString(pod, 'status', 'phase')) ||
  pod.metadata.deletionTimestamp !== undefined;

/** Returns the preconditions and the write that decrement the Pod's PDB along with the deletion. */
async function spendBudget(
  deps: RestDeps,
  request: RestRequest,
  pod: KubeObject,
): Promise<readonly WritePrecondition[]> {
  const budgets = deps.resources.find('policy', 'v1', 'poddisruptionbudgets');
  if (budgets === undefined) return [];
  const storage = deps.storage.for(budgets);
  // A PDB that is created or changed concurrently may match the Pod.
  const { entries, unchanged } = await storage.snapshot(request.namespace);
  const [entry, another] = await findMatchingBudgets(entries, pod);
  if (entry === undefined) return [requireUnchanged(unchanged)];
  if (another !== undefined) {
    throw new ApiError(
      500,
      '',
      'This pod has more than one PodDisruptionBudget, which the eviction subresource does not support.',
    );
  }
  const { key, revision } = entry;
  const budget = entry.parse();
  const precondition = requireUnchanged(unchanged, { key, revision });
  if (!isConditionTrue(pod, 'Ready') && allowsUnreadyEviction(budget)) return [precondition];
  decrementBudget(budget, pod.metadata.name ?? '', formatTime(objectTimeMs(deps)));
  return [{ ...precondition, extraOps: [storage.putOp(key, budget)] }];
}

/** Caches each PDB's selector, because parsing thousands of PDBs takes tens of milliseconds. */
const selectors = new WeakMap<StoredEntry, LabelSelector>();

async function findMatchingBudgets(
  budgets: readonly StoredEntry[],
  pod: KubeObject,
): Promise<StoredEntry[]> {
  const found: StoredEntry[] = [];
  for (const entry of budgets) {
    let selector = selectors.get(entry);
    const unreadBytes = selector === undefined ? entry.sizeBytes : 0;
    const admitted = yieldBeforeItem(unreadBytes);
    if (admitted) await admitted;
    if (selector === undefined) {
      selector = labelSelectorFrom(getObject(entry.parse(), 'spec')?.['selector']);
      selectors.set(entry, selector);
    }
    if (selector.matches(pod.metadata.labels)) found.push(entry);
  }
  return found;
}

/**
 * An unready Pod may be evicted if the policy allows it or the PDB is met without it (KEP-3017).
 */
function allowsUnreadyEviction(budget: KubeObject): boolean {
  if (getString(getObject(budget, 'spec'), 'unhealthyPodEvictionPolicy') === 'AlwaysAllow')
    return true;
  const status = getObject(budget, 'status');
  const desired = getInt(status, 'desiredHealthy');
  return desired > 0 && getInt(status, 'currentHealthy') >= desired;
}

function decrementBudget(budget: KubeObject, podName: string, now: string): void {
  const status = getObject(budget, 'status') ?? {};
  const { name = '', generation = 0 } = budget.metadata;
  const observed = getInt(status, 'observedGeneration');
  if (observed < generation) {
    // Without a disruption controller, Retry-After would make client-go retry in vain for 100 s.
    const retryAfterSeconds = observed === 0 ? 0 : 10;
    throw violation(
      `The disruption budget ${name} is still being processed by the server.`,
      retryAfterSeconds,
    );
  }
  const left = Number(status['disruptionsAllowed'] ?? 0);
  if (left <= 0) {
    const desired = Number(status['desiredHealthy'] ?? 0);
    const healthy = Number(status['currentHealthy'] ?? 0);
    throw violation(
      `The disruption budget ${name} needs ${desired} healthy pods and has ${healthy} currently`,
      0,
    );
  }
  budget['status'] = {
    ...status,
    disruptionsAllowed: left - 1,
    disruptedPods: { ...getObject(status, 'disruptedPods'), [podName]: now },
  };
  if (left > 1) return;
  setCondition(budget, now, {
    type: 'DisruptionAllowed',
    status: 'False',
    reason: 'InsufficientPods',
    message: '',
    observedGeneration: observed,
  });
}

function violation(message: string, retryAfterSeconds: number): ApiError {
  const summary = "Cannot evict pod as it would violate the pod's disruption budget.";
  const causes = [{ reason: 'DisruptionBudget', message }];
  const details = retryAfterSeconds === 0 ? { causes } : { causes, retryAfterSeconds };
  return new ApiError(429, 'TooManyRequests', summary, { details });
}
