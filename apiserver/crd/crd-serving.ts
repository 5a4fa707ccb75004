// Watches CRDs and keeps the resource registry, type registry and watch caches in sync with the
// established ones. A resource is registered synchronously with the cache update, so a client that
// sees `Established` finds it served. Runs on every server.
import { getObjects } from '../apimachinery/field-accessors.ts';
import { stringifyJson } from '../apimachinery/json/json.ts';
import type { KubeObject } from '../apimachinery/kube-object.ts';
import { parseCrd, type ParsedCrd, findCrdCondition } from './crd.ts';
import {
  buildCrdResources,
  buildStoredCrdResources,
  type CrdResources,
} from './served-resources.ts';
import type { CrdState, Resource } from '../kinds/resource.ts';
import type { StoredEntry } from '../storage/cache/entry.ts';
import { startInformer } from '../storage/informer.ts';
import type { ResourceRegistry } from '../kinds/resource-registry.ts';
import type { TypeRegistry } from '../schema/type-registry.ts';
import type { WatchCacheManager } from '../storage/cache/watch-cache-manager.ts';
import type { WebhookConverter } from '../webhook-client/conversion-review.ts';
import type { Clock } from '../../runtime/time/clock.ts';

interface CrdServerDeps {
  readonly resources: ResourceRegistry;
  readonly types: TypeRegistry;
  readonly caches: WatchCacheManager;
  readonly clock: Clock;
  readonly convertByWebhook: WebhookConverter;
  readonly skipsConversionWebhooks?: boolean;
}

/** Resolves when every established CRD is served. */
export const serveCrds = (deps: CrdServerDeps, signal: AbortSignal): Promise<void> =>
  new CrdServer(deps, getCrdResource(deps), signal).start();

function getCrdResource({ resources }: CrdServerDeps): Resource {
  const crdResource = resources.find('apiextensions.k8s.io', 'v1', 'customresourcedefinitions');
  if (crdResource === undefined) throw new Error('customresourcedefinitions are not served');
  return crdResource;
}

/**
 * The work factor for processing a CRD. Building the schemas and descriptors of a 40 KB CRD takes 3
 * ms, so a hundred must not be processed in one event-loop iteration.
 */
const crdWorkFactor = 16;

interface ServedCrd {
  readonly definition: ParsedCrd;
  readonly built: CrdResources;
  /** The serialized inputs of `built`, used to skip rebuilding when they are unchanged. */
  readonly fingerprint: string;
  readonly schemas: ServedSchemas;
}

/** Schemas prune and default stored objects on read, so a new one changes them without an event. */
interface ServedSchemas {
  /** The serialized schemas of all versions. */
  readonly text: string;
  /** A client that read the objects at an earlier revision may have seen them differently. */
  readonly sinceRevision: number;
}

class CrdServer {
  readonly #deps: CrdServerDeps;
  readonly #crdResource: Resource;
  readonly #signal: AbortSignal;
  readonly #served = new Map<string, ServedCrd>();
  readonly #states = new Map<string, CrdState>();
  /** The built-in group versions, which a CRD must not shadow. */
  readonly #builtIn: ReadonlySet<string>;

