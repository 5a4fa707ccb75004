// Tracks a value's position in the schema, which bounds its size. Kubernetes loses the path of a
// function call's result, and any step from there leads to the root. This is reproduced here, so
// some expressions are underestimated.
import type { SizeRange } from './size-range.ts';
import type { Type } from '../checker/types.ts';

/** A position in the schema. `type` is undefined if the path has left the schema. */
export interface SchemaPath {
  readonly type: Type | undefined;
}

/** `.name` selects a field; `item` and `key` select the contents of a list or map. */
export type SchemaPathStep = 'item' | 'key' | `.${string}`;

export function stepFrom({ type }: SchemaPath, step: SchemaPathStep): SchemaPath {
  if (step.startsWith('.'))
    return { type: type?.kind === 'object' ? type.fieldType(step.slice(1)) : undefined };
  if (type?.kind === 'list') return { type: step === 'item' ? type.item : undefined };
  if (type?.kind === 'map') return { type: step === 'item' ? type.value : type.key };
  return { type: undefined };
}

/** Returns the size range that the schema allows, or undefined if the path has left the schema. */
export const sizeAt = ({ type }: SchemaPath): SizeRange | undefined =>
  type && { min: 0, max: ('maxSize' in type ? type.maxSize : undefined) ?? 0 };
