// Keeps the owner graph current, reports the objects that need a decision, and tells whether the
// graph may lack dependents. Its counterpart is kube-controller-manager's GraphBuilder.
import type { ObjectMeta, OwnerReference } from '../../apiserver/apimachinery/kube-object.ts';
import type { Resource } from '../../apiserver/kinds/resource.ts';
import type { StoredEntry } from '../../apiserver/storage/cache/entry.ts';
import type { InformerEvent } from '../../apiserver/storage/informer.ts';
import { controllerUser } from '../framework/client.ts';
import {
  absent,
  throwIfUnknown,
  UnknownStateError,
  type Absent,
  type Unknown,
} from '../framework/lookup.ts';
import type { ControllerContext } from '../framework/types.ts';
import { listUnservedResources, unservedReason } from '../framework/unserved-resources.ts';
import { AggregatedInformers } from './aggregated-informers.ts';
import { collectorServiceAccount, type ItemClient } from './item-client.ts';
import { isAggregated, itemOf, resolveOwner, type AnyResource, type Item } from './item.ts';
import { LocalInformers } from './local-informers.ts';
import { OwnerGraph } from './owner-graph.ts';
import {
  isInForegroundDeletion,
  mayHaveGcMetadata,
  propagationPolicyOf,
  tryReadMetadata,
} from './owner-references.ts';
import { yieldBeforeItem } from '../../runtime/scheduler/yield.ts';
import { WorkQueue } from '../../runtime/concurrency/work-queue.ts';

export interface GraphHandlers {
  readonly enqueue: (item: Item) => void;
  readonly onTerminating: (item: Item, metadata: ObjectMeta) => void;
  readonly onDelete: (item: Item, uid: string) => void;
  /** Called when a dependent of this owner is deleted or changes its references. */
  readonly onDependentChange: (ownerUid: string) => void;
  /** Called when some objects have stopped being unknown. */
  readonly onKnown: () => void;
}

export class GraphBuilder {
  readonly graph = new OwnerGraph();
  readonly local: LocalInformers;
  readonly #aggregated: AggregatedInformers | undefined;
  readonly #context: ControllerContext;
  readonly #client: ItemClient;
  readonly #handlers: GraphHandlers;
  readonly #rechecks: WorkQueue<Item>;
  /** The UIDs of cached owners. The value is undefined if the owner is being deleted. */
  readonly #liveUids = new WeakMap<StoredEntry, string | undefined>();
  /** The IDs of the dependents that are in foreground deletion. */
  readonly #inForeground = new Set<string>();

  constructor(context: ControllerContext, client: ItemClient, handlers: GraphHandlers) {
    const { aggregatedApis: apis } = context;
    this.#context = context;
    this.#client = client;
    this.#handlers = handlers;
    this.#rechecks = new WorkQueue((item) => this.#recheck(item), context);
    this.local = new LocalInformers({
      ...context,
      onChange: this.#onLocalChange,
      onKnown: (resource) => {
        this.#onKnown([resource]);
      },
    });
    this.#aggregated =
      apis &&
      new AggregatedInformers({
        ...context,
        apis,
        user: controllerUser(collectorServiceAccount),
        onUpsert: (resource, { metadata }) => {
          this.#onUpsert(itemOf(resource, metadata.namespace, metadata.name ?? ''), metadata);
        },
        onDelete: (resource, { metadata }) => {
          this.#onDelete(itemOf(resource, metadata.namespace, metadata.name ?? ''), metadata);
        },
        onKnown: this.#onKnown,
      });
  }

  start(): void {
    this.local.start();
    this.#aggregated?.start();
  }

