// Type-checks identifiers and field selections. `a.b.c` may also be a single qualified name.
import type { Identifier, Select } from '../parser/ast.js';
import type { Checking } from './checker-context.js';
import { withoutDot } from './names.js';
import { isDynamic, optionalOf, types, type Type } from './types.js';

export const undeclared = (name: string) => (): string =>
  `undeclared reference to '${name}' (in container '')`;

export const ofIdentifier = (identifier: Identifier, checking: Checking): Type =>
  named(identifier, checking) ??
  checking.mistake(identifier.at, undeclared(withoutDot(identifier.name)));

export function ofSelect(select: Select, checking: Checking): Type {
  const whole = named(select, checking);
  if (whole !== undefined) return whole;
  const { at, field, isTest, operand } = select;
  const found = fieldType(checking.typeOf(operand), field, { at, isOptional: false }, checking);
  return isTest ? types.bool : found;
}

/** Resolves the expression as a variable or type name. Returns undefined if it is neither. */
function named(expression: Identifier | Select, { scopes, names }: Checking): Type | undefined {
  const name = scopes.written(expression);
  if (name === undefined) return undefined;
  const variable = scopes.ofLoop(name);
  if (variable !== undefined) return variable;
  const plain = withoutDot(name);
  const declared = scopes.declared(plain);
  if (declared !== undefined) names.set(expression, plain);
  return declared;
}

/** Returns the type of a field. It is optional for `a.?b`, and for `a.b` if `a` is optional. */
export function fieldType(
  operand: Type,
  field: string,
  { at, isOptional }: { readonly at: number; readonly isOptional: boolean },
  checking: Checking,
): Type {
  const type = checking.inference.known(operand);
  const value = valueOfOptional(type);
  const found = plainField(checking.inference.known(value ?? type), field, at, checking);
  return isOptional || value !== undefined ? optionalOf(found) : found;
}

/** Returns `T` for `optional_type(T)`, and undefined for any other type. */
export const valueOfOptional = (type: Type): Type | undefined =>
  type.kind === 'abstract' && type.name === 'optional_type' ? (type.of[0] ?? types.dyn) : undefined;

function plainField(type: Type, field: string, at: number, checking: Checking): Type {
  if (type.kind === 'map') return type.value;
  if (type.kind === 'object')
    return type.fieldType(field) ?? checking.mistake(at, () => `undefined field '${field}'`);
  if (type.kind === 'parameter') checking.inference.fits(type, types.dyn);
  else if (!isDynamic(type)) checking.mistake(at, () => noField(type, checking));
  return types.dyn;
}

function noField(type: Type, checking: Checking): string {
  const shown = checking.shown(checking.inference.settled(type));
  // cel-go treats the types of the Kubernetes libraries as objects whose fields cannot be resolved.
  return type.kind === 'abstract' && type.name.startsWith('kubernetes.')
    ? `unexpected failed resolution of '${shown}'`
    : `type '${shown}' does not support field selection`;
}
