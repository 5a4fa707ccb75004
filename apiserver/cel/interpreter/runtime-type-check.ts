// Runtime type checks, used to select an overload when argument types are dynamic.
import { runtimeName, types, type Type } from '../checker/types.js';
import {
  Dictionary,
  Duration,
  Foreign,
  List,
  Optional,
  Timestamp,
  TypeValue,
  Uint,
  type Value,
} from './values.js';

export function typeOfValue(value: Value): Type {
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

function typeOfObject(value: Exclude<Value, boolean | bigint | number | string>): Type {
  if (value === null) return types.null;
  if (value instanceof Uint) return types.uint;
  if (value instanceof Uint8Array) return types.bytes;
  if (value instanceof Timestamp) return types.timestamp;
  if (value instanceof Duration) return types.duration;
  if (value instanceof List) return { kind: 'list', item: types.dyn };
  if (value instanceof Dictionary)
    return value.objectType ?? { kind: 'map', key: types.dyn, value: types.dyn };
  if (value instanceof TypeValue) return { kind: 'type', of: undefined };
  if (value instanceof Optional) return { kind: 'abstract', name: 'optional_type', of: [] };
  return value.type;
}

export function fits(value: Value, type: Type): boolean {
  switch (type.kind) {
    case 'parameter':
      return true;
    case 'simple':
      return type.name === 'dyn' || runtimeName(typeOfValue(value)) === runtimeName(type);
    case 'list':
      return value instanceof List;
    case 'map':
      return value instanceof Dictionary;
    case 'type':
      return value instanceof TypeValue;
    case 'object':
      return value === null || value instanceof Dictionary;
    case 'abstract':
      return type.name === 'optional_type'
        ? value instanceof Optional
        : value instanceof Foreign && runtimeName(value.type) === type.name;
  }
}
