// Compiles function calls. Short-circuiting operators are implemented here; all other functions
// come from the libraries.
import type { Implementation, Overload, Result } from '../checker/declarations.js';
import { withoutDot } from '../checker/names.js';
import { isDynamic } from '../checker/types.js';
import type { Call, Expression } from '../parser/ast.js';
import { Items } from './collections.js';
import { namedCosts, usualCosts, type Cost } from './costs.js';
import { Failure, noSuchOverload } from './error-value.js';
import { fits } from './runtime-type-check.js';
import { asPart, folded, isAttribute, isConstant } from './constant-folding.js';
import { look, type Frame } from './frame.js';
import type { Compiling, Run } from './compile-context.js';
import { fieldOf } from './fields.js';
import { Optional, type Value } from './values.js';

/** Builds a short-circuiting operator from its unevaluated arguments. */
type Lazy = (first: Run, second: Run, third: Run) => Run;

const isBoolean = (value: Result): value is boolean => typeof value === 'boolean';

/**
 * Builds `&&` or `||`. If either operand equals `shortCircuit`, that is the result, even if the
 * other is an error.
 */
const logical =
  (decides: boolean): Lazy =>
  (first, second) =>
  (frame) => {
    const left = first(frame);
    if (left === decides) return decides;
    const right = second(frame);
    if (right === decides) return decides;
    if (left instanceof Failure) return left;
    if (right instanceof Failure) return right;
    return isBoolean(left) && isBoolean(right) ? !decides : noSuchOverload;
  };

/** Builds a method whose receiver is an optional value. */
const ofOptional =
  (use: (value: Optional, other: Run, frame: Frame) => Result): Lazy =>
  (first, second) =>
  (frame) => {
    const value = first(frame);
    if (value instanceof Failure) return value;
    return value instanceof Optional ? use(value, second, frame) : noSuchOverload;
  };

const lazy: Readonly<Record<string, Lazy>> = {
  '_&&_': logical(false),
  '_||_': logical(true),
  '_?_:_': (condition, yes, no) => (frame) => {
    const value = condition(frame);
    if (value instanceof Failure) return value;
    if (!isBoolean(value)) return noSuchOverload;
    return value ? yes(frame) : no(frame);
  },
  '@not_strictly_false': (argument) => (frame) => {
    const value = argument(frame);
    frame.spend(1);
    return value !== false;
  },
  '_?._': (operand, field) => (frame) => {
    const value = operand(frame);
    const name = field(frame);
    if (value instanceof Failure) return value;
    frame.spend(1);
    const target = value instanceof Optional ? value : new Optional(value);
    return typeof name === 'string' ? fieldOf(target, name) : noSuchOverload;
  },
  or: ofOptional((value, other, frame) => (value.value === undefined ? other(frame) : value)),
  orValue: ofOptional(({ value }, other, frame) => (value === undefined ? other(frame) : value)),
};

const nothing: Run = () => null;

export function compileCall(compiler: Compiling, call: Call): Run {
  const { name, target, args } = call;
  const joined = target === undefined ? undefined : compiler.checked.names.get(target);
  const isFunction = joined !== undefined && compiler.environment.functions.has(joined);
  const given = target === undefined || isFunction ? args : [target, ...args];
  const parts = given.map((part) => compiler.compile(part));
  const plainName = isFunction ? joined : withoutDot(name);
  const own = Object.hasOwn(lazy, plainName) ? lazy[plainName] : undefined;
  const [first = nothing, second = nothing, third = nothing] = parts;
  if (own)
    return plainName === '_?_:_'
      ? own(first, asPart(given[1], second), asPart(given[2], third))
      : own(first, second, third);
  if (plainName === '_[_]') parts[1] = asPart(given[1], second);
  const isMember = given.length > args.length;
  const overloads =
    compiler.checked.overloads.get(call) ??
    (compiler.environment.functions.get(plainName) ?? []).filter(
      (overload) => overload.isMember === isMember && overload.parameters.length === given.length,
    );
  const isOpen = given.some((part) => isDynamic(compiler.typeOf(part)));
  const [only] = overloads;
  const cost = costOf(plainName, given, overloads);
  const run =
    only !== undefined && overloads.length === 1 && !isOpen
      ? direct(only, parts, cost)
      : // An index may be any integral number, so only the container selects the overload.
        chosen(overloads, parts, plainName.startsWith('_[') ? 1 : parts.length, cost);
  return isConstant(call) ? folded(run) : run;
}

const free: Cost = () => 0;
const ofRoot: Cost = () => 2;

/** Returns the runtime cost function of a call, or undefined if the call costs 1. */
function costOf(
  name: string,
  args: readonly Expression[],
  overloads: readonly Overload[],
): Cost | undefined {
  const [first, second] = args;
  if (name === '@in' && second?.type === 'list' && isConstant(second)) return free;
  if (name === '_[_]' && !isAttribute(first)) return ofRoot;
  const [only] = overloads;
  const isKnown = only !== undefined && overloads.length === 1;
  return namedCosts.get(name) ?? (isKnown ? usualCosts.get(only.id) : undefined);
}

/**
 * Compiles a call whose overload is known statically, with fast paths for one and two arguments.
 */
function direct({ run }: Overload, parts: readonly Run[], cost: Cost | undefined): Run {
  const [first, second] = parts;
  if (cost !== undefined || first === undefined || parts.length > 2)
    return withAll(parts, () => run, cost);
  if (second === undefined)
    return (frame) => {
      const value = first(frame);
      if (value instanceof Failure) return value;
      frame.spend(1);
      return weighed(run(value));
    };
  return (frame) => {
    const left = first(frame);
    if (left instanceof Failure) return left;
    const right = second(frame);
    if (right instanceof Failure) return right;
    frame.spend(1);
    return weighed(run(left, right));
  };
}

function withAll(
  parts: readonly Run[],
  find: (values: readonly Value[]) => Implementation | undefined,
  cost: Cost | undefined,
): Run {
  return (frame) => {
    const values = all(parts, frame);
    if (values instanceof Failure) return values;
    const run = find(values);
    if (run === undefined) return noSuchOverload;
    // Charges first, so that a call over the cost limit never runs.
    frame.spend(cost?.(values) ?? 1);
    const result = run(...values);
    return cost ? result : weighed(result);
  };
}

/** Charges work for a large result, which takes time to build whatever the call's cost. */
function weighed(result: Result): Result {
  if (typeof result === 'string') {
    if (result.length > charactersPerLook) look(result.length / charactersPerLook);
  } else if (result instanceof Items) look(result.size);
  return result;
}

const charactersPerLook = 100;

/**
 * Compiles a call whose overload is selected by the runtime types of its first `checkedArgs`
 * arguments.
 */
const chosen = (
  overloads: readonly Overload[],
  parts: readonly Run[],
  looked: number,
  cost: Cost | undefined,
): Run =>
  withAll(
    parts,
    (values) =>
      overloads.find(({ parameters }) =>
        parameters.every((type, index) => index >= looked || fits(values[index] ?? null, type)),
      )?.run,
    cost,
  );

function all(parts: readonly Run[], frame: Frame): readonly Value[] | Failure {
  const values: Value[] = [];
  for (const part of parts) {
    const value = part(frame);
    if (value instanceof Failure) return value;
    values.push(value);
  }
  return values;
}
