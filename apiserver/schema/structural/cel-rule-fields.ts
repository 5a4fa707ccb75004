// Reads and validates the fields of x-kubernetes-validations rules, without compiling their CEL.
import type { FieldError } from '../../apimachinery/validation/field-error.js';
import type { SchemaNode } from '../../apimachinery/schema-node.js';
import { faultsBy, rowsFor } from './constraint-table.js';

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

type Text = 'rule' | 'message' | 'messageExpression' | 'fieldPath';
type Test = (rule: ValidationRule) => boolean;

const { missing, wrong, oneOf } = rowsFor<ValidationRule>();
const isBlank = (text: string): boolean => text.trim() === '';
const hasLines = (text: string): boolean => /[\n\r]/.test(text);
const isBlankThoughSet =
  (member: Text): Test =>
  ({ [member]: text }) =>
    text !== '' && isBlank(text);

const ofBlank = [missing('rule', 'rule is not specified', () => true)];
const ofMessage = [
  wrong('message', 'must be non-empty if specified', isBlankThoughSet('message')),
  wrong('message', 'must not contain line breaks', ({ message }) => hasLines(message.trim())),
  missing(
    'message',
    'message must be specified if rule contains line breaks',
    ({ rule, message }) => message === '' && hasLines(rule.trim()),
  ),
];
const ofAll = [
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
export function* ruleFaults(node: SchemaNode, path: string): Generator<FieldError> {
  for (const [index, rule] of rulesOf(node).entries()) {
    const at = `${path}.x-kubernetes-validations[${index}]`;
    yield* faultsBy(isBlank(rule.rule) ? ofBlank : ofMessage, rule, at);
    yield* faultsBy(ofAll, rule, at);
  }
}
