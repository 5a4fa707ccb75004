// Processes the finalizers of a terminating owner: `orphan`, which detaches its dependents, and
// `foregroundDeletion`, which waits for those that block it. Either is removed only when the list of
// dependents is complete.
import type { KubeObject } from '../../apiserver/apimachinery/kube-object.js';
import { inParallel } from '../../runtime/in-parallel.js';
import { UnknownStateError } from '../framework/lookup.js';
import type { ControllerContext } from '../framework/types.js';
import type { GraphBuilder } from './graph-builder.js';
import type { ItemClient } from './item-client.js';
import { resolveOwner, type Item } from './item.js';
import {
  foregroundFinalizer,
  isInForegroundDeletion,
  orphanFinalizer,
  propagationPolicyOf,
  removeOwnerReferences,
} from './owner-references.js';

export interface OwnerFinalizersDeps {
  readonly context: ControllerContext;
  readonly client: ItemClient;
  readonly builder: GraphBuilder;
  readonly enqueue: (item: Item) => void;
}

export class OwnerFinalizers {
  readonly #deps: OwnerFinalizersDeps;
  /** The owners whose finalizer is being processed, by UID. */
  readonly #owners = new Map<string, { readonly item: Item; readonly isForeground: boolean }>();

  constructor(deps: OwnerFinalizersDeps) {
    this.#deps = deps;
  }

  /** @throws UnknownStateError if the owner may have dependents that the collector cannot see. */
  async finalize(item: Item, owner: KubeObject): Promise<void> {
    const { client, builder, enqueue } = this.#deps;
    const { uid = '' } = owner.metadata;
    const policy = propagationPolicyOf(owner.metadata);
    if (policy === 'Background') return;
    // The graph builder queues the dependents that appear later.
    if (policy === 'Foreground' && this.#owners.get(uid)?.isForeground !== true)
      for (const dependent of builder.graph.dependentsOf(uid, item.namespace)) enqueue(dependent);
    this.#owners.set(uid, { item, isForeground: policy === 'Foreground' });

    if (policy === 'Orphan') await this.#orphanDependents(item, uid);
    else if (await this.#isBlocked(item, owner)) return;

    const finalizer = policy === 'Orphan' ? orphanFinalizer : foregroundFinalizer;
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
  }

  async #listDependents(owner: Item, uid: string): Promise<readonly Item[]> {
    const list = await this.#deps.builder.listDependents(owner, uid);
    if (list.state === 'unknown') throw new UnknownStateError(list.reason);
    return list.dependents;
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

  async #isBlocked(item: Item, owner: KubeObject): Promise<boolean> {
    const { graph } = this.#deps.builder;
    const { uid = '' } = owner.metadata;
    for (const dependent of await this.#listDependents(item, uid))
      if (graph.blocks(dependent, uid) && (await this.#mustWaitFor(dependent, owner))) return true;
    return false;
  }

  async #mustWaitFor(dependent: Item, owner: KubeObject): Promise<boolean> {
    const found = await this.#deps.client.get(dependent);
    if (found.state === 'unknown') throw new UnknownStateError(found.reason);
    if (found.state === 'absent') return false;
    const { uid, deletionTimestamp } = found.value.metadata;
    // Breaks ownership cycles: a dependent that is itself waiting for this owner does not block it.
    if (isInForegroundDeletion(found.value)) return !(await this.#dependsOn(owner, uid));
    // Queues it again, because a cluster reset may have restored the owner since it was last queued.
    if (deletionTimestamp === undefined) this.#deps.enqueue(dependent);
    return true;
  }

  /**
   * Returns true if `object` depends on `uid`, directly or transitively. Searches upward, because
   * an object has few owners but may have 100,000 dependents.
   */
  async #dependsOn(object: KubeObject, uid: string | undefined): Promise<boolean> {
    const { context, client } = this.#deps;
    const visited = new Set<string>();
    const pending = [object];
    for (let current = pending.pop(); current !== undefined; current = pending.pop()) {
      const { ownerReferences = [], namespace } = current.metadata;
      for (const reference of ownerReferences) {
        if (reference.uid === uid) return true;
        if (visited.has(reference.uid)) continue;
        visited.add(reference.uid);
        const item = resolveOwner(context, reference, namespace);
        const owner = item && (await client.get(item));
        if (owner?.state === 'present' && owner.value.metadata.uid === reference.uid)
          pending.push(owner.value);
      }
    }
    return false;
  }
}
