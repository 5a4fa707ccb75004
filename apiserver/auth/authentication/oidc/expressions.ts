// Compiles the CEL expressions of an AuthenticationConfiguration. An expression sees either the
// token's `claims` or the mapped `user`.
import { compile, CompileError, type Compiled } from '../../../cel/environment.js';
import { listOf, mapOf, types, type Type } from '../../../cel/checker/types.js';
import { isSame } from '../../../cel/checker/type-params.js';
import type { Expression } from '../../../cel/parser/ast.js';
import { parse } from '../../../cel/parser/parser.js';
import { Source } from '../../../cel/parser/source.js';
import { invalid, required, type FieldError } from '../../../apimachinery/validation/field-error.js';

const texts = listOf(types.string);
const userFields = new Map<string, Type>([
  ['username', types.string],
  ['uid', types.string],
  ['groups', texts],
  ['extra', mapOf(types.string, texts)],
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
  readonly about: keyof typeof variables;
  /** The required result type. If undefined, any type is accepted. */
  readonly wanted?: Type;
  readonly field: string;
}

/** Returns undefined and appends to `errors` if the expression is invalid. */
export function compileExpression(
  text: string,
  { about, wanted, field }: CompileOptions,
  errors: FieldError[],
): Compiled | undefined {
  if (text === '') {
    errors.push(required(field));
    return undefined;
  }
  try {
    const compiled = compile(text, { variables: { [about]: variables[about] } });
    if (wanted === undefined || isSame(compiled.type, wanted)) return compiled;
    errors.push(invalid(field, text, 'must evaluate to bool'));
  } catch (error) {
    if (!(error instanceof CompileError)) throw error;
    errors.push(invalid(field, text, error.told));
  }
  return undefined;
}

/** Returns true if the expression reads the named claim. */
export function usesClaim(text: string, claim: string): boolean {
  const parsed = parse(new Source(text));
  if (!('expression' in parsed)) return false;
  const waiting: (Expression | undefined)[] = [parsed.expression];
  while (waiting.length > 0) {
    const at = waiting.pop();
    if (at === undefined) continue;
    if (isRead(at, claim)) return true;
    waiting.push(...partsOf(at));
  }
  return false;
}

function isRead(at: Expression, claim: string): boolean {
  if (at.type === 'select') return isClaims(at.operand) && at.field === claim;
  if (at.type !== 'call' || at.name !== '_?._') return false;
  const [operand, name] = at.args;
  return isClaims(operand) && name?.type === 'literal' && name.value === claim;
}

const isClaims = (operand: Expression | undefined): boolean =>
  operand?.type === 'identifier' && operand.name === 'claims';

function partsOf(at: Expression): readonly (Expression | undefined)[] {
  switch (at.type) {
    case 'literal':
    case 'identifier':
      return [];
    case 'select':
      return [at.operand];
    case 'call':
      return [at.target, ...at.args];
    case 'list':
      return at.items;
    case 'map':
      return at.entries.flatMap(({ key, value }) => [key, value]);
    case 'object':
      return at.fields.map(({ value }) => value);
    case 'loop':
      return [at.range, at.start, at.condition, at.step, at.result];
  }
}
