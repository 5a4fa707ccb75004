// Validates a CRD's defaults against its own schema. Nested defaults are not applied first, so each
// default must include its required fields.
import { compareUtf8 } from '../../apimachinery/utf8-compare.js';
import {
  invalid,
  formatFieldErrors,
  maxFieldErrors,
  type FieldError,
} from '../../apimachinery/validation/field-error.js';
import { isJsonObject, type Json } from '../../apimachinery/kube-object.js';
import type { SchemaNode } from '../../apimachinery/schema-node.js';
import { checkValue } from './value-validation/validate.js';
import { fieldOf } from './value-validation/context.js';
import { MatchBudget } from '../regex/re2.js';
import { propertyPath, type LocatedNode } from './schema-path.js';
import { validateEmbeddedResource, embeddedResources } from './validate-custom-resource.js';

/**
 * Returns errors in schema order, stopping soon after maxFieldErrors. The schema must be
 * structural.
 */
export function defaultErrors(schema: SchemaNode, path: string): FieldError[] {
  const found: Found = { errors: [], steps: new MatchBudget() };
  const node = { ...schema, 'x-kubernetes-embedded-resource': true };
  visit({ node, path, within: undefined }, found);
  return found.errors;
}

interface Found {
  readonly errors: FieldError[];
  /** All defaults share the budget of one object. */
  readonly steps: MatchBudget;
}

const isOver = ({ errors, steps }: Found): boolean =>
  errors.length > maxFieldErrors || steps.left < 0;

interface Location extends LocatedNode {
  /** The path from the enclosing resource, if this node is in its apiVersion, kind or metadata. */
  readonly within: readonly Step[] | undefined;
}

/** A field name, or undefined for a list item. */
type Step = string | undefined;

const resourceFields: ReadonlySet<string> = new Set(['apiVersion', 'kind', 'metadata']);
const embeds = (node: SchemaNode): boolean => node['x-kubernetes-embedded-resource'] === true;

function visit(location: Location, found: Found): void {
  if (isOver(found)) return;
  const { node, path, within } = location;
  const value = (node.default ?? null) as Json; // Safe because a schema is JSON.
  if (value !== null) checkDefault(value, location, found);
  const { items, properties = {} } = node;
  for (const [name, property] of Object.entries(properties)) {
    const start = embeds(node) && resourceFields.has(name) ? [] : undefined;
    const prefix = within ?? start;
    visit(
      {
        node: property,
        path: propertyPath(path, name),
        within: prefix && appendStep(prefix, name),
      },
      found,
    );
  }
  if (items !== undefined)
    visit(
      { node: items, path: `${path}.items`, within: within && appendStep(within, undefined) },
      found,
    );
}

/** Metadata has no typed fields below this depth. */
const maxMetadataDepth = 6;
const appendStep = (prefix: readonly Step[], step: Step): readonly Step[] =>
  prefix.length > maxMetadataDepth ? prefix : [...prefix, step];

function checkDefault(written: Json, { node, path, within }: Location, found: Found): void {
  const { errors, steps } = found;
  const field = `${path}.default`;
  const value = sortKeys(written);
  if (within !== undefined) {
    const problems = metadataProblems(value, within);
    if (problems.length > 0) {
      const why = `must result in valid metadata: ${formatFieldErrors(problems)}`;
      errors.push(invalid(field, value, why));
      return;
    }
  } else if (hasUnknown(value, node))
    errors.push(invalid(field, value, 'must not have unknown fields'));
  const count = errors.length;
  for (const { resource, path: at } of embeddedResources(value, node)) {
    if (isOver(found)) return;
    const location = at === '' || at.startsWith('[') ? field + at : `${field}.${at}`;
    for (const error of validateEmbeddedResource(resource, location)) errors.push(error);
  }
  if (errors.length > count) return;
  for (const error of checkValue(value, node, '', undefined, steps))
    errors.push({ ...error, field: fieldOf(field, error) });
}

/** Sorts keys, as Go does when it prints a map. */
function sortKeys(value: Json): Json {
  if (Array.isArray(value)) return value.map(sortKeys);
  if (!isJsonObject(value)) return value;
  const entries = Object.entries(value).sort(([a], [b]) => compareUtf8(a, b));
  return Object.fromEntries(entries.map(([name, property = null]) => [name, sortKeys(property)]));
}

/** Validates a minimal resource that contains only this default. */
function metadataProblems(value: Json, within: readonly Step[]): FieldError[] {
  if (within.length > maxMetadataDepth) return [];
  const resource = within.reduceRight<Json>(
    (inner, step) => (step === undefined ? [inner] : { [step]: inner }),
    value,
  );
  const named = { apiVersion: 'v1', kind: 'Any' };
  return isJsonObject(resource) ? validateEmbeddedResource({ ...named, ...resource }, '') : [];
}

/** Returns whether pruning would remove anything. */
function hasUnknown(value: Json, node: SchemaNode = {}): boolean {
  const keepsUnknown = node['x-kubernetes-preserve-unknown-fields'] === true;
  if (Array.isArray(value))
    return !keepsUnknown && value.some((item) => hasUnknown(item, node.items));
  if (!isJsonObject(value)) return false;
  const { additionalProperties, properties = {} } = node;
  return Object.entries(value).some(([name, property = null]) => {
    if (embeds(node) && resourceFields.has(name)) return false;
    const child = Object.hasOwn(properties, name) ? properties[name] : additionalProperties;
    if (typeof child === 'object') return hasUnknown(property, child);
    return child === true ? hasUnknown(property) : !keepsUnknown;
  });
}
