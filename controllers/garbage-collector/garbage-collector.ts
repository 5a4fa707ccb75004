// The garbage collector deletes objects whose owners no longer exist. The graph builder tells it
// which objects to look at. It re-reads an object and its owners for each decision, so a lost race
// only causes a retry.
import type { KubeObject, OwnerReference } from '../../apiserver/apimachinery/kube-object.js';
import { defaultConcurrency, inParallel } from '../../runtime/in-parallel.js';
import { WorkQueue } from '../../runtime/work-queue.js';
import { stopOnAbort } from '../framework/leader-election.js';
import { unknown, UnknownStateError, type Lookup } from '../framework/lookup.js';
import type { ControllerContext } from '../framework/types.js';
import { classifyOwners } from './classify-owners.js';
import { GraphBuilder } from './graph-builder.js';
import { InterruptedDeletions } from './interrupted-deletions.js';
import { ItemClient } from './item-client.js';
import { resolveOwner, type Item } from './item.js';
import { OwnerFinalizers } from './owner-finalizers.js';
import { propagationPolicyOf, removeOwnerReferences } from './owner-references.js';
import { StoreError } from '../../store/index.js';

export const garbageCollectorName = 'garbage-collector';

export const startGarbageCollector = (context: ControllerContext): Promise<void> =>
  new GarbageCollector(context).start();

class GarbageCollector {
  readonly #context: ControllerContext;
  readonly #client: ItemClient;
  readonly #queue: WorkQueue<Item>;
  readonly #builder: GraphBuilder;
  readonly #finalizers: OwnerFinalizers;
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
      },
      onDependentChange: (uid) => {
        this.#finalizers.retry(uid);
      },
      onKnown: this.#retryOwners,
    });
    this.#finalizers = new OwnerFinalizers({ context, client, builder: this.#builder, enqueue });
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
    const unseen = local.findUnseen(undefined);
    if (unseen.state === 'unknown') throw new UnknownStateError(unseen.reason);
    await inParallel(graph.dependentsOfKind(ownerKind), (item) =>
      this.#reconcile(item).catch((error: unknown) => {
        if (error instanceof Error && error.cause instanceof StoreError) throw error;
        // A webhook that rejects the deletion of a dependent must not block that of the CRD.
        this.#enqueue(item);
      }),
    );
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
    const { uid = '', resourceVersion, ownerReferences = [] } = object.metadata;
    const { absentUids, waitingUids, hasLiveOwner } = await classifyOwners(
      ownerReferences,
      (reference) => this.#lookUpOwner(item, reference),
      this.#absentOwners.get(item.id),
    );
    if (absentUids.length > 0 && this.#builder.graph.has(item))
      this.#absentOwners.set(item.id, absentUids);
    else this.#absentOwners.delete(item.id);

    const staleUids = [...absentUids, ...waitingUids];
    if (staleUids.length === 0) return;
    if (hasLiveOwner) {
      const removeStale = (each: KubeObject): boolean => removeOwnerReferences(each, staleUids);
      await this.#client.changeIfUnchanged(item, object, removeStale);
      return;
    }
    // An owner in foreground deletion must also wait for the dependents of this object.
    const propagationPolicy =
      waitingUids.length > 0 && this.#mayHaveDependents(item, uid)
        ? 'Foreground'
        : propagationPolicyOf(object.metadata);
    await this.#client.delete(item, { propagationPolicy, preconditions: { uid, resourceVersion } });
  }

  #mayHaveDependents(item: Item, uid: string): boolean {
    if (this.#builder.graph.dependentsOf(uid, item.namespace).length > 0) return true;
    return this.#builder.findUnseen(item).state === 'unknown';
  }

  /** If the owner is unknown, the graph builder queues the dependent again when that ends. */
  async #lookUpOwner(dependent: Item, reference: OwnerReference): Promise<Lookup<KubeObject>> {
    const { apiVersion, kind, uid } = reference;
    const item = resolveOwner(this.#context, reference, dependent.namespace);
    const scope = dependent.namespace === undefined ? ' as a cluster-scoped kind' : '';
    const owner = item
      ? await this.#client.get(item)
      : unknown(`the owner's kind ${kind} of ${apiVersion} is not served${scope}`);
    const wasAbsent = this.#absentOwners.get(dependent.id)?.includes(uid) === true;
    if (owner.state === 'unknown' && !wasAbsent && !this.#reportedKinds.has(kind)) {
      this.#reportedKinds.add(kind);
      this.#context.report(new UnknownStateError(owner.reason), dependent.id);
    }
    return owner;
  }
}
