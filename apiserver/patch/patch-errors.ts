// Patch errors with kube-apiserver's status codes and messages: 400 for a malformed patch, 422 for
// one that does not apply to the object, and 500 for one that is invalid for the type.
import { ApiError, badRequest } from '../apimachinery/api-error.ts';
import { isJsonObject, type Json, type JsonObject, jsonKind } from '../apimachinery/kube-object.ts';

/** Returns kube-apiserver's generic 422 error. The reason is logged but not sent to the client. */
export function inapplicablePatchError(reason: string, cause: Error = new Error(reason)): ApiError {
  return new ApiError(
    422,
    'Invalid',
    'the server rejected our request due to an error in our request',
    { details: {}, cause },
  );
}

/** Returns a 500 error without a reason, as kube-apiserver does for errors it does not classify. */
export function unclassifiedError(text: string): ApiError {
  return new ApiError(500, '', text);
}

export function requireObjectPatch(value: Json, type: 'merge' | 'strategic'): JsonObject {
  if (isJsonObject(value)) return value;
  // Go decodes null as an empty map.
  if (value === null && type === 'strategic') return {};
  if (value === null) throw badRequest('Invalid JSON Patch');
  throw badRequest(
    type === 'merge' ? `error decoding patch: ${notAMapMessage(value)}` : notAMapMessage(value),
  );
}

export const notAMapMessage = (value: Json): string =>
  `json: cannot unmarshal ${jsonKind(value)} into Go value of type map[string]interface {}`;
