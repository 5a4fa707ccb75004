// Tracks ResourceQuota usage. Every write of an object updates status.used of its namespace's
// quotas in the same transaction. Usage therefore stays correct after the initial count, and a
// write during a recount changes the quota, which invalidates that count.
import type { KubeObject } from '../../../apimachinery/kube-object.js';
import { formatQuantity, type Quantity } from '../../../apimachinery/quantity.js';
import type { ResourceRegistry } from '../../../kinds/resource-registry.js';
import type { Resource } from '../../../kinds/resource.js';
import { getOrCreateObject } from '../../../kinds/validation/field-accessors.js';
import type { StoredEntry } from '../../../storage/cache/entry.js';
import type { WatchCacheManager } from '../../../storage/cache/watch-cache-manager.js';
import type { Codec } from '../../../storage/codec.js';
import {
  requireUnchanged,
  retry,
  type WritePrecondition,
  type RangeCondition,
} from '../../../storage/preconditions.js';
import type { UsageTracker } from '../../../storage/object-store.js';
import { encodeKey } from '../../../storage/keys.js';
import type { Clock } from '../../../../runtime/clock.js';
import type { Op } from '../../../../store/index.js';
import { snapshotCache, cacheKeyPrefix, type ListerSnapshot } from '../../listers.js';
import { getQuotaEvaluator, type UsageList, type QuotaEvaluator } from './evaluators.js';
import { ObjectUsage, getQuota, resourceQuotas, type Quota } from './quota.js';

interface UsageTrackerDeps {
  readonly resources: ResourceRegistry;
  readonly caches: WatchCacheManager;
  readonly clock: Clock;
}

/** Returns undefined if no quota can count this resource. `key` is the object's storage key. */
export function createUsageTracker(
  { resources, caches, clock }: UsageTrackerDeps,
  resource: Resource,
  namespace: string | undefined,
  key: string,
): UsageTracker | undefined {
  const evaluator = getQuotaEvaluator(resource);
  if (evaluator === undefined || namespace === undefined) return undefined;
  return (before, after, preconditions) => {
    if (before !== undefined && after !== undefined && !evaluator.changes) return undefined;
    if (preconditions.some(isWithoutQuotas)) return undefined;
    const { group, version, plural } = resourceQuotas;
    const quotas = resources.find(group, version, plural);
    if (quotas === undefined) return undefined;
    const cache = caches.for(quotas);
    const nowMs = clock.now();
    const toUsage = (object: KubeObject | undefined): ObjectUsage | undefined =>
      object && new ObjectUsage(evaluator, object, nowMs);
    const [oldUsage, newUsage] = [toUsage(before), toUsage(after)];
    const write = { evaluator, was: oldUsage, is: newUsage, key, codec: cache.kind.codec };
    const found = snapshotCache(cache, namespace);
    return found instanceof Promise
      ? found.then((all) => buildUsageUpdates(all, write))
      : buildUsageUpdates(found, write);
  };
}

/**
 * For a ResourceQuota, returns the lock key shared by all writes under the namespace's quotas,
 * which also update it. Under a different lock, a write of the quota would keep losing conflicts to
 * them.
 */
export function quotaLockKey(
  { caches }: Pick<UsageTrackerDeps, 'caches'>,
  resource: Resource,
  namespace: string | undefined,
): string | undefined {
  const isQuota =
    resource.plural === resourceQuotas.plural && resource.group === resourceQuotas.group;
  return isQuota ? cacheKeyPrefix(caches.for(resource), namespace) : undefined;
}

interface QuotaPrecondition extends WritePrecondition {
  /** A write to a namespace without quotas needs no usage tracking. */
  readonly isWithoutQuotas: boolean;
}

/** A precondition that the namespace's quotas are the ones that admission has checked. */
export const quotaPrecondition = (
  condition: RangeCondition,
  isWithoutQuotas: boolean,
  renew: NonNullable<WritePrecondition['renew']>,
): QuotaPrecondition => ({
  conditions: [condition],
  extraOps: [],
  onFailure: retry,
  renew,
  isWithoutQuotas,
});

const isWithoutQuotas = (precondition: WritePrecondition): boolean =>
  'isWithoutQuotas' in precondition && precondition.isWithoutQuotas === true;

interface Write {
  readonly evaluator: QuotaEvaluator;
  readonly was: ObjectUsage | undefined;
  readonly is: ObjectUsage | undefined;
  readonly key: string;
  readonly codec: Codec;
}

/**
 * A transaction is limited to 128 operations, some of which are needed elsewhere. The quota
 * controller recounts any further quotas a second later.
 */
const maxQuotaUpdates = 64;

function buildUsageUpdates(
  { entries, unchanged: condition }: ListerSnapshot,
  write: Write,
): WritePrecondition {
  const precondition = requireUnchanged(condition);
  if (entries.length === 0) return precondition;
  const also = entries
    // A quota may count quotas, and a transaction cannot write the same key twice.
    .filter((entry) => entry.key !== write.key)
    .flatMap((entry) => buildQuotaUpdate(entry, write) ?? [])
    .slice(0, maxQuotaUpdates);
  // Require each quota's revision, so that the update cannot recreate a deleted quota.
  const revisions = also.map(({ key, revision }) => ({ key, revision }));
  const lockKey = also.length === 0 ? undefined : condition.prefix;
  return {
    ...precondition,
    conditions: [condition, ...revisions],
    extraOps: also.map(({ op }) => op),
    lockKey,
  };
}

interface QuotaUpdate {
  readonly key: string;
  readonly revision: number;
  readonly op: Op;
}

function buildQuotaUpdate(entry: StoredEntry, write: Write): QuotaUpdate | undefined {
  const quota = getQuota(entry);
  const change = usageDelta(quota, write);
  if (change.size === 0) return undefined;
  const object = entry.parse();
  for (const [name, quantity] of change) {
    const used = quota.used.get(name);
    if (used === undefined) continue; // The controller has not counted this resource yet.
    getOrCreateObject(getOrCreateObject(object, 'status'), 'used')[name] = formatQuantity(
      addClamped(used, quantity),
    );
  }
  const value = write.codec.encode(object);
  const { key, revision } = entry;
  return { key, revision, op: { type: 'put', key: encodeKey(key), value } };
}

/** Returns the change in usage for the resources in the quota's spec.hard or status.used. */
function usageDelta(quota: Quota, write: Write): UsageList {
  const change: UsageList = new Map();
  const names = new Set([...quota.specNames, ...quota.used.keys()].filter(write.evaluator.tracks));
  if (names.size === 0) return change;
  const [oldUsage, newUsage] = [write.was?.forQuota(quota), write.is?.forQuota(quota)];
  for (const name of names) {
    const quantity = newUsage?.get(name) ?? zero;
    const nano = quantity.nano - (oldUsage?.get(name)?.nano ?? 0n);
    if (nano !== 0n)
      change.set(name, { ...(newUsage?.get(name) ?? oldUsage?.get(name) ?? zero), nano });
  }
  return change;
}

const zero: Quantity = { nano: 0n, format: 'DecimalSI' };

/** Clamps the sum at zero. The quota controller corrects any earlier drift. */
function addClamped(used: Quantity, change: Quantity): Quantity {
  const nano = used.nano + change.nano;
  return { nano: nano < 0n ? 0n : nano, format: used.nano === 0n ? change.format : used.format };
}
