// Type-checks list, map and object literals.
import type { Field, ListLiteral, MapLiteral, ObjectLiteral } from '../parser/ast.ts';
import type { CheckerContext } from './checker-context.ts';
import { stripLeadingDot } from './names.ts';
import { undeclaredReference, unwrapOptionalType } from './select.ts';
import { isDynOrAny, listOf, mapOf, optionalOf, types, type Type } from './types.ts';

export function checkList({ items, optional }: ListLiteral, context: CheckerContext): Type {
  const itemTypes = items.map((item, index) => {
    const type = context.typeOf(item);
    return optional.has(index) ? optionalElementType(type, item.offset, context) : type;
  });
  return listOf(commonType(itemTypes, context));
}

export function checkMap({ entries }: MapLiteral, context: CheckerContext): Type {
  const keys: Type[] = [];
  const values: Type[] = [];
  for (const { key, value, isOptional } of entries) {
    keys.push(context.typeOf(key));
    const type = context.typeOf(value);
    values.push(isOptional ? optionalElementType(type, value.offset, context) : type);
  }
  return mapOf(commonType(keys, context), commonType(values, context));
}

/**
 * Returns the most general of the types: a fresh variable if there are none, and `dyn` if they do
 * not unify.
 */
function commonType(candidates: readonly Type[], { inference }: CheckerContext): Type {
  const [first = inference.variable(), ...others] = candidates;
  return others.reduce((common, type) => {
    if (!inference.try(() => inference.unify(common, type))) return types.dyn;
    const isNullElement = type === types.null && common !== types.error;
    return isNullElement || inference.isAsGeneral(common, type) ? common : type;
  }, first);
}

/** Returns the value type of an optional element, `?a`. */
function optionalElementType(type: Type, offset: number, context: CheckerContext): Type {
  const resolved = context.inference.resolve(type);
  const value = unwrapOptionalType(resolved);
  if (value !== undefined) return value;
  if (!isDynOrAny(resolved)) context.reportTypeMismatch(optionalOf(type), type, offset);
  return type;
}

export function checkObject(
  { name, fields, offset }: ObjectLiteral,
  context: CheckerContext,
): Type {
  const declared =
    context.scopes.lookupLoopVariable(name) ?? context.scopes.lookupGlobal(stripLeadingDot(name));
  const type = declared?.kind === 'type' ? declared.of : undefined;
  const fieldType = type?.kind === 'object' ? type.fieldType : undefined;
  // Errors in the fields of an undeclared type are not reported.
  if (declared === undefined) return context.reportError(offset, undeclaredReference(name));
  if (fieldType === undefined) {
    const notATypeMessage =
      type === undefined ? `${context.formatType(declared)}' is not a type` : undefined;
    context.reportError(offset, () => `'${notATypeMessage ?? `${name}' is not a message type`}`);
  }
  for (const field of fields) {
    const valueType = context.typeOf(field.value);
    const found = field.isOptional
      ? optionalElementType(valueType, field.value.offset, context)
      : valueType;
    if (fieldType !== undefined) checkField(field, found, fieldType(field.name), context);
    else context.reportError(field.offset, () => `unexpected failed resolution of '${name}'`);
  }
  return fieldType && type ? type : types.error;
}

function checkField(
  { name, offset }: Field,
  found: Type,
  declaredType: Type | undefined,
  context: CheckerContext,
): void {
  if (declaredType === undefined) context.reportError(offset, () => `undefined field '${name}'`);
  else if (!context.inference.unify(declaredType, found))
    context.reportError(offset, () => {
      const [expected, provided] = [context.formatType(declaredType), context.formatType(found)];
      return `expected type of field '${name}' is '${expected}' but provided type is '${provided}'`;
    });
}
