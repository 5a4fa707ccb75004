// Serves /openapi/v3: an index with one URL per group version, and the document for each. A URL
// contains its document's hash, so clients cache documents indefinitely and fetch only those that
// changed.
import { stringifyJson } from '../../apimachinery/json/json.ts';
import { encodeUtf8 } from '../../../runtime/text/utf8.ts';
import type { SchemaNode } from '../../apimachinery/schema-node.ts';
import type { ResourceRegistry } from '../../kinds/resource-registry.ts';
import type { Descriptions } from '../../schema/field-descriptions.ts';
import type { Resource, SchemaName } from '../../kinds/resource.ts';
import type { TypeRegistry } from '../../schema/type-registry.ts';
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
import { DocumentBuilder, ByteBudget, evictOnFailure } from './document-builder.ts';
import {
  buildApiPaths,
  groupVersionPath,
  type ApiPath,
  type Operation,
  type OperationBody,
  responseMediaTypes,
  describeCode,
} from './openapi-operations.ts';
import type { Parameter } from './openapi-parameters.ts';
import { definitionsFor, TypeWriter } from './openapi-types.ts';
import { gitVersionOf } from '../endpoints/version.ts';
import type { Release } from '../../releases/release.ts';
import { getOrCompute } from '../../../runtime/collections/collections.ts';

const json = 'application/json';

const documentUrl = (root: string, { hash }: CachedDocument): string =>
  `/openapi/v3${root}?hash=${hash}`;

interface VersionDocument {
  readonly resources: readonly Resource[];
  readonly definitions: ReadonlyMap<SchemaName, SchemaNode>;
  readonly document: CachedDocument;
}

type ServedVersion = Readonly<Record<'group' | 'version' | 'root', string>>;

interface CachedOpenApi {
  /** The registry generation for which the document is valid. */
  readonly generation: number;
  readonly built: Promise<VersionDocument>;
}

export class OpenApiV3 {
  readonly #resources: ResourceRegistry;
  readonly #types: TypeRegistry;
  readonly #release: Release;
  readonly #writer: TypeWriter;
  readonly #version: string;
  readonly #documents = new Map<string, CachedOpenApi>();
  readonly #schemaJsonCache = new WeakMap<SchemaNode, string>();
  readonly #parameterJsonCache = new WeakMap<readonly Parameter[], string>();
  #index: Promise<CachedDocument> | undefined;
  #generation = -1;
  readonly #findAggregated: AggregatedVersions;
  #aggregated: readonly AggregatedVersion[] = [];

  constructor(
    resources: ResourceRegistry,
    types: TypeRegistry,
    descriptions: Descriptions,
    release: Release,
    aggregated = noAggregatedVersions,
  ) {
    const version = gitVersionOf(release);
    this.#release = release;
    this.#findAggregated = aggregated;
    this.#resources = resources;
    this.#types = types;
    this.#writer = new TypeWriter('v3', types, descriptions);
    this.#version = version;
  }

  /**
   * Serves /openapi/v3, /openapi/v3/api/v1 or /openapi/v3/apis/GROUP/VERSION. `hash` is the query
   * parameter. Returns undefined if the document does not exist.
   */
  async answer(
    path: string,
    hash: string | null,
    request: DocumentRequest,
  ): Promise<DocumentReply | undefined> {
    this.#refresh();
    const documentPath = path.replace(/\/$/, '').slice('/openapi/v3'.length);
    if (documentPath === '') return (await this.#currentIndex()).replyTagged(request);
    const groupVersion = this.#groupVersions().find(({ root }) => root === documentPath);
    if (groupVersion === undefined) return undefined;
    const document = await this.#documentOf(groupVersion);
    if (hash === null || hash === '') {
      await document.prepare(request);
      return document.replyTagged(request, { 'Cache-Control': 'no-cache, private' });
    }
    if (hash !== document.hash) return document.movedTo(documentUrl(documentPath, document));
    // A URL with the current hash always has this content, so clients may cache it indefinitely.
    await document.prepare(request);
    const headers = { 'Cache-Control': 'public, immutable', Expires: farFutureExpiry };
    return document.replyTagged(request, headers);
  }

  #groupVersions(): ServedVersion[] {
    return this.#resources
      .groups()
      .flatMap(({ name: group, versions }) =>
        versions.map((version) => ({ group, version, root: groupVersionPath(group, version) })),
      );
  }

