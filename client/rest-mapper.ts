// Maps resource names and kinds to API resources through discovery, and builds their URL paths.
import { ServerError, type ApiClient } from './api-client.ts';
import { findResource, hasFullName, type ServedResource } from './resource-names.ts';
import { SharedTask } from './shared-task.ts';
import { deduplicate } from '../runtime/collections/deduplicate.ts';
import { UsageError } from '../runtime/options/flag-parser.ts';
import { didYouMean } from '../runtime/text/suggest.ts';
import { parseApiVersion } from '../apiserver/apimachinery/kube-object.ts';

export type { ServedResource };

interface ResourceList {
  readonly groupVersion: string;
  readonly resources: readonly {
    readonly name: string;
    readonly singularName: string;
    readonly kind: string;
    readonly namespaced: boolean;
    readonly shortNames?: readonly string[];
    readonly categories?: readonly string[];
    readonly verbs: readonly string[] | null;
  }[];
}

interface GroupList {
  readonly groups: readonly {
    readonly preferredVersion: { readonly groupVersion: string };
    readonly versions: readonly { readonly groupVersion: string }[];
  }[];
}

/** See KEP-3352, Aggregated Discovery. A group's versions are in the order of preference. */
interface AggregatedList {
  readonly items:
    | readonly {
        readonly metadata: { readonly name: string };
        readonly versions?: readonly {
          readonly version: string;
          readonly freshness?: 'Current' | 'Stale';
          readonly resources?: readonly AggregatedResource[];
        }[];
      }[]
    | null;
}

interface AggregatedResource {
  readonly resource: string;
  readonly singularResource: string;
  /** Missing or empty if only the subresources are served. */
  readonly responseKind?: { readonly kind: string };
  readonly scope: 'Cluster' | 'Namespaced';
  readonly shortNames?: readonly string[];
  readonly categories?: readonly string[];
  readonly verbs: readonly string[] | null;
}

const aggregatedOrPlain =
  'application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList, application/json';

/** The server does not serve the kind in the API version. */
export class UnknownKindError extends UsageError {}

export class RestMapper {
  readonly #client: ApiClient;
  /** Both maps have a group version as their key. A failed request is not cached. */
  readonly #lists = new Map<string, readonly ServedResource[]>();
  readonly #requests = new Map<string, SharedTask<readonly ServedResource[]>>();

  readonly #onWarning: ((text: string) => void) | undefined;
  /** The group versions whose extension server did not answer the API server. */
  readonly #stale = new Set<string>();
  #available: Promise<readonly ServedResource[]> | undefined;

  /** @param onWarning Is told if a short name is ambiguous. */
  constructor(client: ApiClient, onWarning?: (text: string) => void) {
    this.#client = client;
    this.#onWarning = onWarning && deduplicate(onWarning);
  }

