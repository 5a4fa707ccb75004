// Validates a CRD's defaults against its own schema. Nested defaults are not applied first, so each
// default must include its required fields.
import {
  invalid,
  formatFieldErrors,
  maxFieldErrors,
  withSortedKeys,
  type FieldError,
} from '../../apimachinery/validation/field-error.ts';
import { isJsonObject, type Json } from '../../apimachinery/kube-object.ts';
import {
  type SchemaNode,
  keepsUnknown,
  isEmbeddedResource,
} from '../../apimachinery/schema-node.ts';
import { checkValue } from './value-validation/validate.ts';
import { nestError } from './value-validation/context.ts';
import { MatchBudget } from '../regex/re2.ts';
import { defaultRelease, type Release } from '../../releases/release.ts';
import { propertyPath, type LocatedNode } from './schema-path.ts';
import { validateEmbeddedResource, embeddedResources } from './validate-custom-resource.ts';

/**
 * Returns errors in schema order, stopping soon after maxFieldErrors. The schema must be
 * structural.
 */
export function defaultErrors(
  schema: SchemaNode,
  path: string,
  release = defaultRelease,
): FieldError[] {
  const state: ValidationState = { errors: [], budget: new MatchBudget(), release };
  // The root has apiVersion, kind and metadata too, so it is checked like an embedded resource.
  const node = { ...schema, 'x-kubernetes-embedded-resource': true };
  visit({ node, path, metadataPath: undefined }, state);
  return state.errors;
}

interface ValidationState {
  readonly errors: FieldError[];
  /** All defaults share the budget of one object. */
  readonly budget: MatchBudget;
  readonly release: Release;
}

const shouldStop = ({ errors, budget }: ValidationState): boolean =>
  errors.length > maxFieldErrors || budget.remaining < 0;

interface Location extends LocatedNode {
  /** The path from the enclosing resource, if this node is in its apiVersion, kind or metadata. */
  readonly metadataPath: readonly Step[] | undefined;
}

/** A field name, or undefined for a list item. */
type Step = string | undefined;

const resourceFields: ReadonlySet<string> = new Set(['apiVersion', 'kind', 'metadata']);

function visit(location: Location, state: ValidationState): void {
  if (shouldStop(state)) return;
  const { node, path, metadataPath } = location;
  const value = (node.default ?? null) as Json; // Safe because a schema is JSON.
  if (value !== null) checkDefault(value, location, state);
  const { items, properties = {} } = node;
  for (const [name, property] of Object.entries(properties)) {
    const start = isEmbeddedResource(node) && resourceFields.has(name) ? [] : undefined;
    const prefix = metadataPath ?? start;
    const below = prefix && appendStep(prefix, name);
    visit({ node: property, path: propertyPath(path, name), metadataPath: below }, state);
  }
  if (items === undefined) return;
  const below = metadataPath && appendStep(metadataPath, undefined);
  visit({ node: items, path: `${path}.items`, metadataPath: below }, state);
}

/** Metadata has no typed fields below this depth. */
const maxMetadataDepth = 6;
const appendStep = (prefix: readonly Step[], step: Step): readonly Step[] =>
  prefix.length > maxMetadataDepth ? prefix : [...prefix, step];

function checkDefault(
  rawDefault: Json,
  { node, path, metadataPath }: Location,
  state: ValidationState,
): void {
  const { errors, budget, release } = state;
  const field = `${path}.default`;
  const value = withSortedKeys(rawDefault);
  if (metadataPath !== undefined) {
    const problems = metadataProblems(value, metadataPath);
    if (problems.length > 0) {
      const detail = `must result in valid metadata: ${formatFieldErrors(problems)}`;
      errors.push(invalid(field, value, detail));
      return;
    }
  } else if (hasUnknownFields(value, node))
    errors.push(invalid(field, value, 'must not have unknown fields'));
  const errorsBefore = errors.length;
  for (const { resource, path: resourcePath } of embeddedResources(value, node)) {
    if (shouldStop(state)) return;
    const location =
      resourcePath === '' || resourcePath.startsWith('[')
        ? field + resourcePath
        : `${field}.${resourcePath}`;
    for (const error of validateEmbeddedResource(resource, location)) errors.push(error);
  }
  if (errors.length > errorsBefore) return;
  const reads = ['type', 'pattern', 'enum'].filter((keyword) => keyword in node);
  for (const error of checkValue(value, node, '', { release, budget }))
    errors.push({ ...nestError(field, error), reads });
}

/** Validates a minimal resource that contains only this default. */
function metadataProblems(value: Json, within: readonly Step[]): FieldError[] {
  if (within.length > maxMetadataDepth) return [];
  const resource = within.reduceRight<Json>(
    (inner, step) => (step === undefined ? [inner] : { [step]: inner }),
    value,
  );
  const typeMeta = { apiVersion: 'v1', kind: 'Any' };
  return isJsonObject(resource) ? validateEmbeddedResource({ ...typeMeta, ...resource }, '') : [];
}

/** Returns whether pruning would remove anything. */
function hasUnknownFields(value: Json, node: SchemaNode = {}): boolean {
  if (Array.isArray(value))
    return !keepsUnknown(node) && value.some((item) => hasUnknownFields(item, node.items));
  if (!isJsonObject(value)) return false;
  const { additionalProperties, properties = {} } = node;
  return Object.entries(value).some(([name, property = null]) => {
    if (isEmbeddedResource(node) && resourceFields.has(name)) return false;
    const child = Object.hasOwn(properties, name) ? properties[name] : additionalProperties;
    if (typeof child === 'object') return hasUnknownFields(property, child);
    return child === true ? hasUnknownFields(property) : !keepsUnknown(node);
  });
}
