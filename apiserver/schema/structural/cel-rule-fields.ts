// Reads and validates the fields of x-kubernetes-validations rules, without compiling their CEL.
import type { FieldError } from '../../apimachinery/validation/field-error.ts';
import type { SchemaNode } from '../../apimachinery/schema-node.ts';
import { checkConstraints, constraintBuilders } from './constraint-table.ts';

/** Unset string fields are ''. */
export interface ValidationRule {
  readonly rule: string;
  readonly message: string;
  readonly messageExpression: string;
  readonly fieldPath: string;
  readonly reason: string | undefined;
  readonly optionalOldSelf: boolean;
}

export function rulesOf(node: SchemaNode): ValidationRule[] {
  // Safe because the schema was decoded as JSONSchemaProps.
  const rawRules = (node['x-kubernetes-validations'] ?? []) as readonly Partial<ValidationRule>[];
  return rawRules.map((rule) => ({
    rule: rule.rule ?? '',
    message: rule.message ?? '',
    messageExpression: rule.messageExpression ?? '',
    fieldPath: rule.fieldPath ?? '',
    reason: rule.reason ?? undefined,
    optionalOldSelf: rule.optionalOldSelf ?? false,
  }));
}

type StringField = 'rule' | 'message' | 'messageExpression' | 'fieldPath';
type RulePredicate = (rule: ValidationRule) => boolean;

const { requiredIf, invalidIf, oneOf } = constraintBuilders<ValidationRule>();
const isBlank = (text: string): boolean => text.trim() === '';
const hasLineBreak = (text: string): boolean => /[\n\r]/.test(text);
const isBlankThoughSet =
  (field: StringField): RulePredicate =>
  ({ [field]: text }) =>
    text !== '' && isBlank(text);

const blankRuleChecks = [requiredIf('rule', 'rule is not specified', () => true)];
const messageChecks = [
  invalidIf('message', 'must be non-empty if specified', isBlankThoughSet('message')),
  invalidIf('message', 'must not contain line breaks', ({ message }) =>
    hasLineBreak(message.trim()),
  ),
  requiredIf(
    'message',
    'message must be specified if rule contains line breaks',
    ({ rule, message }) => message === '' && hasLineBreak(rule.trim()),
  ),
];
const commonChecks = [
  requiredIf(
    'messageExpression',
    'messageExpression must be non-empty if specified',
    isBlankThoughSet('messageExpression'),
  ),
  oneOf('reason', [
    'FieldValueDuplicate',
    'FieldValueForbidden',
    'FieldValueInvalid',
    'FieldValueRequired',
  ]),
  invalidIf('fieldPath', 'must be non-empty if specified', isBlankThoughSet('fieldPath')),
  invalidIf('fieldPath', 'must not contain line breaks', ({ fieldPath }) =>
    hasLineBreak(fieldPath),
  ),
];

/** Yields errors in the rules' fields. Compilation is checked later. */
export function* celRuleFieldErrors(node: SchemaNode, path: string): Generator<FieldError> {
  for (const [index, rule] of rulesOf(node).entries()) {
    const rulePath = `${path}.x-kubernetes-validations[${index}]`;
    yield* checkConstraints(isBlank(rule.rule) ? blankRuleChecks : messageChecks, rule, rulePath);
    yield* checkConstraints(commonChecks, rule, rulePath);
  }
}
