// Generic access to the parameters of a type, for comparing and rebuilding types of any kind.
import type { Type } from './types.ts';

const none: readonly Type[] = [];

export function getTypeParams(type: Type): readonly Type[] {
  switch (type.kind) {
    case 'list':
      return [type.item];
    case 'map':
      return [type.key, type.value];
    case 'type':
      return type.of === undefined ? none : [type.of];
    case 'abstract':
      return type.of;
    default:
      return none;
  }
}

/** Maps the parameters of a type. Returns `type` itself if none of them changes. */
export function mapTypeParams(type: Type, change: (param: Type) => Type): Type {
  switch (type.kind) {
    case 'list': {
      const item = change(type.item);
      return item === type.item ? type : { ...type, item };
    }
    case 'map': {
      const [key, value] = [change(type.key), change(type.value)];
      return key === type.key && value === type.value ? type : { ...type, key, value };
    }
    case 'type': {
      const of = type.of && change(type.of);
      return of === type.of ? type : { ...type, of };
    }
    case 'abstract': {
      const of = type.of.map(change);
      return of.every((param, index) => param === type.of[index]) ? type : { ...type, of };
    }
    default:
      return type;
  }
}

/** Returns true if two types have the same kind and name, ignoring their parameters. */
export const haveSameConstructor = (first: Type, second: Type): boolean =>
  first.kind === second.kind &&
  (!('name' in first) || !('name' in second) || first.name === second.name);

export const haveSameShape = (first: Type, second: Type): boolean =>
  haveSameConstructor(first, second) &&
  getTypeParams(first).length === getTypeParams(second).length;

/** Compares types structurally, ignoring the size limits that they carry for cost estimation. */
export function isSameType(first: Type, second: Type): boolean {
  if (first === second) return true;
  const others = getTypeParams(second);
  return (
    haveSameShape(first, second) &&
    getTypeParams(first).every((param, index) => {
      const other = others[index];
      return other !== undefined && isSameType(param, other);
    })
  );
}
