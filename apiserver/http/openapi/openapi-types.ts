// Collects the schema definitions that a set of resources needs and converts them to OpenAPI v2 or
// v3, with descriptions. The internal `x-markers` keyword is not published.
import type { SchemaNode } from '../../apimachinery/schema-node.ts';
import { listDescriptions, type Descriptions } from '../../schema/field-descriptions.ts';
import type { Resource, SchemaName } from '../../kinds/resource.ts';
import type { Release } from '../../releases/release.ts';
import { refName, refTo, type TypeRegistry } from '../../schema/type-registry.ts';
import type { ByteBudget } from './document-builder.ts';
import { publishedType } from './openapi-crd.ts';
import { listSchema } from './openapi-operations.ts';

export type OpenApiVersion = 'v2' | 'v3';

type Node = Readonly<Record<string, unknown>>;
type MutableNode = Record<string, unknown>;

const meta = 'io.k8s.apimachinery.pkg.apis.meta.v1';
const groupVersionKind = 'x-kubernetes-group-version-kind';
const selectableFields = 'x-kubernetes-selectable-fields';

const commonDefinitions: readonly SchemaName[] = [
  `${meta}.DeleteOptions`,
  `${meta}.ListMeta`,
  `${meta}.ObjectMeta`,
  `${meta}.Patch`,
  `${meta}.Status`,
  `${meta}.WatchEvent`,
];

/** The responses of discovery and of /version, which no resource references. */
export const discoveryDefinitions: readonly SchemaName[] = [
  `${meta}.APIGroupList`,
  `${meta}.APIResourceList`,
  `${meta}.APIVersions`,
  'io.k8s.apimachinery.pkg.version.Info',
];

/**
 * Returns `extraNames` and the definitions that they and the resources reference, directly or
 * transitively, sorted by name.
 */
export async function definitionsFor(
  resources: readonly Resource[],
  types: TypeRegistry,
  release: Release,
  budget: ByteBudget,
  extraNames: readonly SchemaName[] = [],
): Promise<ReadonlyMap<SchemaName, SchemaNode>> {
  const definitions = new Map<SchemaName, SchemaNode>();
  let visited = 0;
  const visitName = (name: SchemaName): void => {
    if (definitions.has(name) || !types.has(name)) return;
    const node = publishedType(name, types, release);
    definitions.set(name, node);
    visit(node);
  };
  const visit = (node: SchemaNode): void => {
    visited += 1;
    const name = refName(node);
    if (name !== undefined) visitName(name);
    for (const child of childrenOf(node)) visit(child);
  };
  [...commonDefinitions, ...extraNames].forEach(visitName);
  for (const resource of resources) {
    visitName(resource.schema);
    for (const { schema } of Object.values(resource.subresources))
      if (schema !== undefined) visitName(schema);
    const list = listSchema(resource);
    if (resource.verbs.includes('list')) {
      if (types.has(list)) visitName(list);
      else definitions.set(list, buildListSchema(resource, definitions.get(resource.schema)));
    }
    await budget.spend(visited * nodeBytes);
    visited = 0;
  }
  return new Map([...definitions].sort(([a], [b]) => (a < b ? -1 : 1)));
}

/** The budget charged for visiting one node, in bytes. */
const nodeBytes = 32;

function* childrenOf(node: SchemaNode): Iterable<SchemaNode> {
  yield* Object.values(node.properties ?? {});
  if (node.items !== undefined) yield node.items;
  if (typeof node.additionalProperties === 'object') yield node.additionalProperties;
}

/** Builds the list schema of a custom resource, which a CRD does not define. */
function buildListSchema(resource: Resource, type: SchemaNode | undefined): SchemaNode {
  const { group, version, kind, listKind, plural, schema } = resource;
  const selectable = type?.[selectableFields];
  return {
    description: listDescriptions.type(listKind, kind),
    type: 'object',
    required: ['items'],
    properties: {
      apiVersion: { type: 'string' },
      items: { description: listDescriptions.items(plural), type: 'array', items: refTo(schema) },
      kind: { type: 'string' },
      metadata: { description: listDescriptions.metadata, ...refTo(`${meta}.ListMeta`) },
    },
    'x-kubernetes-group-version-kind': [{ group, version, kind: listKind }],
    ...(selectable === undefined ? {} : { [selectableFields]: selectable }),
  };
}

/** Types with two possible JSON types, which only OpenAPI v3 can express. */
const unions: Readonly<Record<SchemaName, Node>> = {
  'io.k8s.apimachinery.pkg.util.intstr.IntOrString': {
    format: 'int-or-string',
    oneOf: [{ type: 'integer' }, { type: 'string' }],
  },
  'io.k8s.apimachinery.pkg.api.resource.Quantity': {
    oneOf: [{ type: 'string' }, { type: 'number' }],
  },
};

/** The expansion of `x-kubernetes-int-or-string`, for CRD schemas that do not spell it out. */
const intOrString: readonly Node[] = [{ type: 'integer' }, { type: 'string' }];

const isBareIntOrString = (node: SchemaNode): boolean =>
  node['x-kubernetes-int-or-string'] === true &&
  !('anyOf' in node) &&
  !(Array.isArray(node['allOf']) && node['allOf'].some((branch: SchemaNode) => 'anyOf' in branch));

/** Returns the description for a field whose schema has none. */
type FieldDescriber = (field: string) => string | undefined;

