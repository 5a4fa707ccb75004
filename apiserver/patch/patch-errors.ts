// The three ways a patch fails, with the codes and words of the real server: the patch is malformed (400), it
// does not fit the object (422, the reason is only logged), or its content makes no sense for the type (500).
import { ApiError, badRequest } from '../apimachinery/api-error.js';
import { isJsonObject, type Json, type JsonObject } from '../apimachinery/kube-object.js';

/** 422 without a kind or name; the real server tells the client no more than this either. */
export function unfitPatch(why: string, cause: Error = new Error(why)): ApiError {
  return new ApiError(
    422,
    'Invalid',
    'the server rejected our request due to an error in our request',
    { details: {}, cause },
  );
}

/** An error the real server does not classify: code 500, no reason, the bare text. */
export function unclassified(text: string): ApiError {
  return new ApiError(500, '', text);
}

/** What Go's decoder says it met where it wanted something else. */
export function jsonKind(value: Json): string {
  if (Array.isArray(value)) return 'array';
  if (typeof value === 'boolean') return 'bool';
  return typeof value === 'bigint' ? 'number' : typeof value;
}

/** What a merge or a strategic merge patch must be. */
export function objectPatch(value: Json, type: 'merge' | 'strategic'): JsonObject {
  if (isJsonObject(value)) return value;
  // Go reads a null into a map without members.
  if (value === null && type === 'strategic') return {};
  if (value === null) throw badRequest('Invalid JSON Patch');
  throw badRequest(type === 'merge' ? `error decoding patch: ${notAMap(value)}` : notAMap(value));
}

export const notAMap = (value: Json): string =>
  `json: cannot unmarshal ${jsonKind(value)} into Go value of type map[string]interface {}`;
