// The matchConditions of an authorization webhook: CEL expressions over `request` that select which
// requests are sent to it.
import { compileAs } from '../../../cel/admission-variables.js';
import { types } from '../../../cel/checker/types.js';
import { valueOf } from '../../../cel/schema/json-to-cel.js';
import { schemaType } from '../../../cel/schema/schema-type.js';
import { child } from '../../../kinds/validation/field-accessors.js';
import type { JsonObject } from '../../../apimachinery/kube-object.js';
import type { SchemaNode } from '../../../apimachinery/schema-node.js';
import { resultOf, type Expressed } from '../../cel-expression.js';

const text: SchemaNode = { type: 'string' };
const texts: SchemaNode = { type: 'array', items: text };
const record = (names: string): Readonly<Record<string, SchemaNode>> =>
  Object.fromEntries(names.split(' ').map((name) => [name, text]));
const requirement: SchemaNode = {
  type: 'object',
  properties: { ...record('key operator'), values: texts },
};
const selector: SchemaNode = {
  type: 'object',
  properties: { ...record('rawSelector'), requirements: { type: 'array', items: requirement } },
};
const resourceFields = 'namespace verb group version resource subresource name';

/** The schema of a SubjectAccessReview spec. */
const spec: SchemaNode = {
  type: 'object',
  properties: {
    resourceAttributes: {
      type: 'object',
      properties: {
        ...record(resourceFields),
        fieldSelector: selector,
        labelSelector: selector,
      },
    },
    nonResourceAttributes: { type: 'object', properties: record('path verb') },
    ...record('user uid'),
    groups: texts,
    extra: { type: 'object', additionalProperties: texts },
  },
};
const requestType =
  schemaType(spec, false, 'kubernetes.SubjectAccessReviewSpec')?.type ?? types.dyn;

/** @throws Error if the expression does not compile. */
export function compileCondition(expression: string): Expressed {
  const program = compileAs(expression, { variables: { request: requestType } }, types.bool);
  if (typeof program === 'string') throw new Error(program);
  return { expression, program };
}

/**
 * Returns whether all conditions are true. Returns an error message if one failed to evaluate and
 * none was false.
 */
export async function hold(
  conditions: readonly Expressed[],
  asked: JsonObject,
): Promise<boolean | string> {
  const request = valueOf(withEmpty(asked), requestType);
  const problems: string[] = [];
  for (const condition of conditions) {
    try {
      if ((await resultOf(condition, { request })) !== true) return false;
    } catch (error) {
      problems.push(`cel evaluation error: ${error instanceof Error ? error.message : ''}`);
    }
  }
  if (problems.length === 0) return true;
  return problems.length === 1 ? problems.join() : `[${problems.join(', ')}]`;
}

/**
 * Fills in omitted fields, so that an expression such as `request.resourceAttributes.namespace ==
 * ''` works.
 */
function withEmpty(asked: JsonObject): JsonObject {
  const empty = (names: string): JsonObject =>
    Object.fromEntries(names.split(' ').map((name) => [name, '']));
  const [resource, path] = ['resourceAttributes', 'nonResourceAttributes'].map((name) =>
    child(asked, name),
  );
  return {
    ...{ ...empty('user uid'), groups: [], extra: {} },
    ...asked,
    ...(resource && { resourceAttributes: { ...empty(resourceFields), ...resource } }),
    ...(path && { nonResourceAttributes: { ...empty('path verb'), ...path } }),
  };
}
