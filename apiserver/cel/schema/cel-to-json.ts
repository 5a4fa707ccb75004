// Converts CEL values to JSON, for the results of mutating admission policies.
import { setKey } from '../../apimachinery/json/json.ts';
import type { Json, JsonObject } from '../../apimachinery/kube-object.ts';
import {
  CelError,
  CelMap,
  OpaqueValue,
  CelList,
  Optional,
  Uint,
  type CelValue,
} from '../interpreter/values.ts';
import { chargeTraversal, CostLimitExceeded, withFreshBudget } from '../interpreter/frame.ts';
import { valueToString } from '../interpreter/value-to-string.ts';

/** Returns an error if the value has no JSON representation or is too large. */
export function celToJson(value: CelValue): Json | CelError {
  try {
    return withFreshBudget(() => convert(value));
  } catch (error) {
    if (error instanceof CostLimitExceeded) return new CelError(error.message);
    throw error;
  }
}

/**
 * A result can reference the same string many times. Charging at this rate limits the total to
 * about the size of a request body.
 */
const jsonCharsPerWorkUnit = 8;

function convert(value: CelValue): Json | CelError {
  chargeTraversal();
  if (typeof value === 'string') chargeTraversal(value.length / jsonCharsPerWorkUnit);
  if (value === null || typeof value === 'boolean' || typeof value === 'string') return value;
  if (typeof value === 'number') return value;
  if (typeof value === 'bigint') return convertInteger(value);
  if (value instanceof Uint) return convertInteger(value.value);
  if (value instanceof Uint8Array) return Buffer.from(value).toString('base64');
  if (value instanceof CelList) return convertList(value);
  if (value instanceof CelMap) return convertMap(value);
  if (value instanceof Optional || value instanceof OpaqueValue)
    return new CelError('unable to convert the value to JSON');
  return valueToString(value);
}

const convertInteger = (value: bigint): Json =>
  Number.isSafeInteger(Number(value)) ? Number(value) : value;

function convertList(list: CelList): Json | CelError {
  const items: Json[] = [];
  for (const item of list) {
    const json = convert(item);
    if (json instanceof CelError) return json;
    items.push(json);
  }
  return items;
}

function convertMap(map: CelMap): Json | CelError {
  const object: JsonObject = {};
  for (const key of map.keys()) {
    const value = map.get(key);
    if (value === undefined) continue;
    const json = value instanceof CelError ? value : convert(value);
    if (json instanceof CelError) return json;
    setKey(object, valueToString(key), json);
  }
  return object;
}
