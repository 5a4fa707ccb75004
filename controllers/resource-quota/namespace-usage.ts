// Computes a namespace's usage of a ResourceQuota from the watch caches, yielding periodically.
import type { KubeObject } from '../../apiserver/apimachinery/kube-object.js';
import { addQuantities } from '../../apiserver/apimachinery/quantity.js';
import {
  getQuotaEvaluator,
  countQuantity,
  type UsageList,
  type QuotaEvaluator,
} from '../../apiserver/admission/plugins/resource-quota/evaluators.js';
import { gracePeriodEndMs } from '../../apiserver/admission/plugins/resource-quota/pod-usage.js';
import { ObjectUsage, type Quota } from '../../apiserver/admission/plugins/resource-quota/quota.js';
import type { StoredEntry } from '../../apiserver/storage/cache/entry.js';
import { listNamespacedResources } from '../namespace/remaining-content.js';
import { yieldBeforeItem } from '../../runtime/scheduler/yield.js';
import { anyVersion, type ControllerApi } from '../framework/controller-api.js';

export interface Usage {
  /** The usage of every resource that the quota limits. */
  readonly used: UsageList;
  /** The next time at which a Pod stops counting without being written, or Infinity. */
  readonly untilMs: number;
}

export async function computeNamespaceUsage(
  api: ControllerApi,
  namespace: string,
  quota: Quota,
): Promise<Usage> {
  const used: UsageList = new Map(quota.specNames.map((name) => [name, countQuantity(0)]));
  const nowMs = api.clock.now();
  let untilMs = Infinity;
  for (const resource of await listNamespacedResources(api)) {
    const evaluator = getQuotaEvaluator(resource);
    if (evaluator === undefined || !quota.specNames.some(evaluator.tracks)) continue;
    for (const entry of await api.lister(resource).list(namespace, anyVersion)) {
      await yieldBeforeItem(evaluator.changesOnUpdate ? entry.sizeBytes : 0);
      const charge = objectUsage(entry, evaluator, quota, nowMs);
      if (charge.untilMs > nowMs) untilMs = Math.min(untilMs, charge.untilMs);
      for (const [name, quantity] of charge.used) {
        const sum = used.get(name);
        if (sum !== undefined) used.set(name, addQuantities(sum, quantity));
      }
    }
  }
  return { used, untilMs };
}

/**
 * Caches per-object usage for quotas without scopes. Most objects are unchanged between recounts.
 */
const usageCache = new WeakMap<StoredEntry, Usage>();
const noUsage: Usage = { used: new Map(), untilMs: Infinity };

function objectUsage(
  entry: StoredEntry,
  evaluator: QuotaEvaluator,
  quota: Quota,
  nowMs: number,
): Usage {
  const isUnscoped = quota.scopes.length === 0;
  const cached = isUnscoped ? usageCache.get(entry) : undefined;
  if (cached !== undefined) return cached;
  const object = tryDecode(entry);
  if (object === undefined) return noUsage;
  const untilMs = gracePeriodEndMs(object);
  const usage = { used: new ObjectUsage(evaluator, object, nowMs).forQuota(quota), untilMs };
  if (isUnscoped && untilMs === Infinity) usageCache.set(entry, usage);
  return usage;
}

/**
 * Returns undefined for a value that cannot be decoded, such as one written directly to the store.
 */
function tryDecode(entry: StoredEntry): KubeObject | undefined {
  try {
    return entry.read();
  } catch {
    return undefined;
  }
}
