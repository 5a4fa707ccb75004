// Applies a patch, maps its errors to API responses and decodes the result.
import { ApiError, badRequest } from '../../apimachinery/api-error.ts';
import { invalid, invalidObject } from '../../apimachinery/validation/field-error.ts';
import { stringifyJson } from '../../apimachinery/json/json.ts';
import type { Json, JsonObject, KubeObject } from '../../apimachinery/kube-object.ts';
import { redactIfSecret } from '../../apimachinery/redacted.ts';
import { goValue } from '../../patch/managed-fields/go-format.ts';
import type { Incremental } from '../../apimachinery/incremental.ts';
import type { Type } from '../../apimachinery/compiled-type.ts';
import { applyJsonPatch } from '../../patch/json-patch.ts';
import { applyMergePatch } from '../../patch/merge-patch.ts';
import { requireObjectPatch } from '../../patch/patch-errors.ts';
import { applyStrategicMergePatch } from '../../patch/strategic-merge.ts';

/**
 * kube-apiserver returns some invalid patches as 500 without a reason. They are client errors, so
 * this returns the same message as a 400.
 */
export function* mapPatchErrors<T>(patching: () => Incremental<T>): Incremental<T> {
  try {
    return yield* patching();
  } catch (error) {
    const isUnclassified = error instanceof ApiError && error.code === 500 && error.reason === '';
    throw isUnclassified ? badRequest(error.message) : error;
  }
}

/** Errors quote the patch for a strategic merge, and the result for other patch types. */
export interface Patched {
  /** The object before the patch. */
  readonly target: JsonObject;
  readonly isStrategic: boolean;
  readonly patch: Json;
  readonly result: JsonObject;
}

/** Decodes the result of a patch. As in upstream, errors are a 422 on the field `patch`. */
export function* readPatched(
  { target, isStrategic, patch, result }: Patched,
  read: Incremental<KubeObject>,
): Incremental<KubeObject> {
  try {
    return yield* read;
  } catch (error) {
    if (!(error instanceof ApiError) || error.code !== 400) throw error;
    const why = error.message.replace(/^\S+ in version "[^"]*" cannot be handled as an? \S+: /, '');
    const badValue = redactIfSecret(target, () =>
      isStrategic ? goValue(patch) : stringifyJson(result),
    );
    throw invalidObject({ group: '', kind: '' }, '', [invalid('patch', badValue, why)]);
  }
}

/** Applies a patch of any type but apply. `type` describes the target for a strategic merge. */
export const applyPatch = (
  target: JsonObject,
  patchType: 'json' | 'merge' | 'strategic',
  patch: Json,
  type: Type,
): Incremental<Json> =>
  mapPatchErrors<Json>(() => {
    if (patchType === 'json') return applyJsonPatch(target, patch);
    const object = requireObjectPatch(patch, patchType);
    return patchType === 'merge'
      ? applyMergePatch(target, object)
      : applyStrategicMergePatch(target, withoutKind(object), type);
  });

/** Drops kind and apiVersion, which Go ignores because it merges into a known type. */
function withoutKind(patch: JsonObject): JsonObject {
  const hasKind = typeof patch['kind'] === 'string';
  const hasApiVersion = typeof patch['apiVersion'] === 'string';
  if (!hasKind && !hasApiVersion) return patch;
  const copy = { ...patch };
  if (hasKind) delete copy['kind'];
  if (hasApiVersion) delete copy['apiVersion'];
  return copy;
}
