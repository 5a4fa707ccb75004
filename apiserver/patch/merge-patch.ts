// JSON merge patch (RFC 7386): null removes, objects merge, everything else replaces. Neither argument is
// changed; the result shares with both of them.
import { badRequest } from '../apimachinery/api-error.js';
import { isJsonObject, type Json, type JsonObject } from '../apimachinery/kube-object.js';
import { membersPerStep, type Steps } from '../apimachinery/incremental.js';
import { deleteMember, getMember, setMember } from './managed-fields/safe-properties.js';

/** Throws 400 when the patch is neither an object nor an array (what a Kubernetes object could become of it). */
export function* applyMergePatch(target: Json, patch: Json): Steps<Json> {
  if (typeof patch !== 'object' || patch === null) throw badRequest('Invalid JSON Patch');
  return yield* mergeValue(target, patch);
}

/** RFC 7386 §2 for any value. `effort`: members that the patch has changed so far. */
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