  constructor(deps: CrdServerDeps, crdResource: Resource, signal: AbortSignal) {
    this.#deps = deps;
    this.#crdResource = crdResource;
    this.#signal = signal;
    this.#builtIn = new Set(
      deps.resources.all().map(({ group, version }) => `${group}/${version}`),
    );
  }

  /** Starts watching. Resolves once all existing CRDs have been processed. */
  start(): Promise<void> {
    return startInformer({
      cache: () => this.#deps.caches.for(this.#crdResource),
      clock: this.#deps.clock,
      signal: this.#signal,
      costFactor: crdWorkFactor,
      onChange: ({ path, after }) => {
        this.#onCrdChange(path, after);
      },
    }).synced;
  }

  #onCrdChange(name: string, entry: StoredEntry | undefined): void {
    if (entry === undefined) {
      this.#unregister(name);
      this.#states.delete(name);
      return;
    }
    const { key, revision } = entry;
    const object = entry.read();
    const isTerminating = object.metadata.deletionTimestamp !== undefined;
    const previous = this.#states.get(name);
    const wasTerminating = previous?.isTerminating ?? false;
    // After etcd was restored, the schemas' revision may lie in the future, and expire every watch.
    if (previous !== undefined && revision < previous.revision) this.#unregister(name);
    this.#states.set(name, { key, revision, isTerminating });
    this.#serve(name, object, revision);
    // Discovery reflects the terminating state.
    if (isTerminating !== wasTerminating) this.#deps.resources.bumpGeneration();
  }

  #serve(name: string, object: KubeObject, revision: number): void {
    const definition = parseCrd(object);
    // A CRD whose CA bundle is still a placeholder is served, although it is not established.
    const isUnlisted = findCrdCondition(object, 'Established')?.['reason'] === 'InvalidCABundle';
    if (!definition.isEstablished && !isUnlisted) {
      this.#unregister(name);
      return;
    }
    const { acceptedNames } = definition;
    const names = { ...acceptedNames, shortNames: [...acceptedNames.shortNames] };
    const fingerprint = stringifyJson([
      object.metadata.uid ?? '',
      object['spec'] ?? null,
      isUnlisted,
      { ...names, categories: [...acceptedNames.categories] },
    ]);
    const previous = this.#served.get(name);
    if (previous?.fingerprint === fingerprint) return;
    const schemas = this.#schemasOf(object, revision, previous?.schemas);
    this.#unregister(name);
    const { resources: registry, types, caches, convertByWebhook } = this.#deps;
    const served = { ...definition, typeKind: this.#typeKindOf(definition) };
    const build =
      this.#deps.skipsConversionWebhooks === true ? buildStoredCrdResources : buildCrdResources;
    const built = build(served, {
      types,
      convertByWebhook,
      definition: () => this.#states.get(name),
    });
    for (const [type, node] of built.types) types.put(type, node);
    const resources = built.resources.filter(
      ({ group, version }) => !this.#builtIn.has(`${group}/${version}`),
    );
    if (isUnlisted) for (const resource of resources) Object.assign(resource, { isUnlisted });
    registry.put(resources);
    for (const resource of resources)
      caches.for(resource).expireWatchesBefore(schemas.sinceRevision);
    this.#served.set(name, { definition: served, built, fingerprint, schemas });
  }

  /** @param revision that of the CRD's last write. */
  #schemasOf(
    crd: KubeObject,
    revision: number,
    previous: ServedSchemas | undefined,
  ): ServedSchemas {
    const versions = getObjects(crd, 'spec', 'versions');
    const text = stringifyJson(versions.map(({ name = '', schema = null }) => [name, schema]));
    if (previous?.text === text) return previous;
    // If this informer lags, the previous schemas were also served after the CRD's revision.
    if (previous) return { text, sinceRevision: Math.max(revision, this.#deps.caches.revision) };
    // After a restart, the last write of an edited CRD may have been the one that changed a schema.
    return { text, sinceRevision: (crd.metadata.generation ?? 1) > 1 ? revision : 0 };
  }

  /**
   * Returns a unique kind for schema names. A client that can write a CRD's status could claim
   * another CRD's kind, and must not overwrite that CRD's schema.
   */
  #typeKindOf({ group, names, typeKind }: ParsedCrd): string {
    const isTaken = [...this.#served.values()].some(
      ({ definition: other }) => other.group === group && other.typeKind === typeKind,
    );
    return isTaken ? `${typeKind}.${names.plural}` : typeKind;
  }

  #unregister(name: string): void {
    const served = this.#served.get(name);
    if (served === undefined) return;
    this.#served.delete(name);
    const { resources, types, caches } = this.#deps;
    const { definition, built } = served;
    resources.remove(definition.group, definition.names.plural);
    for (const resource of built.resources) caches.remove(resource);
    for (const type of built.types.keys()) types.delete(type);
  }
}
