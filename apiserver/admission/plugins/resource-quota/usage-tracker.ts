// Ledger: every write of an object says in the same transaction what the quotas of its namespace have in use after it, whoever
// writes and whatever becomes of the object. So a quota that was counted once stays right, and one that is being counted
// changes with everything that would make the count wrong.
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

/** Undefined: no quota counts such objects. `key`: where the object lies. */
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
 * Of a quota: the line of all who write under the quotas of its namespace, and so write it. Whoever stood in another
 * would lose to them for as long as they go on.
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

/** Of a write that rests on there being no quota: nothing else needs to be said of it. */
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

/** A transaction holds 128 operations, and others need some. Of more quotas the controller counts the rest a second later. */
const entriesMax = 64;

function enter({ entries, unchanged: asSeen }: Found, write: Write): Guard {
  const guard = unchanged(asSeen);
  if (entries.length === 0) return guard;
  const also = entries
    // A quota may count quotas: what is being written cannot be written twice.
    .filter((entry) => entry.key !== write.key)
    .flatMap((entry) => entryIn(entry, write) ?? [])
    .slice(0, entriesMax);
  // One that is gone by now must not come back.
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
    if (known === undefined) continue; // still to be counted
    ensure(ensure(object, 'status'), 'used')[name] = formatQuantity(sum(known, amount));
  }
  const value = write.codec.encode(object);
  const { key, revision } = entry;
  return { key, revision, op: { type: 'put', key: encodeKey(key), value } };
}

/** Of what the quota limits, or is to limit. */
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

/** Never below nothing: the controller mends what went wrong before. */
function sum(used: Quantity, change: Quantity): Quantity {
  const nano = used.nano + change.nano;
  return { nano: nano < 0n ? 0n : nano, format: used.nano === 0n ? change.format : used.format };
}
