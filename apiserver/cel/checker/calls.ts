// Type-checks function calls by resolving their overloads.
import type { Call, Expression } from '../parser/ast.js';
import type { Checking } from './checker-context.js';
import { withoutDot } from './names.js';
import { chooseOverloads } from './overloads.js';
import { fieldType, undeclared } from './select.js';
import { shownType, types, type Type } from './types.js';

/** Operators with their own typing rules, which bypass overload resolution. */
const special: ReadonlyMap<string, (call: Call, checking: Checking) => Type> = new Map([
  ['_&&_', ofLogical],
  ['_||_', ofLogical],
  ['_?._', ofOptionalField],
]);

export function ofCall(call: Call, checking: Checking): Type {
  const own = special.get(call.name);
  if (own !== undefined) return own(call, checking);
  const { name, target, args, at } = call;
  const joined = target && functionNamed(target, name, checking);
  if (target !== undefined && joined !== undefined) checking.names.set(target, joined);
  const isMember = target !== undefined && joined === undefined;
  const given = args.map((arg) => checking.typeOf(arg));
  if (isMember) given.unshift(checking.typeOf(target));
  const called = joined ?? withoutDot(name);
  const overloads = checking.functions.get(called);
  if (overloads === undefined) return checking.mistake(at, undeclared(called));
  const chosen = chooseOverloads(overloads, given, isMember, checking.inference);
  if (chosen === undefined)
    return checking.mistake(at, () => noOverload(called, given, isMember, checking));
  checking.overloads.set(call, chosen.overloads);
  return checking.inference.settled(chosen.result);
}

/**
 * Resolves a namespaced function such as `lists.range`. The function takes precedence over a
 * variable named `lists`.
 */
function functionNamed(target: Expression, name: string, checking: Checking): string | undefined {
  const start = checking.scopes.written(target);
  const joined = start && `${withoutDot(start)}.${name}`;
  return joined !== undefined && checking.functions.has(joined) ? joined : undefined;
}

function noOverload(
  name: string,
  given: readonly Type[],
  isMember: boolean,
  checking: Checking,
): string {
  const closed = checking.inference.closer();
  const shown = given.map((type) => shownType(closed(type)));
  const target = isMember ? `${shown.shift() ?? ''}.` : '';
  return `found no matching overload for '${name}' applied to '${target}(${shown.join(', ')})'`;
}

function ofLogical(call: Call, checking: Checking): Type {
  checking.overloads.set(call, checking.functions.get(call.name) ?? []);
  const fitting = call.args.filter((operand) =>
    checking.expect(types.bool, checking.typeOf(operand), operand.at),
  );
  return fitting.length === call.args.length ? types.bool : types.error;
}

/** Type-checks an optional field selection, `a.?b`. */
function ofOptionalField({ args: [operand, field], at }: Call, checking: Checking): Type {
  if (operand === undefined || field?.type !== 'literal') return types.error;
  checking.typeOf(field);
  const name = typeof field.value === 'string' ? field.value : '';
  return fieldType(checking.typeOf(operand), name, { at, isOptional: true }, checking);
}
