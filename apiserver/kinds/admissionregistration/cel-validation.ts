// Compiles and type-checks the CEL expressions of webhook configurations and admission policies. An
// object can have thousands, so this runs incrementally and separately from field validation. Field
// validation reports blank expressions.
import { compileMatchCondition } from '../../cel/admission-variables.ts';
import { types } from '../../cel/checker/types.ts';
import { instantiationFailedPrefix } from '../../cel/environment.ts';
import { resolveMutationType } from '../../cel/mutation-types.ts';
import { CompileBudget } from '../../cel/compile-budget.ts';
import {
  compileAuditAnnotation,
  compileMutation,
  compilePolicyVariables,
  type PolicyExpressions,
} from '../../cel/policy-expressions.ts';
import {
  internalFieldError,
  invalid,
  type FieldError,
} from '../../apimachinery/validation/field-error.ts';
import type { JsonObject, KubeObject } from '../../apimachinery/kube-object.ts';
import type { Incremental } from '../../apimachinery/incremental.ts';
import { getObject, getObjects, getString } from '../../apimachinery/field-accessors.ts';

interface ExpressionField {
  readonly path: string;
  readonly text: string;
  /** Returns an error message (a string) if compilation fails. */
  readonly compile: (text: string) => unknown;
}

function* compileAll(expressions: Iterable<ExpressionField>): Incremental<FieldError[]> {
  const errors: FieldError[] = [];
  const budget = new CompileBudget();
  for (const { path, text, compile } of expressions) {
    if (text.trim() === '') continue;
    const result = compile(text);
    if (typeof result === 'string')
      errors.push(
        result.startsWith(instantiationFailedPrefix)
          ? internalFieldError(path, result)
          : invalid(path, text, result),
      );
    if (budget.shouldYield(text)) yield;
  }
  return errors;
}

/** `parent` is a webhook or the spec of a policy. */
const matchConditionExpressions = (parent: JsonObject, path: string): ExpressionField[] =>
  getObjects(parent, 'matchConditions').map((condition, index) => ({
    path: `${path}.matchConditions[${index}].expression`,
    text: getString(condition, 'expression').trim(),
    compile: (source) => compileMatchCondition(source, parent['paramKind'] !== undefined),
  }));

export const webhookExpressionErrors = (object: KubeObject): Incremental<FieldError[]> =>
  compileAll(
    getObjects(object, 'webhooks').flatMap((webhook, index) =>
      matchConditionExpressions(webhook, `webhooks[${index}]`),
    ),
  );

const validationExpressions = (
  spec: JsonObject,
  expressions: PolicyExpressions,
): ExpressionField[] =>
  getObjects(spec, 'validations').flatMap((validation, index) =>
    (['expression', 'messageExpression'] as const).map((field) => ({
      path: `spec.validations[${index}].${field}`,
      text: getString(validation, field),
      compile: (source) =>
        expressions.compile(source, field === 'expression' ? types.bool : types.string),
    })),
  );

const auditAnnotationExpressions = (
  spec: JsonObject,
  expressions: PolicyExpressions,
): ExpressionField[] =>
  getObjects(spec, 'auditAnnotations').map((annotation, index) => ({
    path: `spec.auditAnnotations[${index}].valueExpression`,
    text: getString(annotation, 'valueExpression'),
    compile: (source) => compileAuditAnnotation(source, expressions),
  }));

const mutationExpressions = (spec: JsonObject, expressions: PolicyExpressions): ExpressionField[] =>
  getObjects(spec, 'mutations').flatMap((mutation, index): ExpressionField | [] => {
    const patchType = getString(mutation, 'patchType');
    const isPatch = patchType === 'JSONPatch';
    if (!isPatch && patchType !== 'ApplyConfiguration') return [];
    const field = isPatch ? 'jsonPatch' : 'applyConfiguration';
    return {
      path: `spec.mutations[${index}].${field}.expression`,
      text: getString(getObject(mutation, field), 'expression').trim(),
      compile: (source) => compileMutation(source, isPatch, expressions),
    };
  });

/**
 * Builds the check of a policy kind. `getExpressions` lists the expressions specific to that kind.
 */
const policyExpressionErrors = (
  getExpressions: typeof validationExpressions,
  resolveTypeName?: typeof resolveMutationType,
) =>
  function* (object: KubeObject): Incremental<FieldError[]> {
    const spec = getObject(object, 'spec') ?? {};
    const expressions = yield* compilePolicyVariables(
      getObjects(spec, 'variables'),
      spec['paramKind'] !== undefined,
      resolveTypeName && { resolveTypeName },
    );
    // The variables are already compiled, so `compile` only returns the result.
    const variables = expressions.variables.map(({ expression, program }, index) => ({
      path: `spec.variables[${index}].expression`,
      text: expression,
      compile: () => program,
    }));
    return yield* compileAll([
      ...matchConditionExpressions(spec, 'spec'),
      ...variables,
      ...getExpressions(spec, expressions),
    ]);
  };

export const validatingPolicyErrors = policyExpressionErrors((spec, expressions) => [
  ...validationExpressions(spec, expressions),
  ...auditAnnotationExpressions(spec, expressions),
]);
export const mutatingPolicyErrors = policyExpressionErrors(
  mutationExpressions,
  resolveMutationType,
);
