// Compiles the CEL expressions of an AuthenticationConfiguration. An expression sees either the
// token's `claims` or the mapped `user`.
import { compile, CompileError, type CompiledExpression } from '../../../cel/environment.ts';
import { listOf, mapOf, types, type Type } from '../../../cel/checker/types.ts';
import { isSameType } from '../../../cel/checker/type-params.ts';
import { type Expression, getAstChildren } from '../../../cel/parser/ast.ts';
import { parse } from '../../../cel/parser/parser.ts';
import { Source } from '../../../cel/parser/source.ts';
import {
  invalid,
  required,
  type FieldError,
} from '../../../apimachinery/validation/field-error.ts';

const stringList = listOf(types.string);
const userFields = new Map<string, Type>([
  ['username', types.string],
  ['uid', types.string],
  ['groups', stringList],
  ['extra', mapOf(types.string, stringList)],
]);

const variables = {
  claims: mapOf(types.string, types.any),
  user: {
    kind: 'object',
    name: 'kubernetes.UserInfo',
    fieldType: (name: string) => userFields.get(name),
  },
} as const satisfies Readonly<Record<string, Type>>;

export interface CompileOptions {
  /** The one variable that the expression may use. */
  readonly variable: keyof typeof variables;
  /** The required result type. If undefined, any type is accepted. */
  readonly resultType?: Type;
  readonly field: string;
}

/** Returns undefined and appends to `errors` if the expression is invalid. */
export function compileExpression(
  text: string,
  { variable, resultType, field }: CompileOptions,
  errors: FieldError[],
): CompiledExpression | undefined {
  if (text === '') {
    errors.push(required(field));
    return undefined;
  }
  try {
    const compiled = compile(text, { variables: { [variable]: variables[variable] } });
    if (resultType === undefined || isSameType(compiled.type, resultType)) return compiled;
    errors.push(invalid(field, text, 'must evaluate to bool'));
  } catch (error) {
    if (!(error instanceof CompileError)) throw error;
    errors.push(invalid(field, text, error.validationMessage));
  }
  return undefined;
}

export function usesClaim(text: string, claim: string): boolean {
  const parsed = parse(new Source(text));
  if (!('expression' in parsed)) return false;
  const stack = [parsed.expression];
  for (let node = stack.pop(); node !== undefined; node = stack.pop()) {
    if (readsClaim(node, claim)) return true;
    stack.push(...getAstChildren(node));
  }
  return false;
}

function readsClaim(node: Expression, claim: string): boolean {
  if (node.type === 'select') return isClaims(node.operand) && node.field === claim;
  // `_?._` is the optional field selection, as in `claims.?email`.
  if (node.type !== 'call' || node.name !== '_?._') return false;
  const [operand, name] = node.args;
  return isClaims(operand) && name?.type === 'literal' && name.value === claim;
}

const isClaims = (operand: Expression | undefined): boolean =>
  operand?.type === 'identifier' && operand.name === 'claims';
