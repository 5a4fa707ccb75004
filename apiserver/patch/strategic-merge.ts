// Strategic merge patch: a merge patch guided by the object's type, which says which lists are
// merged by key. Keys that start with `$` are directives, for changes that merging cannot express.
import { entityTooLarge } from '../apimachinery/api-error.js';
import { isJsonObject, type Json, type JsonObject } from '../apimachinery/kube-object.js';
import { eachInSteps, membersPerStep, type Steps } from '../apimachinery/incremental.js';
import { anything, type Field, type Type } from '../apimachinery/compiled-type.js';
import { deleteMember, getMember, setMember } from './managed-fields/safe-properties.js';
import { unclassified } from './patch-errors.js';
import { assertShape } from './patched-type-check.js';
import { assertOrdered, mergeList, typeText, type ChangeItem } from './strategic-merge-list.js';
import {
  memberChanges,
  retained,
  wholeMap,
  type MemberChange,
} from './strategic-merge-directives.js';

/**
 * Applies a strategic merge patch. Mutates neither argument; the result may share structure with
 * both.
 */
export function* applyStrategicMergePatch(
  target: JsonObject,
  patch: JsonObject,
  type: Type,
): Steps<JsonObject> {
  const effort = { members: 0, repeated: 0 };
  const patched = yield* mergeMap(target, patch, type, effort);
  if (effort.members > membersPerStep) yield;
  yield* assertShape(patched, target, type, patch);
  return patched;
}

/**
 * Counts the fields that a patch has processed, and those in list items that it patched repeatedly.
 */
interface Effort {
  members: number;
  repeated: number;
}

type PatchedField = Pick<Field, 'type' | 'patchStrategy' | 'patchMergeKey'>;

function* mergeMap(
  target: JsonObject,
  patch: JsonObject,
  type: Type,
  effort: Effort,
): Steps<JsonObject> {
  const whole = wholeMap(patch);
  if (whole !== undefined) return whole;
  const changes = yield* memberChanges(patch);
  if (changes.size > membersPerStep) yield;
  const result = yield* retained(target, patch, changes);
  for (const [name, change] of changes)
    if (change.order !== undefined) checkOrder(type, name, change, getMember(result, name));
  for (const [name, change] of changes) {
    if (++effort.members % membersPerStep === 0) yield;
    const value = yield* mergeMember(getMember(result, name), change, fieldOf(type, name), effort);
    if (value === undefined) deleteMember(result, name);
    else setMember(result, name, value);
  }
  return result;
}

function fieldOf({ map }: Type, name: string): PatchedField {
  const free = { type: map?.others ?? anything, patchStrategy: '', patchMergeKey: '' };
  return map?.fields.get(name) ?? free;
}

/** Returns a field's patched value, or undefined to delete it. */
function* mergeMember(
  before: Json | undefined,
  { value, order, removed }: MemberChange,
  { type, patchStrategy, patchMergeKey: key }: PatchedField,
  effort: Effort,
): Steps<Json | undefined> {
  if (value === null || removed === null) return undefined;
  if (isJsonObject(before) && isJsonObject(value))
    return patchStrategy === 'replace' ? value : yield* mergeMap(before, value, type, effort);
  if (!Array.isArray(before) || (value !== undefined && !Array.isArray(value))) {
    const made = value === undefined ? before : yield* fresh(value, effort);
    return Array.isArray(made) && Array.isArray(removed) ? yield* without(made, removed) : made;
  }
  let list: readonly Json[] = value ?? before;
  if (patchStrategy === 'merge' && (value ?? order) !== undefined) {
    const wanted = Array.isArray(order) ? order : undefined;
    const change = { before, items: value ?? [], order: wanted, key };
    list = yield* mergeList(change, itemsOf(type.list?.item ?? anything, effort));
  }
  return Array.isArray(removed) ? yield* without(list, removed) : [...list];
}

function* without(list: readonly Json[], removed: readonly Json[]): Steps<Json[]> {
  const gone = new Set<Json>();
  yield* eachInSteps(removed, (item) => {
    gone.add(item);
  });
  const left: Json[] = [];
  yield* eachInSteps(list, (item) => {
    if (!gone.has(item)) left.push(item);
  });
  return left;
}

/**
 * Limits the work on list items that a patch addresses repeatedly. Each repeat costs the item's
 * size.
 */
const repeatedMembersMax = 50_000;

const itemsOf = (type: Type, effort: Effort): ChangeItem =>
  function* (before, change, isRepeated) {
    if (++effort.members % membersPerStep === 0) yield;
    // A new item is added as is. Its directives are unknown fields, which the decoder drops and
    // reports.
    if (!isJsonObject(change) || !isJsonObject(before)) return change;
    if (isRepeated) {
      effort.repeated += sizeOf(before, repeatedMembersMax - effort.repeated);
      if (effort.repeated > repeatedMembersMax)
        throw entityTooLarge(
          `Request entity too large: the patch changes the same items of a list too often: more than ${repeatedMembersMax} fields`,
        );
    }
    return yield* mergeMap(before, change, type, effort);
  };

/** Counts the nested fields and items, stopping above `max`. */
function sizeOf(value: Json, max: number): number {
  if (typeof value !== 'object' || value === null) return 0;
  let size = 0;
  for (const member of Object.values(value)) {
    size += 1 + sizeOf(member ?? null, max - size);
    if (size > max) break;
  }
  return size;
}

/** Prepares a value that has no counterpart in the target: drops nulls and maps with `$patch`. */
function* fresh(value: Json, effort: Effort): Steps<Json | undefined> {
  if (isJsonObject(value))
    return getMember(value, '$patch') === undefined ? yield* freshMap(value, effort) : undefined;
  if (!Array.isArray(value)) return value;
  const list: Json[] = [];
  for (const item of value) {
    if (++effort.members % membersPerStep === 0) yield;
    const left = yield* fresh(item, effort);
    if (left !== undefined) list.push(left);
  }
  return list;
}

function* freshMap(map: JsonObject, effort: Effort): Steps<JsonObject> {
  const result: JsonObject = {};
  for (const name of Object.keys(map)) {
    if (++effort.members % membersPerStep === 0) yield;
    const value = yield* fresh(map[name] ?? null, effort);
    if (value !== undefined && value !== null) setMember(result, name, value);
  }
  return result;
}

/** Validates `$setElementOrder`: the field must be a list, and the patch must follow the order. */
function checkOrder(
  { map, goType }: Type,
  name: string,
  { value, order }: MemberChange,
  before: Json | undefined,
): void {
  for (const list of [order, value, before])
    if (list !== undefined && !Array.isArray(list))
      throw unclassified(`expected a []interface {}, but received a ${typeText(list)}`);
  const field = map?.fields.get(name);
  if (map?.isStruct === false)
    throw unclassified('merging an object in json but data type is not struct, instead is: map');
  if (field === undefined)
    throw unclassified(
      `unable to find api field in struct ${goType.replace(/^.*\./, '')} for the json field ${JSON.stringify(name)}`,
    );
  if (Array.isArray(order) && Array.isArray(value))
    assertOrdered(value, order, field.patchMergeKey);
}
