// The matchConditions of an authorization webhook: CEL expressions over `request` that select which
// requests are sent to it.
import { errorMessage } from '../../../../runtime/text/error-message.ts';
import { formatAggregate } from '../../../apimachinery/api-error.ts';
import { compileAs } from '../../../cel/admission-variables.ts';
import { types } from '../../../cel/checker/types.ts';
import { jsonToCel } from '../../../cel/schema/json-to-cel.ts';
import { schemaToCelType } from '../../../cel/schema/schema-type.ts';
import { getObject } from '../../../apimachinery/field-accessors.ts';
import type { JsonObject } from '../../../apimachinery/kube-object.ts';
import type { SchemaNode } from '../../../apimachinery/schema-node.ts';
import { evaluateAuthExpression, type AuthExpression } from '../../cel-expression.ts';

const stringSchema: SchemaNode = { type: 'string' };
const stringListSchema: SchemaNode = { type: 'array', items: stringSchema };
const stringProperties = (names: string): Readonly<Record<string, SchemaNode>> =>
  Object.fromEntries(names.split(' ').map((name) => [name, stringSchema]));
const requirement: SchemaNode = {
  type: 'object',
  properties: { ...stringProperties('key operator'), values: stringListSchema },
};
const selector: SchemaNode = {
  type: 'object',
  properties: {
    ...stringProperties('rawSelector'),
    requirements: { type: 'array', items: requirement },
  },
};
const resourceFields = 'namespace verb group version resource subresource name';

const spec: SchemaNode = {
  type: 'object',
  properties: {
    resourceAttributes: {
      type: 'object',
      properties: {
        ...stringProperties(resourceFields),
        fieldSelector: selector,
        labelSelector: selector,
      },
    },
    nonResourceAttributes: { type: 'object', properties: stringProperties('path verb') },
    ...stringProperties('user uid'),
    groups: stringListSchema,
    extra: { type: 'object', additionalProperties: stringListSchema },
  },
};
const requestType =
  schemaToCelType(spec, false, 'kubernetes.SubjectAccessReviewSpec')?.type ?? types.dyn;

/** @throws Error if the expression does not compile. */
export function compileCondition(expression: string): AuthExpression {
  const program = compileAs(expression, { variables: { request: requestType } }, types.bool);
  if (typeof program === 'string') throw new Error(program);
  return { expression, program };
}

/**
 * Returns whether all conditions are true. Returns an error message if one failed to evaluate and
 * none was false.
 */
export async function evaluateMatchConditions(
  conditions: readonly AuthExpression[],
  reviewSpec: JsonObject,
): Promise<boolean | string> {
  const request = jsonToCel(withEmptyDefaults(reviewSpec), requestType);
  const errors: string[] = [];
  for (const condition of conditions) {
    try {
      if ((await evaluateAuthExpression(condition, { request })) !== true) return false;
    } catch (error) {
      errors.push(`cel evaluation error: ${errorMessage(error)}`);
    }
  }
  return errors.length === 0 || formatAggregate(errors);
}

/**
 * Fills in omitted fields, so that an expression such as `request.resourceAttributes.namespace ==
 * ''` works.
 */
function withEmptyDefaults(reviewSpec: JsonObject): JsonObject {
  const empty = (names: string): JsonObject =>
    Object.fromEntries(names.split(' ').map((name) => [name, '']));
  const [resource, path] = ['resourceAttributes', 'nonResourceAttributes'].map((name) =>
    getObject(reviewSpec, name),
  );
  return {
    ...empty('user uid'),
    groups: [],
    extra: {},
    ...reviewSpec,
    ...(resource && { resourceAttributes: { ...empty(resourceFields), ...resource } }),
    ...(path && { nonResourceAttributes: { ...empty('path verb'), ...path } }),
  };
}
