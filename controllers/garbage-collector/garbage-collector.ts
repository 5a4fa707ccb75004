// The garbage collector deletes objects whose owners no longer exist. It also processes the
// `orphan` finalizer, which detaches dependents, and `foregroundDeletion`, which deletes blocking
// dependents first. It watches every resource and re-reads an object for each reconcile, so a lost
// race only causes a retry.
import type {
  KubeObject,
  ObjectMeta,
  OwnerReference,
} from '../../apiserver/apimachinery/kube-object.js';
import { parseApiVersion } from '../../apiserver/apimachinery/kube-object.js';
import { keyFor } from '../../apiserver/apimachinery/object-key.js';
import type { Resource } from '../../apiserver/kinds/resource.js';
import type { StoredEntry } from '../../apiserver/storage/cache/entry.js';
import type { InformerEvent } from '../../apiserver/storage/informer.js';
import { startAggregatedInformers } from './aggregated-informers.js';
import { DependentClient, isAggregated } from './dependent-client.js';
import {
  resourceKey,
  type AggregatedApis,
  type AggregatedResource,
} from '../framework/aggregated-apis.js';
import { stopOnAbort } from '../framework/leader-election.js';
import { classifyOwners, type Owner } from './classify-owners.js';
import { OwnerGraph, type Dependent } from './owner-graph.js';
import {
  foregroundFinalizer,
  mayHaveGcMetadata,
  isInForegroundDeletion,
  orphanFinalizer,
  propagationPolicyOf,
  removeOwnerReferences,
} from './owner-references.js';
import type { ControllerContext } from '../framework/types.js';
import { controllerUser, controllerClient, objectRef } from '../framework/client.js';
import { WorkQueue } from '../../runtime/work-queue.js';
import { inParallel, defaultConcurrency } from '../../runtime/in-parallel.js';
import { yieldBeforeItem } from '../../runtime/scheduler/yield.js';
import { copyString } from '../../apiserver/apimachinery/json/util.js';
import type { ControllerApi } from '../framework/controller-api.js';

const controllerName = 'generic-garbage-collector';

export const startGarbageCollector = (context: ControllerContext): Promise<void> =>
  new GarbageCollector(context).start();

class GarbageCollector {
  readonly #context: ControllerContext;
  readonly #api: ControllerApi;
  readonly #client: DependentClient;
  readonly #graph = new OwnerGraph();
  readonly #queue: WorkQueue<Dependent>;
  /** The UIDs of cached owners. The value is undefined if the owner is being deleted. */
  readonly #liveUids = new WeakMap<StoredEntry, string | undefined>();
  /** The owners in foreground deletion whose dependents have all been queued, by UID. */
  readonly #dependentsQueued = new Map<string, Dependent>();
  /** The objects with an owner whose kind an extension API server may serve later. */
  readonly #unresolved = new Map<string, Dependent>();
  /** The watched storage paths. All versions of a resource share one. */
  readonly #watchedPaths = new Set<string>();
  /** The registry's generation at the last scan for new resources. */
  #generation = 0;

