// The garbage collector's index from owner UID to dependents. It holds only objects that have
// ownerReferences, and makes no decisions.
import type { AggregatedRef } from '../framework/aggregated-apis.js';
import type { ObjectRef } from '../framework/client.js';

export type Dependent = (ObjectRef | AggregatedRef) & {
  /** `<storage path>/<namespace>/<name>`: unique among all objects. */
  readonly id: string;
};

export class OwnerGraph {
  readonly #dependents = new Map<string, Map<string, Dependent>>();
  readonly #owners = new Map<string, readonly string[]>();

  /** Replaces an object's owners. An empty list removes it from the graph. */
  set(dependent: Dependent, ownerUids: readonly string[]): void {
    for (const uid of this.#owners.get(dependent.id) ?? []) {
      const siblings = this.#dependents.get(uid);
      siblings?.delete(dependent.id);
      if (siblings?.size === 0) this.#dependents.delete(uid);
    }
    if (ownerUids.length === 0) {
      this.#owners.delete(dependent.id);
      return;
    }
    this.#owners.set(dependent.id, ownerUids);
    for (const uid of ownerUids) {
      const siblings = this.#dependents.get(uid);
      if (siblings === undefined) this.#dependents.set(uid, new Map([[dependent.id, dependent]]));
      else siblings.set(dependent.id, dependent);
    }
  }

  has({ id }: Dependent): boolean {
    return this.#owners.has(id);
  }

  /** True if no object has an owner. */
  get isEmpty(): boolean {
    return this.#owners.size === 0;
  }

  dependentsOf(ownerUid: string): readonly Dependent[] {
    return [...(this.#dependents.get(ownerUid)?.values() ?? [])];
  }
}
