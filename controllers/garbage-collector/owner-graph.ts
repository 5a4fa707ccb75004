// The garbage collector's index from owners to dependents. It holds only objects that have
// ownerReferences, and makes no decisions.
import { copyString } from '../../apiserver/apimachinery/json/util.ts';
import type { OwnerReference } from '../../apiserver/apimachinery/kube-object.ts';
import type { Item } from './item.ts';

/** The part of an owner reference that the graph keeps. */
interface Edge {
  readonly uid: string;
  readonly kind: string;
  readonly isBlocking: boolean;
}

/** Maps a UID or a kind of owners to their dependents, by ID. */
type Index = Map<string, Map<string, Item>>;

export class OwnerGraph {
  readonly #edges = new Map<string, readonly Edge[]>();
  readonly #byUid: Index = new Map();
  readonly #byKind: Index = new Map();

  /**
   * Replaces an object's owners. An empty list removes it from the graph.
   * @returns the UIDs of its previous owners, if anything has changed.
   */
  set(dependent: Item, references: readonly OwnerReference[]): readonly string[] {
    const previous = this.#edges.get(dependent.id) ?? [];
    if (isUnchanged(previous, references)) return [];
    for (const { uid, kind } of previous) {
      removeFrom(this.#byUid, uid, dependent);
      removeFrom(this.#byKind, kind.toLowerCase(), dependent);
    }
    const edges = references.map(toEdge);
    for (const { uid, kind } of edges) {
      addTo(this.#byUid, uid, dependent);
      addTo(this.#byKind, kind.toLowerCase(), dependent);
    }
    if (edges.length === 0) this.#edges.delete(dependent.id);
    else this.#edges.set(dependent.id, edges);
    return previous.map(({ uid }) => uid);
  }

  has({ id }: Item): boolean {
    return this.#edges.has(id);
  }

  hasDependents(ownerUid: string): boolean {
    return this.#byUid.has(ownerUid);
  }

  /** True if no object has an owner. */
  get isEmpty(): boolean {
    return this.#edges.size === 0;
  }

  /** Returns an owner's dependents in one namespace, or in all. */
  dependentsOf(ownerUid: string, inNamespace: string | undefined): readonly Item[] {
    const all = [...(this.#byUid.get(ownerUid)?.values() ?? [])];
    if (inNamespace === undefined) return all;
    return all.filter(({ namespace }) => namespace === inNamespace);
  }

  /** Returns the objects that have an owner of this kind, in any API group and letter case. */
  dependentsOfKind(ownerKind: string): readonly Item[] {
    return [...(this.#byKind.get(ownerKind.toLowerCase())?.values() ?? [])];
  }

  /** Returns true if the dependent's reference to the owner has `blockOwnerDeletion`. */
  blocks({ id }: Item, ownerUid: string): boolean {
    const edges = this.#edges.get(id) ?? [];
    return edges.some(({ uid, isBlocking }) => uid === ownerUid && isBlocking);
  }
}

const toEdge = ({ uid, kind, blockOwnerDeletion }: OwnerReference): Edge => ({
  uid: copyString(uid),
  kind: copyString(kind),
  isBlocking: blockOwnerDeletion === true,
});

const isUnchanged = (edges: readonly Edge[], references: readonly OwnerReference[]): boolean =>
  edges.length === references.length &&
  references.every(({ uid, kind, blockOwnerDeletion = false }, position) => {
    const edge = edges[position];
    return edge?.uid === uid && edge.kind === kind && edge.isBlocking === blockOwnerDeletion;
  });

function addTo(index: Index, key: string, dependent: Item): void {
  const dependents = index.get(key) ?? new Map<string, Item>();
  index.set(key, dependents.set(dependent.id, dependent));
}

function removeFrom(index: Index, key: string, { id }: Item): void {
  const dependents = index.get(key);
  dependents?.delete(id);
  if (dependents?.size === 0) index.delete(key);
}
