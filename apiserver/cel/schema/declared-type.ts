// Derives the CEL type of a built-in or custom kind from its declared type. Fields are converted
// lazily, because a Pod has thousands.
import type { Field, LeafKind, Type as DeclaredType } from '../../apimachinery/compiled-type.ts';
import { types, type ObjectType, type Type } from '../checker/types.ts';
import { escapeIdentifier, isReservedWord } from './identifier-escaping.ts';

const leaves: Readonly<Partial<Record<LeafKind, Type>>> = {
  string: types.string,
  quantity: types.string,
  int32: types.int,
  int64: types.int,
  double: types.double,
  bool: types.bool,
  bytes: types.bytes,
  time: types.timestamp,
  'micro-time': types.timestamp,
};

/** `name` is the type name shown in error messages. */
export function declaredTypeToCel({ leaf, map, list }: DeclaredType, name: string): Type {
  if (leaf !== undefined) return leaves[leaf] ?? types.dyn;
  if (list !== undefined)
    return { kind: 'list', item: declaredTypeToCel(list.item, `${name}.@idx`) };
  if (map === undefined) return types.dyn;
  if (map.isStruct) return structType(map.fields, name);
  const value = map.valueType && declaredTypeToCel(map.valueType, `${name}.@elem`);
  return { kind: 'map', key: types.string, value: value ?? types.dyn };
}

function structType(fields: ReadonlyMap<string, Field>, name: string): ObjectType {
  let byEscapedName: ReadonlyMap<string | undefined, Field> | undefined;
  return {
    kind: 'object',
    name,
    fieldType: (fieldName) => {
      byEscapedName ??= new Map([...fields].map(([key, field]) => [escapeIdentifier(key), field]));
      // Reserved words are valid field names after a dot, as in `object.metadata.namespace`.
      const field =
        byEscapedName.get(fieldName) ??
        (isReservedWord(fieldName) ? fields.get(fieldName) : undefined);
      return field && declaredTypeToCel(field.type, `${name}.${fieldName}`);
    },
  };
}
