// Indexes the watchers of one kind by their scope (an object, a namespace or the cluster), and then
// by one equality of their selector, so that a change visits only the watchers that may match it.
import type { Attribute } from './attribute.ts';
import type { CacheWatcher } from './cache-watcher.ts';
import { namespaceOf } from './entry.ts';
import type { Change } from './event-history.ts';

/** Each change reads every attribute of its scopes. Watchers of further ones are not indexed. */
const maxAttributesPerScope = 16;

type Visit = (watcher: CacheWatcher) => void;

interface AttributeWatchers {
  readonly attribute: Attribute;
  readonly byValue: Map<string, Set<CacheWatcher>>;
}

class ScopeWatchers {
  readonly #unindexed = new Set<CacheWatcher>();
  readonly #byAttribute = new Map<string, AttributeWatchers>();

  get isEmpty(): boolean {
    return this.#unindexed.size === 0 && this.#byAttribute.size === 0;
  }

  add(watcher: CacheWatcher): void {
    const equality = this.#chooseEquality(watcher);
    if (equality === undefined) {
      this.#unindexed.add(watcher);
      return;
    }
    const { attribute, value } = equality;
    const group: AttributeWatchers = this.#byAttribute.get(attribute.id) ?? {
      attribute,
      byValue: new Map(),
    };
    this.#byAttribute.set(attribute.id, group);
    group.byValue.set(value, (group.byValue.get(value) ?? new Set<CacheWatcher>()).add(watcher));
  }

  delete(watcher: CacheWatcher): void {
    if (this.#unindexed.delete(watcher)) return;
    for (const { attribute, value } of singleValuesOf(watcher)) {
      const byValue = this.#byAttribute.get(attribute.id)?.byValue;
      const watchers = byValue?.get(value);
      watchers?.delete(watcher);
      if (watchers?.size === 0) byValue?.delete(value);
      if (byValue?.size === 0) this.#byAttribute.delete(attribute.id);
    }
  }

  forEach(change: Change, visit: Visit): void {
    this.#unindexed.forEach(visit);
    for (const group of this.#byAttribute.values())
      for (const value of affectedValues(group, change)) group.byValue.get(value)?.forEach(visit);
  }

  /** Prefers the equality that the fewest watchers share, which is likely the most selective. */
  #chooseEquality(watcher: CacheWatcher): SingleValue | undefined {
    const groups = this.#byAttribute;
    const countWatchers = ({ attribute, value }: SingleValue): number =>
      groups.get(attribute.id)?.byValue.get(value)?.size ?? 0;
    return singleValuesOf(watcher)
      .filter(({ attribute }) => groups.size < maxAttributesPerScope || groups.has(attribute.id))
      .sort((a, b) => countWatchers(a) - countWatchers(b))[0];
  }
}

interface SingleValue {
  readonly attribute: Attribute;
  readonly value: string;
}

/** A watcher under two values would be visited twice for an object that changes between them. */
const singleValuesOf = ({ options: { equalities = [] } }: CacheWatcher): SingleValue[] =>
  equalities
    .filter(({ values }) => values.length === 1)
    .map(({ attribute, values: [value = ''] }) => ({ attribute, value }));

/** Returns the attribute's old and new value, without duplicates. */
function affectedValues(
  { attribute, byValue }: AttributeWatchers,
  { before, after }: Change,
): Iterable<string> {
  try {
    const oldValue = before && attribute.read(before);
    const newValue = after && attribute.read(after);
    const values = oldValue === newValue ? [newValue] : [oldValue, newValue];
    return values.filter((value) => value !== undefined);
  } catch {
    // An unreadable object may have any value. Each watcher's selector then reports the error.
    return byValue.keys();
  }
}

export class WatcherIndex {
  readonly #watchers = new Set<CacheWatcher>();
  /** The key of cluster-wide watchers is undefined. */
  readonly #byNamespace = new Map<string | undefined, ScopeWatchers>();
  readonly #byPath = new Map<string | undefined, ScopeWatchers>();
  readonly #isNamespaced: boolean;

  constructor(isNamespaced: boolean) {
    this.#isNamespaced = isNamespaced;
  }

  get size(): number {
    return this.#watchers.size;
  }

  add(watcher: CacheWatcher): void {
    this.#watchers.add(watcher);
    const [scopes, key] = this.#locate(watcher);
    const scope = scopes.get(key) ?? new ScopeWatchers();
    scopes.set(key, scope);
    scope.add(watcher);
  }

  delete(watcher: CacheWatcher): void {
    if (!this.#watchers.delete(watcher)) return;
    const [scopes, key] = this.#locate(watcher);
    const scope = scopes.get(key);
    scope?.delete(watcher);
    if (scope?.isEmpty === true) scopes.delete(key);
  }

  /** Visits each watcher that the change may concern, once. */
  forEach(change: Change, visit: Visit): void {
    this.#byNamespace.get(undefined)?.forEach(change, visit);
    this.#byNamespace.get(namespaceOf(change.path))?.forEach(change, visit);
    this.#byPath.get(change.path)?.forEach(change, visit);
  }

  allWatchers(): readonly CacheWatcher[] {
    return [...this.#watchers];
  }

  #locate({ options }: CacheWatcher): [Map<string | undefined, ScopeWatchers>, string | undefined] {
    const { namespace, name } = options;
    if (!this.#isNamespaced) return [name === undefined ? this.#byNamespace : this.#byPath, name];
    return namespace === undefined || name === undefined
      ? [this.#byNamespace, namespace]
      : [this.#byPath, `${namespace}/${name}`];
  }
}
