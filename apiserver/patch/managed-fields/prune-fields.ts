// Prunes the fields that a manager stopped applying and that no other manager owns. Only the paths
// to those fields are visited. A field that was never applied is removed only along with its
// parent.
import { isJsonObject, type Json, type JsonObject } from '../../apimachinery/kube-object.js';
import { membersPerStep, type Steps } from '../../apimachinery/incremental.js';
import type { ListType, MapType, Type } from '../../apimachinery/compiled-type.js';
import { isEmpty, isMember, type FieldSet } from './field-set.js';
import { getMember, setMember } from './safe-properties.js';
import { elementOf } from './owned-fields.js';
import {
  asList,
  asMap,
  elementOrNothing,
  groupInSteps,
  memberType,
  namesOf,
} from './typed-value.js';

/** The object or a value inside it, with the field sets at that path. */
export interface Part<Value extends Json = Json> {
  readonly type: Type;
  readonly value: Value;
  /** The fields in the manager's previous configuration that the new one omits. */
  readonly dropped: FieldSet;
  /** The fields that any manager owns after this apply. */
  readonly owned: FieldSet | undefined;
  /** The applied configuration's value at this path. */
  readonly applied: Json | undefined;
}

export function* dropFields(object: Part<JsonObject>): Steps<JsonObject> {
  return asMap(yield* contentLeft(object)) ?? {};
}

/** Returns the pruned value, or undefined if pruning left nothing that an apply could own. */
function* contentLeft(part: Part): Steps<Json | undefined> {
  const { type, value, dropped } = part;
  const { map, list } = type;
  if (isEmpty(dropped)) return value;
  if (Array.isArray(value) && list !== undefined && list.kind !== 'atomic')
    return yield* itemsLeft(list, value, part);
  return isJsonObject(value) && map?.isAtomic === false
    ? yield* membersLeft(map, value, part)
    : value;
}

function* membersLeft(
  map: MapType,
  value: JsonObject,
  { dropped, owned, applied }: Part,
): Steps<JsonObject | undefined> {
  const sent = asMap(applied) ?? {};
  const left: JsonObject = {};
  let [isAnyGone, isAnyEmptied] = [false, false];
  for (const [index, name] of namesOf(value).entries()) {
    if (index % membersPerStep === membersPerStep - 1) yield;
    const field = map.fields.get(name);
    const element = elementOf(field, name);
    const member = value[name];
    const lost = dropped[element];
    let rest: Rest = member;
    if (lost !== undefined && member !== undefined) {
      const known = { dropped: lost, owned: owned?.[element], applied: getMember(sent, name) };
      const part = { type: memberType(map, name), value: member, ...known };
      rest = yield* partLeft(part, field !== undefined);
    }
    if (rest === gone) isAnyGone = true;
    else if (rest === undefined) isAnyEmptied = true;
    else setMember(left, name, rest);
  }
  return !isAnyGone || isAnyEmptied || hasOwnable(map, left) ? left : undefined;
}

function* itemsLeft(
  list: ListType,
  value: readonly Json[],
  { dropped, owned, applied }: Part,
): Steps<Json[] | undefined> {
  const sent = yield* groupInSteps(list, asList(applied) ?? []);
  const left: Json[] = [];
  let goneCount = 0;
  for (const [index, item] of value.entries()) {
    if (index % membersPerStep === membersPerStep - 1) yield;
    const element = elementOrNothing(list, item) ?? '';
    const lost = dropped[element];
    let rest: Rest = item;
    if (lost !== undefined) {
      const known = { dropped: lost, owned: owned?.[element], applied: sent.get(element)?.[0] };
      rest = yield* partLeft({ type: list.item, value: item, ...known }, false);
    }
    if (rest === gone) goneCount++;
    else if (rest !== undefined) left.push(rest);
  }
  return goneCount > 0 && goneCount === value.length ? undefined : left;
}

const gone = Symbol('gone');

/**
 * The result of pruning a child. Undefined means that it became empty: it is omitted, but does not
 * make its parent count as empty.
 */
type Rest = Json | undefined | typeof gone;

function* partLeft(part: Part, isDeclared: boolean): Steps<Rest> {
  const { type, value, dropped, owned, applied } = part;
  // A declared field is kept as long as any manager owns something inside it.
  if (isDeclared ? owned === undefined : isMember(dropped) && !isMember(owned))
    return !isDeclared || isOwnable(type, value) ? gone : value;
  const content = yield* contentLeft(part);
  // Keeps an empty map or list from the configuration, although it owns no fields.
  return content === undefined ? applied : content;
}

/**
 * Returns false for an empty non-atomic list and for a struct that contains only such lists. No
 * apply can own those.
 */
function isOwnable({ map, list }: Type, value: Json): boolean {
  if (Array.isArray(value)) return value.length > 0 || list === undefined || list.kind === 'atomic';
  if (!isJsonObject(value) || map === undefined || map.isAtomic) return true;
  return namesOf(value).length === 0 || hasOwnable(map, value);
}

const hasOwnable = (map: MapType, value: JsonObject): boolean =>
  namesOf(value).some((name) => {
    const type = map.fields.get(name)?.type;
    return type === undefined || isOwnable(type, value[name] ?? null);
  });
