// Converts CEL values to JSON, for the results of mutating admission policies.
import { setKey } from '../../apimachinery/json/json.js';
import type { Json, JsonObject } from '../../apimachinery/kube-object.js';
import { Failure } from '../interpreter/error-value.js';
import { look, OverBudget, withStrength } from '../interpreter/frame.js';
import { shownValue } from '../interpreter/value-to-string.js';
import { Dictionary, Foreign, List, Optional, Uint, type Value } from '../interpreter/values.js';

/** Returns an error if the value has no JSON representation or is too large. */
export function jsonOf(value: Value): Json | Failure {
  try {
    return withStrength(() => read(value));
  } catch (error) {
    if (error instanceof OverBudget) return new Failure(error.message);
    throw error;
  }
}

/**
 * A result can reference the same string many times. Charging at this rate limits the total to
 * about the size of a request body.
 */
const charactersPerLook = 8;

function read(value: Value): Json | Failure {
  look();
  if (typeof value === 'string') look(value.length / charactersPerLook);
  if (value === null || typeof value === 'boolean' || typeof value === 'string') return value;
  if (typeof value === 'number') return value;
  if (typeof value === 'bigint') return wholeNumber(value);
  if (value instanceof Uint) return wholeNumber(value.value);
  if (value instanceof Uint8Array) return Buffer.from(value).toString('base64');
  if (value instanceof List) return listOf(value);
  if (value instanceof Dictionary) return objectOf(value);
  if (value instanceof Optional || value instanceof Foreign)
    return new Failure('unable to convert the value to JSON');
  return shownValue(value);
}

const wholeNumber = (value: bigint): Json =>
  Number.isSafeInteger(Number(value)) ? Number(value) : value;

function listOf(list: List): Json | Failure {
  const items: Json[] = [];
  for (const item of list) {
    const json = read(item);
    if (json instanceof Failure) return json;
    items.push(json);
  }
  return items;
}

function objectOf(map: Dictionary): Json | Failure {
  const object: JsonObject = {};
  for (const key of map.keys()) {
    const value = map.get(key);
    if (value === undefined) continue;
    const json = value instanceof Failure ? value : read(value);
    if (json instanceof Failure) return json;
    setKey(object, shownValue(key), json);
  }
  return object;
}
