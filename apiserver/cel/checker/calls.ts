// Type-checks function calls by resolving their overloads.
import type { Call, Expression } from '../parser/ast.ts';
import type { CheckerContext } from './checker-context.ts';
import { stripLeadingDot } from './names.ts';
import { resolveOverloads } from './overloads.ts';
import { selectFieldType, undeclaredReference } from './select.ts';
import { formatCelType, types, type Type } from './types.ts';

/** Operators with their own typing rules, which bypass overload resolution. */
const specialOperators: ReadonlyMap<string, (call: Call, context: CheckerContext) => Type> =
  new Map([
    ['_&&_', checkLogical],
    ['_||_', checkLogical],
    ['_?._', checkOptionalSelect],
  ]);

export function checkCall(call: Call, context: CheckerContext): Type {
  const checkSpecial = specialOperators.get(call.name);
  if (checkSpecial !== undefined) return checkSpecial(call, context);
  const { name, target, args, offset } = call;
  const namespacedName = target && resolveNamespacedFunction(target, name, context);
  if (target !== undefined && namespacedName !== undefined)
    context.names.set(target, namespacedName);
  const isMember = target !== undefined && namespacedName === undefined;
  const argTypes = args.map((arg) => context.typeOf(arg));
  if (isMember) argTypes.unshift(context.typeOf(target));
  const functionName = namespacedName ?? stripLeadingDot(name);
  const overloads = context.functions.get(functionName);
  if (overloads === undefined)
    return context.reportError(offset, undeclaredReference(functionName));
  const chosen = resolveOverloads(overloads, argTypes, isMember, context.inference);
  if (chosen === undefined)
    return context.reportError(offset, () =>
      noOverloadMessage(functionName, argTypes, isMember, context),
    );
  context.overloads.set(call, chosen.overloads);
  return context.inference.substitute(chosen.result);
}

/**
 * Resolves a namespaced function such as `lists.range`. The function takes precedence over a
 * variable named `lists`.
 */
function resolveNamespacedFunction(
  target: Expression,
  name: string,
  context: CheckerContext,
): string | undefined {
  const start = context.scopes.qualifiedName(target);
  const namespacedName = start && `${stripLeadingDot(start)}.${name}`;
  return namespacedName !== undefined && context.functions.has(namespacedName)
    ? namespacedName
    : undefined;
}

function noOverloadMessage(
  name: string,
  argTypes: readonly Type[],
  isMember: boolean,
  context: CheckerContext,
): string {
  const finalize = context.inference.createFinalizer();
  const typeNames = argTypes.map((type) => formatCelType(finalize(type)));
  const target = isMember ? `${typeNames.shift() ?? ''}.` : '';
  return `found no matching overload for '${name}' applied to '${target}(${typeNames.join(', ')})'`;
}

function checkLogical(call: Call, context: CheckerContext): Type {
  context.overloads.set(call, context.functions.get(call.name) ?? []);
  const boolOperands = call.args.filter((operand) =>
    context.expect(types.bool, context.typeOf(operand), operand.offset),
  );
  return boolOperands.length === call.args.length ? types.bool : types.error;
}

/** Type-checks an optional field selection, `a.?b`. */
function checkOptionalSelect(
  { args: [operand, field], offset }: Call,
  context: CheckerContext,
): Type {
  if (operand === undefined || field?.type !== 'literal') return types.error;
  context.typeOf(field);
  const name = typeof field.value === 'string' ? field.value : '';
  return selectFieldType(context.typeOf(operand), name, { offset, isOptional: true }, context);
}
