// Restores missing cluster IP and node port allocations of Services, like kube-apiserver's repair
// loops. A client can delete an IPAddress, and another Service could then get the same IP. Each
// leadership term starts with a full scan, because deletions are missed while there is no leader
// and kube-apiserver records node ports in a different format.
import { stringifyJson } from '../apimachinery/json/json.js';
import type { JsonObject } from '../apimachinery/kube-object.js';
import { formatTime } from '../apimachinery/time.js';
import { addressPrefix, portPrefix } from '../kinds/core/service/allocation.js';
import type { Resource } from '../kinds/resource.js';
import { child, text } from '../kinds/validation/field-accessors.js';
import { cacheOf, claimedBelow, placeOf, type RestDeps } from '../rest/rest-deps.js';
import type { StoredEntry } from '../storage/cache/entry.js';
import type { HeldClaim } from '../storage/preconditions.js';
import { inform } from '../storage/informer.js';
import { portsInBitmap } from '../storage/node-port-bitmap.js';
import { inParallel, Slices } from '../../runtime/scheduler/work-budget.js';
import { guarded } from '../storage/store-errors.js';
import { decodeKey, encodeKey } from '../storage/store-keys.js';
import { prefixEnd, type Op } from '../../store/index.js';
import type { ControllerContext } from './framework/types.js';
import { WorkQueue } from './framework/work-queue.js';

/** Resolves when every Service's allocations exist. */
export async function startServiceClaims(context: ControllerContext): Promise<void> {
  const { rest } = context;
  const services = rest.catalog.find('', 'v1', 'services');
  const addresses = rest.catalog.find('networking.k8s.io', 'v1', 'ipaddresses');
  if (services === undefined || addresses === undefined) return;
  const restore = (path: string): Promise<void> => restoreClaims(rest, services, path);
  const queue = new WorkQueue(restore, context);
  await inform({
    ...context,
    cache: () => cacheOf(rest, addresses),
    tell: ({ before, after }) => {
      if (before === undefined || after !== undefined) return;
      const parent = child(child(before.parse(), 'spec'), 'parentRef');
      if (text(parent, 'resource') !== 'services') return;
      const path = `${text(parent, 'namespace')}/${text(parent, 'name')}`;
      queue.add(path, path);
    },
  }).synced;
  await inParallel(lackingClaims(rest, services), restore);
  if (rest.layout.layout === 'kubernetes') await releaseStalePorts(rest, services);
}

/**
 * Releases unused node port allocations. A kube-apiserver on the same store does not delete them
 * when it deletes a Service.
 */
async function releaseStalePorts(rest: RestDeps, services: Resource): Promise<void> {
  const prefix = encodeKey(rest.layout.root + portPrefix);
  const { kvs } = await guarded(rest.store.range({ key: prefix, end: prefixEnd(prefix) }));
  const ports = await portsInBitmap(rest.store, rest.layout.root);
  if (ports === undefined) return;
  // Services are read after the allocations, so every allocation in use has its Service here.
  const cache = cacheOf(rest, services);
  await cache.ready({ type: 'fresh' });
  const used = new Set(ports.map((port) => `${rest.layout.root}${portPrefix}${port}`));
  const slices = new Slices();
  for (const entry of cache.all()) {
    await slices.step(entry.sizeBytes);
    for (const { key } of claimsOf(rest, services, entry)) used.add(key);
  }
  for (const { key, modRevision } of kvs.filter((kv) => !used.has(decodeKey(kv.key)))) {
    const isUnchanged = { key, target: 'mod', result: 'equal', number: modRevision } as const;
    await guarded(
      rest.store.txn({ compare: [isUnchanged], success: [{ type: 'delete', key }], failure: [] }),
    );
  }
}

/** Yields the paths of the Services that have a missing allocation. */
async function* lackingClaims(rest: RestDeps, services: Resource): AsyncGenerator<string> {
  const cache = cacheOf(rest, services);
  await cache.ready({ type: 'fresh' });
  const all = cache.all();
  if (all.length === 0) return;
  // Allocations are read after the Services. The informer reports any later deletion.
  const taken = new Set<string>();
  for (const prefix of [addressPrefix, portPrefix].map((below) => rest.layout.root + below))
    for (const name of await claimedBelow(rest.store, prefix)) taken.add(prefix + name);
  const slices = new Slices();
  for (const entry of all) {
    await slices.step(entry.sizeBytes);
    if (claimsOf(rest, services, entry).some(({ key }) => !taken.has(key))) yield entry.path;
  }
}

async function restoreClaims(rest: RestDeps, services: Resource, path: string): Promise<void> {
  // Retries if the Service changes concurrently.
  for (let isDone = false; !isDone;) {
    const service = await cacheOf(rest, services).get(path, { type: 'fresh' });
    const claims = service === undefined ? [] : claimsOf(rest, services, service);
    if (service === undefined || claims.length === 0) return;
    const key = encodeKey(service.key);
    const { succeeded } = await guarded(
      rest.store.txn({
        compare: [{ key, target: 'mod', result: 'equal', number: service.revision }],
        success: claims.map((claim) => putIfAbsent(rest, claim)),
        failure: [],
      }),
    );
    isDone = succeeded;
  }
}

/**
 * Writes an allocation unless it exists, so that another Service's allocation is not overwritten.
 */
function putIfAbsent(rest: RestDeps, claim: HeldClaim): Op {
  const key = encodeKey(claim.key);
  const value = new TextEncoder().encode(stringifyJson(asNew(rest, claim.value)));
  const isAbsent = { key, target: 'create', result: 'equal', number: 0 } as const;
  return {
    type: 'txn',
    txn: { compare: [isAbsent], success: [{ type: 'put', key, value }], failure: [] },
  };
}

/** Gives a recreated IPAddress a new UID and creation time. */
function asNew(rest: RestDeps, value: JsonObject): JsonObject {
  const metadata = child(value, 'metadata');
  if (metadata === undefined) return value;
  const creationTimestamp = formatTime(rest.clock.now());
  return { ...value, metadata: { ...metadata, uid: rest.newUid(), creationTimestamp } };
}

function claimsOf(rest: RestDeps, services: Resource, entry: StoredEntry): readonly HeldClaim[] {
  const { claims } = placeOf(rest, services, entry.namespace, entry.name);
  try {
    return claims?.(entry.parse()) ?? [];
  } catch {
    // The stored value is not a valid Service; it was written directly to the store.
    return [];
  }
}
