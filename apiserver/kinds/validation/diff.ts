// Formats a human-readable diff of two JSON values as `- path: old` and `+ path: new` lines.
import { ownValue } from '../../apimachinery/json/json.js';
import type { Json } from '../../apimachinery/kube-object.js';
import { isJsonObject } from '../../apimachinery/kube-object.js';
import { samenessIn, sameMeaning } from './field-accessors.js';

/**
 * Describes differences to ignore, as a predicate on both values or as a tree of field names. For a
 * list, it applies to each item.
 */
export type Free = FreeValue | { readonly [field: string]: Free };
type FreeValue = (before: Json | undefined, after: Json | undefined) => boolean;

const linesMax = 20;

export function difference(
  before: Json | undefined,
  after: Json | undefined,
  free: Free = {},
): string {
  const lines: string[] = [];
  compare('', before, after, free, lines);
  return lines.slice(0, linesMax).join('\n');
}

function compare(
  path: string,
  before: Json | undefined,
  after: Json | undefined,
  free: Free,
  lines: string[],
): void {
  if (lines.length >= linesMax) return;
  if (sameMeaning(before, after)) return;
  if (typeof free === 'function' && free(before, after)) return;
  const fields = typeof free === 'function' ? {} : free;
  if (Array.isArray(before) && Array.isArray(after) && before.length === after.length) {
    before.forEach((item, index) => {
      compare(`${path}[${index}]`, item, after[index], fields, lines);
    });
    return;
  }
  // An added or removed object may contain ignored fields, so compare it with an empty object.
  const isPartlyFree = Object.keys(fields).length > 0;
  const old = before ?? (isPartlyFree ? {} : undefined);
  const next = after ?? (isPartlyFree ? {} : undefined);
  if (isJsonObject(old) && isJsonObject(next)) {
    const isSame = samenessIn(path.slice(path.lastIndexOf('.') + 1));
    for (const key of new Set([...Object.keys(old), ...Object.keys(next)])) {
      if (isSame(ownValue(old, key), ownValue(next, key), key)) continue;
      const below = path === '' ? key : `${path}.${key}`;
      compare(below, ownValue(old, key), ownValue(next, key), ownValue(fields, key) ?? {}, lines);
    }
    return;
  }
  if (before !== undefined) lines.push(`- ${path}: ${show(before)}`);
  if (after !== undefined) lines.push(`+ ${path}: ${show(after)}`);
}

const show = (value: Json): string =>
  JSON.stringify(value, (_key, inner: unknown) =>
    typeof inner === 'bigint' ? inner.toString() : inner,
  );
