// Deletes all objects of the given resources concurrently, in one namespace or in all. Reports the
// objects that remain because of finalizers, a grace period or a rejected deletion. Objects that
// are waiting for a finalizer or a grace period are not deleted again. An object that cannot be
// read remains too, because it may have finalizers.
import {
  ApiError,
  StaleObjectError,
  WebhookDenialError,
  type QualifiedResource,
} from '../../apiserver/apimachinery/api-error.ts';
import type {
  DeleteOptions,
  LocalClient,
} from '../../apiserver/apimachinery/local-client-types.ts';
import { keyFor } from '../../apiserver/apimachinery/object-key.ts';
import { isPolicyFinalizer } from '../../apiserver/apimachinery/policy-finalizers.ts';
import type { Resource } from '../../apiserver/kinds/resource.ts';
import type { StoredEntry } from '../../apiserver/storage/cache/entry.ts';
import { mapStoreErrors } from '../../apiserver/storage/store-errors.ts';
import { decodeKey, encodeKey } from '../../apiserver/storage/keys.ts';
import { sleep } from '../../runtime/time/clock.ts';
import { prefixEnd, StoreError } from '../../store/index.ts';
import type { ControllerContext } from './types.ts';
import { objectRef, versionForWrites, type ObjectRef } from './client.ts';
import { inParallel } from '../../runtime/concurrency/in-parallel.ts';
import { yieldBeforeItem } from '../../runtime/scheduler/yield.ts';
import type { ControllerApi } from './controller-api.ts';
import type { ObjectMeta } from '../../apiserver/apimachinery/kube-object.ts';
import { asBuffer } from '../../runtime/collections/as-buffer.ts';

export interface RemainingObject {
  readonly resource: QualifiedResource;
  readonly finalizers: readonly string[];
  /** The error that rejected the deletion, such as a denial or timeout in a webhook or policy. */
  readonly deletionError?: ApiError;
}

interface BulkDeleteOptions {
  readonly namespace?: string;
  /** Without a policy, each object's `orphan` or `foregroundDeletion` finalizer applies. */
  readonly propagationPolicy?: 'Background';
}

const pageSize = 5_000;
/**
 * After this many rejections for one resource, its other objects are skipped until the next pass.
 */
const maxErrorsPerResource = 100;

export async function bulkDelete(
  api: ControllerApi,
  client: LocalClient,
  resources: readonly Resource[],
  { namespace, propagationPolicy }: BulkDeleteOptions = {},
): Promise<RemainingObject[]> {
  const remaining: RemainingObject[] = [];
  const errorCounts = new Map<Resource, number>();
  await inParallel(listObjectRefs(api, resources, namespace), async (ref) => {
    const cached = api.lister(ref.resource).getCached(keyFor(ref.namespace, ref.name));
    const entry = cached.state === 'present' ? cached.value : undefined;
    await yieldBeforeItem(entry?.sizeBytes);
    const { resource } = ref;
    const finalizers = terminatingFinalizers(entry);
    // A policy also replaces that of an earlier deletion.
    const changesPolicy =
      propagationPolicy !== undefined && finalizers?.some(isPolicyFinalizer) === true;
    if (finalizers !== undefined && !changesPolicy) {
      remaining.push({ resource, finalizers });
      return;
    }
    if ((errorCounts.get(resource) ?? 0) >= maxErrorsPerResource) return;
    const target = objectRef(versionForWrites(api, resource), ref.namespace, ref.name);
    const survivor = await deleteOne(client, target, { propagationPolicy });
    if (survivor === undefined) return;
    remaining.push(survivor);
    if (survivor.deletionError) errorCounts.set(resource, (errorCounts.get(resource) ?? 0) + 1);
  });
  return remaining;
}

/** Up to this many remaining objects, the next pass is not delayed. */
const maxUndelayedObjects = 100;
const delayPerObjectMs = 0.5;
const maxDelayMs = 10_000;

/**
 * Delays the next pass in proportion to the number of remaining objects, because each change to one
 * of them triggers another pass over all.
 */
export async function delayNextPass(
  { length }: readonly RemainingObject[],
  { clock, signal }: Pick<ControllerContext, 'clock' | 'signal'>,
): Promise<void> {
  if (length > maxUndelayedObjects)
    await sleep(clock, Math.min(length * delayPerObjectMs, maxDelayMs), signal);
}

