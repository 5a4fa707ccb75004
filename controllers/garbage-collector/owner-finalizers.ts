// Processes the finalizers of a terminating owner: `orphan`, which detaches its dependents, and
// `foregroundDeletion`, which waits for those that block it. Either is removed only when the list of
// dependents is complete, except that a foreground deletion stops waiting for an extension server.
import type { KubeObject } from '../../apiserver/apimachinery/kube-object.ts';
import { policyFinalizers } from '../../apiserver/apimachinery/policy-finalizers.ts';
import { inParallel } from '../../runtime/concurrency/in-parallel.ts';
import { throwIfUnknown, UnknownStateError } from '../framework/lookup.ts';
import type { ControllerContext } from '../framework/types.ts';
import { unlistedReason } from './aggregated-informers.ts';
import { Deadlines } from './deadlines.ts';
import type { GraphBuilder } from './graph-builder.ts';
import type { ItemClient } from './item-client.ts';
import { resolveOwner, type Item } from './item.ts';
import {
  isInForegroundDeletion,
  propagationPolicyOf,
  removeOwnerReferences,
} from './owner-references.ts';
import type { Warn } from './warnings.ts';

export interface OwnerFinalizersDeps {
  readonly context: ControllerContext;
  readonly client: ItemClient;
  readonly builder: GraphBuilder;
  readonly enqueue: (item: Item) => void;
  /** Resolves when the collector has tried to delete each of the dependents. */
  readonly collect: (dependents: readonly Item[]) => Promise<void>;
  readonly warn: Warn;
}

/** Shorter waits are normal, for example after a restart, and cause no Event. */
const warningDelayMs = 3_000;
/** After this time, background collection is left to find the dependents in an extension server. */
const maxExtensionWaitMs = 30_000;

export class OwnerFinalizers {
  readonly #deps: OwnerFinalizersDeps;
  /** The owners whose finalizer is being processed, by UID. */
  readonly #owners = new Map<string, { readonly item: Item; readonly isForeground: boolean }>();
  readonly #warningDeadlines: Deadlines;
  readonly #extensionDeadlines: Deadlines;

  constructor(deps: OwnerFinalizersDeps) {
    const enqueueOwner = (uid: string): void => {
      const owner = this.#owners.get(uid);
      if (owner !== undefined) deps.enqueue(owner.item);
    };
    this.#deps = deps;
    this.#warningDeadlines = new Deadlines(deps.context, warningDelayMs, enqueueOwner);
    this.#extensionDeadlines = new Deadlines(deps.context, maxExtensionWaitMs, enqueueOwner);
  }

  /** @throws UnknownStateError if the owner may have dependents that the collector cannot see. */
  async finalize(item: Item, owner: KubeObject): Promise<void> {
    const { uid = '' } = owner.metadata;
    try {
      await this.#processFinalizer(item, owner);
      this.#warningDeadlines.clear(uid);
    } catch (error) {
      if (!(error instanceof UnknownStateError)) throw error;
      this.#warningDeadlines.start(uid);
      if (this.#warningDeadlines.hasPassed(uid))
        this.#deps.warn(
          item,
          owner,
          'DependentsUnknown',
          `The deletion is waiting because ${error.message}`,
        );
      throw error;
    }
  }

  async #processFinalizer(item: Item, owner: KubeObject): Promise<void> {
    const { client } = this.#deps;
    const { uid = '' } = owner.metadata;
    const policy = propagationPolicyOf(owner.metadata);
    if (policy === 'Background') return;
    const wasForeground = this.#owners.get(uid)?.isForeground === true;
    this.#owners.set(uid, { item, isForeground: policy === 'Foreground' });

    if (policy === 'Orphan') await this.#orphanDependents(item, uid);
    else {
      // The graph builder queues the dependents that appear later.
      if (!wasForeground) await this.#deleteDependents(item, owner);
      if (await this.#isBlocked(item, owner)) return;
      await this.#deleteDependents(item, owner);
    }

    const finalizer = policyFinalizers[policy];
    await client.changeIfUnchanged(item, owner, ({ metadata }) => {
      metadata.finalizers = (metadata.finalizers ?? []).filter((other) => other !== finalizer);
      if (metadata.finalizers.length === 0) delete metadata.finalizers;
      return true;
    });
    this.forget(uid);
  }

  /** Queues the owner if it is waiting for the deletion of its dependents. */
  retry(uid: string): void {
    const owner = this.#owners.get(uid);
    if (owner?.isForeground === true) this.#deps.enqueue(owner.item);
  }

