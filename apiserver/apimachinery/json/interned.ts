// Interns values that many objects share, such as the managed fields of similar Pods. They are
// frozen and serialized only once.
import { stringifyJson } from './json.ts';
import type { Json, JsonObject } from '../kube-object.ts';

/** Keyed by identity, so a copy of an interned value is not interned. */
const serialized = new WeakMap<JsonObject, string>();

export function internJson(value: JsonObject): void {
  freezeJson(value);
  serialized.set(value, stringifyJson(value));
}

/**
 * Deep-freezes a value, so that mutating it throws instead of affecting every object sharing it.
 */
function freezeJson(value: JsonObject | Json[]): void {
  Object.freeze(value);
  for (const member of Object.values<Json | undefined>(value))
    if (typeof member === 'object' && member !== null && !Object.isFrozen(member))
      freezeJson(member);
}

/** Returns the cached JSON of an interned value, or undefined for any other value. */
export const getInternedJson = (value: JsonObject): string | undefined => serialized.get(value);
