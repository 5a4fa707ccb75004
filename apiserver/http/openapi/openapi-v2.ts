// Serves /openapi/v2: the whole API as one Swagger document, in JSON or in gnostic's protobuf
// format, which older client-go and kubectl versions require. It is built on first request and
// rebuilt after the resource registry changes.
import { notAcceptable } from '../../apimachinery/api-error.ts';
import type { SchemaNode } from '../../apimachinery/schema-node.ts';
import type { ResourceRegistry } from '../../kinds/resource-registry.ts';
import type { Descriptions } from '../../schema/field-descriptions.ts';
import type { Resource, SchemaName } from '../../kinds/resource.ts';
import type { TypeRegistry } from '../../schema/type-registry.ts';
import { parseAccept } from '../response/negotiate.ts';
import type {
  CachedDocument,
  DocumentReply,
  DocumentRequest,
} from '../response/cached-document.ts';
import {
  noAggregatedVersions,
  type AggregatedVersion,
  type AggregatedVersions,
} from '../proxy/aggregated-documents.ts';
import { DocumentBuilder, ByteBudget, evictOnFailure } from './document-builder.ts';
import {
  buildApiPaths,
  type ApiPath,
  type Operation,
  describeCode,
  responseMediaTypes,
  type OperationBody,
} from './openapi-operations.ts';
import type { Parameter } from './openapi-parameters.ts';
import { definitionsFor, discoveryDefinitions, TypeWriter } from './openapi-types.ts';
import { SwaggerEncoder } from './openapi-v2-protobuf.ts';
import type {
  SwaggerHead,
  SwaggerNode,
  SwaggerOperation,
  SwaggerParameter,
  SwaggerPath,
} from './swagger-document.ts';
import { gitVersionOf } from '../endpoints/version.ts';
import type { Release } from '../../releases/release.ts';
import { getOrCompute } from '../../../runtime/collections/collections.ts';

const json = 'application/json';
const protobufV1 = 'application/com.github.proto-openapi.spec.v2@v1.0+protobuf';
const protobuf = 'application/com.github.proto-openapi.spec.v2.v1.0+protobuf';

