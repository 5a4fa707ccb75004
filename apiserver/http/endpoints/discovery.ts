// Serves API discovery. Each document is serialized once per generation of the resource registry.
// Field order and sorting are part of the interface, because clients and their tests compare the
// text.
import { createHash } from 'node:crypto';
import { encodeUtf8 } from '../../../runtime/text/utf8.ts';
import { apiVersionOf, parseApiVersion, type JsonObject } from '../../apimachinery/kube-object.ts';
import {
  customPriority,
  customVersionPriority,
} from '../../kinds/apiregistration/local-api-services.ts';
import {
  compareVersions,
  type RegisteredGroup,
  type ResourceRegistry,
} from '../../kinds/resource-registry.ts';
import type { Resource, Subresource } from '../../kinds/resource.ts';
import { bodyOf } from '../../schema/protobuf/encode.ts';
import { protobufMediaType } from '../../schema/protobuf/descriptors.ts';
import {
  CachedDocument,
  type DocumentReply,
  type DocumentRequest,
} from '../response/cached-document.ts';
import {
  noAggregatedVersions,
  type AggregatedVersion,
  type AggregatedVersions,
} from '../proxy/aggregated-documents.ts';
import { encodeJson } from '../response/protobuf-cache.ts';
import { parseAccept, negotiateStatus, type Format } from '../response/negotiate.ts';
import { stringifyYaml } from '../../apimachinery/yaml/writer.ts';

type DiscoveryVersion = 'v2' | 'v2beta1';

const jsonMediaType = 'application/json';

/** Serves the discovery documents under /api and /apis. */
export class Discovery {
  readonly #resources: ResourceRegistry;
  readonly #serverAddress: string;
  #generation = -1;
  readonly #findAggregated: AggregatedVersions;
  #aggregated: readonly AggregatedVersion[] = [];
  #documents = new Map<string, CachedDocument | undefined>();

  /** `serverAddress` is the host:port advertised in /api. */
  constructor(
    resources: ResourceRegistry,
    serverAddress: string,
    aggregated = noAggregatedVersions,
  ) {
    this.#findAggregated = aggregated;
    this.#resources = resources;
    this.#serverAddress = serverAddress;
  }

