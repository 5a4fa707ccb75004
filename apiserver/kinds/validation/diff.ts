// Formats a human-readable diff of two JSON values as `- path: old` and `+ path: new` lines.
import { equalJson, ownValue } from '../../apimachinery/json/json.ts';
import { type Json, isJsonObject } from '../../apimachinery/kube-object.ts';
import { comparatorForField, decodedEqual } from '../../apimachinery/field-accessors.ts';

/**
 * Describes differences to ignore, as a predicate on both values or as a tree of field names. For a
 * list, it applies to each item.
 */
export type DiffIgnore = IgnorePredicate | { readonly [field: string]: DiffIgnore };
type IgnorePredicate = (before: Json | undefined, after: Json | undefined) => boolean;

const maxLines = 20;

export function formatDiff(
  before: Json | undefined,
  after: Json | undefined,
  ignore: DiffIgnore = {},
): string {
  if (equalJson(before, after)) return '';
  const lines: string[] = [];
  compare('', before, after, ignore, lines);
  return lines.slice(0, maxLines).join('\n');
}

function compare(
  path: string,
  before: Json | undefined,
  after: Json | undefined,
  ignore: DiffIgnore,
  lines: string[],
): void {
  if (lines.length >= maxLines) return;
  if (decodedEqual(before, after)) return;
  if (typeof ignore === 'function' && ignore(before, after)) return;
  const fields = typeof ignore === 'function' ? {} : ignore;
  if (Array.isArray(before) && Array.isArray(after) && before.length === after.length) {
    before.forEach((item, index) => {
      compare(`${path}[${index}]`, item, after[index], fields, lines);
    });
    return;
  }
  // An added or removed object may contain ignored fields, so compare it with an empty object.
  const hasIgnoredFields = Object.keys(fields).length > 0;
  const old = before ?? (hasIgnoredFields ? {} : undefined);
  const next = after ?? (hasIgnoredFields ? {} : undefined);
  if (isJsonObject(old) && isJsonObject(next)) {
    const isSame = comparatorForField(path.slice(path.lastIndexOf('.') + 1));
    for (const key of new Set([...Object.keys(old), ...Object.keys(next)])) {
      const value = ownValue(old, key);
      // Two spellings of a quantity can be equal.
      if (typeof value === 'string' && isSame(value, ownValue(next, key), key)) continue;
      const childPath = path === '' ? key : `${path}.${key}`;
      const childIgnore = ownValue(fields, key) ?? {};
      compare(childPath, ownValue(old, key), ownValue(next, key), childIgnore, lines);
    }
    return;
  }
  if (before !== undefined) lines.push(`- ${path}: ${formatValue(before)}`);
  if (after !== undefined) lines.push(`+ ${path}: ${formatValue(after)}`);
}

const formatValue = (value: Json): string =>
  JSON.stringify(value, (_key, inner: unknown) =>
    typeof inner === 'bigint' ? inner.toString() : inner,
  );
