// Maps patch errors to API responses and decodes the result of a patch.
import { ApiError, badRequest } from '../../apimachinery/api-error.js';
import { invalid, invalidObject } from '../../apimachinery/validation/field-error.js';
import { stringifyJson } from '../../apimachinery/json/json.js';
import type { Json, JsonObject, KubeObject } from '../../apimachinery/kube-object.js';
import { redactIfSecret } from '../../apimachinery/redacted.js';
import { goValue } from '../../patch/managed-fields/go-format.js';

/**
 * kube-apiserver returns some invalid patches as 500 without a reason. They are client errors, so
 * this returns the same message as a 400.
 */
export async function mapPatchErrors<T>(patching: () => Promise<T> | T): Promise<T> {
  try {
    return await patching();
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
export async function readPatched(
  { target, isStrategic, patch, result }: Patched,
  read: () => Promise<KubeObject> | KubeObject,
): Promise<KubeObject> {
  try {
    return await read();
  } catch (error) {
    if (!(error instanceof ApiError) || error.code !== 400) throw error;
    const why = error.message.replace(/^\S+ in version "[^"]*" cannot be handled as an? \S+: /, '');
    const badValue = redactIfSecret(target, () =>
      isStrategic ? goValue(patch) : stringifyJson(result),
    );
    throw invalidObject({ group: '', kind: '' }, '', [invalid('patch', badValue, why)]);
  }
}
