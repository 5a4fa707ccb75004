// Provides the OpenAPI documents. Their code is loaded on the first request.
import type { OpenApiV2 } from '../../../apiserver/http/openapi/openapi-v2.ts';
import type { OpenApiV3 } from '../../../apiserver/http/openapi/openapi-v3.ts';
import type { AggregatedVersions } from '../../../apiserver/http/proxy/aggregated-documents.ts';
import type { ResourceRegistry } from '../../../apiserver/kinds/resource-registry.ts';
import type { Release } from '../../../apiserver/releases/release.ts';
import type { TypeRegistry } from '../../../apiserver/schema/type-registry.ts';
import { loadOnDemand } from '../../../runtime/process/file-descriptors.ts';

export const openApiDocuments = (
  resources: ResourceRegistry,
  types: TypeRegistry,
  release: Release,
  aggregated: AggregatedVersions,
): (() => Promise<{ readonly v2: OpenApiV2; readonly v3: OpenApiV3 }>) =>
  loadOnDemand(async () => {
    // The imports are sequential, because jest's loader fails on concurrent imports of one module.
    const { OpenApiV2 } = await import('../../../apiserver/http/openapi/openapi-v2.ts');
    const { OpenApiV3 } = await import('../../../apiserver/http/openapi/openapi-v3.ts');
    const { Descriptions } = await import('../../../apiserver/schema/field-descriptions.ts');
    const descriptions = new Descriptions();
    return {
      v2: new OpenApiV2(resources, types, descriptions, release, aggregated),
      v3: new OpenApiV3(resources, types, descriptions, release, aggregated),
    };
  });
