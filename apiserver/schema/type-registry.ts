// The registry of schemas by definition name. Built-in types are loaded from schemas/ on first use,
// and CRD types are added and removed at run time. `derived` caches data compiled from them.
import type { GroupVersionKind } from '../apimachinery/kube-object.ts';
import type { SchemaNode } from '../apimachinery/schema-node.ts';
import { readPackageFile } from '../paths.ts';

/** Key of a definition, e.g. `io.k8s.api.core.v1.Pod`. */
export type SchemaName = string;

export type Definitions = Readonly<Record<SchemaName, SchemaNode>>;

const refPrefix = '#/definitions/';

/** Definition name of a `$ref` node; undefined for any other. */
export function refName(node: SchemaNode): SchemaName | undefined {
  return node.$ref?.slice(node.$ref.lastIndexOf('/') + 1);
}

export const refTo = (name: SchemaName): SchemaNode => ({ $ref: refPrefix + name });

export class TypeRegistry {
  readonly #builtIn: TypeRegistry | (() => Definitions);
  readonly #custom = new Map<SchemaName, SchemaNode>();
  #definitions: Definitions | undefined;
  #byKind: Map<string, SchemaName> | undefined;
  /** The results of `derived`, by function and then by type. */
  readonly #derived = new Map<unknown, Map<SchemaName, unknown>>();

  /**
   * Built-in types are immutable, so a registry may share them, and their derived data, with
   * another.
   */
  constructor(builtIn: TypeRegistry | (() => Definitions)) {
    this.#builtIn = builtIn;
  }

  /** Returns the definition. Throws for an unknown name, which is a bug. */
  get(name: SchemaName): SchemaNode {
    const node = this.#find(name);
    if (node === undefined) throw new Error(`no type is called ${name}`);
    return node;
  }

  has(name: SchemaName): boolean {
    return this.#find(name) !== undefined;
  }

  isBuiltIn(name: SchemaName): boolean {
    return !this.#custom.has(name) && this.has(name);
  }

  /** Follows `$ref`s. It is bound, so `types.resolve` can be passed as a ResolveSchema. */
  readonly resolve = (node: SchemaNode): SchemaNode => {
    let current = node;
    for (let name = refName(current); name !== undefined; name = refName(current))
      current = this.get(name);
    return current;
  };

  put(name: SchemaName, node: SchemaNode): void {
    this.#custom.set(name, node);
    this.#invalidate(name);
  }

  delete(name: SchemaName): void {
    if (this.#custom.delete(name)) this.#invalidate(name);
  }

  nameOf({ group, version, kind }: GroupVersionKind): SchemaName | undefined {
    this.#byKind ??= this.#indexKinds();
    return this.#byKind.get(`${group}/${version}/${kind}`);
  }

  names(): readonly SchemaName[] {
    return [...Object.keys(this.#builtInTypes()), ...this.#custom.keys()];
  }

  /** Memoizes `compute` for a type until the type changes. */
  derived<T>(compute: (name: SchemaName, types: TypeRegistry) => T, name: SchemaName): T {
    if (this.#builtIn instanceof TypeRegistry && this.isBuiltIn(name))
      return this.#builtIn.derived(compute, name);
    let cache = this.#derived.get(compute);
    if (cache === undefined) {
      cache = new Map<SchemaName, unknown>();
      this.#derived.set(compute, cache);
    }
    // Safe because this map only holds results of `compute`.
    const cached = cache.get(name) as T | undefined;
    if (cached !== undefined) return cached;
    const computed = compute(name, this);
    cache.set(name, computed);
    return computed;
  }

  #find(name: SchemaName): SchemaNode | undefined {
    const custom = this.#custom.get(name);
    if (custom !== undefined) return custom;
    const definitions = this.#builtInTypes();
    return Object.hasOwn(definitions, name) ? definitions[name] : undefined;
  }

  #builtInTypes(): Definitions {
    if (this.#builtIn instanceof TypeRegistry) return this.#builtIn.#builtInTypes();
    return (this.#definitions ??= this.#builtIn());
  }

  /** No other type refers to a custom type, so only its own derived data is invalidated. */
  #invalidate(name: SchemaName): void {
    this.#byKind = undefined;
    for (const cache of this.#derived.values()) cache.delete(name);
  }

  #indexKinds(): Map<string, SchemaName> {
    const index = new Map<string, SchemaName>();
    for (const name of this.names()) {
      const kinds = this.get(name)['x-kubernetes-group-version-kind'] ?? [];
      // Skip types such as DeleteOptions and WatchEvent, which are registered in every group.
      if (kinds.length !== 1) continue;
      for (const { group, version, kind } of kinds) index.set(`${group}/${version}/${kind}`, name);
    }
    return index;
  }
}

/** The built-in types, shared by all servers in the process and loaded on first use. */
export const kubernetesTypes = new TypeRegistry(() => {
  const file = 'schemas/kubernetes-types.json';
  // Safe because the file ships with the package. schemas/SOURCE.md describes its format.
  return (JSON.parse(readPackageFile(file)) as { definitions: Definitions }).definitions;
});

/** Creates a server's registry, which starts with the built-in types. */
export const loadBuiltInTypes = (): TypeRegistry => new TypeRegistry(kubernetesTypes);
