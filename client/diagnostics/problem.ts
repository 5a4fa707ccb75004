// A problem is a mistake at a field of an object. locator.ts gives it a position in a
// file, which makes it a diagnostic.
import type { Type } from '../../apiserver/apimachinery/compiled-type.ts';
import { ownValue } from '../../apiserver/apimachinery/json/json.ts';
import { isJsonObject, type Json } from '../../apiserver/apimachinery/kube-object.ts';
import type { FieldPath } from '../../apiserver/apimachinery/yaml/source-map.ts';
import type { Diagnostic } from './diagnostic.ts';

export type { FieldPath };

export interface Problem extends Pick<Diagnostic, 'code' | 'message' | 'hint'> {
  /** The default is `error`. */
  readonly severity?: 'warning';
  readonly path: FieldPath;
  /** Marks the key, even if the value is a scalar. */
  readonly isAtKey?: boolean;
  /** Whether the value fails in the server's decoder, before any rule runs. */
  readonly isUndecodable?: boolean;
  /** Whether a value of the wrong type must be a list or a map. */
  readonly needsCollection?: boolean;
  /** Whether the mistake may disappear once the values of `FileOptions.mayBeFilledIn` are replaced. */
  readonly dependsOnPlaceholder?: boolean;
  /** Another field that explains the mistake. */
  readonly related?: { readonly path: FieldPath; readonly label: string } | undefined;
  /** Alternative corrections, the likeliest first. fixes.ts turns them into edits of the text. */
  readonly changes?: readonly Change[] | undefined;
}

/** A correction of the field that a problem is about. */
export type Change =
  /** Replaces the scalar, or adds the field if it is missing. */
  | { readonly type: 'set'; readonly value: string | number | boolean }
  | { readonly type: 'rename'; readonly key: string }
  /** Moves the entry to a path, and adds the maps on that path that are missing. */
  | { readonly type: 'move'; readonly to: FieldPath }
  /** Puts the scalar, as it is written, in quotes. */
  | { readonly type: 'quote' }
  /** Adds the space in `key:value`. */
  | { readonly type: 'separate' }
  /** Makes the value the only item of a list. */
  | { readonly type: 'wrap' };

export const setTo = (value: string | number | boolean): Change => ({ type: 'set', value });

export const isError = ({ severity }: Problem | Diagnostic): boolean => severity !== 'warning';

/** Whether a number or a boolean stands where a string is needed. */
export const needsQuotes = ({ changes = [] }: Problem): boolean =>
  changes.some(({ type }) => type === 'quote');

/** Whether `path` is `ancestor` or below it. */
export const isWithin = (path: FieldPath, ancestor: FieldPath): boolean =>
  ancestor.every((key, index) => path[index] === key);

export const isSamePath = (a: FieldPath, b: FieldPath): boolean =>
  a.length === b.length && isWithin(a, b);

export const parentOf = (path: FieldPath): FieldPath => path.slice(0, -1);

export function memberAt(root: Json | undefined, path: FieldPath): Json | undefined {
  let value = root;
  for (const key of path) {
    if (Array.isArray(value)) value = value[Number(key)];
    else value = isJsonObject(value) ? ownValue(value, String(key)) : undefined;
  }
  return value;
}

/** Returns the type of a list's item, a struct's field or a map's entry. */
export function memberType(type: Type | undefined, key: string | number): Type | undefined {
  const member =
    typeof key === 'number'
      ? type?.list?.item
      : (type?.map?.fields.get(key)?.type ?? type?.map?.valueType);
  return member?.objectsAs ?? member;
}

/** Returns the paths at or below `path` that match, in document order. `value` is the one at `path`. */
export function findPaths(
  value: Json | undefined,
  path: FieldPath,
  matches: (value: Json | undefined, path: FieldPath) => boolean,
): FieldPath[] {
  const found: FieldPath[] = [];
  const current = [...path];
  const visit = (member: Json | undefined): void => {
    if (matches(member, current)) found.push([...current]);
    if (typeof member !== 'object' || member === null) return;
    for (const [key, child] of Array.isArray(member) ? member.entries() : Object.entries(member)) {
      current.push(key);
      visit(child);
      current.pop();
    }
  };
  visit(value);
  return found;
}

/**
 * Matches a variable of Flux or envsubst, a value that SOPS has encrypted, a reference of
 * argocd-vault-plugin, and the substitute that a rendering has given to an unknown value.
 */
const placeholder = /(?<!\$)\$\{[A-Za-z_]|ENC\[AES256_GCM,|<path:[^\s#>]+#|unknownval[\da-f]{6}/i;

export const hasPlaceholder = (value: Json | undefined): boolean =>
  typeof value === 'string' && placeholder.test(value);

/** More than this in one object or document are not reported. */
export const maxProblems = 100;
