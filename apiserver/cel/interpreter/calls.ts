// Compiles function calls. Short-circuiting operators are implemented here; all other functions
// come from the libraries.
import type { Implementation, Overload, CelResult } from '../checker/declarations.ts';
import { stripLeadingDot } from '../checker/names.ts';
import { isDynOrError } from '../checker/types.ts';
import type { Call, Expression } from '../parser/ast.ts';
import { ArrayList } from './collections.ts';
import { costsByFunction, costsByOverload, type CostFunction } from './costs.ts';
import { CelError, noSuchOverload, Optional, type CelValue } from './values.ts';
import { valueMatchesType } from './runtime-type-check.ts';
import { asNestedAttribute, foldConstant, isAttribute, isConstant } from './constant-folding.ts';
import { chargeTraversal, type Frame } from './frame.ts';
import type { CompileContext, Evaluator } from './compile-context.ts';
import { selectField } from './fields.ts';

/** Builds a short-circuiting operator from its unevaluated arguments. */
type LazyOperator = (first: Evaluator, second: Evaluator, third: Evaluator) => Evaluator;

const isBoolean = (value: CelResult): value is boolean => typeof value === 'boolean';

/**
 * Builds `&&` or `||`. If either operand equals `shortCircuit`, that is the result, even if the
 * other is an error.
 */
const logical =
  (shortCircuit: boolean): LazyOperator =>
  (first, second) =>
  (frame) => {
    const left = first(frame);
    if (left === shortCircuit) return shortCircuit;
    const right = second(frame);
    if (right === shortCircuit) return shortCircuit;
    if (left instanceof CelError) return left;
    if (right instanceof CelError) return right;
    return isBoolean(left) && isBoolean(right) ? !shortCircuit : noSuchOverload;
  };

const optionalMethod =
  (use: (value: Optional, other: Evaluator, frame: Frame) => CelResult): LazyOperator =>
  (first, second) =>
  (frame) => {
    const value = first(frame);
    if (value instanceof CelError) return value;
    return value instanceof Optional ? use(value, second, frame) : noSuchOverload;
  };

const lazyOperators: Readonly<Record<string, LazyOperator>> = {
  '_&&_': logical(false),
  '_||_': logical(true),
  '_?_:_': (condition, whenTrue, whenFalse) => (frame) => {
    const value = condition(frame);
    if (value instanceof CelError) return value;
    if (!isBoolean(value)) return noSuchOverload;
    return value ? whenTrue(frame) : whenFalse(frame);
  },
  '@not_strictly_false': (argument) => (frame) => {
    const value = argument(frame);
    frame.spend(1);
    return value !== false;
  },
  '_?._': (operand, field) => (frame) => {
    const value = operand(frame);
    const name = field(frame);
    if (value instanceof CelError) return value;
    frame.spend(1);
    const target = value instanceof Optional ? value : new Optional(value);
    return typeof name === 'string' ? selectField(target, name) : noSuchOverload;
  },
  or: optionalMethod((value, other, frame) => (value.value === undefined ? other(frame) : value)),
  orValue: optionalMethod(({ value }, other, frame) =>
    value === undefined ? other(frame) : value,
  ),
};

const missingArg: Evaluator = () => null;

export function compileCall(compiler: CompileContext, call: Call): Evaluator {
  const { name, target, args } = call;
  const namespacedName = target === undefined ? undefined : compiler.checked.names.get(target);
  const isFunction =
    namespacedName !== undefined && compiler.environment.functions.has(namespacedName);
  const argNodes = target === undefined || isFunction ? args : [target, ...args];
  const operands = argNodes.map((operand) => compiler.compile(operand));
  const plainName = isFunction ? namespacedName : stripLeadingDot(name);
  const lazyOperator = Object.hasOwn(lazyOperators, plainName)
    ? lazyOperators[plainName]
    : undefined;
  const [first = missingArg, second = missingArg, third = missingArg] = operands;
  if (lazyOperator)
    return plainName === '_?_:_'
      ? lazyOperator(
          first,
          asNestedAttribute(argNodes[1], second),
          asNestedAttribute(argNodes[2], third),
        )
      : lazyOperator(first, second, third);
  if (plainName === '_[_]') operands[1] = asNestedAttribute(argNodes[1], second);
  const isMember = argNodes.length > args.length;
  const overloads =
    compiler.checked.overloads.get(call) ??
    (compiler.environment.functions.get(plainName) ?? []).filter(
      (overload) =>
        overload.isMember === isMember && overload.parameters.length === argNodes.length,
    );
  const hasDynamicArg = argNodes.some((operand) => isDynOrError(compiler.typeOf(operand)));
  const [only] = overloads;
  const cost = findCostFunction(plainName, argNodes, overloads);
  const run =
    only !== undefined && overloads.length === 1 && !hasDynamicArg
      ? staticCall(only, operands, cost)
      : // An index may be any integral number, so only the container selects the overload.
        dynamicCall(overloads, operands, plainName.startsWith('_[') ? 1 : operands.length, cost);
  return isConstant(call) ? foldConstant(run) : run;
}

