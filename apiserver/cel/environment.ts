// The CEL environment of Kubernetes 1.36, and the entry point of this package. `compile` parses,
// type-checks and compiles an expression against the variables and type names that the caller
// declares.
import type { Checked } from './checker/checked-ast.js';
import { check } from './checker/checker.js';
import { functionsOf, type Environment, type Result } from './checker/declarations.js';
import { estimateCost } from './cost/estimate.js';
import { homogeneousMistakes } from './checker/homogeneous-literals.js';
import { literalMistakes } from './checker/literals.js';
import { abstract, types, typeOf, type Type } from './checker/types.js';
import type { Steps } from '../apimachinery/incremental.js';
import * as libraries from './library/index.js';
import { programProblem } from './interpreter/constants.js';
import { OverBudget, Paused } from './interpreter/frame.js';
import { Program, type Outcome } from './interpreter/program.js';
import { Resumable } from './interpreter/resumable.js';
import type { Expression } from './parser/ast.js';
import { parse } from './parser/parser.js';
import { Source } from './parser/source.js';

/** The runtime cost limits for one expression and for all expressions on one object. */
export const callCostMax = 1_000_000;
export const objectCostMax = 10_000_000;

const functions = functionsOf(Object.values(libraries));

const plainTypes: Readonly<Record<string, Type>> = {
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
  optional_type: abstract('optional_type', types.dyn),
  'google.protobuf.Timestamp': types.timestamp,
  'google.protobuf.Duration': types.duration,
  ...Object.fromEntries(
    ['net.IP', 'net.CIDR', 'kubernetes.URL', 'kubernetes.Quantity', 'kubernetes.Semver'].map(
      (name) => [name, abstract(name)],
    ),
  ),
};

export interface Declared {
  readonly variables: Readonly<Record<string, Type>>;
  readonly typeNamed?: (name: string) => Type | undefined;
}

export class CompileError extends Error {
  /** The message as it appears in validation errors of CRD rules and admission policies. */
  get told(): string {
    return `compilation failed: ${this.message}`;
  }
}

export const instantiationFailed = 'program instantiation failed: ';

/** The expression parses and type-checks, but cannot be compiled to a program. */
class ProgramError extends CompileError {
  override get told(): string {
    return instantiationFailed + this.message;
  }
}

export interface Compiled {
  readonly type: Type;
  /** The variables that the expression references. */
  readonly uses: ReadonlySet<string>;
  readonly costMax: number;
  /** Starts an evaluation. `values` is keyed by variable name. */
  readonly begin: (values: Readonly<Record<string, Result>>, costMax?: number) => Evaluation;
}

export interface Evaluation {
  /**
   * Runs or resumes the evaluation. Returns 'over budget' if it exceeds the cost limit.
   * @throws Paused if the caller should yield to the event loop and then call `run` again.
   */
  readonly run: () => Outcome | 'over budget';
}

/** Runs an evaluation to completion, yielding each time it pauses. */
export function* evaluate(evaluation: Evaluation): Steps<Outcome | 'over budget'> {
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
export function compile(text: string, declared: Declared): Compiled {
  const source = new Source(text);
  const parsed = parse(source);
  if ('mistakes' in parsed) throw new CompileError(source.show(parsed.mistakes));
  const environment: Environment = {
    variables: new Map(Object.entries(declared.variables)),
    functions,
    typeNamed: (name) =>
      Object.hasOwn(plainTypes, name) ? plainTypes[name] : declared.typeNamed?.(name),
  };
  const { expression } = parsed;
  const checked = check(expression, environment);
  const mistakes =
    checked.mistakes.length > 0
      ? checked.mistakes
      : [...literalMistakes(expression, checked), ...homogeneousMistakes(expression, checked)];
  if (mistakes.length > 0) throw new CompileError(source.show(mistakes));
  const problem = programProblem(expression, environment);
  if (problem !== undefined) throw new ProgramError(problem);
  return programOf(expression, checked, environment);
}

function programOf(expression: Expression, checked: Checked, environment: Environment): Compiled {
  const names = [...environment.variables.keys()];
  // The program is built lazily. Most expressions are only validated, and a CRD can have hundreds.
  let program: Program | undefined;
  const asked = new Set(checked.names.values());
  return {
    type: checked.type,
    uses: new Set(names.filter((name) => asked.has(name))),
    get costMax() {
      return estimateCost(expression, checked, environment.variables.get('self')).most;
    },
    begin: (values, costMax = callCostMax) => {
      program ??= new Program(expression, checked, environment, names);
      const given = names.map((name) => values[name] ?? null);
      const evaluation = new Resumable(program, given, costMax);
      return { run: () => withinBudget(evaluation) };
    },
  };
}

function withinBudget(evaluation: Resumable): Outcome | 'over budget' {
  try {
    return evaluation.run();
  } catch (error) {
    if (error instanceof OverBudget) return 'over budget';
    throw error;
  }
}
