// The estimated cost of an AST node and the estimated size of its value.
import type { CelValue } from '../interpreter/values.js';
import { runtimeSize } from '../interpreter/costs.js';
import { codePointLength } from '../interpreter/string-length.js';
import type { SchemaPath } from './schema-path.js';
import { exactly, union, type SizeRange } from './size-range.js';
import { types, type Type } from '../checker/types.js';

/** Size estimates for a value. An undefined property is unknown. */
export interface ValueSizes {
  readonly size?: SizeRange | undefined;
  /** The size of a list item or map value. */
  readonly items?: SizeRange | undefined;
  readonly keys?: SizeRange | undefined;
  /** Undefined for the result of a function call. */
  readonly schemaPath?: SchemaPath | undefined;
}

export interface CostAndSize extends ValueSizes {
  readonly cost: SizeRange;
}

export const sizeOfLiteral = (value: CelValue): SizeRange =>
  exactly(typeof value === 'string' ? codePointLength(value) : runtimeSize(value));

const fixedSizeTypes: ReadonlySet<string> = new Set(
  'bool int uint double timestamp duration null'.split(' '),
);

/** Returns the size of a fixed-size type, or undefined if its values vary in size. */
export function sizeOfType(type: Type): SizeRange | undefined {
  if (type.kind === 'simple') return fixedSizeTypes.has(type.name) ? exactly(1) : undefined;
  const isOptional = type.kind === 'abstract' && type.name === 'optional_type';
  return isOptional ? sizeOfType(type.of[0] ?? types.dyn) : undefined;
}

/** Returns the union of the sizes: 0 if there are none, and undefined if any is unknown. */
export function unionOfSizes(sizes: readonly (SizeRange | undefined)[]): SizeRange | undefined {
  let combined: SizeRange | undefined;
  for (const size of sizes) {
    if (size === undefined) return undefined;
    combined = combined === undefined ? size : union(combined, size);
  }
  return combined ?? exactly(0);
}
