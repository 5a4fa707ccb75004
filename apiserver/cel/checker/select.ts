// Type-checks identifiers and field selections. `a.b.c` may also be a single qualified name.
import type { Identifier, Select } from '../parser/ast.ts';
import type { CheckerContext } from './checker-context.ts';
import { stripLeadingDot } from './names.ts';
import { isDynOrError, optionalOf, types, type Type } from './types.ts';

export const undeclaredReference = (name: string) => (): string =>
  `undeclared reference to '${name}' (in container '')`;

export const checkIdentifier = (identifier: Identifier, context: CheckerContext): Type =>
  resolveName(identifier, context) ??
  context.reportError(identifier.offset, undeclaredReference(stripLeadingDot(identifier.name)));

export function checkSelect(select: Select, context: CheckerContext): Type {
  const nameType = resolveName(select, context);
  if (nameType !== undefined) return nameType;
  const { offset, field, isTest, operand } = select;
  const found = selectFieldType(
    context.typeOf(operand),
    field,
    { offset, isOptional: false },
    context,
  );
  return isTest ? types.bool : found;
}

/** Resolves the expression as a variable or type name. Returns undefined if it is neither. */
function resolveName(
  expression: Identifier | Select,
  { scopes, names }: CheckerContext,
): Type | undefined {
  const name = scopes.qualifiedName(expression);
  if (name === undefined) return undefined;
  const variable = scopes.lookupLoopVariable(name);
  if (variable !== undefined) return variable;
  const plain = stripLeadingDot(name);
  const declared = scopes.lookupGlobal(plain);
  if (declared !== undefined) names.set(expression, plain);
  return declared;
}

/** Returns the type of a field. It is optional for `a.?b`, and for `a.b` if `a` is optional. */
export function selectFieldType(
  operand: Type,
  field: string,
  { offset, isOptional }: { readonly offset: number; readonly isOptional: boolean },
  context: CheckerContext,
): Type {
  const type = context.inference.resolve(operand);
  const value = unwrapOptionalType(type);
  const found = nonOptionalFieldType(
    context.inference.resolve(value ?? type),
    field,
    offset,
    context,
  );
  return isOptional || value !== undefined ? optionalOf(found) : found;
}

/** Returns `T` for `optional_type(T)`, and undefined for any other type. */
export const unwrapOptionalType = (type: Type): Type | undefined =>
  type.kind === 'abstract' && type.name === 'optional_type' ? (type.of[0] ?? types.dyn) : undefined;

function nonOptionalFieldType(
  type: Type,
  field: string,
  offset: number,
  context: CheckerContext,
): Type {
  if (type.kind === 'map') return type.value;
  if (type.kind === 'object')
    return type.fieldType(field) ?? context.reportError(offset, () => `undefined field '${field}'`);
  if (type.kind === 'parameter') context.inference.unify(type, types.dyn);
  else if (!isDynOrError(type))
    context.reportError(offset, () => noFieldSelectionMessage(type, context));
  return types.dyn;
}

function noFieldSelectionMessage(type: Type, context: CheckerContext): string {
  const typeName = context.formatType(context.inference.substitute(type));
  // cel-go treats the types of the Kubernetes libraries as objects whose fields cannot be resolved.
  return type.kind === 'abstract' && type.name.startsWith('kubernetes.')
    ? `unexpected failed resolution of '${typeName}'`
    : `type '${typeName}' does not support field selection`;
}
