// Compiles and type-checks the CEL expressions of webhook configurations and admission policies. An
// object can have thousands, so this runs incrementally and separately from field validation. Field
// validation reports blank expressions.
import { compileCondition } from '../../cel/admission-variables.js';
import { types } from '../../cel/checker/types.js';
import { instantiationFailed } from '../../cel/environment.js';
import { mutationTypes } from '../../cel/mutation-types.js';
import { Pace } from '../../cel/compile-budget.js';
import {
  annotationProgram,
  mutationProgram,
  policyExpressions,
  type PolicyExpressions,
} from '../../cel/policy-expressions.js';
import {
  internalFault,
  invalid,
  type FieldError,
} from '../../apimachinery/validation/field-error.js';
import type { JsonObject, KubeObject } from '../../apimachinery/kube-object.js';
import type { Steps } from '../../apimachinery/incremental.js';
import { child, children, text } from '../validation/field-accessors.js';

interface Written {
  readonly path: string;
  readonly text: string;
  /** Returns an error message (a string) if compilation fails. */
  readonly compile: (text: string) => unknown;
}

function* errorsOf(expressions: Iterable<Written>): Steps<FieldError[]> {
  const errors: FieldError[] = [];
  const pace = new Pace();
  for (const { path, text, compile } of expressions) {
    if (text.trim() === '') continue;
    const problem = compile(text);
    if (typeof problem === 'string')
      errors.push(
        problem.startsWith(instantiationFailed)
          ? internalFault(path, problem)
          : invalid(path, text, problem),
      );
    if (pace.isOver(text)) yield;
  }
  return errors;
}

/** `parent` is a webhook or the spec of a policy. */
const conditionsOf = (parent: JsonObject, path: string): Written[] =>
  children(parent, 'matchConditions').map((condition, index) => ({
    path: `${path}.matchConditions[${index}].expression`,
    text: text(condition, 'expression'),
    compile: (written) => compileCondition(written, parent['paramKind'] !== undefined),
  }));

export const webhookExpressionErrors = (object: KubeObject): Steps<FieldError[]> =>
  errorsOf(
    children(object, 'webhooks').flatMap((webhook, index) =>
      conditionsOf(webhook, `webhooks[${index}]`),
    ),
  );

const validationsOf = (spec: JsonObject, expressions: PolicyExpressions): Written[] =>
  children(spec, 'validations').flatMap((validation, index) =>
    (['expression', 'messageExpression'] as const).map((field) => ({
      path: `spec.validations[${index}].${field}`,
      text: text(validation, field),
      compile: (written) =>
        expressions.compile(written, field === 'expression' ? types.bool : types.string),
    })),
  );

const annotationsOf = (spec: JsonObject, expressions: PolicyExpressions): Written[] =>
  children(spec, 'auditAnnotations').map((annotation, index) => ({
    path: `spec.auditAnnotations[${index}].valueExpression`,
    text: text(annotation, 'valueExpression'),
    compile: (written) => annotationProgram(written, expressions),
  }));

const mutationsOf = (spec: JsonObject, expressions: PolicyExpressions): Written[] =>
  children(spec, 'mutations').map((mutation, index) => {
    const isPatch = text(mutation, 'patchType') === 'JSONPatch';
    const field = isPatch ? 'jsonPatch' : 'applyConfiguration';
    return {
      path: `spec.mutations[${index}].${field}.expression`,
      text: text(child(mutation, field), 'expression').trim(),
      compile: (written) => mutationProgram(written, isPatch, expressions),
    };
  });

const policyExpressionErrors = (rulesOf: typeof validationsOf, typeNamed?: typeof mutationTypes) =>
  function* (object: KubeObject): Steps<FieldError[]> {
    const spec = child(object, 'spec') ?? {};
    const expressions = yield* policyExpressions(
      children(spec, 'variables'),
      spec['paramKind'] !== undefined,
      typeNamed && { typeNamed },
    );
    const variables = expressions.variables.map(({ expression, program }, index) => ({
      path: `spec.variables[${index}].expression`,
      text: expression,
      compile: () => program,
    }));
    return yield* errorsOf([
      ...conditionsOf(spec, 'spec'),
      ...variables,
      ...rulesOf(spec, expressions),
    ]);
  };

export const validatingPolicyErrors = policyExpressionErrors((spec, expressions) => [
  ...validationsOf(spec, expressions),
  ...annotationsOf(spec, expressions),
]);
export const mutatingPolicyErrors = policyExpressionErrors(mutationsOf, mutationTypes);