export class TypeWriter {
  readonly #openApiVersion: OpenApiVersion;
  readonly #types: TypeRegistry;
  readonly #descriptions: Descriptions;
  readonly #describeCustomField: FieldDescriber;

  constructor(openApiVersion: OpenApiVersion, types: TypeRegistry, descriptions: Descriptions) {
    this.#openApiVersion = openApiVersion;
    this.#types = types;
    this.#descriptions = descriptions;
    this.#describeCustomField = (field) => descriptions.ofCustomField(field);
  }

  ref(name: SchemaName): Node {
    return {
      $ref: `${this.#openApiVersion === 'v3' ? '#/components/schemas/' : '#/definitions/'}${name}`,
    };
  }

  definition(name: SchemaName, node: SchemaNode): Node {
    if (!this.#types.isBuiltIn(name)) return this.#customDefinition(node);
    const description = this.#descriptions.ofType(name);
    const union = this.#openApiVersion === 'v3' ? unions[name] : undefined;
    return {
      ...(description === undefined ? {} : { description }),
      ...(union ?? this.#convertNode(node, (field) => this.#descriptions.ofField(name, field))),
    };
  }

  /**
   * OpenAPI v2 clients reject unlisted properties, so an open object lists none, not even metadata.
   */
  #customDefinition(node: SchemaNode): Node {
    if (this.#openApiVersion === 'v3' || !isOpen(node))
      return this.#convertNode(node, this.#describeCustomField);
    const retained = [groupVersionKind, selectableFields].filter((keyword) => keyword in node);
    return {
      type: 'object',
      ...Object.fromEntries(retained.map((keyword) => [keyword, node[keyword]])),
    };
  }

  #convertNode(node: SchemaNode, describeField?: FieldDescriber): Node {
    const name = refName(node);
    const result: MutableNode = {};
    for (const [keyword, value] of Object.entries(node))
      if (this.#keepsKeyword(keyword, node)) result[keyword] = value;
    if (name !== undefined) return this.#reference(name, result);
    const { properties, items, additionalProperties } = node;
    if (properties !== undefined && 'properties' in result) {
      const isResource = node['x-kubernetes-embedded-resource'] === true;
      const describe = isResource ? this.#describeCustomField : describeField;
      result['properties'] = this.#convertProperties(properties, describe);
      if (this.#openApiVersion === 'v2') unrequireNullable(result, properties);
    }
    if (items !== undefined && 'items' in result) result['items'] = this.#convertNode(items);
    if (typeof additionalProperties === 'object' && 'additionalProperties' in result)
      result['additionalProperties'] = this.#convertNode(additionalProperties);
    if (this.#openApiVersion === 'v3' && isBareIntOrString(node)) result['anyOf'] = intOrString;
    return result;
  }

  #convertProperties(
    properties: NonNullable<SchemaNode['properties']>,
    describeField: FieldDescriber = () => undefined,
  ): Node {
    const entries = Object.entries(properties).map(([field, child]) => {
      const node = this.#convertNode(child);
      const description = 'description' in node ? undefined : describeField(field);
      return [
        field,
        description === undefined ? node : this.#withDescription(node, description),
      ] as const;
    });
    return Object.fromEntries(entries);
  }

  /** OpenAPI v3 ignores siblings of `$ref`, so the reference moves into allOf. */
  #withDescription(node: Node, description: string): Node {
    if (this.#openApiVersion === 'v2' || !('$ref' in node)) return { description, ...node };
    return { description, allOf: [node] };
  }

  #reference(name: SchemaName, siblings: MutableNode): Node {
    const ref = this.ref(name);
    delete siblings['$ref'];
    if (Object.keys(siblings).length === 0) return ref;
    return this.#openApiVersion === 'v2' ? { ...siblings, ...ref } : { ...siblings, allOf: [ref] };
  }

  #keepsKeyword(keyword: string, node: SchemaNode): boolean {
    if (keyword === 'x-markers') return false;
    if (this.#openApiVersion === 'v3') return true;
    if (onlyInV3.has(keyword)) return false;
    // OpenAPI v2 clients treat the listed properties as exhaustive.
    return !(isOpen(node) && droppedWhenOpen.has(keyword));
  }
}

/**
 * Removes nullable fields from `required`. OpenAPI v2 has no null, so its clients treat a null as
 * missing.
 */
function unrequireNullable(
  result: MutableNode,
  properties: NonNullable<SchemaNode['properties']>,
): void {
  const required = result['required'];
  if (!Array.isArray(required)) return;
  const remaining = required.filter((field: string) => properties[field]?.['nullable'] !== true);
  if (remaining.length === required.length) return;
  if (remaining.length > 0) result['required'] = remaining;
  else delete result['required'];
}

/**
 * Returns true if the schema accepts values that OpenAPI v2 cannot describe: unknown fields or
 * null.
 */
const isOpen = (node: SchemaNode): boolean =>
  node['x-kubernetes-preserve-unknown-fields'] === true || node['nullable'] === true;

const onlyInV3 = new Set([
  'default',
  'nullable',
  'oneOf',
  'anyOf',
  'allOf',
  'not',
  'x-kubernetes-validations',
]);
const droppedWhenOpen = new Set([
  'additionalProperties',
  'enum',
  'items',
  'properties',
  'required',
  'type',
]);
