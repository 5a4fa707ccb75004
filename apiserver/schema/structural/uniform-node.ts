// The nodes of a parsed schema have many different shapes and lack most keywords, which makes every
// keyword lookup slow in V8. Validation reads copies that all have the same shape.
import type { SchemaNode } from '../../apimachinery/schema-node.ts';

const copies = new WeakMap<SchemaNode, SchemaNode>();

/** Returns a shallow copy with only the keywords that validate values. */
export function uniformNode(node: SchemaNode): SchemaNode {
  let copy = copies.get(node);
  if (copy === undefined) copies.set(node, (copy = copyKeywords(node)));
  return copy;
}

const copyKeywords = (node: SchemaNode): SchemaNode =>
  // Safe because readers treat an undefined keyword as absent.
  ({
    type: node.type,
    format: node.format,
    nullable: node['nullable'],
    enum: node.enum,
    allOf: node['allOf'],
    anyOf: node['anyOf'],
    oneOf: node['oneOf'],
    not: node['not'],
    maximum: node['maximum'],
    minimum: node['minimum'],
    exclusiveMaximum: node['exclusiveMaximum'],
    exclusiveMinimum: node['exclusiveMinimum'],
    multipleOf: node['multipleOf'],
    maxLength: node['maxLength'],
    minLength: node['minLength'],
    pattern: node['pattern'],
    items: node.items,
    maxItems: node['maxItems'],
    minItems: node['minItems'],
    properties: node.properties,
    additionalProperties: node.additionalProperties,
    required: node.required,
    maxProperties: node['maxProperties'],
    minProperties: node['minProperties'],
    'x-kubernetes-int-or-string': node['x-kubernetes-int-or-string'],
    'x-kubernetes-embedded-resource': node['x-kubernetes-embedded-resource'],
    'x-kubernetes-list-type': node['x-kubernetes-list-type'],
    'x-kubernetes-list-map-keys': node['x-kubernetes-list-map-keys'],
  }) as SchemaNode;
