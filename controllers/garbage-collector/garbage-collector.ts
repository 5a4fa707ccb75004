// The garbage collector deletes objects whose owners no longer exist. The graph builder tells it
// which objects to look at. It re-reads an object and its owners for each decision, so a lost race
// only causes a retry.
import { copyString } from '../../apiserver/apimachinery/json/util.ts';
import type { KubeObject, OwnerReference } from '../../apiserver/apimachinery/kube-object.ts';
import { defaultConcurrency, inParallel } from '../../runtime/concurrency/in-parallel.ts';
import { WorkQueue } from '../../runtime/concurrency/work-queue.ts';
import { stopOnAbort } from '../framework/leader-election.ts';
import { throwIfUnknown, unknown, UnknownStateError, type Lookup } from '../framework/lookup.ts';
import type { ControllerContext } from '../framework/types.ts';
import { unlistedReason } from './aggregated-informers.ts';
import { classifyOwners } from './classify-owners.ts';
import { foreignOwnerMessage, ForeignOwners } from './foreign-owners.ts';
import { GraphBuilder } from './graph-builder.ts';
import { InterruptedDeletions } from './interrupted-deletions.ts';
import { ItemClient } from './item-client.ts';
import { resolveOwner, type Item } from './item.ts';
import { OwnerFinalizers } from './owner-finalizers.ts';
import { propagationPolicyOf, removeOwnerReferences, unblockOwners } from './owner-references.ts';
import { createWarn, type Warn } from './warnings.ts';
import { StoreError } from '../../store/index.ts';

export const garbageCollectorName = 'garbage-collector';

export const startGarbageCollector = (context: ControllerContext): Promise<void> =>
  new GarbageCollector(context).start();

const maxImmediateAttempts = 5;

class GarbageCollector {
  readonly #context: ControllerContext;
  readonly #client: ItemClient;
  readonly #queue: WorkQueue<Item>;
  readonly #builder: GraphBuilder;
  readonly #finalizers: OwnerFinalizers;
  readonly #foreignOwners: ForeignOwners;
  readonly #warn: Warn;
  /**
   * The UIDs of the owners that the last attempt found absent, by the dependent's ID. The next
   * attempt relies on them if their CRD has been deleted in between.
   */
  readonly #absentOwners = new Map<string, readonly string[]>();
  /** The kinds of unknown owners that have been logged in this term. */
  readonly #reportedKinds = new Set<string>();

