// Computes a namespace's usage of a ResourceQuota from the watch caches, yielding periodically.
import type { KubeObject } from '../../apimachinery/kube-object.js';
import { addQuantities } from '../../apimachinery/quantity.js';
import {
  measureOf,
  units,
  type Amounts,
  type Measure,
} from '../../admission/plugins/resource-quota/evaluators.js';
import { stuckFromMs } from '../../admission/plugins/resource-quota/pod-usage.js';
import { Charged, type Quota } from '../../admission/plugins/resource-quota/quota.js';
import { cacheOf, type RestDeps } from '../../rest/rest-deps.js';
import type { StoredEntry } from '../../storage/cache/entry.js';
import { namespacedKinds } from '../namespace/remaining-content.js';

export interface Usage {
  /** The usage of every resource that the quota limits. */
  readonly used: Amounts;
  /** The next time at which a Pod stops counting without being written, or Infinity. */
  readonly untilMs: number;
}

export async function usageIn(rest: RestDeps, namespace: string, quota: Quota): Promise<Usage> {
  const used: Amounts = new Map(quota.wanted.map((name) => [name, units(0)]));
  const nowMs = rest.clock.now();
  let untilMs = Infinity;
  for (const resource of await namespacedKinds(rest)) {
    const measure = measureOf(resource);
    if (measure === undefined || !quota.wanted.some(measure.counts)) continue;
    const cache = cacheOf(rest, resource);
    await cache.ready({ type: 'any' });
    for (const entry of cache.all(namespace)) {
      await cache.slices.step(measure.changes ? entry.sizeBytes : 0);
      const charge = chargedFor(entry, measure, quota, nowMs);
      if (charge.untilMs > nowMs) untilMs = Math.min(untilMs, charge.untilMs);
      for (const [name, amount] of charge.used) {
        const sum = used.get(name);
        if (sum !== undefined) used.set(name, addQuantities(sum, amount));
      }
    }
  }
  return { used, untilMs };
}

/**
 * Caches per-object usage for quotas without scopes. Most objects are unchanged between recounts.
 */
const known = new WeakMap<StoredEntry, Usage>();
const nothing: Usage = { used: new Map(), untilMs: Infinity };

function chargedFor(entry: StoredEntry, measure: Measure, quota: Quota, nowMs: number): Usage {
  const isPlain = quota.scopes.length === 0;
  const found = isPlain ? known.get(entry) : undefined;
  if (found !== undefined) return found;
  const object = readable(entry);
  if (object === undefined) return nothing;
  const untilMs = stuckFromMs(object);
  const usage = { used: new Charged(measure, object, nowMs).by(quota), untilMs };
  if (isPlain && untilMs === Infinity) known.set(entry, usage);
  return usage;
}

/**
 * Returns undefined for a value that cannot be decoded, such as one written directly to the store.
 */
function readable(entry: StoredEntry): KubeObject | undefined {
  try {
    return entry.read();
  } catch {
    return undefined;
  }
}
