// Guesses which field was meant by an unknown one: a misspelled field, or one of another level.
import type { Type } from '../../apiserver/apimachinery/compiled-type.js';
import {
  isJsonObject,
  type Json,
  type JsonObject,
} from '../../apiserver/apimachinery/kube-object.js';
import { memberAt, type FieldPath } from './problem.js';
import { findMisspelled, foldName, listWords, quote, type Subject } from './wording.js';
import { fitsType } from './wrong-type.js';

/** A map with named fields in the object. `object` is undefined if the manifest omits it. */
export interface Scope {
  readonly path: FieldPath;
  readonly type: Type;
  readonly object: JsonObject | undefined;
}

export interface FieldGuess {
  readonly hint: string | undefined;
  /** Where the value was meant to be. */
  readonly target?: { readonly scope: Scope; readonly key: string; readonly type: Type };
}

const maxListedFields = 8;
/** The number of levels, up and down, between a misplaced field and its place. */
const maxDistance = 5;
const maxScopes = 2000;

/** @param ancestors The scopes around `scope`, from the root on. */
export function guessField(
  key: string,
  value: Json,
  scope: Scope,
  ancestors: readonly Scope[],
  subject: Subject,
): FieldGuess {
  const names = [...(scope.type.map?.fields.keys() ?? [])];
  const unset = names.filter((name) => memberAt(scope.object, [name]) === undefined);
  const rename = (name: string | undefined): FieldGuess | undefined => {
    const type = scope.type.map?.fields.get(name ?? '')?.type;
    if (name === undefined || type === undefined) return undefined;
    return { hint: `did you mean ${quote(name)}?`, target: { scope, key: name, type } };
  };
  const move = (mustExist: boolean): FieldGuess | undefined => {
    const target = findPlace(key, value, [...ancestors, scope], mustExist);
    if (target === undefined) return undefined;
    const { path } = target.scope;
    return {
      hint: `it belongs ${path.length === 0 ? 'at the top level' : `in ${subject.shortPath(path)}`}`,
      target,
    };
  };
  const folded = foldName(key);
  const isSpelledAlike = (name: string): boolean =>
    foldName(name).replace(/s$/, '') === folded.replace(/s$/, '');
  const sharesPart = (name: string): boolean =>
    folded.length > 2 &&
    (foldName(name).startsWith(folded) ||
      foldName(name).endsWith(folded) ||
      folded.startsWith(foldName(name)));
  const joined = rename(unset.find((name) => key.startsWith(`${name}:`)));
  if (joined !== undefined) return { ...joined, hint: 'is a space missing after the colon?' };
  const isRequired = (name: string): boolean =>
    scope.type.map?.fields.get(name)?.isRequired === true;
  const partial = unset.filter(sharesPart);
  return (
    rename(unset.find(isSpelledAlike) ?? partial.find(isRequired)) ??
    move(true) ??
    rename(findMisspelled(key, unset)) ??
    move(false) ??
    rename(partial.length === 1 ? partial[0] : findMisspelled(key, names)) ?? {
      hint:
        names.length > 0 && names.length <= maxListedFields
          ? `expected ${listWords(names.map(quote), 'or')}`
          : undefined,
    }
  );
}

/**
 * Searches outward from the last of `chain` for the nearest scope that lacks the field.
 * @param mustExist Searches only the maps that the manifest has, as wrong indentation would.
 */
function findPlace(
  key: string,
  value: Json,
  chain: readonly Scope[],
  mustExist: boolean,
): FieldGuess['target'] {
  let level: Scope[] = [];
  for (let distance = 0; distance <= maxDistance; distance++) {
    const ancestor = mustExist || distance === 0 ? chain.at(-1 - distance) : undefined;
    const children = level.flatMap((scope) => childrenOf(scope, mustExist));
    level = [...(ancestor === undefined ? [] : [ancestor]), ...children].slice(0, maxScopes);
    for (const scope of level) {
      const type = scope.type.map?.fields.get(key)?.type;
      const isFree = (memberAt(scope.object, [key]) ?? null) === null;
      // Every object has these fields in its metadata, so they are no evidence from afar.
      const isCoincidence = distance > 2 && (key === 'name' || key === 'namespace');
      if (type !== undefined && isFree && !isCoincidence && resembles(value, type))
        return { scope, key, type };
    }
  }
  return undefined;
}

/** The search enters the last item of a list. Below an omitted map, it only follows templates. */
function childrenOf({ path, type, object }: Scope, mustExist: boolean): Scope[] {
  const children: Scope[] = [];
  for (const [name, { type: child }] of type.map?.fields ?? []) {
    const value = memberAt(object, [name]);
    const last = Array.isArray(value) ? value.at(-1) : undefined;
    if (name === 'status' || (value === undefined && mustExist)) continue;
    if (Array.isArray(value) && isJsonObject(last) && child.list !== undefined)
      children.push({
        path: [...path, name, value.length - 1],
        type: child.list.item,
        object: last,
      });
    else if (
      child.map?.isStruct === true &&
      (object !== undefined || name === 'spec' || name === 'template')
    )
      children.push({
        path: [...path, name],
        type: child,
        object: isJsonObject(value) ? value : undefined,
      });
  }
  return children;
}

/** Whether the value has the type, and at least one of its fields if it has any. */
export function resembles(value: Json, type: Type): boolean {
  if (!fitsType(value, type)) return false;
  if (Array.isArray(value) && type.list !== undefined)
    return resembles(value[0] ?? null, type.list.item);
  const keys = isJsonObject(value) && type.map?.isStruct === true ? Object.keys(value) : [];
  return keys.length === 0 || keys.some((key) => type.map?.fields.has(key));
}
