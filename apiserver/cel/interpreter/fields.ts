// Field selection and `has()` on maps, objects and optional values.
import type { Result } from '../checker/declarations.js';
import { Failure, noSuchKey } from './error-value.js';
import { Dictionary, List, none, Optional, type Value } from './values.js';

/** cel-go rejects a string index on a list before it attempts the lookup. */
const noFieldOfList = new Failure("unsupported index type 'string' in list");

export function fieldOf(value: Value, field: string): Result {
  if (value instanceof Dictionary) {
    const found = value.get(field);
    return found === undefined ? noSuchKey(field) : found;
  }
  if (value instanceof List) return noFieldOfList;
  if (!(value instanceof Optional)) return noSuchKey(field);
  if (value.value === undefined) return none;
  if (value.value instanceof List) return noFieldOfList;
  const found = value.value instanceof Dictionary ? value.value.get(field) : undefined;
  return found instanceof Failure ? found : new Optional(found);
}

/**
 * Implements `has()`. It is false for null and scalars, so it is safe on the null `object` of a
 * DELETE request.
 */
export function hasField(value: Value, field: string): Result {
  if (value instanceof Dictionary) {
    const found = value.get(field);
    return found instanceof Failure ? found : found !== undefined;
  }
  if (value instanceof List) return noFieldOfList;
  return value instanceof Optional && value.value !== undefined && hasField(value.value, field);
}
