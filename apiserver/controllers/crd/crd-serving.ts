// Watches CRDs and keeps the resource registry, type registry and watch caches in sync with the
// established ones. A resource is registered synchronously with the cache update, so a client that
// sees `Established` finds it served. Runs on every server.
import { stringifyJson } from '../../apimachinery/json/json.js';
import type { KubeObject } from '../../apimachinery/kube-object.js';
import { readDefinition, type CustomDefinition } from '../../crd/crd.js';
import { customResources, storedResources, type CustomRows } from '../../crd/served-resources.js';
import type { DefinitionState, Resource } from '../../kinds/resource.js';
import { cacheOf, type RestDeps } from '../../rest/rest-deps.js';
import type { StoredEntry } from '../../storage/cache/entry.js';
import { inform } from '../../storage/informer.js';

/** Resolves when every established CRD is served. */
export const serveDefinitions = (rest: RestDeps, signal: AbortSignal): Promise<void> =>
  new CustomResources(rest, definitionsOf(rest), signal).follow();

export function definitionsOf({ catalog }: RestDeps): Resource {
  const definitions = catalog.find('apiextensions.k8s.io', 'v1', 'customresourcedefinitions');
  if (definitions === undefined) throw new Error('customresourcedefinitions are not served');
  return definitions;
}

/**
 * The work factor for processing a CRD. Building the schemas and descriptors of a 40 KB CRD takes 3
 * ms, so a hundred must not be processed in one event-loop iteration.
 */
const compileEffort = 16;

interface Served {
  readonly definition: CustomDefinition;
  readonly made: CustomRows;
  /** The serialized inputs of `built`, used to skip rebuilding when they are unchanged. */
  readonly source: string;
}

class CustomResources {
  readonly #rest: RestDeps;
  readonly #definitions: Resource;
  readonly #signal: AbortSignal;
  readonly #served = new Map<string, Served>();
  readonly #states = new Map<string, DefinitionState>();
  /** The built-in group versions, which a CRD must not shadow. */
  readonly #builtIn: ReadonlySet<string>;

  constructor(rest: RestDeps, definitions: Resource, signal: AbortSignal) {
    this.#rest = rest;
    this.#definitions = definitions;
    this.#signal = signal;
    this.#builtIn = new Set(rest.catalog.all().map(({ group, version }) => `${group}/${version}`));
  }

  /** Starts watching. Resolves once all existing CRDs have been processed. */
  follow(): Promise<void> {
    return inform({
      cache: () => cacheOf(this.#rest, this.#definitions),
      clock: this.#rest.clock,
      signal: this.#signal,
      effort: compileEffort,
      tell: ({ path, after }) => {
        this.#look(path, after);
      },
    }).synced;
  }

  #look(name: string, entry: StoredEntry | undefined): void {
    if (entry === undefined) {
      this.#withdraw(name);
      this.#states.delete(name);
      return;
    }
    const { key, revision } = entry;
    const object = entry.read();
    const isTerminating = object.metadata.deletionTimestamp !== undefined;
    const wasTerminating = this.#states.get(name)?.isTerminating ?? false;
    this.#states.set(name, { key, revision, isTerminating });
    this.#serve(name, object);
    // Discovery reflects the terminating state.
    if (isTerminating !== wasTerminating) this.#rest.catalog.renew();
  }

  #serve(name: string, object: KubeObject): void {
    const definition = readDefinition(object);
    if (!definition.isEstablished) {
      this.#withdraw(name);
      return;
    }
    const { acceptedNames } = definition;
    const names = { ...acceptedNames, shortNames: [...acceptedNames.shortNames] };
    const source = stringifyJson([
      object.metadata.uid ?? '',
      object['spec'] ?? null,
      { ...names, categories: [...acceptedNames.categories] },
    ]);
    if (this.#served.get(name)?.source === source) return;
    this.#withdraw(name);
    const { catalog, types, caches, convertByWebhook } = this.#rest;
    const served = { ...definition, typeKind: this.#typeKindOf(definition) };
    const create = this.#rest.skipsConversionWebhooks === true ? storedResources : customResources;
    const made = create(served, {
      types,
      convertByWebhook,
      definition: () => this.#states.get(name),
    });
    for (const [type, node] of made.types) types.put(type, node);
    const rows = made.rows.filter(
      ({ group, version }) => !this.#builtIn.has(`${group}/${version}`),
    );
    catalog.put(rows);
    for (const row of rows) caches.for(row);
    this.#served.set(name, { definition: served, made, source });
  }

  /**
   * Returns a unique kind for schema names. A client that can write a CRD's status could claim
   * another CRD's kind, and must not overwrite that CRD's schema.
   */
  #typeKindOf({ group, names, typeKind }: CustomDefinition): string {
    const isTaken = [...this.#served.values()].some(
      ({ definition: other }) => other.group === group && other.typeKind === typeKind,
    );
    return isTaken ? `${typeKind}.${names.plural}` : typeKind;
  }

  #withdraw(name: string): void {
    const served = this.#served.get(name);
    if (served === undefined) return;
    this.#served.delete(name);
    const { catalog, types, caches } = this.#rest;
    const { definition, made } = served;
    catalog.remove(definition.group, definition.names.plural);
    for (const row of made.rows) caches.remove(row);
    for (const type of made.types.keys()) types.delete(type);
  }
}
