// Decides whether a webhook's patch counts as a change, and so reinvokes earlier webhooks, although
// pruning and defaulting undo it. kube-apiserver compares the decoded result before it does either.
import { equalJson, ownValue } from '../../apimachinery/json/json.ts';
import { isJsonObject, type Json, type KubeObject } from '../../apimachinery/kube-object.ts';
import type { AdmissionRequest } from '../chain.ts';

interface AppliedPatch {
  readonly before: KubeObject;
  /** The result, before pruning and defaulting. */
  readonly after: Json;
  /** True if no webhook or policy has changed the request's object yet. */
  readonly isFirst: boolean;
}

/**
 * kube-apiserver decodes the patched Scale of a custom resource without a type, so the Scale keeps
 * its unknown fields until the last webhook of the pass has run.
 */
export const isCustomScale = ({ resource, subresource }: AdmissionRequest): boolean =>
  resource.isCustom === true && subresource === 'scale';

export function countsAsChange(
  request: AdmissionRequest,
  { before, after, isFirst }: AppliedPatch,
): boolean {
  // The first patch takes the type from the Scale, which is a difference.
  if (isCustomScale(request) && isFirst) return true;
  if (request.resource.isCustom === true) return !equalJson(before, after);
  // Go's decoder drops the unknown fields of a built-in kind. A new time in managedFields has a
  // fraction of a second there, which the first patch's JSON loses, so that patch always differs.
  return !contains(after, before) || (isFirst && hasNewManagerTime(request));
}

/** Returns true if the write has put the present time into managedFields. */
function hasNewManagerTime({
  operation,
  subresource,
  object,
  oldObject,
}: AdmissionRequest): boolean {
  if (operation !== 'UPDATE') return operation === 'CREATE';
  // kube-apiserver also has an entry for a Scale, and for the fields that a resize ignores.
  if (subresource === 'scale' || subresource === 'resize') return true;
  // A write that only removes fields, or an apply that only shares them, records no time.
  const oldTimes = listManagerTimes(oldObject);
  return listManagerTimes(object).some((time) => !oldTimes.includes(time));
}

const listManagerTimes = (object: KubeObject | undefined): string[] =>
  (object?.metadata.managedFields ?? [])
    .filter(({ time }) => time !== undefined)
    .map(({ manager, operation, subresource, time }) =>
      [manager, operation, subresource, time].join(),
    );

/** Returns true if `whole` has each field of `part`, with the same value. */
function contains(whole: Json | undefined, part: Json | undefined): boolean {
  if (whole === part) return true;
  if (Array.isArray(whole) && Array.isArray(part))
    return part.every((item, index) => contains(whole[index], item));
  if (!isJsonObject(whole) || !isJsonObject(part)) return false;
  return Object.entries(part).every(([name, value]) => contains(ownValue(whole, name), value));
}
