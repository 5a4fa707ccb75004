// Values that many objects have in common, such as the fields that all Pods of one shape own: frozen, their text made once.
import { stringifyJson } from './json.js';
import type { Json, JsonObject } from '../kube-object.js';

/** By identity: a copy of such a value is like any other. */
const texts = new WeakMap<JsonObject, string>();

export function shareJson(value: JsonObject): void {
  freezeJson(value);
  texts.set(value, stringifyJson(value));
}

/** Whoever changes it all the same fails, instead of changing it for everybody. */
export function freezeJson(value: JsonObject | Json[]): void {
  Object.freeze(value);
  for (const member of Object.values<Json | undefined>(value))
    if (typeof member === 'object' && member !== null && !Object.isFrozen(member))
      freezeJson(member);
}

/** Undefined: not shared. */
export const sharedText = (value: JsonObject): string | undefined => texts.get(value);
