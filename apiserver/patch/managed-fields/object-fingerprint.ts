// A fingerprint captures what determines a new object's field set: its field names, its list item
// keys, and whether other values are present or empty. Most objects of a kind match a recent
// fingerprint, and matching is much cheaper than computing the field set.
import { equalJson } from '../../apimachinery/json/json.ts';
import { isJsonObject, type Json, type JsonObject } from '../../apimachinery/kube-object.ts';
import {
  anything,
  type ListType,
  type MapType,
  type Type,
} from '../../apimachinery/compiled-type.ts';
import { copyString } from '../../apimachinery/json/util.ts';

export type Fingerprint = Trait | MapFingerprint | ListFingerprint | ZeroValueFingerprint;

type Trait = 'absent' | 'null' | 'scalar' | 'list' | 'empty list' | 'map' | 'empty map';

/** A field that is always serialized has an owner only if it differs from its zero value. */
interface ZeroValueFingerprint {
  readonly trait: Trait;
  readonly zero: Json;
  readonly isZero: boolean;
}

interface MapFingerprint {
  readonly names: readonly string[];
  readonly members: readonly Fingerprint[];
}

interface ListFingerprint {
  /** The fields that identify an item. Undefined for a set, where the item is its own key. */
  readonly keys: readonly string[] | undefined;
  readonly items: readonly {
    readonly identity: readonly unknown[];
    readonly fingerprint: Fingerprint;
  }[];
}

/**
 * Limits the size of a fingerprint, because clients control its content. Each value weighs 1, and
 * each retained string 1 more per 32 characters.
 */
const maxWeight = 500;
const weightOf = (text: string): number => text.length >> 5;

/**
 * Returns undefined if the fingerprint is too large to cache or could never match another object.
 */
export function computeFingerprint(type: Type, value: Json): Fingerprint | undefined {
  const budget = { left: maxWeight };
  const fingerprint = valueFingerprint(type, value, budget);
  return budget.left < 0 ? undefined : fingerprint;
}

function valueFingerprint(
  type: Type,
  value: Json | undefined,
  budget: { left: number },
): Fingerprint {
  if (--budget.left < 0) return 'absent';
  if (Array.isArray(value)) {
    const { list } = type;
    if (list !== undefined && list.kind !== 'atomic') return listFingerprint(list, value, budget);
  } else if (isJsonObject(value) && type.map?.isAtomic === false)
    return mapFingerprint(type.map, value, budget);
  return traitOf(value);
}

function traitOf(value: Json | undefined): Trait {
  if (value === undefined) return 'absent';
  if (value === null) return 'null';
  if (typeof value !== 'object') return 'scalar';
  if (Array.isArray(value)) return value.length === 0 ? 'empty list' : 'list';
  return Object.keys(value).length === 0 ? 'empty map' : 'map';
}

function mapFingerprint(map: MapType, value: JsonObject, budget: { left: number }): MapFingerprint {
  const names = Object.keys(value);
  const children: Fingerprint[] = [];
  for (const name of names) {
    budget.left -= weightOf(name);
    if (budget.left < 0) break;
    const field = map.fields.get(name);
    const fingerprint = valueFingerprint(
      field?.type ?? map.valueType ?? anything,
      value[name],
      budget,
    );
    const zero = field?.zero;
    if (zero === undefined || typeof fingerprint !== 'string') children.push(fingerprint);
    else children.push({ trait: fingerprint, zero, isZero: equalJson(value[name], zero) });
  }
  return { names, members: children };
}

function listFingerprint(
  list: ListType,
  value: readonly Json[],
  budget: { left: number },
): ListFingerprint {
  const keys = list.kind === 'map' ? list.keys.map(({ name }) => name) : undefined;
  const items: ListFingerprint['items'][number][] = [];
  for (const item of value) {
    if (budget.left < 0) break;
    const identity = identityOf(item, keys).map((keyValue) => retainKey(keyValue, budget));
    items.push({ identity, fingerprint: valueFingerprint(list.item, item, budget) });
  }
  return { keys, items };
}

const identityOf = (
  item: Json,
  keys: readonly string[] | undefined,
): readonly (Json | undefined)[] =>
  keys === undefined ? [item] : isJsonObject(item) ? keys.map((key) => item[key]) : [];

function retainKey(keyValue: Json | undefined, budget: { left: number }): Json | undefined {
  // Objects would be compared by reference, so they could never match across requests.
  if (typeof keyValue === 'object' && keyValue !== null) budget.left = -1;
  if (typeof keyValue !== 'string') return keyValue;
  budget.left -= weightOf(keyValue);
  return budget.left < 0 ? undefined : copyString(keyValue);
}

/**
 * Returns true if the value matches. Key order must match too, as it does for objects from the same
 * client.
 */
export function matchesFingerprint(value: Json | undefined, fingerprint: Fingerprint): boolean {
  if (fingerprint === 'scalar') return typeof value !== 'object' && value !== undefined;
  if (typeof fingerprint === 'string') return traitOf(value) === fingerprint;
  if ('zero' in fingerprint)
    return (
      matchesFingerprint(value, fingerprint.trait) &&
      equalJson(value, fingerprint.zero) === fingerprint.isZero
    );
  if ('names' in fingerprint) return isJsonObject(value) && matchesMap(value, fingerprint);
  return Array.isArray(value) && matchesList(value, fingerprint);
}

function matchesMap(value: JsonObject, { names, members: children }: MapFingerprint): boolean {
  const present = Object.keys(value);
  if (present.length !== names.length) return false;
  for (let index = 0; index < names.length; index++) {
    const name = names[index] ?? '';
    if (present[index] !== name || !matchesFingerprint(value[name], children[index] ?? 'absent'))
      return false;
  }
  return true;
}

function matchesList(value: readonly Json[], { keys, items }: ListFingerprint): boolean {
  return (
    value.length === items.length &&
    items.every(({ identity, fingerprint }, index) => {
      const item = value[index];
      if (!matchesFingerprint(item, fingerprint)) return false;
      if (keys === undefined) return item === identity[0];
      return !isJsonObject(item) || keys.every((name, key) => item[name] === identity[key]);
    })
  );
}
