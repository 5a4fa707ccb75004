// JSON Merge Patch (RFC 7386): null removes a property, objects are merged, and everything else is
// replaced. Neither argument is mutated; the result shares structure with both.
import { badRequest } from '../apimachinery/api-error.js';
import { isJsonObject, type Json, type JsonObject } from '../apimachinery/kube-object.js';
import { membersPerStep, type Steps } from '../apimachinery/incremental.js';
import { deleteMember, getMember, setMember } from './managed-fields/safe-properties.js';

/**
 * Applies a merge patch.
 * @throws 400 if the patch is neither an object nor an array.
 */
export function* applyMergePatch(target: Json, patch: Json): Steps<Json> {
  if (typeof patch !== 'object' || patch === null) throw badRequest('Invalid JSON Patch');
  return yield* mergeValue(target, patch);
}

/** Implements RFC 7386 §2 for any value. `progress` counts processed properties, to pace yields. */
export function* mergeValue(
  target: Json | undefined,
  patch: Json,
  effort = { members: 0 },
): Steps<Json> {
  if (!isJsonObject(patch)) return patch;
  const result: JsonObject = isJsonObject(target) ? { ...target } : {};
  for (const key of Object.keys(patch)) {
    if (++effort.members % membersPerStep === 0) yield;
    const change = patch[key];
    if (change === undefined) continue;
    if (change === null) deleteMember(result, key);
    else if (!isJsonObject(change)) setMember(result, key, change);
    else setMember(result, key, yield* mergeValue(getMember(result, key), change, effort));
  }
  return result;
}
