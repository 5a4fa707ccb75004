// Parses a rule's `fieldPath`, the relative path at which violations are reported, such as
// `.spec.name` or `['a-b']`.
import type { SchemaNode } from '../../apimachinery/schema-node.ts';

/** Matches `.name`, `['quoted']` or, failing both, the malformed rest of the path. */
const segmentPattern = /\.([^.[\]]*)|\['((?:[^'\\]|\\[abfnrtv'\\])*)'\]|([^]+)/gy;

/**
 * Returns the path as errors print it, without a leading dot. Returns undefined if it is malformed
 * or not in the schema.
 */
export function resolveRuleFieldPath(text: string, schema: SchemaNode): string | undefined {
  let node: SchemaNode | undefined = schema;
  let path = '';
  for (const [segment, name, quoted, malformed] of text.matchAll(segmentPattern)) {
    if (malformed !== undefined) return undefined;
    const key: string = name ?? quoted?.replace(/\\(['\\])/g, '$1') ?? segment;
    const { properties, additionalProperties }: SchemaNode = node;
    if (properties !== undefined) {
      node = Object.hasOwn(properties, key) ? properties[key] : undefined;
      path += path === '' ? key : `.${key}`;
    } else {
      node = typeof additionalProperties === 'object' ? additionalProperties : undefined;
      path += `[${key}]`;
    }
    if (node === undefined) return undefined;
  }
  return path;
}