const zeroCost: CostFunction = () => 0;
/** Indexing a computed value starts a new attribute (constant-folding.ts), which costs 1 more. */
const relativeIndexCost: CostFunction = () => 2;

/** Returns the runtime cost function of a call, or undefined if the call costs 1. */
function findCostFunction(
  name: string,
  args: readonly Expression[],
  overloads: readonly Overload[],
): CostFunction | undefined {
  const [first, second] = args;
  // cel-go turns `in` on a constant list into a set lookup, which it does not charge for.
  if (name === '@in' && second?.type === 'list' && isConstant(second)) return zeroCost;
  if (name === '_[_]' && !isAttribute(first)) return relativeIndexCost;
  const [only] = overloads;
  const isKnown = only !== undefined && overloads.length === 1;
  return costsByFunction.get(name) ?? (isKnown ? costsByOverload.get(only.id) : undefined);
}

/**
 * Compiles a call whose overload is known statically, with fast paths for one and two arguments.
 */
function staticCall(
  { run }: Overload,
  operands: readonly Evaluator[],
  cost: CostFunction | undefined,
): Evaluator {
  const [first, second] = operands;
  if (cost !== undefined || first === undefined || operands.length > 2)
    return strictCall(operands, () => run, cost);
  if (second === undefined)
    return (frame) => {
      const value = first(frame);
      if (value instanceof CelError) return value;
      frame.spend(1);
      return chargeResultSize(run(value));
    };
  return (frame) => {
    const left = first(frame);
    if (left instanceof CelError) return left;
    const right = second(frame);
    if (right instanceof CelError) return right;
    frame.spend(1);
    return chargeResultSize(run(left, right));
  };
}

/** Compiles a call that evaluates all of its arguments first. `find` selects the implementation. */
function strictCall(
  operands: readonly Evaluator[],
  find: (values: readonly CelValue[]) => Implementation | undefined,
  cost: CostFunction | undefined,
): Evaluator {
  return (frame) => {
    const values = evaluateAll(operands, frame);
    if (values instanceof CelError) return values;
    const run = find(values);
    if (run === undefined) return noSuchOverload;
    // Charges first, so that a call over the cost limit never runs.
    frame.spend(cost?.(values) ?? 1);
    const result = run(...values);
    return cost ? result : chargeResultSize(result);
  };
}

/** Charges work for a large result, which takes time to build whatever the call's cost. */
function chargeResultSize(result: CelResult): CelResult {
  if (typeof result === 'string') {
    if (result.length > resultCharsPerWorkUnit)
      chargeTraversal(result.length / resultCharsPerWorkUnit);
  } else if (result instanceof ArrayList) chargeTraversal(result.size);
  return result;
}

const resultCharsPerWorkUnit = 100;

/**
 * Compiles a call whose overload is selected by the runtime types of its first `checkedArgs`
 * arguments.
 */
const dynamicCall = (
  overloads: readonly Overload[],
  operands: readonly Evaluator[],
  checkedArgs: number,
  cost: CostFunction | undefined,
): Evaluator =>
  strictCall(
    operands,
    (values) =>
      overloads.find(({ parameters }) =>
        parameters.every(
          (type, index) => index >= checkedArgs || valueMatchesType(values[index] ?? null, type),
        ),
      )?.run,
    cost,
  );

function evaluateAll(operands: readonly Evaluator[], frame: Frame): readonly CelValue[] | CelError {
  const values: CelValue[] = [];
  for (const operand of operands) {
    const value = operand(frame);
    if (value instanceof CelError) return value;
    values.push(value);
  }
  return values;
}
