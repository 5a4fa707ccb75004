// Derives the CEL type of a built-in or custom kind from its declared type. Fields are converted
// lazily, because a Pod has thousands.
import type { Field, LeafKind, Type as DeclaredType } from '../../apimachinery/compiled-type.js';
import { types, type ObjectType, type Type } from '../checker/types.js';
import { escapedName, isWord } from './identifier-escaping.js';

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
export function declaredType({ leaf, map, list }: DeclaredType, name: string): Type {
  if (leaf !== undefined) return leaves[leaf] ?? types.dyn;
  if (list !== undefined) return { kind: 'list', item: declaredType(list.item, `${name}.@idx`) };
  if (map === undefined) return types.dyn;
  if (map.isStruct) return structType(map.fields, name);
  const value = map.others && declaredType(map.others, `${name}.@elem`);
  return { kind: 'map', key: types.string, value: value ?? types.dyn };
}

function structType(fields: ReadonlyMap<string, Field>, name: string): ObjectType {
  let written: ReadonlyMap<string | undefined, Field> | undefined;
  return {
    kind: 'object',
    name,
    fieldType: (member) => {
      written ??= new Map([...fields].map(([key, field]) => [escapedName(key), field]));
      // Reserved words are valid field names after a dot, as in `object.metadata.namespace`.
      const field = written.get(member) ?? (isWord(member) ? fields.get(member) : undefined);
      return field && declaredType(field.type, `${name}.${member}`);
    },
  };
}
