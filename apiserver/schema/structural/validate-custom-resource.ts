// Validates a custom resource: schema constraints, list uniqueness and embedded resource metadata.
import {
  duplicate,
  invalid,
  required,
  maxFieldErrors,
  type FieldError,
  withSortedKeys,
} from '../../apimachinery/validation/field-error.ts';
import { ownValue, setKey } from '../../apimachinery/json/json.ts';
import {
  isJsonObject,
  type Json,
  type JsonObject,
  type ObjectMeta,
} from '../../apimachinery/kube-object.ts';
import { validateObjectMeta } from '../../apimachinery/validation/object-meta.ts';
import { validateDns1035Label } from '../../apimachinery/validation/names.ts';
import { type SchemaNode, isEmbeddedResource } from '../../apimachinery/schema-node.ts';
import { objectMeta } from '../compile-type.ts';
import { findDecodeError } from '../decode-error.ts';
import { identityOf } from '../unique-items.ts';
import { uniformNode } from './uniform-node.ts';
import { join } from './value-validation/context.ts';
import { checkValue, type CheckOptions } from './value-validation/validate.ts';

/** Returns all errors, stopping soon after maxFieldErrors. `path` is '' for a whole object. */
export function validateCustomResource(
  value: Json,
  schema: SchemaNode,
  path = '',
  options: CheckOptions = {},
): FieldError[] {
  const { old } = options;
  const errors = checkValue(value, schema, path, options);
  const duplicates = duplicateErrors(value, schema, path);
  // Ratcheting: if the old object already had duplicates, they do not block the update.
  if (
    duplicates.length > 0 &&
    (old === undefined || duplicateErrors(old, schema, path).length === 0)
  )
    errors.push(...duplicates);
  visitEmbedded(value, schema, path, (nested, _node, nestedPath) => {
    if (isJsonObject(nested)) errors.push(...validateEmbeddedResource(nested, nestedPath));
    return errors.length < maxFieldErrors;
  });
  return errors;
}

/** Returns false to stop the traversal. */
type Visitor = (value: Json, node: SchemaNode, path: string) => boolean;

type Traversal = (value: Json, node: SchemaNode, path: string, visitor: Visitor) => boolean;

/**
 * Creates a traversal of the values whose schema matches. It enters only the subtrees that have a
 * match, which most do not, and returns false if the visitor stopped it.
 */
function createTraversal(matches: (node: SchemaNode) => boolean): Traversal {
  const cache = new WeakMap<SchemaNode, boolean>();
  const hasMatch = (node: SchemaNode): boolean => {
    const cached = cache.get(node);
    if (cached !== undefined) return cached;
    const { additionalProperties, items, properties = {} } = node;
    const found =
      matches(node) ||
      (items !== undefined && hasMatch(items)) ||
      (typeof additionalProperties === 'object' && hasMatch(additionalProperties)) ||
      Object.values(properties).some(hasMatch);
    cache.set(node, found);
    return found;
  };
  const visit: Traversal = (value, schema, path, visitor) => {
    if (typeof value !== 'object' || value === null || !hasMatch(schema)) return true;
    const node = uniformNode(schema);
    if (matches(node) && !visitor(value, node, path)) return false;
    const { additionalProperties, items, properties } = node;
    if (Array.isArray(value)) {
      if (items === undefined || !hasMatch(items)) return true;
      return value.every((item, index) => visit(item, items, `${path}[${index}]`, visitor));
    }
    for (const key in value) {
      const property = value[key];
      if (typeof property !== 'object') continue;
      const child = (properties && ownValue(properties, key)) ?? additionalProperties;
      if (typeof child === 'object' && !visit(property, child, join(path, key), visitor))
        return false;
    }
    return true;
  };
  return visit;
}

const visitEmbedded = createTraversal(isEmbeddedResource);
const visitDistinctLists = createTraversal(
  ({ 'x-kubernetes-list-type': type }) => type === 'set' || type === 'map',
);

function duplicateErrors(value: Json, schema: SchemaNode, path: string): FieldError[] {
  const errors: FieldError[] = [];
  visitDistinctLists(value, schema, path, (nested, node, nestedPath) => {
    if (Array.isArray(nested) && nested.length > 1)
      reportDuplicateItems(nested, node, nestedPath, errors);
    return errors.length < maxFieldErrors;
  });
  return errors;
}

/**
 * Reports duplicates in set and map lists. As in upstream, only the second occurrence is reported.
 */
