// Finds out which fields a violated CEL rule of a CRD reads, from the source of the rule.
import type { Type } from '../../apiserver/apimachinery/compiled-type.ts';
import { isJsonObject, type Json } from '../../apiserver/apimachinery/kube-object.ts';
import type { FieldError } from '../../apiserver/apimachinery/validation/field-error.ts';
import { memberType, isWithin, memberAt, type FieldPath } from './problem.ts';
import { resolvePath } from './violation.ts';

type CelRule = NonNullable<FieldError['celRule']>;

/** CEL escapes a property name that is not an identifier, so such a name may be any of its words. */
const mentions = ({ source }: CelRule, key: string): boolean =>
  /\W/.test(key)
    ? source.includes('__')
    : new RegExp(`\\.\\??(?:__)?${key}(?:__)?\\b`).test(source);

/** Returns false only if the rule certainly does not read the field. */
export function mayReadField(rule: CelRule, field: FieldPath, object: Json): boolean {
  const self = resolvePath(rule.field, object);
  if (!isWithin(field, self)) return false;
  const key = field[self.length];
  if (typeof key !== 'string' || /\W/.test(key)) return true;
  const usesSelfAsWhole = /\bself\b(?!\.\??\w+\b(?!\())/.test(rule.source);
  return usesSelfAsWhole || mentions(rule, key);
}

/** Whether the rule reads a field that the object omits, an empty list, or a map with any keys. */
export function readsOmittedField(rule: CelRule, object: Json, root: Type): boolean {
  const isOpen = (value: Json | undefined, type: Type | undefined): boolean => {
    if (value === undefined || value === null) return true;
    if (Array.isArray(value))
      return value.length === 0 || value.some((item) => isOpen(item, type?.list?.item));
    if (!isJsonObject(value)) return false;
    if (type?.map?.isStruct !== true) return true;
    return [...type.map.fields].some(
      ([key, field]) => mentions(rule, key) && isOpen(memberAt(value, [key]), field.type),
    );
  };
  const self = resolvePath(rule.field, object);
  const type = self.reduce<Type | undefined>(memberType, root);
  return isOpen(memberAt(object, self), type);
}
