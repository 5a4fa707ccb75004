// Formats JSON values and type names as Go does, for error messages and other strings that must
// match kube-apiserver's.
import { compareUtf8 } from '../../apimachinery/utf8-compare.ts';
import { isJsonObject, type Json, type JsonObject } from '../../apimachinery/kube-object.ts';

/** Messages can quote a whole patch, so formatted values are truncated to this length. */
const maxFormattedLength = 10_000;

/** Formats a value like Go's `%v`, with sorted keys: `map[metadata:map[labels:invalid]]`. */
export function goValue(value: Json | undefined): string {
  const text = print(value);
  return text.length <= maxFormattedLength ? text : `${text.slice(0, maxFormattedLength)}...`;
}

function print(value: Json | undefined): string {
  if (value === undefined || value === null) return '<nil>';
  if (Array.isArray(value)) return `[${value.map(print).join(' ')}]`;
  if (isJsonObject(value)) return `map[${sortedEntries(value).map(printEntry).join(' ')}]`;
  return String(value);
}

const printEntry = ([key, value]: readonly [string, Json]): string => `${key}:${print(value)}`;

/** Returns the defined entries in byte order of their keys, as Go prints and marshals maps. */
export function sortedEntries(object: JsonObject): (readonly [string, Json])[] {
  const entries: (readonly [string, Json])[] = [];
  for (const key of Object.keys(object).sort(compareUtf8)) {
    const value = object[key];
    if (value !== undefined) entries.push([key, value]);
  }
  return entries;
}

/** Returns a value's reflect.Kind name, or 'nil' for JSON null. */
export function goKind(value: Json): string {
  if (value === null) return 'nil';
  if (Array.isArray(value)) return 'slice';
  switch (typeof value) {
    case 'object':
      return 'map';
    case 'boolean':
      return 'bool';
    case 'string':
      return 'string';
    default:
      return isInteger(value) ? 'int64' : 'float64';
  }
}

/** Like `goKind`, but returns the full Go type for a map or slice. */
export function goType(value: Json): string {
  const kind = goKind(value);
  if (kind === 'map') return 'map[string]interface {}';
  return kind === 'slice' ? '[]interface {}' : kind;
}

const isInteger = (value: Json): boolean => typeof value === 'bigint' || Number.isInteger(value);
