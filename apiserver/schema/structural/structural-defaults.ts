// Validates a CRD's defaults against its own schema. Nested defaults are not applied first, so each
// default must include its required fields.
import { compareText } from '../../apimachinery/utf8-compare.js';
import {
  invalid,
  linesOf,
  violationsMax,
  type FieldError,
} from '../../apimachinery/validation/field-error.js';
import { isJsonObject, type Json } from '../../apimachinery/kube-object.js';
import type { SchemaNode } from '../../apimachinery/schema-node.js';
import { checkValue } from './value-validation/validate.js';
import { fieldOf } from './value-validation/context.js';
import { MatchSteps } from '../regex/re2.js';
import { propertyPath, type SchemaPart } from './schema-path.js';
import { embeddedResource, embeddedResources } from './validate-custom-resource.js';

/**
 * Returns errors in schema order, stopping soon after maxFieldErrors. The schema must be
 * structural.
 */
export function defaultErrors(schema: SchemaNode, path: string): FieldError[] {
  const found: Found = { errors: [], steps: new MatchSteps() };
  const node = { ...schema, 'x-kubernetes-embedded-resource': true };
  visit({ node, path, within: undefined }, found);
  return found.errors;
}

interface Found {
  readonly errors: FieldError[];
  /** All defaults share the budget of one object. */
  readonly steps: MatchSteps;
}

const isOver = ({ errors, steps }: Found): boolean =>
  errors.length > violationsMax || steps.left < 0;

interface Place extends SchemaPart {
  /** The path from the enclosing resource, if this node is in its apiVersion, kind or metadata. */
  readonly within: readonly Step[] | undefined;
}

/** A field name, or undefined for a list item. */
type Step = string | undefined;

const ofResource: ReadonlySet<string> = new Set(['apiVersion', 'kind', 'metadata']);
const embeds = (node: SchemaNode): boolean => node['x-kubernetes-embedded-resource'] === true;

function visit(place: Place, found: Found): void {
  if (isOver(found)) return;
  const { node, path, within } = place;
  const value = (node.default ?? null) as Json; // Safe because a schema is JSON.
  if (value !== null) checkDefault(value, place, found);
  const { items, properties = {} } = node;
  for (const [name, member] of Object.entries(properties)) {
    const start = embeds(node) && ofResource.has(name) ? [] : undefined;
    const way = within ?? start;
    visit(
      { node: member, path: propertyPath(path, name), within: way && further(way, name) },
      found,
    );
  }
  if (items !== undefined)
    visit(
      { node: items, path: `${path}.items`, within: within && further(within, undefined) },
      found,
    );
}

/** Metadata has no typed fields below this depth. */
const stepsMax = 6;
const further = (way: readonly Step[], step: Step): readonly Step[] =>
  way.length > stepsMax ? way : [...way, step];

function checkDefault(written: Json, { node, path, within }: Place, found: Found): void {
  const { errors, steps } = found;
  const field = `${path}.default`;
  const value = byName(written);
  if (within !== undefined) {
    const problems = metadataProblems(value, within);
    if (problems.length > 0) {
      const why = `must result in valid metadata: ${linesOf(problems)}`;
      errors.push(invalid(field, value, why));
      return;
    }
  } else if (hasUnknown(value, node))
    errors.push(invalid(field, value, 'must not have unknown fields'));
  const count = errors.length;
  for (const { resource, path: at } of embeddedResources(value, node)) {
    if (isOver(found)) return;
    const place = at === '' || at.startsWith('[') ? field + at : `${field}.${at}`;
    for (const error of embeddedResource(resource, place)) errors.push(error);
  }
  if (errors.length > count) return;
  for (const error of checkValue(value, node, '', undefined, steps))
    errors.push({ ...error, field: fieldOf(field, error) });
}

/** Sorts keys, as Go does when it prints a map. */
function byName(value: Json): Json {
  if (Array.isArray(value)) return value.map(byName);
  if (!isJsonObject(value)) return value;
  const entries = Object.entries(value).sort(([a], [b]) => compareText(a, b));
  return Object.fromEntries(entries.map(([name, member = null]) => [name, byName(member)]));
}

/** Validates a minimal resource that contains only this default. */
function metadataProblems(value: Json, within: readonly Step[]): FieldError[] {
  if (within.length > stepsMax) return [];
  const resource = within.reduceRight<Json>(
    (inner, step) => (step === undefined ? [inner] : { [step]: inner }),
    value,
  );
  const named = { apiVersion: 'v1', kind: 'Any' };
  return isJsonObject(resource) ? embeddedResource({ ...named, ...resource }, '') : [];
}

/** Returns whether pruning would remove anything. */
function hasUnknown(value: Json, node: SchemaNode = {}): boolean {
  const keepsUnknown = node['x-kubernetes-preserve-unknown-fields'] === true;
  if (Array.isArray(value))
    return !keepsUnknown && value.some((item) => hasUnknown(item, node.items));
  if (!isJsonObject(value)) return false;
  const { additionalProperties, properties = {} } = node;
  return Object.entries(value).some(([name, member = null]) => {
    if (embeds(node) && ofResource.has(name)) return false;
    const child = Object.hasOwn(properties, name) ? properties[name] : additionalProperties;
    if (typeof child === 'object') return hasUnknown(member, child);
    return child === true ? hasUnknown(member) : !keepsUnknown;
  });
}
