// Traverses a CRD schema, giving each node its error path and role. Nodes outside allOf, anyOf,
// oneOf and not define the structure, while nodes in those branches only validate values.
import type { SchemaNode } from '../../apimachinery/schema-node.ts';

export interface LocatedNode {
  readonly node: SchemaNode;
  readonly path: string;
}

export interface SchemaLocation extends LocatedNode {
  /** `branch` applies to a junctor's branches and to everything inside them. */
  readonly role: 'root' | 'member' | 'item' | 'branch';
  /** Whether the node may use the int-or-string anyOf pattern. */
  readonly allowsIntOrString: boolean;
}

export const propertyPath = (path: string, name: string): string => `${path}.properties[${name}]`;

const noBranches: readonly SchemaNode[] = [];

export const branchesOf = (
  node: SchemaNode,
  keyword: 'allOf' | 'anyOf' | 'oneOf',
  // Safe because the schema was decoded as JSONSchemaProps.
): readonly SchemaNode[] => (node[keyword] as readonly SchemaNode[] | undefined) ?? noBranches;

export function branchesAt({ node, path }: LocatedNode): LocatedNode[] {
  const branches: LocatedNode[] = [];
  for (const keyword of ['allOf', 'anyOf', 'oneOf'] as const)
    for (const [index, branch] of branchesOf(node, keyword).entries())
      branches.push({ node: branch, path: `${path}.${keyword}[${index}]` });
  // Safe because the schema was decoded as JSONSchemaProps.
  const not = node['not'] as SchemaNode | undefined;
  if (not !== undefined) branches.push({ node: not, path: `${path}.not` });
  return branches;
}

/** Yields every node once, in no order. Skips additionalProperties in branches, which forbid it. */
export function* walkSchema(schema: SchemaNode, path: string): Generator<SchemaLocation> {
  const pending: SchemaLocation[] = [{ node: schema, path, role: 'root', allowsIntOrString: true }];
  for (let location = pending.pop(); location !== undefined; location = pending.pop()) {
    yield location;
    pushChildren(location, pending);
  }
}

function pushChildren(location: SchemaLocation, locations: SchemaLocation[]): void {
  const { node, path } = location;
  const isBranch = location.role === 'branch';
  const add = (child: SchemaNode, childPath: string, role: 'member' | 'item'): void => {
    const childRole = isBranch ? 'branch' : role;
    locations.push({ node: child, path: childPath, role: childRole, allowsIntOrString: !isBranch });
  };
  const { additionalProperties, items, properties } = node;
  if (properties !== undefined)
    for (const name of Object.keys(properties))
      add(properties[name] ?? {}, propertyPath(path, name), 'member');
  if (items !== undefined) add(items, `${path}.items`, 'item');
  if (typeof additionalProperties === 'object' && !isBranch)
    add(additionalProperties, `${path}.additionalProperties`, 'member');
  const firstAllOf = isBranch ? undefined : branchesOf(node, 'allOf')[0];
  const effective =
    location.allowsIntOrString && isIntOrStringAnyOf(node) ? { ...node, anyOf: undefined } : node;
  for (const branch of branchesAt({ node: effective, path }))
    locations.push({ ...branch, role: 'branch', allowsIntOrString: branch.node === firstAllOf });
}

/**
 * Detects exactly `anyOf: [{type: integer}, {type: string}]`, the only types allowed in branches.
 */
function isIntOrStringAnyOf(node: SchemaNode): boolean {
  const types = branchesOf(node, 'anyOf');
  return types.length === 2 && hasOnlyType('integer', types[0]) && hasOnlyType('string', types[1]);
}

const hasOnlyType = (type: string, node: SchemaNode = {}): boolean =>
  node.type === type && keywordsOf(node).length === 1;

const docKeywords: ReadonlySet<string> = new Set(['example', 'externalDocs']);

/** Returns the keywords that are set. '', false and empty lists count as unset. */
export const keywordsOf = (node: SchemaNode): string[] =>
  Object.keys(node).filter((keyword) => isKeywordSet(node[keyword]) && !docKeywords.has(keyword));

export const isKeywordSet = (value: unknown): boolean =>
  value !== undefined &&
  value !== null &&
  value !== '' &&
  value !== false &&
  !(Array.isArray(value) && value.length === 0);
