// Tracks ResourceQuota usage. Every write of an object updates status.used of its namespace's
// quotas in the same transaction. Usage therefore stays correct after the initial count, and a
// write during a recount changes the quota, which invalidates that count.
import { formatQuantity, type Quantity, zeroQuantity } from '../../../apimachinery/quantity.ts';
import type { ResourceRegistry } from '../../../kinds/resource-registry.ts';
import type { Resource } from '../../../kinds/resource.ts';
import { getOrCreateObject } from '../../../apimachinery/field-accessors.ts';
import type { StoredEntry } from '../../../storage/cache/entry.ts';
import type { WatchCacheManager } from '../../../storage/cache/watch-cache-manager.ts';
import type { Codec } from '../../../storage/codec.ts';
import {
  retry,
  type WritePrecondition,
  type RangeCondition,
} from '../../../storage/preconditions.ts';
import type { PreconditionHook } from '../../../storage/storage-types.ts';
import { andThen } from '../../../../runtime/concurrency/maybe-promise.ts';
import { encodeKey } from '../../../storage/keys.ts';
import type { Clock } from '../../../../runtime/time/clock.ts';
import type { Op } from '../../../../store/index.ts';
import { snapshotCache, type ListerSnapshot } from '../../listers.ts';
import { getQuotaEvaluator, type UsageList, type QuotaEvaluator } from './evaluators.ts';
import { ObjectUsage, getQuota, resourceQuotas, type Quota } from './quota.ts';

interface UsageTrackerDeps {
  readonly resources: ResourceRegistry;
  readonly caches: WatchCacheManager;
  readonly clock: Clock;
}

/** Returns the hook that updates quota usage, or undefined if no quota can count this resource. */
export function quotaUsageHook(
  resource: Resource,
  { resources, caches, clock }: UsageTrackerDeps,
): PreconditionHook | undefined {
  const evaluator = getQuotaEvaluator(resource);
  if (evaluator === undefined) return undefined;
  return ({ location: { namespace, key }, before, after, preconditions }) => {
    if (before !== undefined && after !== undefined && !evaluator.changesOnUpdate) return undefined;
    if (namespace === undefined || preconditions.some(isWithoutQuotas)) return undefined;
    const { group, version, plural } = resourceQuotas;
    const quotas = resources.find(group, version, plural);
    if (quotas === undefined) return undefined;
    const cache = caches.for(quotas);
    const nowMs = clock.now();
    const write: CountedWrite = {
      evaluator,
      before: before && new ObjectUsage(evaluator, before, nowMs),
      after: after && new ObjectUsage(evaluator, after, nowMs),
      key,
      quotaCodec: cache.kind.codec,
    };
    return andThen(snapshotCache(cache, namespace), (snapshot) =>
      buildUsageUpdates(snapshot, write),
    );
  };
}

export const isResourceQuota = ({ group, plural }: Resource): boolean =>
  group === resourceQuotas.group && plural === resourceQuotas.plural;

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

interface CountedWrite {
  readonly evaluator: QuotaEvaluator;
  readonly before: ObjectUsage | undefined;
  readonly after: ObjectUsage | undefined;
  readonly key: string;
  readonly quotaCodec: Codec;
}

/**
 * A transaction is limited to 128 operations, some of which are needed elsewhere. The quota
 * controller recounts any further quotas a second later.
 */
const maxQuotaUpdates = 64;

function buildUsageUpdates(
  { entries, unchanged: condition }: ListerSnapshot,
  write: CountedWrite,
): WritePrecondition {
  if (entries.length === 0)
    return { conditions: [condition], extraOps: [], onFailure: retry, keepsObject: true };
  const updates = entries
    // A quota may count quotas, and a transaction cannot write the same key twice.
    .filter((entry) => entry.key !== write.key)
    .flatMap((entry) => buildQuotaUpdate(entry, write) ?? [])
    .slice(0, maxQuotaUpdates);
  return {
    // Require each quota's revision, so that the update cannot recreate a deleted quota.
    conditions: [condition, ...updates.map(({ key, revision }) => ({ key, revision }))],
    extraOps: updates.map(({ op }) => op),
    onFailure: retry,
    keepsObject: true,
    isRepairable: true,
    lockKey: updates.length === 0 ? undefined : condition.prefix,
  };
}

interface QuotaUpdate {
  readonly key: string;
  readonly revision: number;
  readonly op: Op;
}

function buildQuotaUpdate(entry: StoredEntry, write: CountedWrite): QuotaUpdate | undefined {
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
  const value = write.quotaCodec.encode(object);
  const { key, revision } = entry;
  return { key, revision, op: { type: 'put', key: encodeKey(key), value } };
}

/** Returns the change in usage for the resources in the quota's spec.hard or status.used. */
function usageDelta(quota: Quota, write: CountedWrite): UsageList {
  const change: UsageList = new Map();
  const names = new Set([...quota.specNames, ...quota.used.keys()].filter(write.evaluator.tracks));
  if (names.size === 0) return change;
  const [oldUsage, newUsage] = [write.before?.forQuota(quota), write.after?.forQuota(quota)];
  for (const name of names) {
    const quantity = newUsage?.get(name) ?? zeroQuantity;
    const nano = quantity.nano - (oldUsage?.get(name)?.nano ?? 0n);
    if (nano !== 0n)
      change.set(name, { ...(newUsage?.get(name) ?? oldUsage?.get(name) ?? zeroQuantity), nano });
  }
  return change;
}

/** Clamps the sum at zero. The quota controller corrects any earlier drift. */
function addClamped(used: Quantity, change: Quantity): Quantity {
  const nano = used.nano + change.nano;
  return { nano: nano < 0n ? 0n : nano, format: used.nano === 0n ? change.format : used.format };
}
