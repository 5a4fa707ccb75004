// A registry of all resources, indexed by URL path and by kind. CRDs add and remove entries
// at run time. Every change increments `generation`, which invalidates derived documents.
import { compareAscending } from '../../runtime/collections/compare.ts';
import type { Resource } from './resource.ts';

export interface RegisteredGroup {
  /** The empty string is the core group. */
  readonly name: string;
  /** Ordered by priority, starting with the preferred version. */
  readonly versions: readonly string[];
}

/** Groups passed to the constructor keep their order. Groups added later follow, sorted by name. */
export class ResourceRegistry {
  readonly #groupOrder: ReadonlyMap<string, number>;
  #resources: readonly Resource[] = [];
  /** Nested by group, version and plural name, so that a lookup builds no string. */
  #byPlural = new Map<string, Map<string, Map<string, Resource>>>();
  #byKind = new Map<string, Resource>();
  #groups: readonly RegisteredGroup[] = [];
  #generation = 0;
  readonly #listeners = new Set<() => void>();

  /**
   * The resources that clients see. The others belong to another release or are switched off, and
   * controllers still see their stored objects, for example to delete a namespace.
   */
  readonly served: ResourceRegistry;

  constructor(
    resources: readonly Resource[],
    isServed: (resource: Resource) => boolean = () => true,
  ) {
    const served = resources.filter(isServed);
    this.served = served.length === resources.length ? this : new ResourceRegistry(served);
    const groups = [...new Set(resources.map(({ group }) => group))];
    this.#groupOrder = new Map(groups.map((name, index) => [name, index]));
    this.#reindex([...resources]);
  }

  find(group: string, version: string, plural: string): Resource | undefined {
    return this.#byPlural.get(group)?.get(version)?.get(plural);
  }

  /** Returns the version of a resource that has the highest priority. */
  findPreferred(group: string, plural: string): Resource | undefined {
    for (const plurals of this.#byPlural.get(group)?.values() ?? [])
      if (plurals.has(plural)) return plurals.get(plural);
    return undefined;
  }

  findKind(group: string, version: string, kind: string): Resource | undefined {
    return this.#byKind.get(`${group}/${version}/${kind}`);
  }

  /** Returns all resources, ordered by group, version priority and plural name. */
  all(): readonly Resource[] {
    return this.#resources;
  }

  /** Returns the resources of one group version, ordered by plural name. */
  version(group: string, version: string): readonly Resource[] {
    return this.#resources.filter(
      (resource) =>
        resource.group === group && resource.version === version && resource.isUnlisted !== true,
    );
  }

  groups(): readonly RegisteredGroup[] {
    return this.#groups;
  }

  get generation(): number {
    return this.#generation;
  }

  /**
   * Calls the listener after resources were added or removed. The call is a microtask, because the
   * update of a CRD does both. Returns a function that unsubscribes.
   */
  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Adds resources, replacing any with the same group, version and plural name. */
  put(resources: readonly Resource[]): void {
    if (this.served !== this) this.served.put(resources);
    const merged = new Map(this.#resources.map((resource) => [resourceKey(resource), resource]));
    for (const resource of resources) merged.set(resourceKey(resource), resource);
    this.#reindex([...merged.values()]);
  }

  /** Removes every version of a custom resource. Keeps a built-in resource of the same name. */
  remove(group: string, plural: string): void {
    if (this.served !== this) this.served.remove(group, plural);
    const remaining = this.#resources.filter(
      (resource) =>
        resource.isCustom !== true || resource.group !== group || resource.plural !== plural,
    );
    if (remaining.length !== this.#resources.length) this.#reindex(remaining);
  }

  /**
   * Invalidates derived documents after a CRD's state changed without a change to its descriptors.
   */
  bumpGeneration(): void {
    if (this.served !== this) this.served.bumpGeneration();
    this.#generation += 1;
  }

  /**
   * Two CRDs may briefly declare the same kind. The resource that already had the kind keeps it.
   */
  #indexByKind(resources: readonly Resource[]): Map<string, Resource> {
    const byKind = new Map<string, Resource>();
    for (const resource of resources) {
      const previousOwner = this.#byKind.get(kindKey(resource))?.plural;
      const currentOwner = byKind.get(kindKey(resource))?.plural;
      if (currentOwner === undefined || currentOwner !== previousOwner)
        byKind.set(kindKey(resource), resource);
    }
    return byKind;
  }

  #reindex(resources: Resource[]): void {
    const rank = (group: string): number => this.#groupOrder.get(group) ?? this.#groupOrder.size;
    this.#resources = resources.sort(
      (a, b) =>
        rank(a.group) - rank(b.group) ||
        compareAscending(a.group, b.group) ||
        compareVersions(a.version, b.version) ||
        compareAscending(a.plural, b.plural),
    );
    this.#byKind = this.#indexByKind(resources);
    this.#byPlural = new Map();
    for (const resource of resources) {
      const versions =
        this.#byPlural.get(resource.group) ?? new Map<string, Map<string, Resource>>();
      const plurals = versions.get(resource.version) ?? new Map<string, Resource>();
      plurals.set(resource.plural, resource);
      this.#byPlural.set(resource.group, versions.set(resource.version, plurals));
    }
    this.#groups = [...this.#byPlural].flatMap(([name, byVersion]) => {
      const versions = [...byVersion]
        .filter(([, plurals]) =>
          [...plurals.values()].some(({ isUnlisted }) => isUnlisted !== true),
        )
        .map(([version]) => version);
      return versions.length === 0 ? [] : { name, versions };
    });
    this.#generation += 1;
    for (const listener of this.#listeners) void Promise.resolve().then(listener);
  }
}

const kindKey = ({ group, version, kind }: Resource): string => `${group}/${version}/${kind}`;

const resourceKey = (resource: Resource): string =>
  `${resource.group}/${resource.version}/${resource.plural}`;

/**
 * Orders versions by priority like kube-aggregator: v10, v2, v1, v2beta1, v1beta2, v1alpha1, then
 * all others alphabetically.
 */
export function compareVersions(a: string, b: string): number {
  const left = rankVersion(a);
  const right = rankVersion(b);
  if (left === undefined || right === undefined) {
    if (left !== undefined) return -1;
    return right === undefined ? compareAscending(a, b) : 1;
  }
  for (let i = 0; i < 3; i++) {
    const order = (right[i] ?? 0) - (left[i] ?? 0);
    if (order !== 0) return order;
  }
  return 0;
}

/** Returns [stability, major, minor], or undefined if the version is not Kubernetes-style. */
function rankVersion(version: string): readonly [number, number, number] | undefined {
  const match = /^v([1-9][0-9]*)(?:(alpha|beta)([1-9][0-9]*))?$/.exec(version);
  if (match === null) return undefined;
  const stability = match[2] === undefined ? 2 : match[2] === 'beta' ? 1 : 0;
  return [stability, Number(match[1]), Number(match[3] ?? 0)];
}
