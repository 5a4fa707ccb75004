// Serves the OpenAPI documents. Their code is loaded on the first request.
import type {
  DocumentReply,
  DocumentRequest,
} from '../../../apiserver/http/response/cached-document.js';
import type { OpenApiV2 } from '../../../apiserver/http/openapi/openapi-v2.js';
import type { OpenApiV3 } from '../../../apiserver/http/openapi/openapi-v3.js';
import type { AggregatedVersions } from '../../../apiserver/http/proxy/aggregated-documents.js';
import { versionInfo } from '../../../apiserver/http/endpoints/version.js';
import type { ResourceRegistry } from '../../../apiserver/kinds/resource-registry.js';
import type { TypeRegistry } from '../../../apiserver/schema/type-registry.js';
import { loadOnDemand } from '../../../runtime/file-descriptors.js';

interface Documents {
  readonly v2: OpenApiV2;
  readonly v3: OpenApiV3;
}

export class OpenApiDocuments {
  readonly #resources: ResourceRegistry;
  readonly #types: TypeRegistry;
  readonly #aggregated: AggregatedVersions;
  readonly #load = loadOnDemand(() => this.#create());

  constructor(resources: ResourceRegistry, types: TypeRegistry, aggregated: AggregatedVersions) {
    this.#aggregated = aggregated;
    this.#resources = resources;
    this.#types = types;
  }

  async v2(request: DocumentRequest): Promise<DocumentReply> {
    const { v2 } = await this.#load();
    return v2.answer(request);
  }

  async v3(
    path: string,
    hash: string | null,
    request: DocumentRequest,
  ): Promise<DocumentReply | undefined> {
    const { v3 } = await this.#load();
    return v3.answer(path, hash, request);
  }

  async #create(): Promise<Documents> {
    // The imports are sequential, because jest's loader fails on concurrent imports of one module.
    const { OpenApiV2 } = await import('../../../apiserver/http/openapi/openapi-v2.js');
    const { OpenApiV3 } = await import('../../../apiserver/http/openapi/openapi-v3.js');
    const { Descriptions } = await import('../../../apiserver/schema/field-descriptions.js');
    const version = versionInfo()['gitVersion'] ?? '';
    const descriptions = new Descriptions();
    return {
      v2: new OpenApiV2(this.#resources, this.#types, descriptions, version, this.#aggregated),
      v3: new OpenApiV3(this.#resources, this.#types, descriptions, version, this.#aggregated),
    };
  }
}
