// The estimated cost of an AST node and the estimated size of its value.
import type { Value } from '../interpreter/values.js';
import { sizeOf } from '../interpreter/costs.js';
import { textSize } from '../interpreter/string-length.js';
import type { Place } from './schema-path.js';
import { exactly, union, type Range } from './size-range.js';
import { types, type Type } from '../checker/types.js';

/** Size estimates for a value. An undefined property is unknown. */
export interface Extent {
  readonly size?: Range | undefined;
  /** The size of a list item or map value. */
  readonly items?: Range | undefined;
  readonly keys?: Range | undefined;
  /** Undefined for the result of a function call. */
  readonly place?: Place | undefined;
}

export interface Weight extends Extent {
  readonly cost: Range;
}

export const sizeOfLiteral = (value: Value): Range =>
  exactly(typeof value === 'string' ? textSize(value) : sizeOf(value));

const ofOneSize: ReadonlySet<string> = new Set(
  'bool int uint double timestamp duration null'.split(' '),
);

/** Returns the size of a fixed-size type, or undefined if its values vary in size. */
export function sizeOfType(type: Type): Range | undefined {
  if (type.kind === 'simple') return ofOneSize.has(type.name) ? exactly(1) : undefined;
  const isOptional = type.kind === 'abstract' && type.name === 'optional_type';
  return isOptional ? sizeOfType(type.of[0] ?? types.dyn) : undefined;
}

/** Returns the union of the sizes: 0 if there are none, and undefined if any is unknown. */
export function sizeOfAny(sizes: readonly (Range | undefined)[]): Range | undefined {
  let all: Range | undefined;
  for (const size of sizes) {
    if (size === undefined) return undefined;
    all = all === undefined ? size : union(all, size);
  }
  return all ?? exactly(0);
}
