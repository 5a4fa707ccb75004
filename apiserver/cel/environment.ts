// The CEL environment of Kubernetes 1.36, and the entry point of this package. `compile` parses,
// type-checks and compiles an expression against the variables and type names that the caller
// declares.
import type { CheckedAst } from './checker/checker-context.ts';
import { typeCheck } from './checker/checker.ts';
import { mergeLibraries, type Environment, type CelResult } from './checker/declarations.ts';
import { estimateCost } from './cost/estimate.ts';
import { validateHomogeneousLiterals } from './checker/homogeneous-literals.ts';
import { validateLiterals } from './checker/literals.ts';
import { abstractType, types, typeOf, type Type } from './checker/types.ts';
import type { Incremental } from '../apimachinery/incremental.ts';
import * as libraries from './library/index.ts';
import { findInstantiationError } from './interpreter/constants.ts';
import { CostLimitExceeded, Paused } from './interpreter/frame.ts';
import { Program, type EvaluationResult } from './interpreter/program.ts';
import { ResumableEvaluation } from './interpreter/resumable.ts';
import type { Expression } from './parser/ast.ts';
import { parse } from './parser/parser.ts';
import { Source } from './parser/source.ts';

/** The runtime cost limits for one expression and for all expressions on one object. */
export const perCallCostLimit = 1_000_000;
export const perObjectCostLimit = 10_000_000;

const functions = mergeLibraries(Object.values(libraries));

const builtinTypes: Readonly<Record<string, Type>> = {
  bool: types.bool,
  int: types.int,
  uint: types.uint,
  double: types.double,
  string: types.string,
  bytes: types.bytes,
  null_type: types.null,
  list: { kind: 'list', item: types.dyn },
  map: { kind: 'map', key: types.dyn, value: types.dyn },
  type: typeOf(undefined),
  optional_type: abstractType('optional_type', types.dyn),
  'google.protobuf.Timestamp': types.timestamp,
  'google.protobuf.Duration': types.duration,
  ...Object.fromEntries(
    ['net.IP', 'net.CIDR', 'kubernetes.URL', 'kubernetes.Quantity', 'kubernetes.Semver'].map(
      (name) => [name, abstractType(name)],
    ),
  ),
};

export interface CelDeclarations {
  readonly variables: Readonly<Record<string, Type>>;
  readonly resolveTypeName?: (name: string) => Type | undefined;
  /** Whether the macro `cel.bind` exists. In Kubernetes, only device selectors have it. */
  readonly allowsBindings?: boolean;
}

export class CompileError extends Error {
  /** The message as it appears in validation errors of CRD rules and admission policies. */
  get validationMessage(): string {
    return `compilation failed: ${this.message}`;
  }
}

export const instantiationFailedPrefix = 'program instantiation failed: ';

/** The expression parses and type-checks, but cannot be compiled to a program. */
class ProgramError extends CompileError {
  override get validationMessage(): string {
    return instantiationFailedPrefix + this.message;
  }
}

export interface CompiledExpression {
  readonly type: Type;
  readonly referencedVariables: ReadonlySet<string>;
  readonly maxCost: number;
  /** Starts an evaluation. `values` is keyed by variable name. */
  readonly startEvaluation: (
    values: Readonly<Record<string, CelResult>>,
    maxCost?: number,
  ) => Evaluation;
}

export interface Evaluation {
  /**
   * Runs or resumes the evaluation. Returns 'over budget' if it exceeds the cost limit.
   * @throws Paused if the caller should yield to the event loop and then call `run` again.
   */
  readonly run: () => EvaluationResult | 'over budget';
}

/** Runs an evaluation to completion, yielding each time it pauses. */
export function* evaluate(evaluation: Evaluation): Incremental<EvaluationResult | 'over budget'> {
  for (;;) {
    try {
      return evaluation.run();
    } catch (error) {
      if (!(error instanceof Paused)) throw error;
    }
    yield;
  }
}

/**
 * Compiles a CEL expression.
 * @throws CompileError with the message that cel-go would produce.
 */
export function compile(text: string, declarations: CelDeclarations): CompiledExpression {
  const source = new Source(text);
  const parsed = parse(source, undefined, declarations);
  if ('issues' in parsed) throw new CompileError(source.formatIssues(parsed.issues));
  const environment: Environment = {
    variables: new Map(Object.entries(declarations.variables)),
    functions,
    resolveTypeName: (name) =>
      Object.hasOwn(builtinTypes, name) ? builtinTypes[name] : declarations.resolveTypeName?.(name),
  };
  const { expression } = parsed;
  const checked = typeCheck(expression, environment);
  const issues =
    checked.issues.length > 0
      ? checked.issues
      : [
          ...validateLiterals(expression, checked),
          ...validateHomogeneousLiterals(expression, checked),
        ];
  if (issues.length > 0) throw new CompileError(source.formatIssues(issues));
  const problem = findInstantiationError(expression, environment);
  if (problem !== undefined) throw new ProgramError(problem);
  return createCompiledExpression(expression, checked, environment);
}

function createCompiledExpression(
  expression: Expression,
  checked: CheckedAst,
  environment: Environment,
): CompiledExpression {
  const names = [...environment.variables.keys()];
  // The program is built lazily. Most expressions are only validated, and a CRD can have hundreds.
  let program: Program | undefined;
  const referenced = new Set(checked.names.values());
  return {
    type: checked.type,
    referencedVariables: new Set(names.filter((name) => referenced.has(name))),
    get maxCost() {
      return estimateCost(expression, checked, environment.variables.get('self')).max;
    },
    startEvaluation: (values, maxCost = perCallCostLimit) => {
      program ??= new Program(expression, checked, environment, names);
      const slotValues = names.map((name) => values[name] ?? null);
      const evaluation = new ResumableEvaluation(program, slotValues, maxCost);
      return { run: () => runWithinBudget(evaluation) };
    },
  };
}

function runWithinBudget(evaluation: ResumableEvaluation): EvaluationResult | 'over budget' {
  try {
    return evaluation.run();
  } catch (error) {
    if (error instanceof CostLimitExceeded) return 'over budget';
    throw error;
  }
}
