// Tracks ResourceQuota usage. Every write of an object updates status.used of its namespace's
// quotas in the same transaction. Usage therefore stays correct after the initial count, and a
// write during a recount changes the quota, which invalidates that count.
import type { KubeObject } from '../../../apimachinery/kube-object.js';
import { formatQuantity, type Quantity } from '../../../apimachinery/quantity.js';
import type { Catalog } from '../../../kinds/resource-registry.js';
import type { Resource } from '../../../kinds/resource.js';
import { ensure } from '../../../kinds/validation/field-accessors.js';
import type { StoredEntry } from '../../../storage/cache/entry.js';
import type { WatchCaches } from '../../../storage/cache/watch-cache-manager.js';
import type { Codec } from '../../../storage/codec.js';
import { unchanged, type Guard, type RangeCondition } from '../../../storage/preconditions.js';
import type { Ledger } from '../../../storage/object-store.js';
import { encodeKey } from '../../../storage/store-keys.js';
import type { Clock, Op } from '../../../../store/index.js';
import { foundIn, prefixIn, type Found } from '../../listers.js';
import { measureOf, type Amounts, type Measure } from './evaluators.js';
import { Charged, quotaOf, resourceQuotas, type Quota } from './quota.js';

interface Parts {
  readonly catalog: Catalog;
  readonly caches: WatchCaches;
  readonly clock: Clock;
}

/** Returns undefined if no quota can count this resource. `key` is the object's storage key. */
export function ledgerOf(
  { catalog, caches, clock }: Parts,
  resource: Resource,
  namespace: string | undefined,
  key: string,
): Ledger | undefined {
  const measure = measureOf(resource);
  if (measure === undefined || namespace === undefined) return undefined;
  return (before, after, guards) => {
    if (before !== undefined && after !== undefined && !measure.changes) return undefined;
    if (guards.some(isWithoutQuotas)) return undefined;
    const { group, version, plural } = resourceQuotas;
    const quotas = catalog.find(group, version, plural);
    if (quotas === undefined) return undefined;
    const cache = caches.for(quotas);
    const nowMs = clock.now();
    const charged = (object: KubeObject | undefined): Charged | undefined =>
      object && new Charged(measure, object, nowMs);
    const [was, is] = [charged(before), charged(after)];
    const write = { measure, was, is, key, codec: cache.kind.codec };
    const found = foundIn(cache, namespace);
    return found instanceof Promise ? found.then((all) => enter(all, write)) : enter(found, write);
  };
}

/**
 * For a ResourceQuota, returns the lock key shared by all writes under the namespace's quotas,
 * which also update it. Under a different lock, a write of the quota would keep losing conflicts to
 * them.
 */
export function quotaLine(
  { caches }: Pick<Parts, 'caches'>,
  resource: Resource,
  namespace: string | undefined,
): string | undefined {
  const isQuota =
    resource.plural === resourceQuotas.plural && resource.group === resourceQuotas.group;
  return isQuota ? prefixIn(caches.for(resource), namespace) : undefined;
}

interface WithoutQuotas extends Guard {
  readonly isWithoutQuotas: true;
}

/** A precondition that the namespace still has no quotas. Such a write needs no usage tracking. */
export const withoutQuotas = (asSeen: RangeCondition): WithoutQuotas => ({
  ...unchanged(asSeen),
  isWithoutQuotas: true,
});

const isWithoutQuotas = (guard: Guard): boolean => 'isWithoutQuotas' in guard;

interface Write {
  readonly measure: Measure;
  readonly was: Charged | undefined;
  readonly is: Charged | undefined;
  readonly key: string;
  readonly codec: Codec;
}

/**
 * A transaction is limited to 128 operations, some of which are needed elsewhere. The quota
 * controller recounts any further quotas a second later.
 */
const entriesMax = 64;

function enter({ entries, unchanged: asSeen }: Found, write: Write): Guard {
  const guard = unchanged(asSeen);
  if (entries.length === 0) return guard;
  const also = entries
    // A quota may count quotas, and a transaction cannot write the same key twice.
    .filter((entry) => entry.key !== write.key)
    .flatMap((entry) => entryIn(entry, write) ?? [])
    .slice(0, entriesMax);
  // Require each quota's revision, so that the update cannot recreate a deleted quota.
  const held = also.map(({ key, revision }) => ({ key, revision }));
  const line = also.length === 0 ? undefined : asSeen.below;
  return { ...guard, conditions: [asSeen, ...held], also: also.map(({ op }) => op), line };
}

interface Rewritten {
  readonly key: string;
  readonly revision: number;
  readonly op: Op;
}

function entryIn(entry: StoredEntry, write: Write): Rewritten | undefined {
  const quota = quotaOf(entry);
  const change = changeOf(quota, write);
  if (change.size === 0) return undefined;
  const object = entry.parse();
  for (const [name, amount] of change) {
    const known = quota.used.get(name);
    if (known === undefined) continue; // The controller has not counted this resource yet.
    ensure(ensure(object, 'status'), 'used')[name] = formatQuantity(sum(known, amount));
  }
  const value = write.codec.encode(object);
  const { key, revision } = entry;
  return { key, revision, op: { type: 'put', key: encodeKey(key), value } };
}

/** Returns the change in usage for the resources in the quota's spec.hard or status.used. */
function changeOf(quota: Quota, write: Write): Amounts {
  const change: Amounts = new Map();
  const names = new Set([...quota.wanted, ...quota.used.keys()].filter(write.measure.counts));
  if (names.size === 0) return change;
  const [was, is] = [write.was?.by(quota), write.is?.by(quota)];
  for (const name of names) {
    const amount = is?.get(name) ?? none;
    const nano = amount.nano - (was?.get(name)?.nano ?? 0n);
    if (nano !== 0n) change.set(name, { ...(is?.get(name) ?? was?.get(name) ?? none), nano });
  }
  return change;
}

const none: Quantity = { nano: 0n, format: 'DecimalSI' };

/** Clamps the sum at zero. The quota controller corrects any earlier drift. */
function sum(used: Quantity, change: Quantity): Quantity {
  const nano = used.nano + change.nano;
  return { nano: nano < 0n ? 0n : nano, format: used.nano === 0n ? change.format : used.format };
}
