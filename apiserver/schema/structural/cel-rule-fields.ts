// Reads and validates the fields of x-kubernetes-validations rules, without compiling their CEL.
import type { FieldError } from '../../apimachinery/validation/field-error.js';
import type { SchemaNode } from '../../apimachinery/schema-node.js';
import { checkConstraints, constraintBuilders } from './constraint-table.js';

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
  const written = (node['x-kubernetes-validations'] ?? []) as readonly Partial<ValidationRule>[];
  return written.map((rule) => ({
    rule: rule.rule ?? '',
    message: rule.message ?? '',
    messageExpression: rule.messageExpression ?? '',
    fieldPath: rule.fieldPath ?? '',
    reason: rule.reason ?? undefined,
    optionalOldSelf: rule.optionalOldSelf ?? false,
  }));
}

type StringField = 'rule' | 'message' | 'messageExpression' | 'fieldPath';
type Test = (rule: ValidationRule) => boolean;

const { missing, wrong, oneOf } = constraintBuilders<ValidationRule>();
const isBlank = (text: string): boolean => text.trim() === '';
const hasLines = (text: string): boolean => /[\n\r]/.test(text);
const isBlankThoughSet =
  (field: StringField): Test =>
  ({ [field]: text }) =>
    text !== '' && isBlank(text);

const blankRuleChecks = [missing('rule', 'rule is not specified', () => true)];
const messageChecks = [
  wrong('message', 'must be non-empty if specified', isBlankThoughSet('message')),
  wrong('message', 'must not contain line breaks', ({ message }) => hasLines(message.trim())),
  missing(
    'message',
    'message must be specified if rule contains line breaks',
    ({ rule, message }) => message === '' && hasLines(rule.trim()),
  ),
];
const commonChecks = [
  missing(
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
  wrong('fieldPath', 'must be non-empty if specified', isBlankThoughSet('fieldPath')),
  wrong('fieldPath', 'must not contain line breaks', ({ fieldPath }) => hasLines(fieldPath)),
];

/** Yields errors in the rules' fields. Compilation is checked later. */
export function* celRuleFieldErrors(node: SchemaNode, path: string): Generator<FieldError> {
  for (const [index, rule] of rulesOf(node).entries()) {
    const at = `${path}.x-kubernetes-validations[${index}]`;
    yield* checkConstraints(isBlank(rule.rule) ? blankRuleChecks : messageChecks, rule, at);
    yield* checkConstraints(commonChecks, rule, at);
  }
}
