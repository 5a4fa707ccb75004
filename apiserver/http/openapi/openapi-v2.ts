// Serves /openapi/v2: the whole API as one Swagger document, in JSON or in gnostic's protobuf
// format, which older client-go and kubectl versions require. It is built on first request and
// rebuilt after the resource catalog changes.
import { notAcceptable } from '../../apimachinery/api-error.js';
import type { SchemaNode } from '../../apimachinery/schema-node.js';
import type { Catalog } from '../../kinds/resource-registry.js';
import type { Descriptions } from '../../schema/field-descriptions.js';
import type { Resource, SchemaName } from '../../kinds/resource.js';
import type { TypeRegistry } from '../../schema/type-registry.js';
import { clausesOf } from '../response/negotiate.js';
import type {
  CachedDocument,
  DocumentReply,
  DocumentRequest,
} from '../response/cached-document.js';
import { DocumentBuilder, Pace, unlessFailed } from './document-builder.js';
import { pathsOf, type ApiPath, type Operation } from './openapi-operations.js';
import type { Parameter } from './openapi-parameters.js';
import { definitionsFor, TypeWriter } from './openapi-types.js';
import { SwaggerEncoder } from './openapi-v2-protobuf.js';
import { describeCode } from './openapi-v3.js';
import type {
  SwaggerHead,
  SwaggerNode,
  SwaggerOperation,
  SwaggerParameter,
  SwaggerPath,
} from './swagger-document.js';

const json = 'application/json';
const protobufV1 = 'application/com.github.proto-openapi.spec.v2@v1.0+protobuf';
const protobuf = 'application/com.github.proto-openapi.spec.v2.v1.0+protobuf';

export class OpenApiV2 {
  readonly #catalog: Catalog;
  readonly #types: TypeRegistry;
  readonly #writer: TypeWriter;
  readonly #head: SwaggerHead;
  readonly #parameters = new Map<Parameter, SwaggerParameter>();
  #generation = -1;
  /** Keyed by media type. Concurrent requests share one build. */
  readonly #documents = new Map<string, Promise<CachedDocument>>();

  /** `version` is the server's gitVersion. */
  constructor(catalog: Catalog, types: TypeRegistry, descriptions: Descriptions, version: string) {
    this.#catalog = catalog;
    this.#types = types;
    this.#writer = new TypeWriter('v2', types, descriptions);
    this.#head = { swagger: '2.0', info: { title: 'Kubernetes', version } };
  }

