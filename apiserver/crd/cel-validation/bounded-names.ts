// From Kubernetes 1.37 on, the estimated cost of a rule takes into account that the name of a resource
// has at most 253 characters.
import { isEmbeddedResource, type SchemaNode } from '../../apimachinery/schema-node.ts';
import { declaresResourceFields } from '../../cel/schema/schema-type.ts';

const maxNameLength = 253;

function boundedString(node: SchemaNode | undefined, limit: number): SchemaNode {
  const declared = node?.['maxLength'];
  const maxLength = typeof declared === 'number' ? Math.min(declared, limit) : limit;
  return { ...node, type: 'string', maxLength };
}

/** Returns a copy that declares the limit for the root and for each embedded resource. */
export function withBoundedNames(node: SchemaNode, isResource = true): SchemaNode {
  const visit = (child: SchemaNode): SchemaNode =>
    withBoundedNames(child, isEmbeddedResource(child));
  const { additionalProperties, items } = node;
  if (items !== undefined) return { ...node, items: visit(items) };
  if (typeof additionalProperties === 'object')
    return { ...node, additionalProperties: visit(additionalProperties) };
  const properties = Object.fromEntries(
    Object.entries(node.properties ?? {}).map(([name, child]) => [name, visit(child)]),
  );
  if (isResource && !declaresResourceFields(node)) {
    const declared = properties['metadata']?.properties;
    const names = {
      name: boundedString(declared?.['name'], maxNameLength),
      // The generated suffix has at least one character.
      generateName: boundedString(declared?.['generateName'], maxNameLength - 1),
    };
    properties['apiVersion'] = { type: 'string' };
    properties['kind'] = { type: 'string' };
    properties['metadata'] = {
      ...properties['metadata'],
      type: 'object',
      properties: { ...declared, ...names },
    };
  }
  return { ...node, properties };
}
