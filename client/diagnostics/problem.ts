// A problem is a mistake at a field of an object. locator.ts gives it a position in a
// file, which makes it a diagnostic.
import { ownValue } from '../../apiserver/apimachinery/json/json.js';
import { isJsonObject, type Json } from '../../apiserver/apimachinery/kube-object.js';
import type { FieldPath } from '../../apiserver/apimachinery/yaml/source-map.js';
import type { Diagnostic } from './diagnostic.js';

export type { FieldPath };

export interface Problem extends Pick<Diagnostic, 'code' | 'message' | 'hint'> {
  /** The default is `error`. */
  readonly severity?: 'warning';
  readonly path: FieldPath;
  /** Marks the key, even if the value is a scalar. */
  readonly isAtKey?: boolean;
  /** Whether the value fails in the server's decoder, before any rule runs. */
  readonly isUndecodable?: boolean;
  /** Another field that explains the mistake. */
  readonly related?: { readonly path: FieldPath; readonly label: string } | undefined;
}

export const isError = ({ severity }: Problem | Diagnostic): boolean => severity !== 'warning';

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

/** Matches a variable of Flux or envsubst, and a value that SOPS has encrypted. */
const placeholder = /(?<!\$)\$\{[A-Za-z_]|ENC\[AES256_GCM,/;

export const hasPlaceholder = (value: Json | undefined): boolean =>
  typeof value === 'string' && placeholder.test(value);

/** More than this in one object or document are not reported. */
export const maxProblems = 100;
