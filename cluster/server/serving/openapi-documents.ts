// Provides the OpenAPI documents. Their code is loaded on the first request.
import type { OpenApiV2 } from '../../../apiserver/http/openapi/openapi-v2.js';
import type { OpenApiV3 } from '../../../apiserver/http/openapi/openapi-v3.js';
import type { AggregatedVersions } from '../../../apiserver/http/proxy/aggregated-documents.js';
import type { ResourceRegistry } from '../../../apiserver/kinds/resource-registry.js';
import type { Release } from '../../../apiserver/releases/release.js';
import type { TypeRegistry } from '../../../apiserver/schema/type-registry.js';
import { loadOnDemand } from '../../../runtime/process/file-descriptors.js';

export const openApiDocuments = (
  resources: ResourceRegistry,
  types: TypeRegistry,
  release: Release,
  aggregated: AggregatedVersions,
): (() => Promise<{ readonly v2: OpenApiV2; readonly v3: OpenApiV3 }>) =>
  loadOnDemand(async () => {
    // The imports are sequential, because jest's loader fails on concurrent imports of one module.
    const { OpenApiV2 } = await import('../../../apiserver/http/openapi/openapi-v2.js');
    const { OpenApiV3 } = await import('../../../apiserver/http/openapi/openapi-v3.js');
    const { Descriptions } = await import('../../../apiserver/schema/field-descriptions.js');
    const descriptions = new Descriptions();
    return {
      v2: new OpenApiV2(resources, types, descriptions, release, aggregated),
      v3: new OpenApiV3(resources, types, descriptions, release, aggregated),
    };
  });