export class OpenApiV2 {
  readonly #resources: ResourceRegistry;
  readonly #types: TypeRegistry;
  readonly #release: Release;
  readonly #writer: TypeWriter;
  readonly #head: SwaggerHead;
  readonly #parameters = new Map<Parameter, SwaggerParameter>();
  #generation = -1;
  readonly #findAggregated: AggregatedVersions;
  #aggregated: readonly AggregatedVersion[] = [];
  /** Keyed by media type. Concurrent requests share one build. */
  readonly #documents = new Map<string, Promise<CachedDocument>>();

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
    this.#writer = new TypeWriter('v2', types, descriptions);
    this.#head = { swagger: '2.0', info: { title: 'Kubernetes', version } };
  }

  /** Throws a 406 error if the client accepts neither format. */
  async answer(request: DocumentRequest): Promise<DocumentReply> {
    const mediaType = mediaTypeFor(request.accept);
    if (
      this.#generation !== this.#resources.generation ||
      this.#aggregated !== this.#findAggregated()
    ) {
      this.#aggregated = this.#findAggregated();
      this.#generation = this.#resources.generation;
      this.#documents.clear();
    }
    let document = this.#documents.get(mediaType);
    if (document === undefined) {
      const built = mediaType === json ? this.#buildJson() : this.#buildProtobuf();
      document = evictOnFailure(built, () => {
        if (this.#documents.get(mediaType) === built) this.#documents.delete(mediaType);
      });
      this.#documents.set(mediaType, document);
    }
    const prepared = await (await document).prepare(request);
    return prepared.replyTagged(request);
  }

  async #buildJson(): Promise<CachedDocument> {
    const budget = new ByteBudget();
    const resources = this.#resources.all();
    const definitions = await this.#findDefinitions(resources, budget);
    const builder = new DocumentBuilder(budget);
    await builder.add(`${JSON.stringify(this.#head).slice(0, -1)},"paths":{`);
    await builder.addProperties(this.#paths(resources));
    await builder.add('},"definitions":{');
    await builder.addProperties(this.#definitions(definitions));
    await builder.add('}}');
    return builder.finish(json);
  }

  async #buildProtobuf(): Promise<CachedDocument> {
    const budget = new ByteBudget();
    const resources = this.#resources.all();
    const definitions = await this.#findDefinitions(resources, budget);
    const encoder = new SwaggerEncoder();
    const parts = {
      paths: await encodeEntries(this.#paths(resources), encoder.path, budget),
      definitions: await encodeEntries(this.#definitions(definitions), encoder.definition, budget),
    };
    const builder = new DocumentBuilder(budget);
    await builder.add(encoder.head(this.#head));
    for (const part of ['paths', 'definitions'] as const) {
      await builder.add(encoder.opening(part, parts[part]));
      for (const entry of parts[part]) await builder.add(entry);
    }
    return builder.finish(protobuf);
  }

  #findDefinitions(
    resources: readonly Resource[],
    budget: ByteBudget,
  ): Promise<ReadonlyMap<SchemaName, SchemaNode>> {
    return definitionsFor(resources, this.#types, this.#release, budget, discoveryDefinitions);
  }

  *#paths(resources: readonly Resource[]): Iterable<readonly [string, SwaggerPath]> {
    const remote = new Map(this.#aggregated.flatMap(({ swagger }) => [...(swagger?.paths ?? [])]));
    for (const resource of resources)
      for (const path of buildApiPaths(resource))
        if (!remote.has(path.path)) yield [path.path, this.#path(path)];
    yield* remote;
  }

  *#definitions(
    definitions: ReadonlyMap<SchemaName, SchemaNode>,
  ): Iterable<readonly [string, SwaggerNode]> {
    for (const [name, node] of definitions) yield [name, this.#writer.definition(name, node)];
    // A backend has its own copies of shared types, such as ObjectMeta.
    const remote = this.#aggregated.flatMap(({ swagger }) => [...(swagger?.definitions ?? [])]);
    yield* new Map(remote.filter(([name]) => !definitions.has(name)));
  }

  #path({ parameters, operations }: ApiPath): SwaggerPath {
    return {
      ...Object.fromEntries(
        operations.map((operation) => [operation.method, this.#operation(operation)]),
      ),
      parameters: parameters.map((parameter) => this.#parameter(parameter)),
    };
  }

  /**
   * Returns the same object for the same parameter, so that the protobuf encoder can cache by
   * identity.
   */
  #parameter(parameter: Parameter): SwaggerParameter {
    return getOrCompute(this.#parameters, parameter, () => parameterFrom(parameter));
  }

  #bodyParameter({ isRequired, schema }: OperationBody): SwaggerParameter {
    const required = isRequired ? { required: true } : {};
    return { in: 'body', name: 'body', ...required, schema: this.#writer.ref(schema) };
  }

  #operation(operation: Operation): SwaggerOperation {
    const { tag, description, id, parameters, body, codes, action, kind, responseSchema } =
      operation;
    const schema =
      responseSchema === undefined ? { type: 'string' } : this.#writer.ref(responseSchema);
    const bodyParameter = body === undefined ? [] : [this.#bodyParameter(body)];
    const responses = codes.map(
      (code) => [code, { description: describeCode(code), schema }] as const,
    );
    return {
      description,
      consumes: body?.mediaTypes ?? ['*/*'],
      produces: responseMediaTypes(action),
      tags: [tag],
      operationId: id,
      parameters: [...bodyParameter, ...parameters.map((parameter) => this.#parameter(parameter))],
      responses: { ...Object.fromEntries(responses), '401': { description: 'Unauthorized' } },
      'x-kubernetes-action': action,
      'x-kubernetes-group-version-kind': { ...kind },
    };
  }
}

/** Throws a 406 error if the client accepts neither format. */
function mediaTypeFor(accept = ''): typeof json | typeof protobuf {
  for (const { type, subtype } of parseAccept(accept === '' ? '*/*' : accept)) {
    const media = `${type}/${subtype}`;
    if (type === '*' || media === json || media === 'application/*') return json;
    if (media === protobufV1 || media === protobuf) return protobuf;
  }
  throw notAcceptable([json, protobuf]);
}

async function encodeEntries<T>(
  entries: Iterable<readonly [string, T]>,
  encode: (name: string, value: T) => Uint8Array,
  budget: ByteBudget,
): Promise<readonly Uint8Array[]> {
  const encoded: Uint8Array[] = [];
  for (const [name, value] of entries) {
    const bytes = encode(name, value);
    encoded.push(bytes);
    await budget.spend(bytes.length);
  }
  return encoded;
}

const parameterFrom = ({ name, in: location, type, description }: Parameter): SwaggerParameter => ({
  uniqueItems: true,
  type,
  description,
  name,
  in: location,
  ...(location === 'path' ? { required: true } : {}),
});