/**
 * Throws the first deletion error, so that the work queue retries. No event signals that a webhook
 * or policy would now allow the deletion.
 */
export function throwFirstDeletionError(remaining: readonly RemainingObject[]): void {
  for (const { deletionError } of remaining) if (deletionError !== undefined) throw deletionError;
}

/** Most objects are not terminating, and a search of their bytes saves parsing them. */
const deletionMarker = Buffer.from('"deletionTimestamp"');

/** Returns true for a terminating object that neither a finalizer nor a grace period holds. */
export const awaitsRemoval = ({
  deletionTimestamp,
  deletionGracePeriodSeconds,
  finalizers = [],
}: ObjectMeta): boolean =>
  deletionTimestamp !== undefined && deletionGracePeriodSeconds === 0 && finalizers.length === 0;

/**
 * Returns the finalizers of a terminating object, or undefined if it still needs a DELETE or cannot
 * be decoded.
 */
function terminatingFinalizers(entry: StoredEntry | undefined): readonly string[] | undefined {
  try {
    if (entry === undefined || !asBuffer(entry.bytes).includes(deletionMarker)) return undefined;
    const { metadata } = entry;
    // A Pod's deletion takes two writes, and a restart or a change of leader can come between them.
    if (metadata.deletionTimestamp === undefined || awaitsRemoval(metadata)) return undefined;
    return metadata.finalizers ?? [];
  } catch {
    return undefined;
  }
}

/** Deletes one object. Returns undefined if it no longer exists. */
async function deleteOne(
  client: LocalClient,
  ref: ObjectRef,
  options: DeleteOptions,
): Promise<RemainingObject | undefined> {
  const { resource } = ref;
  try {
    const terminating = await client.delete(ref, options);
    return terminating && { resource, finalizers: terminating.metadata.finalizers ?? [] };
  } catch (error) {
    const code = error instanceof ApiError ? error.code : 500;
    if (error instanceof WebhookDenialError)
      return { resource, finalizers: [], deletionError: error };
    if (code === 404) return undefined;
    if (error instanceof ApiError && !affectsAllDeletions(error))
      return { resource, finalizers: [], deletionError: error };
    throw error;
  }
}

/** Returns true for a failed precondition, such as a lost leadership, or an overloaded store. */
const affectsAllDeletions = (error: ApiError): boolean =>
  error instanceof StaleObjectError ||
  (overloadCodes.has(error.code) && error.cause instanceof StoreError);
const overloadCodes: ReadonlySet<number> = new Set([429, 503, 504]);

async function* listObjectRefs(
  api: ControllerApi,
  resources: readonly Resource[],
  namespace: string | undefined,
): AsyncGenerator<ObjectRef> {
  // Most resources have no objects here, so all first pages are fetched concurrently.
  const firstPages = await Promise.all(
    resources.map((resource) => {
      const prefix = api.storage.layout.prefix(resource, namespace);
      return fetchKeyPage(api, prefix, prefix);
    }),
  );
  for (const [index, resource] of resources.entries()) {
    const prefix = api.storage.layout.prefix(resource);
    for (let page = firstPages[index]; page !== undefined;) {
      for (const key of page.keys) yield refAt(resource, key.slice(prefix.length));
      const { next } = page;
      page =
        next === undefined
          ? undefined
          : await fetchKeyPage(api, api.storage.layout.prefix(resource, namespace), next);
    }
  }
}

interface Page {
  readonly keys: readonly string[];
  /** The start key of the next page, if there is one. */
  readonly next: string | undefined;
}

async function fetchKeyPage(api: ControllerApi, prefix: string, from: string): Promise<Page> {
  const end = prefixEnd(encodeKey(prefix));
  const query = { key: encodeKey(from), end, keysOnly: true, limit: pageSize };
  const { kvs, more } = await mapStoreErrors(api.storage.store.range(query));
  const keys = kvs.map(({ key }) => decodeKey(key));
  return { keys, next: more ? `${keys.at(-1) ?? from}\0` : undefined };
}

function refAt(resource: Resource, path: string): ObjectRef {
  if (resource.scope === 'Cluster') return objectRef(resource, undefined, path);
  const slash = path.indexOf('/');
  return objectRef(resource, path.slice(0, slash), path.slice(slash + 1));
}