  /**
   * Serves /api, /api/v1, /apis, /apis/GROUP or /apis/GROUP/VERSION, with or without a trailing
   * slash. Returns undefined if the document does not exist.
   */
  serve(path: string, request: DocumentRequest): DocumentReply | undefined {
    if (
      this.#generation !== this.#resources.generation ||
      this.#aggregated !== this.#findAggregated()
    ) {
      this.#aggregated = this.#findAggregated();
      this.#documents = new Map();
      this.#generation = this.#resources.generation;
    }
    const documentPath = path.length > 1 && path.endsWith('/') ? path.slice(0, -1) : path;
    const isRoot = documentPath === '/api' || documentPath === '/apis';
    const aggregated = isRoot ? negotiateDiscoveryVersion(request.accept) : undefined;
    if (aggregated !== undefined)
      return this.#getOrBuild(`${documentPath} ${aggregated}`, () =>
        this.#buildAggregatedDocument(documentPath, aggregated),
      )?.replyTagged(request);
    const format = negotiateStatus(request.accept);
    const document = this.#getOrBuild(`${documentPath} ${format}`, () =>
      this.#buildLegacyDocument(documentPath, format),
    );
    return document?.reply(request, isRoot ? { Vary: 'Accept' } : {});
  }

  #getOrBuild(key: string, build: () => CachedDocument | undefined): CachedDocument | undefined {
    const cached = this.#documents.get(key);
    if (cached !== undefined) return cached;
    const document = build();
    // Misses are not cached, because clients can request unlimited distinct paths.
    if (document !== undefined) this.#documents.set(key, document);
    return document;
  }

  #buildLegacyDocument(documentPath: string, format: Format): CachedDocument | undefined {
    const value = this.#buildLegacyValue(documentPath.split('/').slice(1));
    if (value === undefined) return undefined;
    switch (format) {
      case 'json':
        return new CachedDocument(encode(value), jsonMediaType);
      case 'yaml':
        return new CachedDocument(encodeUtf8(stringifyYaml(value)), 'application/yaml');
      case 'protobuf':
        return new CachedDocument(bodyOf(encodeJson(encode(value))), protobufMediaType);
    }
  }

  /** Takes the segments of /api/VERSION or /apis/GROUP/VERSION, or of a prefix of either. */
  #buildLegacyValue([root, first, second, ...extraSegments]: readonly string[]):
    | JsonObject
    | undefined {
    if (extraSegments.length > 0) return undefined;
    if (root === 'api') {
      if (first === undefined) return this.#coreVersions();
      return second === undefined && first === 'v1' ? this.#resourceList('', 'v1') : undefined;
    }
    if (root !== 'apis' || first === '') return undefined;
    if (first === undefined) return this.#groupList();
    return second === undefined ? this.#group(first) : this.#resourceList(first, second);
  }

  #coreVersions(): JsonObject {
    return {
      kind: 'APIVersions',
      versions: ['v1'],
      serverAddressByClientCIDRs: [{ clientCIDR: '0.0.0.0/0', serverAddress: this.#serverAddress }],
    };
  }

  #groups(): readonly RegisteredGroup[] {
    return servedGroups(this.#resources, this.#aggregated);
  }

  #versionDiscovery(group: string, version: string): JsonObject {
    const remote = this.#aggregated.find(
      (remoteVersion) => remoteVersion.group === group && remoteVersion.version === version,
    );
    if (remote?.isAvailable === false) return { version, freshness: 'Stale' };
    const resources =
      remote?.resources ?? this.#resources.version(group, version).map(aggregatedEntry);
    return { version, resources: [...resources], freshness: 'Current' };
  }

  #groupList(): JsonObject {
    const groups = this.#groups().filter(({ name }) => name !== '');
    return {
      kind: 'APIGroupList',
      apiVersion: 'v1',
      groups: groups.map(({ name, versions }) => groupEntry(name, versions)),
    };
  }

  #group(groupName: string): JsonObject | undefined {
    const group = this.#groups().find(({ name }) => name === groupName);
    return (
      group && { kind: 'APIGroup', apiVersion: 'v1', ...groupEntry(groupName, group.versions) }
    );
  }

  #resourceList(group: string, version: string): JsonObject | undefined {
    const served = this.#resources.version(group, version);
    if (served.length === 0) return undefined;
    const resources = served.flatMap((resource) => [
      resourceEntry(resource),
      ...subresourcesOf(resource).map((subresource) => subresourceEntry(resource, subresource)),
    ]);
    return {
      kind: 'APIResourceList',
      // The core group's document predates the apiVersion field and still omits it.
      ...(group === '' ? {} : { apiVersion: 'v1' }),
      groupVersion: apiVersionOf(group, version),
      resources,
    };
  }

  #buildAggregatedDocument(documentPath: string, version: DiscoveryVersion): CachedDocument {
    const isCore = documentPath === '/api';
    const items = this.#groups()
      .filter(({ name }) => (name === '') === isCore)
      .map(({ name, versions }) => ({
        metadata: name === '' ? {} : { name },
        versions: versions.map((localVersion) => this.#versionDiscovery(name, localVersion)),
      }));
    return new CachedDocument(
      encode({
        kind: 'APIGroupDiscoveryList',
        apiVersion: `apidiscovery.k8s.io/${version}`,
        metadata: {},
        items,
      }),
      // Clients use these parameters to recognize aggregated discovery.
      `${jsonMediaType};g=apidiscovery.k8s.io;v=${version};as=APIGroupDiscoveryList`,
    );
  }
}

/** kube-apiserver gives its own groups priorities around this one. */
const builtInPriority = 17_000;

/** Merges the aggregated group versions into the local ones, by the priorities of their APIServices. */
export function servedGroups(
  resources: ResourceRegistry,
  aggregated: readonly AggregatedVersion[],
): readonly RegisteredGroup[] {
  if (aggregated.length === 0) return resources.groups();
  const builtIn = new Set(
    resources.all().flatMap(({ group, isCustom }) => (isCustom ? [] : group)),
  );
  const local = resources.groups().flatMap(({ name: group, versions }) =>
    versions
      .filter(
        (localVersion) =>
          !aggregated.some(
            (remoteVersion) =>
              remoteVersion.group === group && remoteVersion.version === localVersion,
          ),
      )
      .map((version) => ({
        group,
        version,
        groupPriority: builtIn.has(group) ? builtInPriority : customPriority,
        versionPriority: customVersionPriority,
      })),
  );
  const groupVersions = [...local, ...aggregated].sort(
    (a, b) =>
      b.groupPriority - a.groupPriority ||
      // Built-in groups keep the registry's order.
      (builtIn.has(a.group) && builtIn.has(b.group) ? 0 : a.group.localeCompare(b.group)),
  );
  return [...new Set(groupVersions.map(({ group }) => group))].map((name) => ({
    name,
    versions: groupVersions
      .filter(({ group }) => group === name)
      .sort(
        (a, b) => b.versionPriority - a.versionPriority || compareVersions(a.version, b.version),
      )
      .map(({ version }) => version),
  }));
}

