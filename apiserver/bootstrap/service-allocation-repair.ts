// Writes the missing cluster IP and node port allocations of Services directly to the store, and
// deletes stale node port allocations. The controller in controllers/service-allocations.ts decides
// when a repair runs.
//
// Node ports have two representations: frontdesk stores one key per port, and kube-apiserver stores
// one bitmap of all ports (see storage/node-port-bitmap.ts). A repair writes and deletes only the
// keys. It deletes one only if the store has a bitmap, and neither that nor a Service has the port.
import { encodeUtf8 } from '../../runtime/text/utf8.ts';
import { stringifyJson } from '../apimachinery/json/json.ts';
import type { JsonObject } from '../apimachinery/kube-object.ts';
import { formatTime } from '../apimachinery/time.ts';
import { ipAddressKeyPrefix } from '../kinds/core/service/allocation.ts';
import type { Resource } from '../kinds/resource.ts';
import { getObject } from '../apimachinery/field-accessors.ts';
import type { ApiDeps } from '../api-deps.ts';
import type { StoredEntry } from '../storage/cache/entry.ts';
import { listKeySuffixes } from '../storage/allocations.ts';
import type { Allocation } from '../storage/storage-types.ts';
import { nodePortKeyPrefix, portsInBitmap } from '../storage/node-port-bitmap.ts';
import { mapStoreErrors } from '../storage/store-errors.ts';
import { decodeKey, encodeKey } from '../storage/keys.ts';
import { prefixEnd, type Op } from '../../store/index.ts';
import { inParallel } from '../../runtime/concurrency/in-parallel.ts';
import { yieldBeforeItem } from '../../runtime/scheduler/yield.ts';
import { UnreadableValue } from '../storage/decryption-state.ts';

export interface ServiceAllocationRepair {
  /** Restores the allocations of the Service at `namespace/name`. */
  readonly repairOne: (path: string) => Promise<void>;
  readonly repairAll: () => Promise<void>;
}

export function createServiceAllocationRepair(
  deps: ApiDeps,
  services: Resource,
): ServiceAllocationRepair {
  const repairOne = (path: string): Promise<void> => restoreAllocations(deps, services, path);
  const repairAll = async (): Promise<void> => {
    await inParallel(servicesMissingAllocations(deps, services), repairOne);
    if (deps.layout.layout === 'kubernetes') await releaseStalePorts(deps, services);
  };
  return { repairOne, repairAll };
}

/**
 * Releases unused node port allocations. A kube-apiserver on the same store does not delete them
 * when it deletes a Service.
 */
async function releaseStalePorts(deps: ApiDeps, services: Resource): Promise<void> {
  const prefix = encodeKey(deps.layout.root + nodePortKeyPrefix);
  const { kvs } = await mapStoreErrors(deps.store.range({ key: prefix, end: prefixEnd(prefix) }));
  const ports = await portsInBitmap(deps.store, deps.layout.root);
  if (ports === undefined) return;
  // Services are read after the allocations, so every allocation in use has its Service here.
  const cache = deps.caches.for(services);
  await cache.ready({ type: 'fresh' });
  const used = new Set(ports.map((port) => `${deps.layout.root}${nodePortKeyPrefix}${port}`));
  for (const entry of cache.all()) {
    await yieldBeforeItem(entry.sizeBytes);
    const allocations = getAllocations(deps, services, entry);
    // That Service may have any port.
    if (allocations === 'unknown') return;
    for (const { key } of allocations) used.add(key);
  }
  for (const { key, modRevision } of kvs.filter((kv) => !used.has(decodeKey(kv.key)))) {
    const isUnchanged = { key, target: 'mod', result: 'equal', number: modRevision } as const;
    await mapStoreErrors(
      deps.store.txn({ compare: [isUnchanged], success: [{ type: 'delete', key }], failure: [] }),
    );
  }
}

/** Yields the paths of the Services that have a missing allocation. */
async function* servicesMissingAllocations(
  deps: ApiDeps,
  services: Resource,
): AsyncGenerator<string> {
  const cache = deps.caches.for(services);
  await cache.ready({ type: 'fresh' });
  const entries = cache.all();
  if (entries.length === 0) return;
  // Allocations are read after the Services. The informer reports any later deletion.
  const allocated = new Set<string>();
  for (const prefix of [ipAddressKeyPrefix, nodePortKeyPrefix].map(
    (suffix) => deps.layout.root + suffix,
  ))
    for (const name of await listKeySuffixes(deps.store, prefix)) allocated.add(prefix + name);
  for (const entry of entries) {
    await yieldBeforeItem(entry.sizeBytes);
    const allocations = getAllocations(deps, services, entry);
    if (allocations !== 'unknown' && allocations.some(({ key }) => !allocated.has(key)))
      yield entry.path;
  }
}

async function restoreAllocations(deps: ApiDeps, services: Resource, path: string): Promise<void> {
  // Retries if the Service changes concurrently.
  for (let isDone = false; !isDone;) {
    const service = await deps.caches.for(services).get(path, { type: 'fresh' });
    const allocations = service === undefined ? [] : getAllocations(deps, services, service);
    if (service === undefined || allocations === 'unknown' || allocations.length === 0) return;
    const key = encodeKey(service.key);
    const { succeeded } = await mapStoreErrors(
      deps.store.txn({
        compare: [{ key, target: 'mod', result: 'equal', number: service.revision }],
        success: allocations.map((allocation) => putIfAbsent(deps, allocation)),
        failure: [],
      }),
    );
    isDone = succeeded;
  }
}

/**
 * Writes an allocation unless it exists, so that another Service's allocation is not overwritten.
 */
function putIfAbsent(deps: ApiDeps, allocation: Allocation): Op {
  const key = encodeKey(allocation.key);
  const value = encodeUtf8(stringifyJson(withNewIdentity(deps, allocation.value)));
  const isAbsent = { key, target: 'create', result: 'equal', number: 0 } as const;
  return {
    type: 'txn',
    txn: { compare: [isAbsent], success: [{ type: 'put', key, value }], failure: [] },
  };
}

/** Gives a recreated IPAddress a new UID and creation time. */
function withNewIdentity(deps: ApiDeps, value: JsonObject): JsonObject {
  const metadata = getObject(value, 'metadata');
  if (metadata === undefined) return value;
  const creationTimestamp = formatTime(deps.clock.now());
  return { ...value, metadata: { ...metadata, uid: deps.newUid(), creationTimestamp } };
}

function getAllocations(
  deps: ApiDeps,
  services: Resource,
  entry: StoredEntry,
): readonly Allocation[] | 'unknown' {
  try {
    return deps.storage.for(services).allocationsOf(entry.parse());
  } catch (error) {
    if (error instanceof UnreadableValue) return 'unknown';
    // The stored value is not a valid Service; it was written directly to the store.
    return [];
  }
}
