// A fingerprint captures what determines a new object's field set: its field names, its list item
// keys, and whether other values are present or empty. Most objects of a kind match a recent
// fingerprint, and matching is much cheaper than computing the field set.
import { equalJson } from '../../apimachinery/json/json.js';
import { isJsonObject, type Json, type JsonObject } from '../../apimachinery/kube-object.js';
import {
  anything,
  type ListType,
  type MapType,
  type Type,
} from '../../apimachinery/compiled-type.js';

export type Shape = Trait | MapShape | ListShape | ZeroShape;

type Trait = 'absent' | 'null' | 'scalar' | 'list' | 'empty list' | 'map' | 'empty map';

/** A field that is always serialized has an owner only if it differs from its zero value. */
interface ZeroShape {
  readonly trait: Trait;
  readonly zero: Json;
  readonly isZero: boolean;
}

interface MapShape {
  readonly names: readonly string[];
  readonly members: readonly Shape[];
}

interface ListShape {
  /** The fields that identify an item. Undefined for a set, where the item is its own key. */
  readonly keys: readonly string[] | undefined;
  readonly items: readonly { readonly identity: readonly unknown[]; readonly shape: Shape }[];
}

/**
 * Limits the size of a fingerprint, because clients control its content. Each value weighs 1, and
 * each retained string 1 more per 32 characters.
 */
const weightMax = 500;
const weightOf = (text: string): number => text.length >> 5;

/**
 * Returns undefined if the fingerprint is too large to cache or could never match another object.
 */
export function shapeOf(type: Type, value: Json): Shape | undefined {
  const room = { left: weightMax };
  const shape = valueShape(type, value, room);
  return room.left < 0 ? undefined : shape;
}

function valueShape(type: Type, value: Json | undefined, room: { left: number }): Shape {
  if (--room.left < 0) return 'absent';
  if (Array.isArray(value)) {
    const { list } = type;
    if (list !== undefined && list.kind !== 'atomic') return listShape(list, value, room);
  } else if (isJsonObject(value) && type.map?.isAtomic === false)
    return mapShape(type.map, value, room);
  return traitOf(value);
}

function traitOf(value: Json | undefined): Trait {
  if (value === undefined) return 'absent';
  if (value === null) return 'null';
  if (typeof value !== 'object') return 'scalar';
  if (Array.isArray(value)) return value.length === 0 ? 'empty list' : 'list';
  return Object.keys(value).length === 0 ? 'empty map' : 'map';
}

function mapShape(map: MapType, value: JsonObject, room: { left: number }): MapShape {
  const names = Object.keys(value);
  const members: Shape[] = [];
  for (const name of names) {
    room.left -= weightOf(name);
    if (room.left < 0) break;
    const field = map.fields.get(name);
    const shape = valueShape(field?.type ?? map.others ?? anything, value[name], room);
    const zero = field?.zero;
    if (zero === undefined || typeof shape !== 'string') members.push(shape);
    else members.push({ trait: shape, zero, isZero: equalJson(value[name], zero) });
  }
  return { names, members };
}

function listShape(list: ListType, value: readonly Json[], room: { left: number }): ListShape {
  const keys = list.kind === 'map' ? list.keys.map(({ name }) => name) : undefined;
  const items: ListShape['items'][number][] = [];
  for (const item of value) {
    if (room.left < 0) break;
    const identity = identityOf(item, keys).map((part) => kept(part, room));
    items.push({ identity, shape: valueShape(list.item, item, room) });
  }
  return { keys, items };
}

const identityOf = (
  item: Json,
  keys: readonly string[] | undefined,
): readonly (Json | undefined)[] =>
  keys === undefined ? [item] : isJsonObject(item) ? keys.map((key) => item[key]) : [];

function kept(part: Json | undefined, room: { left: number }): Json | undefined {
  // Objects would be compared by reference, so they could never match across requests.
  if (typeof part === 'object' && part !== null) room.left = -1;
  if (typeof part !== 'string') return part;
  room.left -= weightOf(part);
  // Copies the string, because a V8 slice would keep the whole request body in memory.
  return room.left < 0 ? undefined : Buffer.from(part, 'utf16le').toString('utf16le');
}

/**
 * Returns true if the value matches. Key order must match too, as it does for objects from the same
 * client.
 */
export function hasShape(value: Json | undefined, shape: Shape): boolean {
  if (shape === 'scalar') return typeof value !== 'object' && value !== undefined;
  if (typeof shape === 'string') return traitOf(value) === shape;
  if ('zero' in shape)
    return hasShape(value, shape.trait) && equalJson(value, shape.zero) === shape.isZero;
  if ('names' in shape) return isJsonObject(value) && hasMembers(value, shape);
  return Array.isArray(value) && hasItems(value, shape);
}

function hasMembers(value: JsonObject, { names, members }: MapShape): boolean {
  const present = Object.keys(value);
  if (present.length !== names.length) return false;
  for (let at = 0; at < names.length; at++) {
    const name = names[at] ?? '';
    if (present[at] !== name || !hasShape(value[name], members[at] ?? 'absent')) return false;
  }
  return true;
}

function hasItems(value: readonly Json[], { keys, items }: ListShape): boolean {
  return (
    value.length === items.length &&
    items.every(({ identity, shape }, at) => {
      const item = value[at];
      if (!hasShape(item, shape)) return false;
      if (keys === undefined) return item === identity[0];
      return !isJsonObject(item) || keys.every((name, key) => item[name] === identity[key]);
    })
  );
}
