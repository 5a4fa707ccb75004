// Reads the fields that a write request has sent, without the defaults that the server adds. A
// check can then see what the user's own manifest or patch said, for example to name the immutable
// field that a rejected update has changed.
import { getString } from '../../apiserver/apimachinery/field-accessors.ts';
import {
  isJsonObject,
  type Json,
  type JsonObject,
} from '../../apiserver/apimachinery/kube-object.ts';
import { unescapeSegment } from '../../apiserver/patch/json-pointer.ts';
import type { RestRequest } from '../../apiserver/rest/rest-request.ts';
import { decodeBody, decodeValue } from '../../apiserver/schema/decode.ts';
import { decodeUtf8 } from '../../runtime/text/utf8.ts';

/**
 * Returns the object or the merge patch of a request. For a JSON patch, it returns one partial object
 * for each value that the patch sets.
 * @throws ApiError if the body cannot be decoded.
 */
export function readSentFields(request: RestRequest): JsonObject[] {
  // An in-process request carries its body as `value`, which needs no decoding.
  const body = request.value ?? decode(request);
  const parts = Array.isArray(body) ? body.map(toPartialObject) : [body];
  return parts.filter(isJsonObject);
}

function decode({ body, contentType }: RestRequest): Json {
  if (contentType.endsWith('protobuf')) return decodeBody(body, contentType).value;
  try {
    // Clients send JSON even with a YAML media type, and this parser is by far the fastest.
    // Safe because JSON.parse returns JSON.
    return JSON.parse(decodeUtf8(body)) as Json;
  } catch {
    return decodeValue(body, contentType).value;
  }
}

/** Converts the operation `add /a/1 = "x"` to `{a: [null, "x"]}`. Only `add` and `replace` set values. */
function toPartialObject(operation: Json): Json {
  if (!isJsonObject(operation) || !['add', 'replace'].includes(getString(operation, 'op')))
    return null;
  const keys = getString(operation, 'path').split('/').slice(1).map(unescapeSegment);
  return keys.reduceRight(wrapInParent, operation['value'] ?? null);
}

function wrapInParent(value: Json, key: string): Json {
  // This key appends to a list: see RFC 6902, section 4.1.
  if (key === '-') return [value];
  // The list is padded up to the index, so the limit of three digits keeps it small.
  const isIndex = /^\d{1,3}$/.test(key);
  return isIndex ? [...Array<Json>(Number(key)).fill(null), value] : { [key]: value };
}
