// The parsed objects that all reconcilers share, with indexes. An index is built on first use and
// is then updated with each change, so that no lookup scans a kind.
import type { JsonObject } from '../../../apiserver/apimachinery/kube-object.ts';
import { keyFor } from '../../../apiserver/apimachinery/object-key.ts';
import {
  labelSelectorFrom,
  type LabelSelector,
} from '../../../apiserver/apimachinery/selectors/label-selector.ts';
import { getObject, getStringMap } from '../../../apiserver/apimachinery/field-accessors.ts';
import {
  controllerOf,
  type Kind,
  type Objects,
  type Observed,
  type Pod,
} from '../../../apiserver/kinds/objects.ts';
import { findKeyIn, UnknownStateError, unreadableReason } from '../lookup.ts';

/** Maps an object to the keys under which it is found. It must be a module-level constant. */
export type Index<T> = (object: T) => readonly string[];

/**
 * Read access to the observed objects. Lists are new arrays in no particular order. A lookup throws
 * UnknownStateError if an object that cannot be read may belong to its result.
 */
export type ClusterView = Omit<
  ObjectCache,
  'set' | 'unreadableKeys' | 'listReadable' | 'readCount'
>;

/** Indexes refer to slots, so that an update with the same index keys leaves them untouched. */
interface Slot {
  object: Observed;
}

type Buckets = Map<string, Set<Slot>>;

interface Table {
  readonly slots: Map<string, Slot>;
  readonly indexes: Map<Index<Observed>, Buckets>;
  readonly unreadable: Set<string>;
}

export class ObjectCache {
  /** The number of objects that lookups have visited, as a measure of a reconcile's cost. */
  readCount = 0;
  readonly #tables = new Map<Kind, Table>();

  /** Stores or removes an object, and returns its previous state. */
  set(kind: Kind, key: string, object: Observed | undefined): Observed | undefined {
    const { slots, indexes } = this.#table(kind);
    const before = slots.get(key)?.object;
    const slot = slots.get(key) ?? (object && { object });
    if (slot === undefined) return undefined;
    for (const [index, buckets] of indexes)
      move(buckets, slot, before ? index(before) : [], object ? index(object) : []);
    if (object === undefined) slots.delete(key);
    else slots.set(key, Object.assign(slot, { object }));
    return before;
  }

  /** Returns the keys of the objects that exist but cannot be read. The caller adds to them. */
  unreadableKeys(kind: Kind): Set<string> {
    return this.#table(kind).unreadable;
  }

  listReadable(kind: Kind): Observed[] {
    return this.#objects(this.#table(kind).slots.values());
  }

  get<K extends Kind>(
    kind: K,
    namespace: string | undefined,
    name: string,
  ): Objects[K] | undefined {
    const { slots, unreadable } = this.#table(kind);
    const key = keyFor(namespace, name);
    if (unreadable.has(key)) throw new UnknownStateError(unreadableReason(kind, key));
    // Safe because a table holds only objects of its kind.
    return slots.get(key)?.object as Objects[K] | undefined;
  }

  count(kind: Kind): number {
    return this.#table(kind).slots.size;
  }

  list<K extends Kind>(kind: K, namespace?: string): Objects[K][] {
    if (namespace !== undefined) return this.byIndex(kind, byNamespace, namespace, namespace);
    this.#requireReadable(kind);
    return this.#objects(this.#table(kind).slots.values());
  }

  /** If all results are in one `namespace`, passing it ignores unreadable objects elsewhere. */
  byIndex<K extends Kind>(
    kind: K,
    index: Index<Objects[K]>,
    key: string,
    namespace?: string,
  ): Objects[K][] {
    this.#requireReadable(kind, namespace);
    return this.#objects(this.#buckets(kind, index).get(key) ?? []);
  }

  countByIndex<K extends Kind>(kind: K, index: Index<Objects[K]>, key: string): number {
    this.#requireReadable(kind);
    return this.#buckets(kind, index).get(key)?.size ?? 0;
  }

  /** Returns the objects whose controller is `owner`. */
  ownedBy<K extends Kind>(kind: K, { metadata }: Observed): Objects[K][] {
    return this.byIndex(
      kind,
      byController,
      keyFor(metadata.namespace, metadata.uid),
      metadata.namespace,
    );
  }

  /** Returns the objects in a namespace that have no controller, and so can be adopted. */
  orphans<K extends Kind>(kind: K, namespace: string | undefined): Objects[K][] {
    return this.byIndex(kind, byController, keyFor(namespace, ''), namespace);
  }

  /** The node name '' returns the unscheduled Pods. */
  podsOnNode(nodeName: string): Pod[] {
    return this.byIndex('Pod', byNode, nodeName);
  }

