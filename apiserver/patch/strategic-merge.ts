// Strategic merge patch: a merge patch guided by the object's type, which says which lists are
// merged by key. Keys that start with `$` are directives, for changes that merging cannot express.
import { entityTooLarge } from '../apimachinery/api-error.ts';
import { ownValue, setKey } from '../apimachinery/json/json.ts';
import { isJsonObject, type Json, type JsonObject } from '../apimachinery/kube-object.ts';
import {
  forEachIncrementally,
  entriesPerStep,
  type Incremental,
} from '../apimachinery/incremental.ts';
import { anything, type Field, type Type } from '../apimachinery/compiled-type.ts';
import { unclassifiedError } from './patch-errors.ts';
import { assertPatchedType } from './patched-type-check.ts';
import { assertOrdered, mergeList, formatGoType, type MergeItem } from './strategic-merge-list.ts';
import {
  parseFieldPatches,
  applyRetainKeys,
  applyPatchDirective,
  type FieldPatch,
} from './strategic-merge-directives.ts';

/**
 * Applies a strategic merge patch. Mutates neither argument; the result may share structure with
 * both.
 */
export function* applyStrategicMergePatch(
  target: JsonObject,
  patch: JsonObject,
  type: Type,
): Incremental<JsonObject> {
  const progress = { processedFields: 0, repeatedFields: 0 };
  const patched = yield* mergeMap(target, patch, type, progress);
  if (progress.processedFields > entriesPerStep) yield;
  yield* assertPatchedType(patched, target, type, patch);
  return patched;
}

/**
 * Counts the fields that a patch has processed, and those in list items that it patched repeatedly.
 */
interface PatchProgress {
  processedFields: number;
  repeatedFields: number;
}

type PatchedField = Pick<Field, 'type' | 'patchStrategy' | 'patchMergeKey'>;

function* mergeMap(
  target: JsonObject,
  patch: JsonObject,
  type: Type,
  progress: PatchProgress,
): Incremental<JsonObject> {
  const replacement = applyPatchDirective(patch);
  if (replacement !== undefined) return replacement;
  const changes = yield* parseFieldPatches(patch);
  if (changes.size > entriesPerStep) yield;
  const result = yield* applyRetainKeys(target, patch, changes);
  for (const [name, change] of changes)
    if (change.order !== undefined) checkOrder(type, name, change, ownValue(result, name));
  for (const [name, change] of changes) {
    if (++progress.processedFields % entriesPerStep === 0) yield;
    const value = yield* mergeField(ownValue(result, name), change, fieldOf(type, name), progress);
    if (value === undefined) Reflect.deleteProperty(result, name);
    else setKey(result, name, value);
  }
  return result;
}

function fieldOf({ map }: Type, name: string): PatchedField {
  const defaultField = { type: map?.valueType ?? anything, patchStrategy: '', patchMergeKey: '' };
  return map?.fields.get(name) ?? defaultField;
}

/** Returns a field's patched value, or undefined to delete it. */
function* mergeField(
  before: Json | undefined,
  { value, order, removed }: FieldPatch,
  { type, patchStrategy, patchMergeKey: key }: PatchedField,
  progress: PatchProgress,
): Incremental<Json | undefined> {
  if (value === null || removed === null) return undefined;
  if (isJsonObject(before) && isJsonObject(value))
    return patchStrategy === 'replace' ? value : yield* mergeMap(before, value, type, progress);
  if (!Array.isArray(before) || (value !== undefined && !Array.isArray(value))) {
    const newValue = value === undefined ? before : yield* stripDeletions(value, progress);
    return Array.isArray(newValue) && Array.isArray(removed)
      ? yield* removeItems(newValue, removed)
      : newValue;
  }
  let list: readonly Json[] = value ?? before;
  if (patchStrategy === 'merge' && (value ?? order) !== undefined) {
    const elementOrder = Array.isArray(order) ? order : undefined;
    const change = { before, items: value ?? [], order: elementOrder, key };
    list = yield* mergeList(change, createItemMerger(type.list?.item ?? anything, progress));
  }
  return Array.isArray(removed) ? yield* removeItems(list, removed) : [...list];
}

function* removeItems(list: readonly Json[], removed: readonly Json[]): Incremental<Json[]> {
  const toRemove = new Set<Json>();
  yield* forEachIncrementally(removed, (item) => {
    toRemove.add(item);
  });
  const remaining: Json[] = [];
  yield* forEachIncrementally(list, (item) => {
    if (!toRemove.has(item)) remaining.push(item);
  });
  return remaining;
}

/**
 * Limits the work on list items that a patch addresses repeatedly. Each repeat costs the item's
 * size.
 */
const maxRepeatedFields = 50_000;

const createItemMerger = (type: Type, progress: PatchProgress): MergeItem =>
  function* (before, change, isRepeated) {
    if (++progress.processedFields % entriesPerStep === 0) yield;
    // A new item is added as is. Its directives are unknown fields, which the decoder drops and
    // reports.
    if (!isJsonObject(change) || !isJsonObject(before)) return change;
    if (isRepeated) {
      progress.repeatedFields += sizeOf(before, maxRepeatedFields - progress.repeatedFields);
      if (progress.repeatedFields > maxRepeatedFields)
        throw entityTooLarge(
          `Request entity too large: the patch changes the same items of a list too often: more than ${maxRepeatedFields} fields`,
        );
    }
    return yield* mergeMap(before, change, type, progress);
  };

/** Counts the nested fields and items, stopping above `max`. */
function sizeOf(value: Json, max: number): number {
  if (typeof value !== 'object' || value === null) return 0;
  let size = 0;
  for (const child of Object.values(value)) {
    size += 1 + sizeOf(child ?? null, max - size);
    if (size > max) break;
  }
  return size;
}

/** Prepares a value that has no counterpart in the target: drops nulls and maps with `$patch`. */
function* stripDeletions(value: Json, progress: PatchProgress): Incremental<Json | undefined> {
  if (isJsonObject(value))
    return ownValue(value, '$patch') === undefined
      ? yield* stripMapDeletions(value, progress)
      : undefined;
  if (!Array.isArray(value)) return value;
  const list: Json[] = [];
  for (const item of value) {
    if (++progress.processedFields % entriesPerStep === 0) yield;
    const remaining = yield* stripDeletions(item, progress);
    if (remaining !== undefined) list.push(remaining);
  }
  return list;
}

function* stripMapDeletions(map: JsonObject, progress: PatchProgress): Incremental<JsonObject> {
  const result: JsonObject = {};
  for (const name of Object.keys(map)) {
    if (++progress.processedFields % entriesPerStep === 0) yield;
    const value = yield* stripDeletions(map[name] ?? null, progress);
    if (value !== undefined && value !== null) setKey(result, name, value);
  }
  return result;
}

/** Validates `$setElementOrder`: the field must be a list, and the patch must follow the order. */
function checkOrder(
  { map, goType }: Type,
  name: string,
  { value, order }: FieldPatch,
  before: Json | undefined,
): void {
  for (const list of [order, value, before])
    if (list !== undefined && !Array.isArray(list))
      throw unclassifiedError(`expected a []interface {}, but received a ${formatGoType(list)}`);
  const field = map?.fields.get(name);
  if (map?.isStruct === false)
    throw unclassifiedError(
      'merging an object in json but data type is not struct, instead is: map',
    );
  if (field === undefined)
    throw unclassifiedError(
      `unable to find api field in struct ${goType.replace(/^.*\./, '')} for the json field ${JSON.stringify(name)}`,
    );
  if (Array.isArray(order) && Array.isArray(value))
    assertOrdered(value, order, field.patchMergeKey);
}
