// The subset of OpenAPI that describes a field's type and merge behavior. Built-in schemas come
// from schemas/kubernetes-types.json, and custom resource schemas from their CRD.

export interface SchemaNode {
  readonly $ref?: string;
  readonly type?: 'object' | 'array' | 'string' | 'integer' | 'number' | 'boolean';
  readonly format?: string;
  readonly properties?: Readonly<Record<string, SchemaNode>>;
  readonly items?: SchemaNode;
  readonly additionalProperties?: SchemaNode | boolean;
  readonly required?: readonly string[];
  readonly enum?: readonly unknown[];
  readonly default?: unknown;
  readonly 'x-markers'?: readonly string[];
  /** The object's CEL type name. Without it, each path has its own type. Internal schemas only. */
  readonly 'x-type-name'?: string;
  /** The non-pointer omitempty fields of a built-in Go type. */
  readonly 'x-omitted-zeros'?: readonly string[];
  /** The fields that Go serializes when they are unset, with their values. `{}` is a struct. */
  readonly 'x-zero-values'?: Readonly<
    Record<string, string | number | boolean | null | Record<string, never>>
  >;
  readonly 'x-kubernetes-list-type'?: 'atomic' | 'set' | 'map';
  readonly 'x-kubernetes-list-map-keys'?: readonly string[];
  readonly 'x-kubernetes-map-type'?: 'atomic' | 'granular';
  readonly 'x-kubernetes-patch-strategy'?: string;
  readonly 'x-kubernetes-patch-merge-key'?: string;
  readonly 'x-kubernetes-preserve-unknown-fields'?: boolean;
  readonly 'x-kubernetes-int-or-string'?: boolean;
  readonly 'x-kubernetes-embedded-resource'?: boolean;
  readonly 'x-kubernetes-group-version-kind'?: readonly {
    group: string;
    version: string;
    kind: string;
  }[];
  readonly [keyword: string]: unknown;
}

export const isEmbeddedResource = (node: SchemaNode): boolean =>
  node['x-kubernetes-embedded-resource'] === true;

export const keepsUnknown = (node: SchemaNode): boolean =>
  node['x-kubernetes-preserve-unknown-fields'] === true;
