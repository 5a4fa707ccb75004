// Handles DELETE. The object is removed immediately, or marked as terminating if it has finalizers
// or a grace period, or is a namespace with content to clean up.
import {
  ApiError,
  conflict,
  forbidden,
  type Status,
  isNamespaces,
} from '../../apimachinery/api-error.ts';
import { getObject } from '../../apimachinery/field-accessors.ts';
import { cloneJson, equalJson } from '../../apimachinery/json/json.ts';
import type { KubeObject, ObjectMeta } from '../../apimachinery/kube-object.ts';
import { formatTime, parseTime } from '../../apimachinery/time.ts';
import type { Resource } from '../../kinds/resource.ts';
import {
  isStoreFull,
  type Mutation,
  type Outcome,
  type StoredObject,
  type WriteResult,
} from '../../storage/index.ts';
import { admitDeletion } from './delete-admission.ts';
import { crdPreconditions } from '../crd-precondition.ts';
import { deleteOptions, type DeleteOptions } from '../delete-options.ts';
import { isCrd, propagationFinalizers } from '../propagation-policy.ts';
import type { RestRequest, RestReply } from '../rest-request.ts';
import { objectTimeMs, type RestDeps } from '../rest-deps.ts';
import { writeOptions } from '../write-context.ts';
import { WriteYielder } from '../write-yielder.ts';
import { isReadyForRemoval, namespaceFinalizers } from '../update-pipeline.ts';

export async function remove(deps: RestDeps, request: RestRequest): Promise<RestReply> {
  const { resource, namespace, name = '' } = request;
  const options = await deleteOptions(request);
  const whyKept = resource.strategy.undeletableReason?.(name);
  if (whyKept !== undefined) throw forbidden(resource, name, whyKept);
  warnOfOrphans(request, options);
  const written = await removeObject(deps, request, { namespace, name, options });
  const isGone = written.type === 'deleted';
  if (isGone && resource.returnsDeletedObject !== true) {
    return { type: 'status', code: 200, status: success(resource, name, written.object) };
  }
  // Upstream returns 202 only to clients that use the deprecated orphanDependents option.
  const code = !isGone && options.orphanDependents === false ? 202 : 200;
  return { type: 'object', code, entry: written, isGone };
}

export function warnOfOrphans(
  { resource, warn }: RestRequest,
  { propagation, orphanDependents }: DeleteOptions,
): void {
  const text = resource.orphansByDefault?.warning;
  if (text !== undefined && propagation === undefined && orphanDependents === undefined) warn(text);
}

export interface Removal {
  readonly namespace: string | undefined;
  readonly name: string;
  readonly options: DeleteOptions;
  /** Mutates the terminating object. Watchers see the change before the object is removed. */
  readonly onMarked?: (object: KubeObject, now: string) => void;
  /** True for an eviction, which admission has seen as the creation of an Eviction. */
  readonly isAdmitted?: boolean;
}

export async function removeObject(
  deps: RestDeps,
  request: RestRequest,
  { namespace, name, options, onMarked, isAdmitted = false }: Removal,
): Promise<WriteResult> {
  const { resource } = request;
  const storage = deps.storage.for(resource);
  const location = storage.locate(namespace, name);
  const storageOptions = writeOptions(request, options);
  const decide = async (current: StoredObject, marksFirst: boolean): Promise<Outcome> => {
    const preconditions = [...((await request.preconditions?.(current.object)) ?? [])];
    checkPreconditions(resource, current.object, options);
    const isPending = isAlreadyPending(current.object, options);
    if (isPending && onMarked === undefined) return { type: 'unchanged', preconditions };
    if (!isAdmitted)
      await admitDeletion(deps, request, { old: current.object, options, preconditions });
    const yielder = new WriteYielder(current.sizeBytes, request);
    if (yielder.isLarge) await yielder.next();
    const nowMs = objectTimeMs(deps);
    const removal = decideRemoval(resource, current, options, {
      nowMs,
      marksFirst,
      isPending,
      finalizers: propagationFinalizers(resource, current.object, options, deps),
      onMarked,
    });
    if (yielder.isLarge) await yielder.next();
    if (removal === undefined) return { type: 'unchanged', preconditions };
    if (removal.type === 'put') preconditions.push(...crdPreconditions(deps, resource));
    return { type: removal.type, object: removal.object, preconditions };
  };
  const write = (marksFirst: boolean): Promise<WriteResult> =>
    storage.delete(location, storageOptions, (current) => decide(current, marksFirst));
  // A Pod is first stored with its deletionTimestamp, which watchers rely on, and then removed.
  const marksFirst = resource.strategy.graceSeconds !== undefined && !options.isDryRun;
  const written = await write(marksFirst).catch((error: unknown) => {
    // A full store accepts only deletions, which are how its operator frees space.
    if (marksFirst && isStoreFull(error)) return write(false);
    throw error;
  });
  if (written.type !== 'updated' || !isReadyForRemoval(written.object)) return written;

  // This is the second write of an immediate, graceful deletion. The first has passed admission.
  const removeMarked = ({ object }: StoredObject): Outcome =>
    object.metadata.uid === written.object.metadata.uid && isReadyForRemoval(object)
      ? { type: 'delete', object, preconditions: [] }
      : { type: 'unchanged', preconditions: [] };
  try {
    const removed = await storage.delete(location, storageOptions, removeMarked);
    return removed.type === 'deleted' ? removed : written;
  } catch (error) {
    // A controller that saw the first write may have been faster.
    if (error instanceof ApiError && error.code === 404) return written;
    throw error;
  }
}