  /** Throws a 406 error if the client accepts neither format. */
  async answer(request: DocumentRequest): Promise<DocumentReply> {
    const mediaType = mediaTypeFor(request.accept);
    if (this.#generation !== this.#catalog.generation) {
      this.#generation = this.#catalog.generation;
      this.#documents.clear();
    }
    let document = this.#documents.get(mediaType);
    if (document === undefined) {
      const made = mediaType === json ? this.#makeJson() : this.#makeProtobuf();
      document = unlessFailed(made, () => {
        if (this.#documents.get(mediaType) === made) this.#documents.delete(mediaType);
      });
      this.#documents.set(mediaType, document);
    }
    return (await (await document).prepare(request)).replyTagged(request);
  }

  async #makeJson(): Promise<CachedDocument> {
    const pace = new Pace();
    const rows = this.#catalog.all();
    const definitions = await definitionsFor(rows, this.#types, pace);
    const out = new DocumentBuilder(pace);
    await out.add(`${JSON.stringify(this.#head).slice(0, -1)},"paths":{`);
    await out.members(this.#paths(rows));
    await out.add('},"definitions":{');
    await out.members(this.#definitions(definitions));
    await out.add('}}');
    return out.finish(json);
  }

  async #makeProtobuf(): Promise<CachedDocument> {
    const pace = new Pace();
    const rows = this.#catalog.all();
    const definitions = await definitionsFor(rows, this.#types, pace);
    const encoder = new SwaggerEncoder();
    const parts = {
      paths: await gathered(this.#paths(rows), (name, path) => encoder.path(name, path), pace),
      definitions: await gathered(
        this.#definitions(definitions),
        (name, node) => encoder.definition(name, node),
        pace,
      ),
    };
    const out = new DocumentBuilder(pace);
    await out.add(encoder.head(this.#head));
    for (const part of ['paths', 'definitions'] as const) {
      await out.add(encoder.opening(part, parts[part]));
      for (const entry of parts[part]) await out.add(entry);
    }
    return out.finish(protobuf);
  }

  *#paths(rows: readonly Resource[]): Iterable<readonly [string, SwaggerPath]> {
    for (const row of rows) for (const path of pathsOf([row])) yield [path.path, this.#path(path)];
  }

  *#definitions(
    definitions: ReadonlyMap<SchemaName, SchemaNode>,
  ): Iterable<readonly [string, SwaggerNode]> {
    for (const [name, node] of definitions) yield [name, this.#writer.definition(name, node)];
  }

  #path({ parameters, operations }: ApiPath): SwaggerPath {
    return {
      ...Object.fromEntries(operations.map((it) => [it.method, this.#operation(it)])),
      parameters: parameters.map((it) => this.#parameter(it)),
    };
  }

  /**
   * Returns the same object for the same parameter, so that the protobuf encoder can cache by
   * identity.
   */
  #parameter(parameter: Parameter): SwaggerParameter {
    let made = this.#parameters.get(parameter);
    if (made === undefined) {
      made = parameterFrom(parameter);
      this.#parameters.set(parameter, made);
    }
    return made;
  }

  #operation(operation: Operation): SwaggerOperation {
    const { tag, description, id, parameters, body, codes, action, kind, answer } = operation;
    const schema = answer === undefined ? { type: 'string' } : this.#writer.ref(answer);
    const bodyParameter: SwaggerParameter[] =
      body === undefined
        ? []
        : [
            {
              in: 'body',
              name: 'body',
              ...(body.isRequired ? { required: true } : {}),
              schema: this.#writer.ref(body.schema),
            },
          ];
    const responses = codes.map(
      (code) => [code, { description: describeCode(code), schema }] as const,
    );
    return {
      description,
      consumes: body?.mediaTypes ?? ['*/*'],
      produces: action === 'list' ? [...answerTypes, `${json};stream=watch`] : answerTypes,
      tags: [tag],
      operationId: id,
      parameters: [...bodyParameter, ...parameters.map((it) => this.#parameter(it))],
      responses: { ...Object.fromEntries(responses), '401': { description: 'Unauthorized' } },
      'x-kubernetes-action': action,
      'x-kubernetes-group-version-kind': { ...kind },
    };
  }
}

/** Throws a 406 error if the client accepts neither format. */
function mediaTypeFor(accept: string | undefined): typeof json | typeof protobuf {
  for (const { type, subtype } of clausesOf(
    accept === undefined || accept === '' ? '*/*' : accept,
  )) {
    const media = `${type}/${subtype}`;
    if (type === '*' || media === json || media === 'application/*') return json;
    if (media === protobufV1 || media === protobuf) return protobuf;
  }
  throw notAcceptable([json, protobuf]);
}

async function gathered<T>(
  entries: Iterable<readonly [string, T]>,
  encode: (name: string, value: T) => Uint8Array,
  pace: Pace,
): Promise<readonly Uint8Array[]> {
  const made: Uint8Array[] = [];
  for (const [name, value] of entries) {
    const bytes = encode(name, value);
    made.push(bytes);
    await pace.spend(bytes.length);
  }
  return made;
}

const answerTypes = [json, 'application/yaml'];

const parameterFrom = ({ name, in: where, type, description }: Parameter): SwaggerParameter => ({
  uniqueItems: true,
  type,
  description,
  name,
  in: where,
  ...(where === 'path' ? { required: true } : {}),
});
