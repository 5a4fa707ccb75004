// Runtime type checks, used to select an overload when argument types are dynamic.
import { runtimeTypeName, types, type Type } from '../checker/types.ts';
import {
  CelMap,
  Duration,
  OpaqueValue,
  CelList,
  Optional,
  Timestamp,
  TypeValue,
  Uint,
  type CelValue,
} from './values.ts';

export function typeOfValue(value: CelValue): Type {
  switch (typeof value) {
    case 'boolean':
      return types.bool;
    case 'bigint':
      return types.int;
    case 'number':
      return types.double;
    case 'string':
      return types.string;
    default:
      return typeOfObject(value);
  }
}

function typeOfObject(value: Exclude<CelValue, boolean | bigint | number | string>): Type {
  if (value === null) return types.null;
  if (value instanceof Uint) return types.uint;
  if (value instanceof Uint8Array) return types.bytes;
  if (value instanceof Timestamp) return types.timestamp;
  if (value instanceof Duration) return types.duration;
  if (value instanceof CelList) return { kind: 'list', item: types.dyn };
  if (value instanceof CelMap)
    return value.objectType ?? { kind: 'map', key: types.dyn, value: types.dyn };
  if (value instanceof TypeValue) return { kind: 'type', of: undefined };
  if (value instanceof Optional) return { kind: 'abstract', name: 'optional_type', of: [] };
  return value.type;
}

export function valueMatchesType(value: CelValue, type: Type): boolean {
  switch (type.kind) {
    case 'parameter':
      return true;
    case 'simple':
      return type.name === 'dyn' || runtimeTypeName(typeOfValue(value)) === runtimeTypeName(type);
    case 'list':
      return value instanceof CelList;
    case 'map':
      return value instanceof CelMap;
    case 'type':
      return value instanceof TypeValue;
    case 'object':
      return value === null || value instanceof CelMap;
    case 'abstract':
      return type.name === 'optional_type'
        ? value instanceof Optional
        : value instanceof OpaqueValue && runtimeTypeName(value.type) === type.name;
  }
}
