// Reads keys and values in the syntax of `helm --set`.
import { ownValue } from '../../../apiserver/apimachinery/json/json.ts';
import { isJsonObject, type Json } from '../../../apiserver/apimachinery/kube-object.ts';
import type { FieldPath } from '../../../apiserver/apimachinery/yaml/field-line.ts';

export const unescapeValue = (text: string): string => text.replace(/\\(.)/gs, '$1');

export function parseScalar(text: string): Json {
  const word = text.toLowerCase();
  if (word === 'true' || word === 'false') return word === 'true';
  if (word === 'null') return null;
  const isInteger = /^(0|-?[1-9]\d*)$/.test(text) && Number.isSafeInteger(Number(text));
  return isInteger ? Number(text) : unescapeValue(text);
}

/** Gives `['a.b', 'c', 0]` for `a\.b.c[0]`. Helm allows no index of more than five digits. */
export const parseValuePath = (path: string): FieldPath =>
  [...path.matchAll(/\[(\d{1,5})\]|(?:\\.|[^.[])+/g)].map(([key, index]) =>
    index === undefined ? key.replace(/\\(.)/g, '$1') : Number(index),
  );

export function withValueAt(parent: Json | undefined, path: FieldPath, value: Json): Json {
  const [key, ...rest] = path;
  if (key === undefined) return value;
  if (typeof key === 'string') {
    const object = isJsonObject(parent) ? parent : {};
    return { ...object, [key]: withValueAt(ownValue(object, key), rest, value) };
  }
  const items = Array.isArray(parent) ? parent : [];
  return Array.from({ length: Math.max(items.length, key + 1) }, (_, index) =>
    index === key ? withValueAt(items[index], rest, value) : (items[index] ?? null),
  );
}

export function parseSetFlag(flag: string): { path: FieldPath; value: Json } | undefined {
  const [, type, key, text = ''] = /^--set(-string|-json)?=([^=]+)=(.*)/s.exec(flag) ?? [];
  if (key === undefined) return undefined;
  const path = parseValuePath(key);
  // Safe because JSON.parse returns JSON.
  if (type === '-json') return { path, value: JSON.parse(text) as Json };
  return { path, value: type === undefined ? parseScalar(text) : text };
}

export const parseSetFlags = (args: readonly string[]): Json =>
  args
    .flatMap((flag) => parseSetFlag(flag) ?? [])
    .reduce<Json>((values, { path, value }) => withValueAt(values, path, value), {});
