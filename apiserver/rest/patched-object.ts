// Decodes the result of a patch. As in upstream, errors are a 422 on the field `patch`.
import { ApiError } from '../apimachinery/api-error.js';
import { invalid, invalidObject } from '../apimachinery/validation/field-error.js';
import { stringifyJson } from '../apimachinery/json/json.js';
import type { Json, JsonObject, KubeObject } from '../apimachinery/kube-object.js';
import { redactIfSecret } from '../apimachinery/redacted.js';
import { goValue } from '../patch/managed-fields/go-format.js';

/** Errors quote the patch for a strategic merge, and the result for other patch types. */
export interface Patched {
  /** The object before the patch. */
  readonly target: JsonObject;
  readonly isStrategic: boolean;
  readonly patch: Json;
  readonly result: JsonObject;
}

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