  hasDependentInForegroundDeletion(owner: Item, uid: string): boolean {
    return this.graph
      .dependentsOf(uid, owner.namespace)
      .some(({ id }) => this.#inForeground.has(id));
  }

  /** Looks for served objects that may depend on an owner, and that the graph lacks. */
  findUnseen(owner: Item): Absent | Unknown {
    const unseen = this.local.findUnseen(owner.namespace);
    return unseen.state === 'unknown' ? unseen : this.findUnseenAggregated(owner);
  }

  findUnseenAggregated(owner: Item): Absent | Unknown {
    return this.#aggregated?.findUnseen(owner) ?? absent;
  }

  /** Returns true if the object is in an extension server that cannot be listed at the moment. */
  isUnlisted({ resource }: Item): boolean {
    return isAggregated(resource) && this.#aggregated?.isUnlisted(resource) === true;
  }

  /**
   * Waits until the graph has all dependents that this server stores, including those that were
   * created just before the call.
   * @throws UnknownStateError if there may be more.
   */
  async syncLocalDependents(owner: Item): Promise<void> {
    const { api } = this.#context;
    const { namespace } = owner;
    for (;;) {
      const { generation } = api.resources;
      await api.catchUp();
      const [unserved] = await listUnservedResources(api, namespace);
      if (generation !== api.resources.generation) continue;
      if (unserved !== undefined) throw new UnknownStateError(unservedReason(unserved));
      throwIfUnknown(this.local.findUnseen(namespace));
      return;
    }
  }

  /** Queues a dependent unless the caches show that it needs no decision, which saves requests. */
  async #recheck(item: Item): Promise<void> {
    await yieldBeforeItem(this.#client.peek(item)?.sizeBytes);
    const entry = this.#client.peek(item);
    const metadata = entry && tryReadMetadata(entry);
    if (metadata === undefined || this.#needsDecision(metadata)) this.#handlers.enqueue(item);
  }

  /** An owner may have been deleted without an event while its resource was unknown. */
  readonly #onKnown = (resources: readonly AnyResource[]): void => {
    for (const { kind } of resources)
      for (const dependent of this.graph.dependentsOfKind(kind))
        this.#rechecks.add(dependent.id, dependent);
    this.#handlers.onKnown();
  };

  /** Decodes an object only if it may be a dependent, a deleted owner or terminating. */
  readonly #onLocalChange = (resource: Resource, { before, after }: InformerEvent): void => {
    const toItem = ({ namespace, name }: StoredEntry): Item => itemOf(resource, namespace, name);
    const mayBeInGraph = before !== undefined && !this.graph.isEmpty;
    if (after !== undefined) {
      if (mayHaveGcMetadata(after) || (mayBeInGraph && this.graph.has(toItem(after))))
        this.#onUpsert(toItem(after), after.metadata);
    } else if (before !== undefined && (mayBeInGraph || mayHaveGcMetadata(before)))
      this.#onDelete(toItem(before), before.metadata);
  };

  #onUpsert(item: Item, metadata: ObjectMeta): void {
    this.#setOwners(item, metadata.ownerReferences ?? []);
    if (this.graph.has(item) && isInForegroundDeletion({ metadata }))
      this.#inForeground.add(item.id);
    else this.#inForeground.delete(item.id);
    if (metadata.deletionTimestamp !== undefined) this.#handlers.onTerminating(item, metadata);
    if (this.#needsDecision(metadata)) this.#handlers.enqueue(item);
  }

  #onDelete(item: Item, { uid = '' }: ObjectMeta): void {
    this.#setOwners(item, []);
    this.#inForeground.delete(item.id);
    this.#handlers.onDelete(item, uid);
    for (const dependent of this.graph.dependentsOf(uid, item.namespace))
      this.#handlers.enqueue(dependent);
  }

  #setOwners(item: Item, references: readonly OwnerReference[]): void {
    for (const uid of this.graph.set(item, references)) this.#handlers.onDependentChange(uid);
  }

  #needsDecision(metadata: ObjectMeta): boolean {
    const { deletionTimestamp, ownerReferences = [], namespace } = metadata;
    if (deletionTimestamp !== undefined) return propagationPolicyOf(metadata) !== 'Background';
    return !ownerReferences.every((reference) => this.#isLiveOrListing(reference, namespace));
  }

  /** The deletion of a live owner queues its dependents, and so does the end of a list. */
  #isLiveOrListing(reference: OwnerReference, namespace: string | undefined): boolean {
    const owner = resolveOwner(this.#context, reference, namespace);
    if (owner === undefined) return false;
    if (this.local.isListing(owner.resource)) return true;
    const entry = this.#client.peek(owner);
    if (entry === undefined) return false;
    if (!this.#liveUids.has(entry)) {
      const { uid, deletionTimestamp } = tryReadMetadata(entry) ?? {};
      this.#liveUids.set(entry, deletionTimestamp === undefined ? uid : undefined);
    }
    return this.#liveUids.get(entry) === reference.uid;
  }
}
