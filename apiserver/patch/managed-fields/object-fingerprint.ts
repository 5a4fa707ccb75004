// Shape: what decides which fields of a new object are owned. The names of its members and what tells its items apart;
// of other values only whether they are there, and empty. Most objects of a kind have the shape of one before, and
// comparing shapes costs a small part of working out the fields (new-fields.ts).
import { equalJson } from '../../apimachinery/json/json.js';
import { isJsonObject, type Json, type JsonObject } from '../../apimachinery/kube-object.js';
import { anything, type ListType, type MapType, type Type } from '../../apimachinery/compiled-type.js';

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
  /** By which members items are told apart; undefined: as a whole. */
  readonly keys: readonly string[] | undefined;
  readonly items: readonly { readonly identity: readonly unknown[]; readonly shape: Shape }[];
}

/** A value weighs 1, and a text that its shape keeps 1 more for every 32 characters: clients send what they like. */
const weightMax = 500;
const weightOf = (text: string): number => text.length >> 5;

/** Undefined: larger than worth remembering, or of no use, as no other object has it. */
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
  // Objects are told apart by being the same one, which those of two requests never are.
  if (typeof part === 'object' && part !== null) room.left = -1;
  if (typeof part !== 'string') return part;
  room.left -= weightOf(part);
  // A copy: a text cut out of a request's body keeps all of the body in memory.
  return room.left < 0 ? undefined : Buffer.from(part, 'utf16le').toString('utf16le');
}

/** Members must come in the same order, too: those of objects made by one program do. */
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