  /** Returns the objects in a namespace that match a LabelSelector. Undefined selects nothing. */
  select<K extends Kind>(
    kind: K,
    namespace: string | undefined,
    selector: JsonObject | undefined,
  ): Objects[K][] {
    if (selector === undefined) return [];
    this.#requireReadable(kind, namespace);
    const buckets = this.#buckets(kind, byLabel);
    const [smallest] = labelKeys(namespace, getStringMap(selector, 'matchLabels'))
      .map((key) => buckets.get(key) ?? new Set<Slot>())
      .sort((a, b) => a.size - b.size);
    const candidates = smallest ? this.#objects<K>(smallest) : this.list(kind, namespace);
    const matcher = compileSelector(selector);
    return candidates.filter((object: Observed) => matcher.matches(object.metadata.labels));
  }

  /** Returns the objects, such as Services, whose `spec.selector` matches `target`. */
  selecting<K extends Kind>(kind: K, { metadata }: Observed): Objects[K][] {
    const { namespace, labels = {} } = metadata;
    return [keyFor(namespace, ''), ...labelKeys(namespace, labels)]
      .flatMap((key) => this.byIndex(kind, bySelector, key, namespace))
      .filter((object) => compileSelector(selectorOf(object)).matches(labels));
  }

  #requireReadable(kind: Kind, namespace?: string): void {
    const key = findKeyIn(namespace, this.#table(kind).unreadable);
    if (key !== undefined) throw new UnknownStateError(unreadableReason(kind, key));
  }

  #objects<K extends Kind>(slots: Iterable<Slot>): Objects[K][] {
    const objects: Observed[] = [];
    for (const { object } of slots) objects.push(object);
    this.readCount += objects.length;
    // Safe because a table holds only objects of its kind.
    return objects as Objects[K][];
  }

  #buckets<K extends Kind>(kind: K, typedIndex: Index<Objects[K]>): Buckets {
    const { slots, indexes } = this.#table(kind);
    // Safe because a table holds only objects of its kind.
    const index = typedIndex as Index<Observed>;
    let buckets = indexes.get(index);
    if (buckets === undefined) {
      indexes.set(index, (buckets = new Map<string, Set<Slot>>()));
      for (const slot of slots.values()) move(buckets, slot, [], index(slot.object));
    }
    return buckets;
  }

  #table(kind: Kind): Table {
    let table = this.#tables.get(kind);
    if (table === undefined)
      this.#tables.set(
        kind,
        (table = { slots: new Map(), indexes: new Map(), unreadable: new Set() }),
      );
    return table;
  }
}

function move(buckets: Buckets, slot: Slot, from: readonly string[], to: readonly string[]): void {
  if (from.length === to.length && from.every((key, position) => key === to[position])) return;
  for (const key of from) {
    const bucket = buckets.get(key);
    if (bucket?.delete(slot) === true && bucket.size === 0) buckets.delete(key);
  }
  for (const key of to) buckets.set(key, (buckets.get(key) ?? new Set<Slot>()).add(slot));
}

const labelKeys = (
  namespace: string | undefined,
  labels: Readonly<Record<string, string>> = {},
): string[] => Object.keys(labels).map((key) => keyFor(namespace, `${key}=${labels[key] ?? ''}`));

const byNamespace: Index<Observed> = ({ metadata }) => [metadata.namespace ?? ''];
const byLabel: Index<Observed> = ({ metadata }) => labelKeys(metadata.namespace, metadata.labels);
const byNode: Index<Pod> = ({ spec }) => [spec.nodeName ?? ''];
export const byController: Index<Observed> = (object) => [
  keyFor(object.metadata.namespace, controllerOf(object)?.uid ?? ''),
];

/** A match needs every label of the selector, so any one of them can serve as the key. */
const bySelector: Index<Observed> = (object) => {
  const { namespace } = object.metadata;
  const selector = selectorOf(object);
  if (selector === undefined) return [];
  return [labelKeys(namespace, getStringMap(selector, 'matchLabels'))[0] ?? keyFor(namespace, '')];
};

const wrappedSelectors = new WeakMap<JsonObject, JsonObject>();

/** Returns `spec.selector` as a LabelSelector. In the core group, the field is a map of labels. */
export function selectorOf(object: Observed): JsonObject | undefined {
  const selector = getObject(object, 'spec', 'selector');
  if (selector === undefined || object.apiVersion !== 'v1') return selector;
  if (!wrappedSelectors.has(selector) && Object.keys(selector).length > 0)
    wrappedSelectors.set(selector, { matchLabels: selector });
  return wrappedSelectors.get(selector);
}

const compiledSelectors = new WeakMap<JsonObject, LabelSelector>();

/** Like `labelSelectorFrom`, but compiles each selector object only once. */
export function compileSelector(selector: JsonObject | undefined): LabelSelector {
  if (selector === undefined) return labelSelectorFrom(undefined);
  let compiled = compiledSelectors.get(selector);
  if (compiled === undefined)
    compiledSelectors.set(selector, (compiled = labelSelectorFrom(selector)));
  return compiled;
}
