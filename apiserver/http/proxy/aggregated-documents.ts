// The types through which extension API servers contribute to discovery and OpenAPI.
import type { JsonObject } from '../../apimachinery/kube-object.ts';
import type { SwaggerNode, SwaggerPath } from '../openapi/swagger-document.ts';

/** The part of a backend's OpenAPI v2 document that describes one group version. */
export interface SwaggerPart {
  readonly paths: ReadonlyMap<string, SwaggerPath>;
  readonly definitions: ReadonlyMap<string, SwaggerNode>;
}

export interface AggregatedVersion {
  readonly group: string;
  readonly version: string;
  readonly groupPriority: number;
  readonly versionPriority: number;
  readonly isAvailable: boolean;
  /** The APIResourceDiscovery entries that the backend last reported. */
  readonly resources: readonly JsonObject[];
  readonly openApiV3Url: string | undefined;
  readonly swagger: SwaggerPart | undefined;
}

/** Returns the same array until something changes. It is sorted by version priority. */
export type AggregatedVersions = () => readonly AggregatedVersion[];

const none: readonly AggregatedVersion[] = [];
export const noAggregatedVersions: AggregatedVersions = () => none;
