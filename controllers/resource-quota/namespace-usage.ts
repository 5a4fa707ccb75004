// Computes a namespace's usage of a ResourceQuota from the watch caches, yielding periodically.
import { addQuantities } from '../../apiserver/apimachinery/quantity.ts';
import {
  getQuotaEvaluator,
  countQuantity,
  type UsageList,
  type QuotaEvaluator,
} from '../../apiserver/admission/plugins/resource-quota/evaluators.ts';
import { gracePeriodEndMs } from '../../apiserver/admission/plugins/resource-quota/pod-usage.ts';
import { ObjectUsage, type Quota } from '../../apiserver/admission/plugins/resource-quota/quota.ts';
import type { StoredEntry } from '../../apiserver/storage/cache/entry.ts';
import { listNamespacedResources } from '../namespace/remaining-content.ts';
import { yieldBeforeItem } from '../../runtime/scheduler/yield.ts';
import { resourceKey } from '../framework/aggregated-apis.ts';
import { anyVersion } from '../framework/controller-api.ts';
import type { ControllerContext } from '../framework/types.ts';
import { isUnknownState, UnknownStateError } from '../framework/lookup.ts';
import { listUnservedResources, unservedReason } from '../framework/unserved-resources.ts';

interface Usage {
  /** The usage of every countable resource that the quota limits. */
  readonly used: UsageList;
  /** The next time at which a Pod stops counting without being written, or Infinity. */
  readonly untilMs: number;
}

export interface NamespaceUsage extends Usage {
  /** Says why some objects could not be counted. Their resources keep the previous usage, if any. */
  readonly incomplete: Error | undefined;
}

/**
 * A name such as `count/nodes`, or that of a CRD that is not installed, gets no usage. An extension
 * server's resource gets zero, because that server rejects each create while there is none.
 */
const isCountable = ({ api, aggregatedApis }: ControllerContext, name: string): boolean =>
  api.resources.all().some((resource) => getQuotaEvaluator(resource)?.tracks(name) === true) ||
  (aggregatedApis?.resources() ?? []).some((resource) => name === `count/${resourceKey(resource)}`);

/** Returns true if the status has the current limits, and a usage for each that can be counted. */
export const isCounted = (context: ControllerContext, quota: Quota): boolean =>
  quota.isObserved &&
  quota.specNames.every((name) => quota.used.has(name) || !isCountable(context, name));

export async function computeNamespaceUsage(
  context: ControllerContext,
  namespace: string,
  quota: Quota,
): Promise<NamespaceUsage> {
  const { api } = context;
  const names = quota.specNames.filter(
    (name) => quota.used.has(name) || isCountable(context, name),
  );
  const used: UsageList = new Map(names.map((name) => [name, countQuantity(0)]));
  const nowMs = api.clock.now();
  let untilMs = Infinity;
  let incomplete: Error | undefined;
  const keepPrevious = (name: string, cause: Error): void => {
    const previous = quota.used.get(name);
    if (previous === undefined) used.delete(name);
    else used.set(name, previous);
    incomplete = cause;
  };
  for (const resource of await listNamespacedResources(api)) {
    const evaluator = getQuotaEvaluator(resource);
    if (evaluator === undefined || !quota.specNames.some(evaluator.tracks)) continue;
    try {
      for (const entry of await api.lister(resource).list(namespace, anyVersion)) {
        await yieldBeforeItem(evaluator.changesOnUpdate ? entry.sizeBytes : 0);
        const charge = objectUsage(entry, evaluator, quota, nowMs);
        if (charge.untilMs > nowMs) untilMs = Math.min(untilMs, charge.untilMs);
        addUsage(used, charge.used);
      }
    } catch (error) {
      if (!isUnknownState(error)) throw error;
      for (const name of quota.specNames.filter(evaluator.tracks)) keepPrevious(name, error);
    }
  }
  for (const resource of await listUnservedResources(api, namespace)) {
    const name = `count/${resource.plural}.${resource.group}`;
    if (quota.specNames.includes(name))
      keepPrevious(name, new UnknownStateError(unservedReason(resource)));
  }
  return { used, untilMs, incomplete };
}

/** Ignores the resources that `sums` does not have. */
function addUsage(sums: UsageList, charges: UsageList): void {
  for (const [name, quantity] of charges) {
    const sum = sums.get(name);
    if (sum !== undefined) sums.set(name, addQuantities(sum, quantity));
  }
}

/**
 * Caches per-object usage for quotas without scopes. Most objects are unchanged between recounts.
 */
const usageCache = new WeakMap<StoredEntry, Usage>();

function objectUsage(
  entry: StoredEntry,
  evaluator: QuotaEvaluator,
  quota: Quota,
  nowMs: number,
): Usage {
  const isUnscoped = quota.scopes.length === 0;
  const cached = isUnscoped ? usageCache.get(entry) : undefined;
  if (cached !== undefined) return cached;
  const object = entry.read();
  const untilMs = gracePeriodEndMs(object);
  const usage = { used: new ObjectUsage(evaluator, object, nowMs).forQuota(quota), untilMs };
  if (isUnscoped && untilMs === Infinity) usageCache.set(entry, usage);
  return usage;
}
