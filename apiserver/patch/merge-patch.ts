// JSON Merge Patch (RFC 7386): null removes a property, objects are merged, and everything else is
// replaced. Neither argument is mutated; the result shares structure with both.
import { badRequest } from '../apimachinery/api-error.ts';
import { ownValue, setKey } from '../apimachinery/json/json.ts';
import { isJsonObject, type Json, type JsonObject } from '../apimachinery/kube-object.ts';
import { entriesPerStep, type Incremental } from '../apimachinery/incremental.ts';

/**
 * Applies a merge patch.
 * @throws 400 if the patch is neither an object nor an array.
 */
export function* applyMergePatch(target: Json, patch: Json): Incremental<Json> {
  if (typeof patch !== 'object' || patch === null) throw badRequest('Invalid JSON Patch');
  return yield* mergeValue(target, patch);
}

/** Implements RFC 7386 §2 for any value. `progress` counts processed properties, to pace yields. */
export function* mergeValue(
  target: Json | undefined,
  patch: Json,
  progress = { members: 0 },
): Incremental<Json> {
  if (!isJsonObject(patch)) return patch;
  const result: JsonObject = isJsonObject(target) ? { ...target } : {};
  for (const key of Object.keys(patch)) {
    if (++progress.members % entriesPerStep === 0) yield;
    const change = patch[key];
    if (change === undefined) continue;
    if (change === null) Reflect.deleteProperty(result, key);
    else if (!isJsonObject(change)) setKey(result, key, change);
    else setKey(result, key, yield* mergeValue(ownValue(result, key), change, progress));
  }
  return result;
}

/** kube-apiserver also drops the null properties of the objects inside a patch's lists. */
export function dropNullsInLists(patch: Json | undefined, isInList = false): void {
  if (Array.isArray(patch)) for (const item of patch) dropNullsInLists(item, true);
  else if (isJsonObject(patch))
    for (const key in patch) {
      if (isInList && patch[key] === null) Reflect.deleteProperty(patch, key);
      else dropNullsInLists(patch[key], isInList);
    }
}
