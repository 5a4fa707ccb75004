// Property access for objects whose keys come from clients, where `constructor` and `__proto__`
// must be ordinary keys. Use these helpers for all dynamic property access in the patch code.
import { setKey } from '../../apimachinery/json/json.js';
import type { Json, JsonObject } from '../../apimachinery/kube-object.js';

export function getOwnProperty(object: JsonObject, key: string): Json | undefined {
  return Object.hasOwn(object, key) ? object[key] : undefined;
}

export const setOwnProperty = setKey;

export function deleteOwnProperty(object: JsonObject, key: string): void {
  Reflect.deleteProperty(object, key);
}
