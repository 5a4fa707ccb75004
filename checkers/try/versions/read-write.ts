// Reads what a request wrote. A stored object would also show the defaults of the current release.
import { getString } from '../../../apiserver/apimachinery/field-accessors.js';
import {
  apiVersionOf,
  isJsonObject,
  type Json,
} from '../../../apiserver/apimachinery/kube-object.js';
import type { RestRequest } from '../../../apiserver/rest/rest-request.js';
import { decodeBody, decodeValue } from '../../../apiserver/schema/decode.js';
import { decodeUtf8 } from '../../../runtime/utf8.js';
import type { Write } from './compare.js';
import { findUses } from './find-uses.js';

/** Returns undefined unless the request, which must have been accepted, uses a feature. */
export function readWrite(request: RestRequest): Write | undefined {
  const { verb, resource, subresource, contentType, query } = request;
  if (resource.isCustom === true || subresource !== undefined || verb.startsWith('delete'))
    return undefined;
  const type = { apiVersion: apiVersionOf(resource.group, resource.version), kind: resource.kind };
  const body = request.value ?? decode(request);
  const parts = (Array.isArray(body) ? body.map(toPartialObject) : [body]).filter(isJsonObject);
  const uses = parts.flatMap((part) => findUses(type, part));
  if (uses.length === 0) return undefined;
  const namespace = resource.scope === 'Namespaced' ? request.namespace : undefined;
  const nameIn = (key: string): string => getString(parts[0], 'metadata', key);
  const name = request.name ?? (nameIn('name') || nameIn('generateName'));
  // Protobuf has no unknown fields that a server would report.
  const isValidated =
    query.get('fieldValidation') === 'Strict' && !contentType.endsWith('protobuf');
  const isStrict = isValidated || contentType.startsWith('application/apply-patch');
  return { object: { ...type, namespace, name }, uses, isStrict };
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

/** Converts an operation of a JSON patch to an object that has only the value that it sets. */
function toPartialObject(operation: Json): Json {
  if (!isJsonObject(operation) || !['add', 'replace'].includes(getString(operation, 'op')))
    return null;
  return getString(operation, 'path')
    .split('/')
    .slice(1)
    .reduceRight<Json>((value, key) => {
      if (!/^(?:\d{1,3}|-)$/.test(key)) return { [key]: value };
      return [...Array<Json>(key === '-' ? 0 : Number(key)).fill(null), value];
    }, operation['value'] ?? null);
}
