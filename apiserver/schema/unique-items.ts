// Finds duplicate list items in one pass, comparing whole items or one field.
import { isJsonObject, type Json } from '../apimachinery/kube-object.ts';

/**
 * Returns a canonical string that is the same only for equal values. Keys are sorted; 1n equals 1.
 */
export function identityOf(value: Json): string {
  if (typeof value === 'string') return JSON.stringify(value);
  if (typeof value !== 'object' || value === null) return String(value);
  if (Array.isArray(value)) return `[${value.map(identityOf).join(',')}]`;
  const fields: string[] = [];
  for (const key of Object.keys(value).sort()) {
    const field = value[key];
    if (field !== undefined) fields.push(`${JSON.stringify(key)}:${identityOf(field)}`);
  }
  return `{${fields.join(',')}}`;
}

export interface Repeated {
  readonly index: number;
  readonly value: Json;
}

/** Returns up to `max` items whose `field` equals an earlier item's. '' compares whole items. */
export function repeatedItems(list: readonly Json[], field: string, max: number): Repeated[] {
  const seen = new Set<string>();
  const repeated: Repeated[] = [];
  for (const [index, item] of list.entries()) {
    const value = field === '' ? item : isJsonObject(item) ? item[field] : undefined;
    if (value === undefined) continue;
    const identity = identityOf(value);
    if (seen.has(identity) && repeated.push({ index, value }) === max) break;
    seen.add(identity);
  }
  return repeated;
}
