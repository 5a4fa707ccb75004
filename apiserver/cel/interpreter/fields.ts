// Field selection and `has()` on maps, objects and optional values.
import type { CelResult } from '../checker/declarations.ts';
import {
  CelError,
  noSuchKey,
  CelMap,
  CelList,
  optionalNone,
  Optional,
  type CelValue,
} from './values.ts';

/** cel-go rejects a string index on a list before it attempts the lookup. */
const stringIndexOnList = new CelError("unsupported index type 'string' in list");

export function selectField(value: CelValue, field: string): CelResult {
  if (value instanceof CelMap) {
    const found = value.get(field);
    return found === undefined ? noSuchKey(field) : found;
  }
  if (value instanceof CelList) return stringIndexOnList;
  if (!(value instanceof Optional)) return noSuchKey(field);
  if (value.value === undefined) return optionalNone;
  if (value.value instanceof CelList) return stringIndexOnList;
  const found = value.value instanceof CelMap ? value.value.get(field) : undefined;
  return found instanceof CelError ? found : new Optional(found);
}

/**
 * Implements `has()`. It is false for null and scalars, so it is safe on the null `object` of a
 * DELETE request.
 */
export function hasField(value: CelValue, field: string): CelResult {
  if (value instanceof CelMap) {
    const found = value.get(field);
    return found instanceof CelError ? found : found !== undefined;
  }
  if (value instanceof CelList) return stringIndexOnList;
  return value instanceof Optional && value.value !== undefined && hasField(value.value, field);
}