  /** Resolves `pods`, `po`, `Pod`, `deployments.apps` or `deployments.v1.apps`. */
  async resolveName(word: string): Promise<ServedResource> {
    if (word.includes(',')) throw new UsageError(`one resource type at a time, not ${word}`);
    const core = await this.#findInCore(word);
    if (core !== undefined) return core;
    const found = findResource(word, await this.#listAvailable(), this.#onWarning);
    if (found !== undefined) return found;

    const failures: string[] = [];
    const [name = '', ...qualifier] = word.toLowerCase().split('.');
    const candidates = await Array.fromAsync(this.#discover(qualifier.join('.'), failures));
    const recovered = findResource(word, candidates);
    if (recovered !== undefined) return recovered;
    const advice =
      failures.length > 0
        ? `; discovery failed for ${failures.join(', ')}`
        : didYouMean(
            name,
            candidates.map(({ plural }) => plural),
          );
    throw new UsageError(`the server has no resource type ${JSON.stringify(word)}${advice}`);
  }

  /** Like `resolveName`, but also expands a category such as `all`. As in kubectl, that comes first. */
  async resolveNameOrCategory(word: string): Promise<readonly ServedResource[]> {
    const core = await this.#findInCore(word);
    if (core !== undefined) return [core];
    const resources = await this.#listAvailable();
    const members = bestVersions(resources.filter(({ categories }) => categories.includes(word)));
    return members.length > 0 ? members : [await this.resolveName(word)];
  }

  /** No other group can take precedence over these names, so they need no further discovery. */
  async #findInCore(word: string): Promise<ServedResource | undefined> {
    return (await this.#list('v1')).find((resource) => hasFullName(resource, word.toLowerCase()));
  }

  /** Like kubectl, it skips the stale versions, because a request for one can take until its timeout. */
  #listAvailable(): Promise<readonly ServedResource[]> {
    const list = async (): Promise<readonly ServedResource[]> => {
      const resources = [...(await this.#list('v1'))];
      for (const groupVersion of await this.#listGroupVersions(aggregatedOrPlain))
        if (!this.#stale.has(groupVersion))
          resources.push(...(await this.#listOrSkip(groupVersion, [])));
      return resources;
    };
    return (this.#available ??= list());
  }

  /** Lists each resource once, in the best version that has it, and the versions that failed. */
  async listPreferred(): Promise<{ resources: ServedResource[]; failures: string[] }> {
    const failures: string[] = [];
    const resources = await Array.fromAsync(this.#discover('', failures, aggregatedOrPlain));
    return { resources: bestVersions(resources), failures };
  }

  /** Unlike `resolveKind`, it looks for an unknown kind on each call, so that a new CRD is found. */
  async findKind(
    { apiVersion, kind }: { readonly apiVersion: string; readonly kind: string },
    signal: AbortSignal | undefined,
  ): Promise<ServedResource | undefined> {
    const hasKind = (resource: ServedResource): boolean => resource.kind === kind;
    return (
      this.#lists.get(apiVersion)?.find(hasKind) ??
      (await this.#refresh(apiVersion, signal).catch(ignoreNotFound))?.find(hasKind)
    );
  }

  async resolveKind(apiVersion: string, kind: string): Promise<ServedResource> {
    const list = await this.#list(apiVersion).catch(ignoreNotFound);
    const found = list?.find((resource) => resource.kind === kind);
    if (found !== undefined) return found;
    const problem =
      list === undefined
        ? `${kind}: the server has no version ${apiVersion}`
        : `no kind ${kind} in version ${apiVersion}`;
    throw new UnknownKindError(problem + (await this.#adviseOnKind(apiVersion, kind, list)));
  }

  async #adviseOnKind(
    apiVersion: string,
    kind: string,
    siblings: readonly ServedResource[] = [],
  ): Promise<string> {
    const { group } = parseApiVersion(apiVersion);
    // The group of a CRD has a dot, and another group's kind of the same name is unrelated to it.
    const mayBeCustom = group.includes('.');
    for await (const resource of this.#discover(mayBeCustom ? group : '', []))
      if (resource.kind === kind) return `; did you mean apiVersion: ${resource.groupVersion}?`;
    const similar = didYouMean(
      kind,
      siblings.map((resource) => resource.kind),
    );
    return similar || (mayBeCustom ? '; if it is a custom resource, apply its CRD first' : '');
  }

  /** Drops the cached discovery document of a group version, so that new CRDs are found. */
  invalidate(apiVersion: string): void {
    this.#lists.delete(apiVersion);
    this.#available = undefined;
  }

  /**
   * Yields the resources of `GROUP` or `VERSION.GROUP`, or of all groups if `qualifier` is empty.
   * A group's preferred version comes first, but it need not contain all of the group's resources.
   * An unavailable version, such as a stopped metrics server's, is added to `failures` and skipped.
   */
  async *#discover(
    qualifier: string,
    failures: string[],
    accept = 'application/json',
  ): AsyncGenerator<ServedResource> {
    // A caller that finds its resource in the core group needs no list of the other groups.
    if (['', 'v1.'].includes(qualifier)) yield* await this.#list('v1');
    for (const groupVersion of await this.#listGroupVersions(accept)) {
      const { group, version } = parseApiVersion(groupVersion);
      if (!['', group, `${version}.${group}`].includes(qualifier)) continue;
      yield* await this.#listOrSkip(groupVersion, failures);
    }
  }

  #listOrSkip(groupVersion: string, failures: string[]): Promise<readonly ServedResource[]> {
    return this.#list(groupVersion).catch((error: unknown) => {
      if (!(error instanceof ServerError)) throw error;
      failures.push(`${groupVersion} (${error.message})`);
      return [];
    });
  }

  /** An aggregated response also has the resources, which saves a request for each version. */
  async #listGroupVersions(accept: string): Promise<ReadonlySet<string>> {
    // Safe because the discovery API defines these shapes.
    const list = (await this.#client.json({ path: '/apis', accept })) as GroupList | AggregatedList;
    if ('groups' in list) {
      const versions = list.groups.flatMap((group) => [group.preferredVersion, ...group.versions]);
      return new Set(versions.map(({ groupVersion }) => groupVersion));
    }
    const groupVersions = new Set<string>();
    for (const { metadata, versions = [] } of list.items ?? []) {
      for (const { version, freshness, resources = [] } of versions) {
        const groupVersion = `${metadata.name}/${version}`;
        groupVersions.add(groupVersion);
        // A stale version is requested by itself, which tells why it is unavailable.
        if (freshness === 'Stale') this.#stale.add(groupVersion);
        else if (!this.#lists.has(groupVersion))
          this.#lists.set(
            groupVersion,
            resources.flatMap((it) => fromAggregated(it, groupVersion)),
          );
      }
    }
    return groupVersions;
  }

  async #list(groupVersion: string): Promise<readonly ServedResource[]> {
    return this.#lists.get(groupVersion) ?? this.#refresh(groupVersion);
  }

  /** Concurrent calls share one request. */
  async #refresh(groupVersion: string, signal?: AbortSignal): Promise<readonly ServedResource[]> {
    const request =
      this.#requests.get(groupVersion) ??
      new SharedTask((shared) => readResources(this.#client, groupVersion, shared));
    this.#requests.set(groupVersion, request);
    const list = await request.join(signal).catch((error: unknown) => {
      // The request may have stalled, and other callers can keep it open, so later ones send another.
      if (signal?.aborted === true && this.#requests.get(groupVersion) === request)
        this.#requests.delete(groupVersion);
      throw error;
    });
    this.#lists.set(groupVersion, list);
    return list;
  }
}

function ignoreNotFound(error: unknown): undefined {
  if (error instanceof ServerError && error.code === 404) return undefined;
  throw error;
}

/** Reads the discovery document of one group version. */
async function readResources(
  client: ApiClient,
  groupVersion: string,
  signal: AbortSignal,
): Promise<readonly ServedResource[]> {
  // Safe because the discovery API defines this shape.
  const { resources } = (await client.json({
    path: groupVersionPath(groupVersion),
    signal,
  })) as ResourceList;
  return resources
    .filter(({ name }) => !name.includes('/'))
    .map(({ name, singularName, kind, namespaced, verbs, shortNames = [], categories = [] }) => ({
      groupVersion,
      plural: name,
      singular: singularName === '' ? kind.toLowerCase() : singularName,
      kind,
      shortNames,
      categories,
      verbs: verbs ?? [],
      namespaced,
    }));
}

function fromAggregated(entry: AggregatedResource, groupVersion: string): ServedResource[] {
  const { resource, singularResource, scope, verbs, shortNames = [], categories = [] } = entry;
  const kind = entry.responseKind?.kind ?? '';
  if (kind === '') return [];
  return [
    {
      groupVersion,
      plural: resource,
      singular: singularResource === '' ? kind.toLowerCase() : singularResource,
      kind,
      shortNames,
      categories,
      verbs: verbs ?? [],
      namespaced: scope === 'Namespaced',
    },
  ];
}

/** Keeps the first version of each resource. */
function bestVersions(resources: readonly ServedResource[]): ServedResource[] {
  const byName = new Map<string, ServedResource>();
  for (const resource of resources) {
    const key = formatObjectName(resource, '');
    if (!byName.has(key)) byName.set(key, resource);
  }
  return [...byName.values()];
}

export const groupVersionPath = (groupVersion: string): string =>
  groupVersion.includes('/') ? `/apis/${groupVersion}` : `/api/${groupVersion}`;

/**
 * Rejects a name that would address something other than one object. A DELETE with an empty name,
 * for example, would delete the whole collection.
 */
export function checkName(
  name: string,
  subject: 'resource name' | 'namespace' = 'resource name',
): void {
  if (name === '') throw new UsageError(`${subject} may not be empty`);
  const invalid = `invalid ${subject} ${JSON.stringify(name)}`;
  if (name === '.' || name === '..') throw new UsageError(`${invalid}: may not be '${name}'`);
  const character = /[/%]/.exec(name)?.[0];
  if (character !== undefined) throw new UsageError(`${invalid}: may not contain '${character}'`);
}

/** Splits a `RESOURCE/NAME` argument and checks the name. */
export function splitResourceAndName(argument: string): [resource: string, name: string] {
  const [resource = '', name, ...rest] = argument.split('/');
  if (resource === '' || name === undefined || rest.length > 0)
    throw new UsageError(`expected RESOURCE/NAME, not ${JSON.stringify(argument)}`);
  checkName(name);
  return [resource, name];
}

/** Returns the URL path of a collection or an object. An undefined namespace means all of them. */
export function resourcePath(
  resource: ServedResource,
  namespace: string | undefined,
  name?: string,
): string {
  let path = groupVersionPath(resource.groupVersion);
  if (resource.namespaced && namespace !== undefined) {
    checkName(namespace, 'namespace');
    path += `/namespaces/${encodeURIComponent(namespace)}`;
  }
  if (name === undefined) return `${path}/${resource.plural}`;
  checkName(name);
  return `${path}/${resource.plural}/${encodeURIComponent(name)}`;
}

/** Formats a name as kubectl prints it: `deployment.apps/web`. */
export function formatObjectName(
  resource: Pick<ServedResource, 'groupVersion' | 'singular'>,
  name: string,
): string {
  const { group } = parseApiVersion(resource.groupVersion);
  return `${resource.singular}${group === '' ? '' : `.${group}`}/${name}`;
}
