// Type-checks list, map and object literals.
import type { Field, ListLiteral, MapLiteral, ObjectLiteral } from '../parser/ast.js';
import type { Checking } from './checker-context.js';
import { withoutDot } from './names.js';
import { undeclared, valueOfOptional } from './select.js';
import { isUnknown, listOf, mapOf, optionalOf, types, type Type } from './types.js';

export function ofList({ items, optional }: ListLiteral, checking: Checking): Type {
  const found = items.map((item, index) => {
    const type = checking.typeOf(item);
    return optional.has(index) ? optionalValue(type, item.at, checking) : type;
  });
  return listOf(common(found, checking));
}

export function ofMap({ entries }: MapLiteral, checking: Checking): Type {
  const keys: Type[] = [];
  const values: Type[] = [];
  for (const { key, value, isOptional } of entries) {
    keys.push(checking.typeOf(key));
    const type = checking.typeOf(value);
    values.push(isOptional ? optionalValue(type, value.at, checking) : type);
  }
  return mapOf(common(keys, checking), common(values, checking));
}

/**
 * Returns the most general of the types: a fresh variable if there are none, and `dyn` if they do
 * not unify.
 */
function common(found: readonly Type[], { inference }: Checking): Type {
  const [first = inference.variable(), ...others] = found;
  return others.reduce((all, type) => {
    if (!inference.try(() => inference.fits(all, type))) return types.dyn;
    const isLeft = type === types.null && all !== types.error;
    return isLeft || inference.isAsGeneral(all, type) ? all : type;
  }, first);
}

/** Returns the value type of an optional element, `?a`. */
function optionalValue(type: Type, at: number, checking: Checking): Type {
  const known = checking.inference.known(type);
  const value = valueOfOptional(known);
  if (value !== undefined) return value;
  if (!isUnknown(known)) checking.unexpected(optionalOf(type), type, at);
  return type;
}

export function ofObject({ name, fields, at }: ObjectLiteral, checking: Checking): Type {
  const declared = checking.scopes.ofLoop(name) ?? checking.scopes.declared(withoutDot(name));
  const type = declared?.kind === 'type' ? declared.of : undefined;
  const fieldType = type?.kind === 'object' ? type.fieldType : undefined;
  // Errors in the fields of an undeclared type are not reported.
  if (declared === undefined) return checking.mistake(at, undeclared(name));
  if (fieldType === undefined) {
    const what = type === undefined ? `${checking.shown(declared)}' is not a type` : undefined;
    checking.mistake(at, () => `'${what ?? `${name}' is not a message type`}`);
  }
  for (const field of fields) {
    const given = checking.typeOf(field.value);
    const found = field.isOptional ? optionalValue(given, field.value.at, checking) : given;
    if (fieldType !== undefined) checkField(field, found, fieldType(field.name), checking);
    else checking.mistake(field.at, () => `unexpected failed resolution of '${name}'`);
  }
  return fieldType && type ? type : types.error;
}

function checkField(
  { name, at }: Field,
  found: Type,
  wanted: Type | undefined,
  checking: Checking,
): void {
  if (wanted === undefined) checking.mistake(at, () => `undefined field '${name}'`);
  else if (!checking.inference.fits(wanted, found))
    checking.mistake(at, () => {
      const [expected, provided] = [checking.shown(wanted), checking.shown(found)];
      return `expected type of field '${name}' is '${expected}' but provided type is '${provided}'`;
    });
}