  #refresh(): void {
    if (this.#aggregated !== this.#findAggregated()) this.#index = undefined;
    this.#aggregated = this.#findAggregated();
    if (this.#generation === this.#resources.generation) return;
    this.#generation = this.#resources.generation;
    this.#index = undefined;
    const served = new Set(this.#groupVersions().map(({ root }) => root));
    for (const root of this.#documents.keys()) if (!served.has(root)) this.#documents.delete(root);
  }

  #currentIndex(): Promise<CachedDocument> {
    if (this.#index !== undefined) return this.#index;
    const built = this.#buildIndex();
    this.#index = built;
    return evictOnFailure(built, () => {
      if (this.#index === built) this.#index = undefined;
    });
  }

  async #buildIndex(): Promise<CachedDocument> {
    const paths: Record<string, unknown> = {};
    for (const served of this.#groupVersions()) {
      const document = await this.#documentOf(served);
      paths[served.root.slice(1)] = { serverRelativeURL: documentUrl(served.root, document) };
    }
    // kubectl fails on a document that it cannot fetch, and falls back to v2 for one that is absent.
    for (const { group, version, isAvailable, openApiV3Url: url } of this.#aggregated)
      paths[`apis/${group}/${version}`] =
        isAvailable && url ? { serverRelativeURL: url } : undefined;
    return new CachedDocument(encodeUtf8(JSON.stringify({ paths })), json);
  }

  async #documentOf({ group, version, root }: ServedVersion): Promise<CachedDocument> {
    let cached = this.#documents.get(root);
    if (cached?.generation !== this.#generation) {
      const built = this.#buildIfChanged(this.#resources.version(group, version), cached?.built);
      const fresh = { generation: this.#generation, built };
      this.#documents.set(root, fresh);
      cached = fresh;
      void evictOnFailure(built, () => {
        if (this.#documents.get(root) === fresh) this.#documents.delete(root);
      });
    }
    return (await cached.built).document;
  }

  /** Rebuilds the document only if a resource or type of this group version has changed. */
  async #buildIfChanged(
    resources: readonly Resource[],
    previous: Promise<VersionDocument> | undefined,
  ): Promise<VersionDocument> {
    const budget = new ByteBudget();
    const cached = await previous?.catch(() => undefined);
    const definitions = await definitionsFor(resources, this.#types, this.#release, budget);
    const isUnchanged = cached !== undefined && hasSameInputs(cached, resources, definitions);
    const document = isUnchanged
      ? cached.document
      : await this.#assemble(resources, definitions, budget);
    return { resources, definitions, document };
  }

  /**
   * Assembles the document from cached JSON, because types and parameters recur in many documents.
   */
  async #assemble(
    resources: readonly Resource[],
    definitions: ReadonlyMap<SchemaName, SchemaNode>,
    budget: ByteBudget,
  ): Promise<CachedDocument> {
    const builder = new DocumentBuilder(budget);
    const info = JSON.stringify({ title: 'Kubernetes', version: this.#version });
    await builder.add(`{"openapi":"3.0.0","info":${info},"paths":{`);
    await builder.addProperties(this.#paths(resources));
    await builder.add('},"components":{"schemas":{');
    await builder.addProperties(this.#schemas(definitions));
    await builder.add(`},"securitySchemes":${security}}}`);
    return builder.finish(json);
  }

  *#paths(resources: readonly Resource[]): Iterable<readonly [string, string]> {
    for (const resource of resources)
      for (const path of buildApiPaths(resource)) yield [path.path, this.#pathJson(path)];
  }

  *#schemas(definitions: ReadonlyMap<SchemaName, SchemaNode>): Iterable<readonly [string, string]> {
    for (const [name, node] of definitions) yield [name, this.#schemaJson(name, node)];
  }

  #schemaJson(name: SchemaName, node: SchemaNode): string {
    return getOrCompute(this.#schemaJsonCache, node, () =>
      stringifyJson(this.#writer.definition(name, node)),
    );
  }

  #pathJson({ parameters, operations }: ApiPath): string {
    const properties = operations.map(
      (operation) => `"${operation.method}":${this.#operationJson(operation)}`,
    );
    return `{${properties.join(',')},"parameters":${this.#parametersJson(parameters)}}`;
  }

  #parametersJson(parameters: readonly Parameter[]): string {
    return getOrCompute(this.#parameterJsonCache, parameters, () =>
      JSON.stringify(parameters.map(parameterOf)),
    );
  }

  #operationJson(operation: Operation): string {
    const { tag, description, id, parameters, body, codes, action, kind } = operation;
    const responses = codes.map((code) => [code, this.#response(operation, code)] as const);
    const withoutParameters = JSON.stringify({
      tags: [tag],
      description,
      operationId: id,
      ...(body === undefined ? {} : { requestBody: this.#body(body) }),
      responses: { ...Object.fromEntries(responses), '401': { description: 'Unauthorized' } },
      'x-kubernetes-action': action,
      'x-kubernetes-group-version-kind': kind,
    });
    if (parameters.length === 0) return withoutParameters;
    return `${withoutParameters.slice(0, -1)},"parameters":${this.#parametersJson(parameters)}}`;
  }

  #body({ schema, isRequired, mediaTypes }: OperationBody): object {
    const content = { schema: this.#writer.ref(schema) };
    return {
      content: Object.fromEntries(mediaTypes.map((type) => [type, content])),
      ...(isRequired ? { required: true } : {}),
    };
  }

  #response({ responseSchema, action }: Operation, code: number): object {
    const description = describeCode(code);
    if (responseSchema === undefined)
      return { description, content: { '*/*': { schema: { type: 'string' } } } };
    const content = { schema: this.#writer.ref(responseSchema) };
    const mediaTypes = responseMediaTypes(action);
    return { description, content: Object.fromEntries(mediaTypes.map((type) => [type, content])) };
  }
}

const security = JSON.stringify({
  BearerToken: {
    type: 'apiKey',
    description: 'Bearer Token authentication',
    name: 'authorization',
    in: 'header',
  },
});

const farFutureExpiry = 'Fri, 31 Dec 2100 23:59:59 GMT';

const parameterOf = ({ name, in: location, type, description }: Parameter): object => ({
  name,
  in: location,
  description,
  ...(location === 'path' ? { required: true } : {}),
  schema: { type, uniqueItems: true },
});

function hasSameInputs(
  cached: VersionDocument,
  resources: readonly Resource[],
  definitions: ReadonlyMap<SchemaName, SchemaNode>,
): boolean {
  if (cached.resources.length !== resources.length || cached.definitions.size !== definitions.size)
    return false;
  if (resources.some((resource, index) => resource !== cached.resources[index])) return false;
  // A custom resource's list schema is a new object each time, and its resource was compared above.
  return [...definitions].every(
    ([name, node]) => cached.definitions.get(name) === node || name.endsWith('List'),
  );
}
