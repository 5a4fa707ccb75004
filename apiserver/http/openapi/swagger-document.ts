// Types for the subset of Swagger (OpenAPI 2.0) that this server publishes.
import type { Method } from './openapi-operations.ts';

/** A schema or another object that is described by its keywords. */
export type SwaggerNode = Readonly<Record<string, unknown>>;

export interface SwaggerParameter {
  readonly name: string;
  readonly in: 'path' | 'query' | 'body';
  readonly description?: string;
  readonly required?: boolean;
  readonly uniqueItems?: boolean;
  readonly type?: string;
  /** Set only for body parameters. */
  readonly schema?: SwaggerNode;
}

export interface SwaggerOperation {
  readonly tags: readonly string[];
  readonly description: string;
  readonly operationId: string;
  readonly consumes: readonly string[];
  readonly produces: readonly string[];
  readonly parameters: readonly SwaggerParameter[];
  readonly responses: Readonly<Record<string, { description: string; schema?: SwaggerNode }>>;
  readonly 'x-kubernetes-action': string;
  readonly 'x-kubernetes-group-version-kind': SwaggerNode;
}

export interface SwaggerPath extends Readonly<Partial<Record<Method, SwaggerOperation>>> {
  readonly parameters: readonly SwaggerParameter[];
}

/** The fields of the document that precede `paths` and `definitions`. */
export interface SwaggerHead {
  readonly swagger: string;
  readonly info: { readonly title: string; readonly version: string };
}