interface RemovalContext {
  readonly nowMs: number;
  readonly marksFirst: boolean;
  /** True if the request's options have no effect, because an earlier deletion is in progress. */
  readonly isPending: boolean;
  readonly finalizers: string[];
  readonly onMarked: Removal['onMarked'];
}

/** Returns undefined if the object is already terminating and the request changes nothing. */
function decideRemoval(
  resource: Resource,
  { object: old }: StoredObject,
  options: DeleteOptions,
  { nowMs, marksFirst, isPending, finalizers, onMarked }: RemovalContext,
): Pick<Mutation, 'type' | 'object'> | undefined {
  const object = copyForDeletion(old);
  onMarked?.(object, formatTime(nowMs));
  if (isPending) return equalJson(object, old) ? undefined : { type: 'put', object };
  const wasMarked = object.metadata.deletionTimestamp !== undefined;
  if (!wasMarked) markForDeletion(resource, object, options, nowMs);
  else shortenGrace(object.metadata, options, nowMs);
  if (finalizers.length > 0) object.metadata.finalizers = finalizers;
  else delete object.metadata.finalizers;
  if (!wasMarked) resource.strategy.prepareForDelete?.(object, formatTime(nowMs));
  if (isNamespaces(resource) && !wasMarked) markTerminating(object);
  if (isReadyForRemoval(object)) {
    if (wasMarked && onMarked === undefined) return { type: 'delete', object };
    if (resource.strategy.graceSeconds === undefined) return { type: 'delete', object: old };
    return { type: marksFirst ? 'put' : 'delete', object };
  }
  // A repeated delete that changes nothing is a no-op, because controllers retry deletes.
  return wasMarked && equalJson(object, old) ? undefined : { type: 'put', object };
}

/**
 * Copies metadata and status, which deletion mutates, and shares the rest with the stored object.
 */
function copyForDeletion(old: KubeObject): KubeObject {
  const object: KubeObject = { ...old, metadata: { ...old.metadata } };
  if (old['status'] !== undefined) object['status'] = cloneJson(old['status']);
  return object;
}

/** Sets deletionTimestamp and the grace period, which is 0 for kinds without graceful deletion. */
function markForDeletion(
  resource: Resource,
  object: KubeObject,
  options: DeleteOptions,
  nowMs: number,
): void {
  const { metadata } = object;
  const grace = resource.strategy.graceSeconds?.(object, options.gracePeriodSeconds) ?? 0;
  metadata.deletionTimestamp = formatTime(nowMs + grace * 1000);
  // kube-apiserver's first deletion of a CRD sets no other metadata.
  if (isCrd(resource)) return;
  metadata.deletionGracePeriodSeconds = grace;
  if (metadata.generation !== undefined && metadata.generation > 0) metadata.generation += 1;
}

/**
 * A repeated delete is ignored, without admission, unless it shortens the grace period. With no
 * grace period left and no content to clean up it proceeds, because it may change the finalizers.
 */
function isAlreadyPending(old: KubeObject, { gracePeriodSeconds }: DeleteOptions): boolean {
  const { deletionTimestamp, deletionGracePeriodSeconds: left = 0 } = old.metadata;
  if (deletionTimestamp === undefined) return false;
  return left > 0 ? (gracePeriodSeconds ?? left) >= left : namespaceFinalizers(old).length > 0;
}

/** As in upstream's `BeforeDelete`, the deadline never moves into the past. */
function shortenGrace(metadata: ObjectMeta, options: DeleteOptions, nowMs: number): void {
  const left = metadata.deletionGracePeriodSeconds ?? 0;
  const requested = options.gracePeriodSeconds ?? left;
  if (requested >= left) return;
  const deadlineMs = parseTime(metadata.deletionTimestamp ?? '') ?? 0;
  const shortenedMs = deadlineMs - (left - requested) * 1000;
  metadata.deletionTimestamp = formatTime(Math.max(shortenedMs, nowMs));
  // A period that has already passed becomes the shortest one that does not force the deletion.
  metadata.deletionGracePeriodSeconds = shortenedMs < nowMs ? Math.min(requested, 1) : requested;
}

function markTerminating(object: KubeObject): void {
  object['status'] = { ...getObject(object, 'status'), phase: 'Terminating' };
  delete object.metadata.deletionGracePeriodSeconds;
}

function checkPreconditions(
  resource: Resource,
  { metadata: { name = '', uid = '', resourceVersion = '' } }: KubeObject,
  options: Pick<DeleteOptions, 'uid' | 'resourceVersion'>,
): void {
  const throwConflict = (what: string, expected: string, found: string, why: string): never => {
    const differs = `the ${what} in the precondition (${expected}) does not match the ${what} in record (${found})`;
    // kube-apiserver names the kind instead of the resource in this error only.
    const named = { group: resource.group, plural: resource.kind };
    throw conflict(named, name, `${differs}. The object might have been ${why}`);
  };
  if (options.uid !== undefined && options.uid !== uid)
    throwConflict('UID', options.uid, uid, 'deleted and then recreated');
  if (options.resourceVersion !== undefined && options.resourceVersion !== resourceVersion)
    throwConflict('ResourceVersion', options.resourceVersion, resourceVersion, 'modified');
}

function success({ group, plural }: Resource, name: string, object: KubeObject): Status {
  const { uid } = object.metadata;
  return {
    kind: 'Status',
    apiVersion: 'v1',
    metadata: {},
    status: 'Success',
    details: {
      name,
      ...(group === '' ? {} : { group }),
      kind: plural,
      ...(uid === undefined ? {} : { uid }),
    },
  };
}
