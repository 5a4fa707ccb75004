// Guesses which field was meant by an unknown one: a misspelled field, or one of another level.
import type { Type } from '../../apiserver/apimachinery/compiled-type.ts';
import { isEmpty } from '../../apiserver/apimachinery/field-accessors.ts';
import {
  isJsonObject,
  type Json,
  type JsonObject,
} from '../../apiserver/apimachinery/kube-object.ts';
import { memberAt, type Change, type FieldPath } from './problem.ts';
import { findMisspelled, foldName, listWords, quote, type Subject } from './wording.ts';
import { fitsType } from './wrong-type.ts';

/** A map with named fields in the object. `object` is undefined if the manifest omits it. */
export interface Scope {
  readonly path: FieldPath;
  readonly type: Type;
  readonly object: JsonObject | undefined;
}

export interface FieldGuess {
  readonly hint: string | undefined;
  readonly changes?: readonly Change[];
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
  const rename = (name: string | undefined): FieldGuess | undefined => renameTo(name, scope);
  const place = (target: FieldGuess['target']): FieldGuess | undefined => {
    if (target === undefined) return undefined;
    const { path } = target.scope;
    return {
      hint: `it belongs ${path.length === 0 ? 'at the top level' : `in ${subject.shortPath(path)}`}`,
      changes: [{ type: 'move', to: [...path, target.key] }],
      target,
    };
  };
  const move = (mustExist: boolean): FieldGuess | undefined =>
    place(findPlace(key, value, [...ancestors, scope], mustExist));
  const folded = foldName(key);
  const isSpelledAlike = (name: string): boolean =>
    foldName(name).replace(/s$/, '') === folded.replace(/s$/, '');
  const sharesPart = (name: string): boolean =>
    folded.length > 2 &&
    (foldName(name).startsWith(folded) ||
      foldName(name).endsWith(folded) ||
      folded.startsWith(foldName(name)));
  if (key.startsWith('\xa0'))
    return { hint: 'it is indented with non-breaking spaces (U+00A0); use ordinary ones' };
  const joined = rename(unset.find((name) => key.startsWith(`${name}:`)));
  if (joined !== undefined)
    return {
      ...joined,
      hint: 'is a space missing after the colon?',
      changes: [{ type: 'separate' }],
    };
  const isRequired = (name: string): boolean =>
    scope.type.map?.fields.get(name)?.isRequired === true;
  const partial = unset.filter(sharesPart);
  return (
    rename(unset.find(isSpelledAlike)) ??
    findOtherList(key, value, scope, ancestors.at(-1), subject) ??
    place(findEmptyMapAbove(key, value, scope)) ??
    rename(isJsonObject(value) ? undefined : partial.find(isRequired)) ??
    move(true) ??
    rename(findMisspelled(key, unset)) ??
    move(false) ??
    findNestedField(key, scope) ??
    rename(partial.length === 1 ? partial[0] : findMisspelled(key, names)) ??
    describeAlternatives(key, value, scope)
  );
}

function renameTo(key: string | undefined, scope: Scope): FieldGuess | undefined {
  const type = scope.type.map?.fields.get(key ?? '')?.type;
  if (key === undefined || type === undefined) return undefined;
  return {
    hint: `did you mean ${quote(key)}?`,
    changes: [{ type: 'rename', key }],
    target: { scope, key, type },
  };
}

/** Recognizes a whole item in the wrong list, such as a variable with `name` and `value` in `envFrom`. */
function findOtherList(
  unknownKey: string,
  unknownValue: Json,
  scope: Scope,
  parent: Scope | undefined,
  subject: Subject,
): FieldGuess | undefined {
  const { path, type } = scope;
  // The scope's own copy has already lost the unknown fields before this one.
  const item = memberAt(subject.object, path);
  if (typeof path.at(-1) !== 'number' || !isJsonObject(item)) return undefined;
  const entries = Object.entries(item);
  if (entries.some(([key]) => type.map?.fields.has(key))) return undefined;
  const acceptsItem = ({ list }: Type): boolean =>
    entries.every(([key]) => list?.item.map?.fields.has(key)) &&
    [...(list?.item.map?.fields ?? [])].every(
      ([key, { isRequired }]) => !isRequired || key in item,
    );
  const lists = [...(parent?.type.map?.fields ?? [])].filter(([, it]) => acceptsItem(it.type));
  if (lists.length === 0) return undefined;
  // A lone scalar fits too many places for a guess. `name: a` under `envFrom` may be a variable, a
  // ConfigMap or a Secret.
  const isDistinctive = entries.length > 1 || isJsonObject(unknownValue);
  if (!isDistinctive) return describeAlternatives(unknownKey, unknownValue, scope);
  return {
    hint: `this item belongs in ${listWords(
      lists.map(([name]) => quote(name)),
      'or',
    )}`,
  };
}

/** An entry that is not indented leaves the map above it, such as `labels:`, empty. */
function findEmptyMapAbove(
  key: string,
  value: Json,
  { path, type, object = {} }: Scope,
): FieldGuess['target'] {
  const keys = Object.keys(object);
  const above = keys[keys.indexOf(key) - 1] ?? '';
  const mapType = type.map?.fields.get(above)?.type;
  if (mapType?.map === undefined || !isEmpty(object[above] ?? undefined)) return undefined;
  const entryType = mapType.map.isStruct
    ? mapType.map.fields.get(key)?.type
    : mapType.map.valueType;
  if (entryType === undefined || !resembles(value, entryType)) return undefined;
  return {
    scope: { path: [...path, above], type: mapType, object: undefined },
    key,
    type: entryType,
  };
}

/** Finds `service.name` for `serviceName`. */
function findNestedField(key: string, scope: Scope): FieldGuess | undefined {
  for (const child of childrenOf(scope, false))
    for (const [name, { type }] of child.type.map?.fields ?? []) {
      const outer = String(child.path.at(-1));
      if (foldName(outer + name) === foldName(key.replace('.', '')))
        return {
          hint: `did you mean ${quote(name)} under ${quote(outer)}?`,
          target: { scope: child, key: name, type },
        };
    }
  return undefined;
}

function describeAlternatives(name: string, value: Json, { path, type }: Scope): FieldGuess {
  const fields = [...(type.map?.fields ?? [])];
  const list = (some: typeof fields): string =>
    listWords(
      some.map(([name]) => quote(name)),
      'or',
    );
  const keys = isJsonObject(value) ? Object.keys(value) : [];
  if (keys.length > 0 && keys.every((key) => type.map?.fields.has(key)))
    return { hint: 'its fields belong one level up' };
  if (fields.length === 0 || fields.length > maxListedFields) return { hint: undefined };
  // A selector and the resources of a container consist only of collections.
  const maps = fields.filter(([, field]) => field.type.map?.isStruct === false);
  const isEntry =
    typeof value !== 'object' &&
    maps.length > 0 &&
    fields.every(([, field]) => field.type.leaf === undefined);
  if (!isEntry) return { hint: `expected ${list(fields)}` };
  return {
    hint: `it belongs under ${list(maps)}`,
    changes: maps.map(([map]) => ({ type: 'move', to: [...path, map, name] })),
  };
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
    const ancestor =
      mustExist || distance <= (typeof value === 'object' ? 1 : 0)
        ? chain.at(-1 - distance)
        : undefined;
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