  constructor(context: ControllerContext) {
    const { api, aggregatedApis, signal } = context;
    this.#context = context;
    this.#api = api;
    this.#client = new DependentClient(
      controllerClient(api, controllerName),
      aggregatedApis?.client(controllerUser(controllerName), signal),
    );
    this.#queue = new WorkQueue((item) => this.#reconcile(item), context, defaultConcurrency);
  }

  async start(): Promise<void> {
    await this.#watchNewResources();
    if (this.#context.aggregatedApis) this.#watchAggregated(this.#context.aggregatedApis);
  }

  #watchAggregated(apis: AggregatedApis): void {
    const itemOf = (resource: AggregatedResource, { metadata }: KubeObject): Dependent =>
      aggregatedItem(resource, metadata.namespace, metadata.name ?? '');
    startAggregatedInformers({
      ...this.#context,
      apis,
      user: controllerUser(controllerName),
      onUpsert: (resource, object) => {
        const item = itemOf(resource, object);
        const { ownerReferences = [], deletionTimestamp } = object.metadata;
        const hadOwners = this.#graph.has(item);
        this.#graph.set(
          item,
          ownerReferences.map(({ uid }) => uid),
        );
        if (ownerReferences.length > 0 || deletionTimestamp !== undefined)
          this.#queue.add(item.id, item);
        // The update may have unblocked an owner in foreground deletion.
        if (hadOwners)
          for (const owner of this.#dependentsQueued.values()) this.#queue.add(owner.id, owner);
      },
      onDelete: (resource, object) => {
        this.#onDelete(itemOf(resource, object), object.metadata);
      },
    });
    const retryUnresolved = (): void => {
      for (const item of this.#unresolved.values()) this.#queue.add(item.id, item);
      this.#unresolved.clear();
    };
    stopOnAbort(this.#context.signal, apis.onChange(retryUnresolved));
  }

  /** Starts watching resources that are not watched yet. CRDs add resources at run time. */
  async #watchNewResources(): Promise<void> {
    const { resources, storage } = this.#api;
    this.#generation = resources.generation;
    for (const resource of resources.all()) {
      const path = storage.layout.path(resource);
      if (!isDeletable(resource) || this.#watchedPaths.has(path)) continue;
      if (this.#context.signal.aborted) return;
      this.#watchedPaths.add(path);
      await this.#watchPath(path);
    }
  }

  /** Watches by storage path, because the resource that serves it may be replaced or removed. */
  async #watchPath(path: string): Promise<void> {
    const { resources, storage } = this.#api;
    let served: Resource | undefined;
    const find = (): Resource | undefined => {
      const current = resources
        .all()
        .find((resource) => isDeletable(resource) && storage.layout.path(resource) === path);
      served = current ?? served;
      return current;
    };
    const { synced, ended } = this.#api.watchResource(find, {
      signal: this.#context.signal,
      onChange: (change) => {
        if (served !== undefined) this.#onChange(served, change);
      },
    });
    void ended.then(() => this.#watchedPaths.delete(path));
    await synced;
  }

  #onChange(resource: Resource, { before, after }: InformerEvent): void {
    if (this.#api.resources.generation !== this.#generation) void this.#watchNewResources();
    if (after !== undefined) {
      this.#onUpsert(resource, after, before);
      return;
    }
    // Skips decoding a deleted object if no object has an owner.
    if (before === undefined || this.#graph.isEmpty) return;
    this.#onDelete(this.#toItem(resource, before), before.metadata);
  }

  #onDelete(item: Dependent, metadata: ObjectMeta): void {
    this.#graph.set(item, []);
    this.#unresolved.delete(item.id);
    this.#dependentsQueued.delete(metadata.uid ?? '');
    this.#enqueueDependents(metadata.uid ?? '');
    // An owner in foreground deletion may have been waiting for this dependent.
    for (const reference of metadata.ownerReferences ?? []) {
      const owner = this.#resolveOwner(reference, metadata.namespace);
      if (owner !== undefined) this.#queue.add(owner.id, owner);
    }
  }

  /** Handles an added or updated object. Decodes it only if it may have owners or be terminating. */
  #onUpsert(resource: Resource, entry: StoredEntry, before?: StoredEntry): void {
    const mayHaveHadOwners = before !== undefined && !this.#graph.isEmpty;
    const isRelevant =
      mayHaveGcMetadata(entry) ||
      (mayHaveHadOwners && this.#graph.has(this.#toItem(resource, entry)));
    if (!isRelevant) return;
    const { metadata } = entry;
    const item = this.#toItem(resource, entry);
    this.#graph.set(
      item,
      (metadata.ownerReferences ?? []).map((reference) => copyString(reference.uid)),
    );
    // The deletion of a live owner queues its dependents, so nothing needs to be read until then.
    const isSettled =
      metadata.deletionTimestamp === undefined &&
      (metadata.ownerReferences ?? []).every((owner) =>
        this.#isCachedAsLive(owner, item.namespace),
      );
    if (!isSettled) this.#queue.add(item.id, item);
    if (before !== undefined && this.#dependentsQueued.size > 0)
      this.#enqueueUnblockedOwners(before.metadata, metadata);
  }

  /** Queues the owners in foreground deletion that an update has stopped blocking. */
  #enqueueUnblockedOwners(before: ObjectMeta, after: ObjectMeta): void {
    for (const reference of before.ownerReferences ?? []) {
      if (!this.#dependentsQueued.has(reference.uid)) continue;
      const current = after.ownerReferences?.find(({ uid }) => uid === reference.uid);
      if (current?.blockOwnerDeletion === true) continue;
      const owner = this.#resolveOwner(reference, before.namespace);
      if (owner !== undefined) this.#queue.add(owner.id, owner);
    }
  }

  #isCachedAsLive(reference: OwnerReference, namespace: string | undefined): boolean {
    const owner = this.#resolveOwner(reference, namespace);
    const entry = owner && this.#cached(owner);
    if (entry === undefined) return false;
    if (!this.#liveUids.has(entry)) {
      const { uid, deletionTimestamp } = entry.metadata;
      this.#liveUids.set(entry, deletionTimestamp === undefined ? uid : undefined);
    }
    return this.#liveUids.get(entry) === reference.uid;
  }

  #enqueueDependents(ownerUid: string): void {
    for (const dependent of this.#graph.dependentsOf(ownerUid)) {
      this.#queue.add(dependent.id, dependent);
    }
  }

  /** Reconciles the current state of one object. */
  async #reconcile(item: Dependent): Promise<void> {
    await yieldBeforeItem(this.#cached(item)?.sizeBytes);
    const object = await this.#client.get(item);
    if (object === undefined) return;
    const { deletionTimestamp, finalizers = [], ownerReferences = [] } = object.metadata;
    if (deletionTimestamp !== undefined) {
      if (finalizers.includes(orphanFinalizer)) await this.#orphanDependents(item, object);
      else if (finalizers.includes(foregroundFinalizer)) await this.#deleteDependents(item, object);
      return;
    }
    if (ownerReferences.length > 0) await this.#attemptToDelete(item, object, ownerReferences);
  }

  /**
   * Deletes the object if it has no live owner, and otherwise removes its stale owner references.
   * Both writes are conditional on its resourceVersion; a concurrent change queues it again.
   */
  async #attemptToDelete(
    item: Dependent,
    object: KubeObject,
    references: readonly OwnerReference[],
  ): Promise<void> {
    const { uid = '', resourceVersion, namespace } = object.metadata;
    if (
      this.#context.aggregatedApis &&
      references.some((each) => !this.#resolveOwner(each, namespace))
    )
      this.#unresolved.set(item.id, item);
    const { stale, hasWaitingOwner } = await classifyOwners(references, (reference) =>
      this.#fetchOwner(reference, namespace),
    );
    if (stale.length < references.length) {
      if (stale.length > 0) await this.#dropReferences(item, object, stale);
      return;
    }
    // An owner in foreground deletion must also wait for the dependents of this object.
    const hasDependents = this.#graph.dependentsOf(uid).length > 0;
    const propagationPolicy =
      hasWaitingOwner && hasDependents ? 'Foreground' : propagationPolicyOf(object);
    const preconditions = { uid, resourceVersion };
    await this.#client.delete(item, { propagationPolicy, preconditions });
  }

  async #fetchOwner(
    reference: OwnerReference,
    namespace: string | undefined,
  ): Promise<Owner | 'unknown' | undefined> {
    const item = this.#resolveOwner(reference, namespace);
    if (item === undefined) return 'unknown';
    await yieldBeforeItem(this.#cached(item)?.sizeBytes);
    const owner = await this.#client.get(item);
    if (owner !== undefined)
      return { uid: owner.metadata.uid, isDeletingDependents: isInForegroundDeletion(owner) };
    // The 404 may mean that the owner's resource is no longer served.
    return this.#resolveOwner(reference, namespace) === undefined ? 'unknown' : undefined;
  }

  async #orphanDependents(item: Dependent, owner: KubeObject): Promise<void> {
    const { uid = '' } = owner.metadata;
    await inParallel(this.#dependentsOf(owner), async (dependent) => {
      await yieldBeforeItem(this.#cached(dependent)?.sizeBytes);
      await this.#client.change(dependent, (object) => removeOwnerReferences(object, [uid]));
    });
    await this.#removeFinalizer(item, owner, orphanFinalizer);
  }

  /**
   * Handles foreground deletion. Queues all dependents once; each deleted dependent then queues the
   * owner to check whether any blocking ones remain.
   */
  async #deleteDependents(item: Dependent, owner: KubeObject): Promise<void> {
    const { uid = '' } = owner.metadata;
    const dependents = this.#dependentsOf(owner);
    if (!this.#dependentsQueued.has(uid)) {
      this.#dependentsQueued.set(uid, item);
      for (const dependent of dependents) this.#queue.add(dependent.id, dependent);
    }
    for (const dependent of dependents) if (await this.#isBlocking(dependent, owner)) return;
    await this.#removeFinalizer(item, owner, foregroundFinalizer);
    this.#dependentsQueued.delete(uid);
  }

  /** Returns an owner's dependents. References from other namespaces do not count. */
  #dependentsOf({ metadata: { uid = '', namespace } }: KubeObject): readonly Dependent[] {
    const all = this.#graph.dependentsOf(uid);
    return namespace === undefined
      ? all
      : all.filter((dependent) => dependent.namespace === namespace);
  }

  async #isBlocking(dependent: Dependent, owner: KubeObject): Promise<boolean> {
    await yieldBeforeItem(this.#cached(dependent)?.sizeBytes);
    const object = await this.#client.get(dependent);
    const reference = object?.metadata.ownerReferences?.find(
      ({ uid }) => uid === owner.metadata.uid,
    );
    if (object === undefined || reference === undefined) return false;
    if (!isInForegroundDeletion(object)) {
      if (reference.blockOwnerDeletion !== true) return false;
      // Queues it again, because a cluster reset may have restored the owner since it was last
      // queued.
      if (object.metadata.deletionTimestamp === undefined) this.#queue.add(dependent.id, dependent);
      return true;
    }
    // Breaks ownership cycles: a dependent that is itself waiting for this owner does not block it.
    return !(await this.#dependsOn(owner, object.metadata.uid));
  }

  /**
   * Returns true if `object` depends on `uid`, directly or transitively. Searches upward, because
   * an object has few owners but may have 100,000 dependents.
   */
  async #dependsOn(object: KubeObject, uid: string | undefined): Promise<boolean> {
    const visited = new Set<string>();
    const pending = [object];
    for (let current = pending.pop(); current !== undefined; current = pending.pop()) {
      const { ownerReferences = [], namespace } = current.metadata;
      for (const reference of ownerReferences) {
        if (reference.uid === uid) return true;
        if (visited.has(reference.uid)) continue;
        visited.add(reference.uid);
        const item = this.#resolveOwner(reference, namespace);
        const entry = item && this.#cached(item);
        await yieldBeforeItem(entry?.sizeBytes);
        const owner = item && isAggregated(item) ? await this.#client.get(item) : entry?.parse();
        if (owner?.metadata.uid === reference.uid) pending.push(owner);
      }
    }
    return false;
  }

  async #dropReferences(
    item: Dependent,
    seen: KubeObject,
    references: readonly OwnerReference[],
  ): Promise<void> {
    const uids = references.map((reference) => reference.uid);
    const drop = (object: KubeObject): boolean => removeOwnerReferences(object, uids);
    await this.#client.changeIfUnchanged(item, seen, drop);
  }

  /** Removes a finalizer, provided the owner is unchanged since its dependents were processed. */
  async #removeFinalizer(item: Dependent, seen: KubeObject, name: string): Promise<void> {
    await this.#client.changeIfUnchanged(item, seen, ({ metadata }) => {
      metadata.finalizers = (metadata.finalizers ?? []).filter((other) => other !== name);
      if (metadata.finalizers.length === 0) delete metadata.finalizers;
      return true;
    });
  }

  #cached(item: Dependent): StoredEntry | undefined {
    if (isAggregated(item)) return undefined;
    const { resource, namespace, name } = item;
    return this.#api.lister(resource).getCached(keyFor(namespace, name));
  }

  #toItem(resource: Resource, entry: StoredEntry): Dependent {
    const { namespace, name, path } = entry;
    return {
      id: `${this.#api.storage.layout.path(resource)}/${path}`,
      ...objectRef(resource, namespace, name),
    };
  }

  /** Resolves an owner reference. The owner is cluster-scoped or in the dependent's namespace. */
  #resolveOwner(
    { apiVersion, kind, name }: OwnerReference,
    namespace: string | undefined,
  ): Dependent | undefined {
    const { group, version } = parseApiVersion(apiVersion);
    const resource =
      this.#context.aggregatedApis
        ?.resources()
        .find((each) => each.kind === kind && each.group === group && each.version === version) ??
      this.#api.resources.findKind(group, version, kind);
    // The existence of a kind without `get`, such as TokenReview, cannot be checked.
    if (resource?.verbs.includes('get') !== true) return undefined;
    const isNamespaced = resource.scope === 'Namespaced';
    if (isNamespaced && namespace === undefined) return undefined;
    const ownerNamespace = isNamespaced ? namespace : undefined;
    if ('isAggregated' in resource) return aggregatedItem(resource, ownerNamespace, name);
    const path = keyFor(ownerNamespace, name);
    return {
      id: `${this.#api.storage.layout.path(resource)}/${path}`,
      ...objectRef(resource, ownerNamespace, name),
    };
  }
}

const aggregatedItem = (
  resource: AggregatedResource,
  namespace: string | undefined,
  name: string,
): Dependent => ({
  id: `${resourceKey(resource)}/${namespace ?? ''}/${name}`,
  resource,
  namespace,
  name,
});

const isDeletable = ({ virtual, verbs }: Resource): boolean => !virtual && verbs.includes('delete');