function reportDuplicateItems(
  list: readonly Json[],
  node: SchemaNode,
  path: string,
  errors: FieldError[],
): void {
  const type = node['x-kubernetes-list-type'];
  const keys = new Set(node['x-kubernetes-list-map-keys']);
  const comparedPart = (item: Json): Json =>
    type === 'map' && isJsonObject(item) ? pick(item, keys) : item;
  const [onlyKey] = type === 'map' && keys.size === 1 ? keys : [];
  /**
   * Whether each identity was reported. A list may have 50,000 items, usually keyed by one string.
   */
  const reported = new Map<string, boolean>();
  for (const [index, item] of list.entries()) {
    const name = onlyKey !== undefined && isJsonObject(item) ? item[onlyKey] : undefined;
    // A fast path for string keys. No other identity starts with an apostrophe.
    const identity = typeof name === 'string' ? `'${name}` : identityOf(comparedPart(item));
    const isReported = reported.get(identity);
    if (isReported === undefined) reported.set(identity, false);
    if (isReported !== false) continue;
    reported.set(identity, true);
    const error = duplicate(`${path}[${index}]`, withSortedKeys(comparedPart(item)));
    if (errors.push(error) >= maxFieldErrors) return;
  }
}

/** Picks an item's keys for error messages. A schema may list thousands that the item lacks. */
function pick(object: JsonObject, keys: ReadonlySet<string>): JsonObject {
  const picked: JsonObject = {};
  const present = Object.keys(object);
  const candidateKeys = present.length < keys.size ? present.filter((key) => keys.has(key)) : keys;
  for (const key of candidateKeys)
    if (Object.hasOwn(object, key) && object[key] !== undefined) setKey(picked, key, object[key]);
  return picked;
}

export interface Embedded {
  readonly resource: JsonObject;
  readonly path: string;
}

/** Returns the embedded resources at any depth, without copying them. */
export function embeddedResources(value: Json, node: SchemaNode): Embedded[] {
  const found: Embedded[] = [];
  visitEmbedded(value, node, '', (resource, _node, path) => {
    if (isJsonObject(resource)) found.push({ resource, path });
    return true;
  });
  return found;
}

/** Returns a decoding error, which suppresses all other errors for the resource. */
export function embeddedDecodeError({ resource, path }: Embedded): FieldError | undefined {
  for (const key of ['apiVersion', 'kind'] as const) {
    const value = resource[key];
    if (value !== undefined && typeof value !== 'string')
      return invalid(join(path, key), value, 'must be a string');
  }
  const { metadata = null } = resource;
  const problem = findDecodeError(metadata, objectMeta());
  return problem === undefined
    ? undefined
    : invalid(join(path, 'metadata'), withSortedKeys(metadata), problem);
}

/** Validates the apiVersion, kind and metadata of an embedded resource. */
export function validateEmbeddedResource(resource: JsonObject, path: string): FieldError[] {
  const problem = embeddedDecodeError({ resource, path });
  if (problem !== undefined) return [problem];
  const { apiVersion, kind, metadata } = resource;
  const errors = [...absenceErrors(apiVersion, join(path, 'apiVersion'))];
  errors.push(...absenceErrors(kind, join(path, 'kind')));
  if (typeof apiVersion === 'string' && apiVersion.split('/').length > 2) {
    const detail = `unexpected GroupVersion string: ${apiVersion}`;
    errors.push(invalid(join(path, 'apiVersion'), apiVersion, detail));
  }
  if (typeof kind === 'string' && kind !== '') {
    const problems = validateDns1035Label(kind.toLowerCase());
    if (problems.length > 0) {
      const detail = `may have mixed case, but should otherwise match: ${problems.join(',')}`;
      errors.push(invalid(join(path, 'kind'), kind, detail));
    }
  }
  if (isJsonObject(metadata)) errors.push(...metadataErrors(metadata, join(path, 'metadata')));
  return errors;
}

function absenceErrors(value: Json | undefined, field: string): FieldError[] {
  if (value === undefined) return [required(field)];
  return value === '' ? [invalid(field, '', 'must not be empty')] : [];
}

function metadataErrors(metadata: JsonObject, field: string): FieldError[] {
  const { name, namespace } = metadata;
  const isNamed = typeof name === 'string' && name !== '';
  // An embedded resource needs no name, so use a placeholder.
  // Safe because the metadata passed the decode check.
  const withName = { ...metadata, name: isNamed ? name : 'fakename' } as ObjectMeta;
  return validateObjectMeta(withName, {
    namespaced: typeof namespace === 'string' && namespace !== '',
    nameKind: 'path-segment',
    field,
    anyFinalizer: true,
  });
}
