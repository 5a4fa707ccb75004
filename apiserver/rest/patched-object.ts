// What a patch has made, read as an object. What is wrong with it is the patch's fault: 422 on the field `patch`, as upstream has it.
import { ApiError } from '../apimachinery/api-error.js';
import { invalid, invalidObject } from '../apimachinery/validation/field-error.js';
import { stringifyJson } from '../apimachinery/json/json.js';
import type { Json, JsonObject, KubeObject } from '../apimachinery/kube-object.js';
import { shownOf } from '../apimachinery/redacted.js';
import { goValue } from '../patch/managed-fields/go-format.js';

/** A strategic merge is told of by its patch, the others by what they have made. */
export interface Patched {
  /** What there was before. */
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
    const shown = shownOf(target, () => (isStrategic ? goValue(patch) : stringifyJson(result)));
    throw invalidObject({ group: '', kind: '' }, '', [invalid('patch', shown, why)]);
  }
}