const encode = (value: JsonObject): Uint8Array => encodeUtf8(`${JSON.stringify(value)}\n`);

/**
 * Returns the client's preferred aggregated discovery version, or undefined if it prefers plain
 * JSON.
 */
function negotiateDiscoveryVersion(accept: string | undefined): DiscoveryVersion | undefined {
  if (accept?.includes('apidiscovery.k8s.io') !== true) return undefined;
  for (const { type, subtype, parameters } of parseAccept(accept)) {
    const isJson =
      (type === 'application' && (subtype === 'json' || subtype === '*')) || type === '*';
    if (!isJson) continue;
    const { g, v, as } = parameters;
    if (g === undefined && v === undefined && as === undefined) return undefined;
    const isKnown = g === 'apidiscovery.k8s.io' && as === 'APIGroupDiscoveryList';
    if (isKnown && (v === 'v2' || v === 'v2beta1')) return v;
  }
  return undefined;
}

function groupEntry(name: string, versions: readonly string[]): JsonObject {
  const entries = versions.map((version) => ({ groupVersion: `${name}/${version}`, version }));
  return { name, versions: entries, preferredVersion: entries[0] };
}

/** Sorts subresources by name, except that custom resources always list /status before /scale. */
const subresourcesOf = ({ subresources, isCustom }: Resource): readonly Subresource[] => {
  const list = Object.values(subresources);
  return isCustom === true ? list : list.sort((a, b) => (a.name < b.name ? -1 : 1));
};

const writeVerbs: ReadonlySet<string> = new Set(['create', 'patch', 'update']);

/** While its CRD is terminating, a custom resource can only be read and deleted. */
const verbsOf = ({ verbs, definition }: Resource): string[] => {
  const isTerminating = definition?.()?.isTerminating === true;
  return (isTerminating ? verbs.filter((verb) => !writeVerbs.has(verb)) : [...verbs]).sort();
};

function resourceEntry(resource: Resource): JsonObject {
  return {
    name: resource.plural,
    singularName: resource.singular,
    namespaced: resource.scope === 'Namespaced',
    kind: resource.kind,
    verbs: verbsOf(resource),
    ...(resource.shortNames.length === 0 ? {} : { shortNames: [...resource.shortNames] }),
    ...(resource.categories.length === 0 ? {} : { categories: [...resource.categories] }),
    ...(resource.virtual ? {} : { storageVersionHash: storageVersionHash(resource) }),
  };
}

function subresourceEntry(resource: Resource, { name, kind, verbs }: Subresource): JsonObject {
  const isOwnGroup = kind.group === resource.group && kind.version === resource.version;
  return {
    name: `${resource.plural}/${name}`,
    singularName: '',
    namespaced: resource.scope === 'Namespaced',
    ...(isOwnGroup ? {} : { group: kind.group, version: kind.version }),
    kind: kind.kind,
    verbs: subresourceVerbs(name, verbs),
  };
}

function aggregatedEntry(resource: Resource): JsonObject {
  const subresources = subresourcesOf(resource).map(({ name, kind, verbs }) => ({
    subresource: name,
    responseKind: { ...kind },
    verbs: subresourceVerbs(name, verbs),
  }));
  return {
    resource: resource.plural,
    responseKind: { group: resource.group, version: resource.version, kind: resource.kind },
    scope: resource.scope,
    singularResource: resource.singular,
    verbs: verbsOf(resource),
    ...(resource.shortNames.length === 0 ? {} : { shortNames: [...resource.shortNames] }),
    ...(resource.categories.length === 0 ? {} : { categories: [...resource.categories] }),
    ...(subresources.length === 0 ? {} : { subresources }),
  };
}

/** Connect subresources accept GET and POST, except `proxy`, which forwards every method. */
const connectVerbs: Readonly<Record<string, readonly string[]>> = {
  proxy: ['create', 'delete', 'get', 'patch', 'update'],
};

const subresourceVerbs = (name: string, verbs: Subresource['verbs']): string[] =>
  verbs[0] === 'connect' ? [...(connectVerbs[name] ?? ['create', 'get'])] : [...verbs].sort();

/**
 * Computes storageVersionHash: the first 8 bytes of the SHA-256 of `group/version/kind`, in base64.
 */
function storageVersionHash({ storage }: Resource): string {
  const { group, version } = parseApiVersion(storage.apiVersion);
  const digest = createHash('sha256').update(`${group}/${version}/${storage.kind}`).digest();
  return digest.subarray(0, 8).toString('base64');
}
