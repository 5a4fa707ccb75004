// Compiles the expressions of an admission policy. Each entry of `variables` may reference those
// declared before it.
import { stringOrEmpty, type JsonObject } from '../apimachinery/kube-object.ts';
import type { Incremental } from '../apimachinery/incremental.ts';
import { compileAs, policyVariables } from './admission-variables.ts';
import { formatCelType, types, type ObjectType, type Type } from './checker/types.ts';
import { isSameType, mapTypeParams } from './checker/type-params.ts';
import {
  compile,
  CompileError,
  type CompiledExpression,
  type CelDeclarations,
} from './environment.ts';
import { CompileBudget } from './compile-budget.ts';

/** A compiled expression, or its compilation error message. */
export type CompileResult = CompiledExpression | string;

export interface PolicyVariable {
  readonly name: string;
  readonly expression: string;
  readonly program: CompileResult;
}

export interface PolicyExpressions {
  readonly variables: readonly PolicyVariable[];
  readonly compile: (text: string, expectedType: Type) => CompileResult;
  /**
   * The declarations, for compiling expressions that need a different check of their result type.
   */
  readonly declarations: CelDeclarations;
}

const stringField = (object: JsonObject, name: string): string => {
  const value = object[name];
  return stringOrEmpty(value);
};

function tryCompile(text: string, declarations: CelDeclarations): CompileResult {
  try {
    return compile(text, declarations);
  } catch (error) {
    if (error instanceof CompileError) return error.validationMessage;
    throw error;
  }
}

/** Removes the `authorizer` variables, which message expressions may not use. */
const withoutAuthorizer = (variables: CelDeclarations['variables']): CelDeclarations['variables'] =>
  Object.fromEntries(Object.entries(variables).filter(([name]) => !name.startsWith('authorizer')));

/**
 * Returns the type that other expressions see for a variable. Simple types, and lists and maps of
 * them, are preserved; everything else is `dyn`.
 */
function typeOfVariable(type: Type): Type {
  if (type.kind === 'simple') return type;
  return type.kind === 'list' || type.kind === 'map'
    ? mapTypeParams(type, typeOfVariable)
    : types.dyn;
}

/**
 * Compiles a policy's `spec.variables` and returns the environment for its other expressions.
 * `hasParams` is true if the policy has a `paramKind`.
 */
export function* compilePolicyVariables(
  variables: readonly JsonObject[],
  hasParams: boolean,
  extra: Partial<CelDeclarations> = {},
): Incremental<PolicyExpressions> {
  const variableTypes = new Map<string, Type>();
  const variablesType: ObjectType = {
    kind: 'object',
    name: 'kubernetes.variables',
    fieldType: (name) => variableTypes.get(name),
  };
  const declarations: CelDeclarations = {
    ...extra,
    variables: { ...policyVariables(hasParams), ...extra.variables, variables: variablesType },
  };
  // Variables cannot use the mutation types, such as `Object{}`.
  const variableDeclarations: CelDeclarations = { variables: declarations.variables };
  const messageDeclarations = {
    ...declarations,
    variables: withoutAuthorizer(declarations.variables),
  };
  const compiledVariables: PolicyVariable[] = [];
  const budget = new CompileBudget();
  for (const variable of variables) {
    const [name, expression] = [stringField(variable, 'name'), stringField(variable, 'expression')];
    const program = tryCompile(expression, variableDeclarations);
    // An empty expression declares no variable.
    if (expression.trim() !== '')
      variableTypes.set(
        name,
        typeof program === 'string' ? types.dyn : typeOfVariable(program.type),
      );
    compiledVariables.push({ name, expression, program });
    if (budget.shouldYield(expression)) yield;
  }
  return {
    declarations,
    variables: compiledVariables,
    compile: (text, expectedType) =>
      compileAs(
        text,
        expectedType === types.string ? messageDeclarations : declarations,
        expectedType,
      ),
  };
}

/**
 * Compiles an audit annotation's expression. It returns a string, or null to omit the annotation.
 */
export function compileAuditAnnotation(
  text: string,
  { declarations }: PolicyExpressions,
): CompileResult {
  const program = tryCompile(text, declarations);
  if (typeof program === 'string') return program;
  return isSameType(program.type, types.string) || isSameType(program.type, types.null)
    ? program
    : `must evaluate to one of [string null_type] but got ${formatCelType(program.type)}`;
}

/** Compiles a mutation. An apply configuration returns `Object`; a JSON patch `list(JSONPatch)`. */
export function compileMutation(
  text: string,
  isPatch: boolean,
  { declarations }: PolicyExpressions,
): CompileResult {
  const program = tryCompile(text, declarations);
  if (typeof program === 'string') return program;
  const actualType = formatCelType(program.type);
  const expectedType = isPatch ? 'list(JSONPatch)' : 'Object';
  return actualType === expectedType
    ? program
    : `must evaluate to ${expectedType} but got ${actualType}`;
}