  retryAll(): void {
    for (const { item } of this.#owners.values()) this.#deps.enqueue(item);
  }

  forget(uid: string): void {
    this.#owners.delete(uid);
    this.#warningDeadlines.clear(uid);
    this.#extensionDeadlines.clear(uid);
  }

  /** The result includes cluster-scoped objects, but no dependent in another namespace can delay an owner. */
  async #listDependents(owner: Item, uid: string): Promise<readonly Item[]> {
    const { builder } = this.#deps;
    await builder.syncLocalDependents(owner);
    throwIfUnknown(builder.findUnseenAggregated(owner));
    const dependents = builder.graph
      .dependentsOf(uid, undefined)
      .filter(
        ({ namespace }) =>
          namespace === undefined || owner.namespace === undefined || namespace === owner.namespace,
      );
    // A known dependent in an uninstalled extension server would be deleted if that came back.
    const unlisted = dependents.find((each) => builder.isUnlisted(each));
    if (unlisted !== undefined) throw new UnknownStateError(unlistedReason(unlisted.resource));
    return dependents;
  }

  async #orphanDependents(owner: Item, uid: string): Promise<void> {
    const orphaned = new Set(await this.#listDependents(owner, uid));
    await inParallel(orphaned, (dependent) =>
      this.#deps.client.change(dependent, (object) => removeOwnerReferences(object, [uid])),
    );
    // The graph can lag behind an extension server, and then still has the same items.
    const added = (await this.#listDependents(owner, uid)).find((each) => !orphaned.has(each));
    if (added !== undefined) throw new Error(`${added.id} became a dependent during the deletion`);
  }

  /**
   * An owner that outlives `foregroundDeletion` counts as live again once that is removed. In that
   * case, the dependents that do not block it must not be left in the queue.
   */
  async #deleteDependents(item: Item, { kind, metadata }: KubeObject): Promise<void> {
    const { builder, enqueue, collect } = this.#deps;
    const { uid = '', finalizers = [], deletionGracePeriodSeconds = 0 } = metadata;
    const outlivesFinalizer =
      finalizers.length > 1 || deletionGracePeriodSeconds > 0 || kind === 'Namespace';
    const nonBlocking: Item[] = [];
    for (const dependent of builder.graph.dependentsOf(uid, item.namespace)) {
      if (
        !outlivesFinalizer ||
        builder.graph.blocks(dependent, uid) ||
        builder.isUnlisted(dependent)
      )
        enqueue(dependent);
      else nonBlocking.push(dependent);
    }
    await collect(nonBlocking);
  }

  async #isBlocked(item: Item, owner: KubeObject): Promise<boolean> {
    const { builder } = this.#deps;
    const { uid = '' } = owner.metadata;
    await builder.syncLocalDependents(item);
    const unseen = builder.findUnseenAggregated(item);
    if (unseen.state === 'unknown') this.#extensionDeadlines.start(uid);
    else this.#extensionDeadlines.clear(uid);
    if (!this.#extensionDeadlines.hasPassed(uid)) throwIfUnknown(unseen);
    const listed = builder.graph
      .dependentsOf(uid, item.namespace)
      .filter((dependent) => !builder.isUnlisted(dependent));
    for (const dependent of listed)
      if (builder.graph.blocks(dependent, uid) && (await this.#mustWaitFor(dependent, owner)))
        return true;
    return false;
  }

  async #mustWaitFor(dependent: Item, owner: KubeObject): Promise<boolean> {
    const found = await this.#deps.client.get(dependent);
    if (found.state === 'unknown') throw new UnknownStateError(found.reason);
    if (found.state === 'absent') return false;
    const { uid, deletionTimestamp } = found.value.metadata;
    // Breaks ownership cycles: a dependent that is itself waiting for this owner does not block it.
    if (isInForegroundDeletion(found.value)) return !(await this.#isAwaitedBy(owner, uid));
    // Queues it again, because a cluster reset may have restored the owner since it was last queued.
    if (deletionTimestamp === undefined) this.#deps.enqueue(dependent);
    return true;
  }

  /**
   * Returns true if the foreground deletion of `uid` waits for `object`, directly or transitively.
   * Searches upward, because an object has few owners but may have 100,000 dependents.
   */
  async #isAwaitedBy(object: KubeObject, uid: string | undefined): Promise<boolean> {
    const { context, client, builder } = this.#deps;
    const visited = new Set<string>();
    const pending = [object];
    for (let current = pending.pop(); current !== undefined; current = pending.pop()) {
      if (!isInForegroundDeletion(current)) continue;
      const { ownerReferences = [], namespace } = current.metadata;
      for (const reference of ownerReferences) {
        if (reference.blockOwnerDeletion !== true) continue;
        if (visited.has(reference.uid)) continue;
        visited.add(reference.uid);
        const item = resolveOwner(context, reference, namespace);
        if (item === undefined || builder.isUnlisted(item)) continue;
        const owner = await client.get(item);
        if (owner.state !== 'present' || owner.value.metadata.uid !== reference.uid) continue;
        if (reference.uid === uid) return true;
        pending.push(owner.value);
      }
    }
    return false;
  }
}
