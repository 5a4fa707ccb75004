// Compiles the expressions of an admission policy. Each entry of `variables` may reference those
// declared before it.
import type { JsonObject } from '../apimachinery/kube-object.js';
import type { Steps } from '../apimachinery/incremental.js';
import { compileAs, policyVariables } from './admission-variables.js';
import { shownType, types, type ObjectType, type Type } from './checker/types.js';
import { isSame, withParts } from './checker/type-params.js';
import { compile, CompileError, type Compiled, type Declared } from './environment.js';
import { Pace } from './compile-budget.js';

/** A compiled expression, or its compilation error message. */
export type Program = Compiled | string;

export interface PolicyVariable {
  readonly name: string;
  readonly expression: string;
  readonly program: Program;
}

export interface PolicyExpressions {
  readonly variables: readonly PolicyVariable[];
  readonly compile: (text: string, wanted: Type) => Program;
  /**
   * The declarations, for compiling expressions that need a different check of their result type.
   */
  readonly declared: Declared;
}

const textOf = (object: JsonObject, name: string): string => {
  const value = object[name];
  return typeof value === 'string' ? value : '';
};

function compiledOr(text: string, declared: Declared): Program {
  try {
    return compile(text, declared);
  } catch (error) {
    if (error instanceof CompileError) return error.told;
    throw error;
  }
}

/** Removes the `authorizer` variables, which message expressions may not use. */
const withoutAuthorizer = (variables: Declared['variables']): Declared['variables'] =>
  Object.fromEntries(Object.entries(variables).filter(([name]) => !name.startsWith('authorizer')));

/**
 * Returns the type that other expressions see for a variable. Simple types, and lists and maps of
 * them, are preserved; everything else is `dyn`.
 */
function typeOfVariable(type: Type): Type {
  if (type.kind === 'simple') return type;
  return type.kind === 'list' || type.kind === 'map' ? withParts(type, typeOfVariable) : types.dyn;
}

/**
 * Compiles a policy's `spec.variables` and returns the environment for its other expressions.
 * `hasParams` is true if the policy has a `paramKind`.
 */
export function* policyExpressions(
  variables: readonly JsonObject[],
  hasParams: boolean,
  more: Partial<Declared> = {},
): Steps<PolicyExpressions> {
  const known = new Map<string, Type>();
  const own: ObjectType = {
    kind: 'object',
    name: 'kubernetes.variables',
    fieldType: (name) => known.get(name),
  };
  const declared: Declared = {
    ...more,
    variables: { ...policyVariables(hasParams), ...more.variables, variables: own },
  };
  // Variables cannot use the mutation types, such as `Object{}`.
  const ofVariables: Declared = { variables: declared.variables };
  const ofMessages = { ...declared, variables: withoutAuthorizer(declared.variables) };
  const made: PolicyVariable[] = [];
  const pace = new Pace();
  for (const variable of variables) {
    const [name, expression] = [textOf(variable, 'name'), textOf(variable, 'expression')];
    const program = compiledOr(expression, ofVariables);
    // An empty expression declares no variable.
    if (expression.trim() !== '')
      known.set(name, typeof program === 'string' ? types.dyn : typeOfVariable(program.type));
    made.push({ name, expression, program });
    if (pace.isOver(expression)) yield;
  }
  return {
    declared,
    variables: made,
    compile: (text, wanted) =>
      compileAs(text, wanted === types.string ? ofMessages : declared, wanted),
  };
}

/**
 * Compiles an audit annotation's expression. It returns a string, or null to omit the annotation.
 */
export function annotationProgram(text: string, { declared }: PolicyExpressions): Program {
  const program = compiledOr(text, declared);
  if (typeof program === 'string') return program;
  return isSame(program.type, types.string) || isSame(program.type, types.null)
    ? program
    : `must evaluate to one of [string null_type] but got ${shownType(program.type)}`;
}

/** Compiles a mutation. An apply configuration returns `Object`; a JSON patch `list(JSONPatch)`. */
export function mutationProgram(
  text: string,
  isPatch: boolean,
  { declared }: PolicyExpressions,
): Program {
  const program = compiledOr(text, declared);
  if (typeof program === 'string') return program;
  const shown = shownType(program.type);
  const wanted = isPatch ? 'list(JSONPatch)' : 'Object';
  return shown === wanted ? program : `must evaluate to ${wanted} but got ${shown}`;
}