  constructor(context: ControllerContext) {
    const client = new ItemClient(context);
    const interrupted = new InterruptedDeletions(context, client);
    const enqueue = this.#enqueue;
    this.#context = context;
    this.#client = client;
    this.#foreignOwners = new ForeignOwners(context);
    this.#warn = createWarn(context);
    this.#queue = new WorkQueue((item) => this.#reconcile(item), context, defaultConcurrency);
    this.#builder = new GraphBuilder(context, client, {
      enqueue,
      onTerminating: (item, metadata) => {
        interrupted.onTerminating(item, metadata, this.#builder.local.isListing(item.resource));
      },
      onDelete: (item, uid) => {
        interrupted.forget(item);
        this.#absentOwners.delete(item.id);
        this.#finalizers.forget(uid);
        if (this.#builder.graph.hasDependents(uid)) this.#foreignOwners.markAbsent(copyString(uid));
      },
      onDependentChange: (uid) => {
        this.#finalizers.retry(uid);
      },
      onKnown: this.#retryOwners,
    });
    this.#finalizers = new OwnerFinalizers({
      context,
      client,
      builder: this.#builder,
      enqueue,
      collect: this.#collect,
      warn: this.#warn,
    });
  }

  async start(): Promise<void> {
    const { api, signal, garbageCollector } = this.#context;
    stopOnAbort(signal, api.resources.onChange(this.#retryOwners));
    this.#builder.start();
    await this.#builder.local.synced();
    garbageCollector?.attach((kind) => this.#collectDependentsOf(kind), signal);
  }

  readonly #enqueue = (item: Item): void => {
    this.#queue.add(item.id, item);
  };

  readonly #retryOwners = (): void => {
    this.#finalizers.retryAll();
  };

  async #collectDependentsOf(ownerKind: string): Promise<void> {
    const { local, graph } = this.#builder;
    await local.synced();
    await this.#context.api.catchUp();
    throwIfUnknown(local.findUnseen(undefined));
    await this.#collect(graph.dependentsOfKind(ownerKind));
  }

  /** Processes the dependents now. Later, their owner would count as live or as unresolvable. */
  readonly #collect = (dependents: readonly Item[]): Promise<void> =>
    inParallel(dependents, (item) =>
      this.#collectOne(item).catch((error: unknown) => {
        if (error instanceof Error && error.cause instanceof StoreError) throw error;
        // A webhook that rejects the deletion of a dependent must not block the caller.
        this.#enqueue(item);
      }),
    );

  /** Repeats the attempt while the object changes, because a concurrent write cancels it. */
  async #collectOne(item: Item): Promise<void> {
    let attemptedVersion: string | undefined;
    for (let attempt = 0; attempt < maxImmediateAttempts; attempt++) {
      const found = await this.#client.get(item);
      if (found.state !== 'present') return;
      const { deletionTimestamp, resourceVersion } = found.value.metadata;
      if (deletionTimestamp !== undefined || resourceVersion === attemptedVersion) return;
      attemptedVersion = resourceVersion;
      await this.#attemptToDelete(item, found.value);
    }
  }

  /** Reconciles the current state of one object. */
  async #reconcile(item: Item): Promise<void> {
    const found = await this.#client.get(item);
    // An informer reports an unknown object again once it can be read.
    if (found.state !== 'present') return;
    const object = found.value;
    if (object.metadata.deletionTimestamp === undefined) await this.#attemptToDelete(item, object);
    else await this.#finalizers.finalize(item, object);
  }

  /**
   * Deletes the object if it has no live owner, and otherwise removes its stale owner references.
   * Both writes are conditional on its resourceVersion; a concurrent change queues it again.
   */
  async #attemptToDelete(item: Item, object: KubeObject): Promise<void> {
    const { uid = '', ownerReferences = [] } = object.metadata;
    const { absentUids, waitingUids, hasLiveOwner } = await classifyOwners(
      ownerReferences,
      (reference) => this.#lookUpOwner(item, reference),
      this.#absentOwners.get(item.id),
    );
    if (absentUids.length > 0 && this.#builder.graph.has(item))
      this.#absentOwners.set(item.id, absentUids);
    else this.#absentOwners.delete(item.id);
    await this.#warnOfForeignOwners(item, object, new Set(absentUids));

    const staleUids = [...absentUids, ...waitingUids];
    if (staleUids.length === 0) return;
    if (hasLiveOwner) {
      const removeStale = (each: KubeObject): boolean => removeOwnerReferences(each, staleUids);
      await this.#client.changeIfUnchanged(item, object, removeStale);
      return;
    }
    let { resourceVersion } = object.metadata;
    // Like attemptToDeleteItem in kube-controller-manager, this assumes a cycle if both an owner
    // and a dependent are in foreground deletion, and lets the owners stop waiting for the object.
    if (waitingUids.length > 0 && this.#builder.hasDependentInForegroundDeletion(item, uid))
      resourceVersion =
        (await this.#client.changeIfUnchanged(item, object, unblockOwners)) ?? resourceVersion;
    // An owner in foreground deletion must also wait for the dependents of this object.
    const propagationPolicy =
      waitingUids.length > 0 && this.#mayHaveDependents(item, uid)
        ? 'Foreground'
        : propagationPolicyOf(object.metadata);
    await this.#client.delete(item, { propagationPolicy, preconditions: { uid, resourceVersion } });
  }

  async #warnOfForeignOwners(
    item: Item,
    object: KubeObject,
    absentUids: ReadonlySet<string>,
  ): Promise<void> {
    for (const reference of object.metadata.ownerReferences ?? []) {
      // The namespaced owner of a cluster-scoped object is unknown, not absent.
      if (item.namespace !== undefined && !absentUids.has(reference.uid)) continue;
      if (await this.#foreignOwners.isForeign(item, reference))
        this.#warn(item, object, 'OwnerRefInvalidNamespace', foreignOwnerMessage(item, reference));
    }
  }

  #mayHaveDependents(item: Item, uid: string): boolean {
    if (this.#builder.graph.hasDependents(uid)) return true;
    return this.#builder.findUnseen(item).state === 'unknown';
  }

  /** If the owner is unknown, the graph builder queues the dependent again when that ends. */
  async #lookUpOwner(dependent: Item, reference: OwnerReference): Promise<Lookup<KubeObject>> {
    const { apiVersion, kind, uid } = reference;
    const item = resolveOwner(this.#context, reference, dependent.namespace);
    const scope = dependent.namespace === undefined ? ' as a cluster-scoped kind' : '';
    const owner = item
      ? await this.#readOwner(item)
      : unknown(`the owner's kind ${kind} of ${apiVersion} is not served${scope}`);
    const wasAbsent = this.#absentOwners.get(dependent.id)?.includes(uid) === true;
    if (owner.state === 'unknown' && !wasAbsent && !this.#reportedKinds.has(kind)) {
      this.#reportedKinds.add(kind);
      this.#context.report(new UnknownStateError(owner.reason), dependent.id);
    }
    return owner;
  }

  /** An extension server that is down must not delay the deletion of a dependent's other owners. */
  async #readOwner(item: Item): Promise<Lookup<KubeObject>> {
    try {
      return await this.#client.get(item);
    } catch (error) {
      if (this.#builder.isUnlisted(item)) return unknown(unlistedReason(item.resource));
      throw error;
    }
  }
}
