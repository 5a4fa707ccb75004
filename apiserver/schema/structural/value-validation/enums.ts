// Indexes each schema's `enum` as a set, because 20,000 items may each be checked against 20,000
// values.
import {
  formatSupportedValues,
  formatBadValue,
} from '../../../apimachinery/validation/field-error.ts';
import { isJsonObject, type Json } from '../../../apimachinery/kube-object.ts';
import type { SchemaNode } from '../../../apimachinery/schema-node.ts';
import { identityOf } from '../../unique-items.ts';

export interface EnumValues {
  readonly values: readonly Json[];
  has(value: Json): boolean;
  /** The allowed values as listed in errors: `"a", "b"`. */
  readonly shown: string;
}

const enumCache = new WeakMap<readonly unknown[], EnumValues>();

/** Returns undefined if the node has no enum. */
export function enumOf(node: SchemaNode): EnumValues | undefined {
  const allowed = node.enum as readonly Json[] | undefined; // Safe because a schema is JSON.
  if (allowed === undefined || allowed.length === 0) return undefined;
  const values = enumCache.get(allowed) ?? readEnum(allowed);
  enumCache.set(allowed, values);
  return values;
}

function readEnum(allowed: readonly Json[]): EnumValues {
  const strings = new Set(allowed.filter((value) => typeof value === 'string'));
  const nonStrings = new Set(
    allowed.filter((value) => typeof value !== 'string').map((value) => identityOf(value)),
  );
  const longest = [...nonStrings].reduce((most, { length }) => Math.max(most, length), 0);
  return {
    values: allowed,
    has: (value) =>
      typeof value === 'string'
        ? strings.has(value)
        : remainingLength(value, longest) >= 0 && nonStrings.has(identityOf(value)),
    // The text is built on first use and then replaces the getter.
    get shown() {
      const shown = allowed.map((value) =>
        typeof value === 'string' ? value : formatBadValue(value),
      );
      Object.defineProperty(this, 'shown', { value: formatSupportedValues(shown) });
      return this.shown;
    },
  };
}

/**
 * Subtracts a lower bound of the value's size from `characters`, stopping early below 0. This
 * rejects a huge value without serializing it.
 */
function remainingLength(value: Json | undefined, characters: number): number {
  if (value === undefined) return characters;
  if (typeof value === 'string') return characters - value.length;
  let remaining = characters - 1;
  if (Array.isArray(value))
    for (const item of value) {
      if (remaining < 0) break;
      remaining = remainingLength(item, remaining);
    }
  else if (isJsonObject(value))
    for (const key of Object.keys(value)) {
      if (remaining < 0) break;
      remaining = remainingLength(value[key], remaining - key.length);
    }
  return remaining;
}
