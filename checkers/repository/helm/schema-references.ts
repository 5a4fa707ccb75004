// Helm follows the references of a values.schema.json to any file of the machine, and may quote that
// file in an error. It resolves a relative one against the root of the file system.
import { existsSync } from 'node:fs';
import { join, posix } from 'node:path';
import { isJsonObject, type Json } from '../../../apiserver/apimachinery/kube-object.ts';
import { fallBackOnError } from '../../fall-back-on-error.ts';
import { readText } from '../files/source-files.ts';
import { foldKey } from '../kustomize/fields.ts';

const referenceKeywords = ['$ref', '$dynamicref', '$recursiveref', '$schema'];
/** These change the base against which a reference is resolved. */
const identifierKeywords = ['$id', 'id'];

/** An identifier such as `/properties/image` is common, and names no file. */
function leadsToFile(reference: string): boolean {
  if (/^(#|https?:)/.test(reference)) return false;
  return fallBackOnError(true, () => {
    const { protocol, pathname } = new URL(reference, 'file:///');
    const [, topDirectory = ''] = posix.normalize(decodeURIComponent(pathname)).split('/');
    if (protocol !== 'file:' || topDirectory === '') return false;
    const isWindowsDrive = /^\w:$/.test(topDirectory);
    return existsSync(isWindowsDrive ? topDirectory : `/${topDirectory}`);
  });
}

const metaSchema =
  /^https?:\/\/json-schema\.org\/(?:draft-0[467]\/|draft\/(?:2019-09|2020-12)\/)?schema(?:#|$)/;

/** Helm downloads any other schema that is not a part of the chart's own, except a meta-schema. */
const isLocal = (reference: string): boolean =>
  reference.startsWith('#') || metaSchema.test(reference);

/** Helm itself rejects a schema that is not JSON. */
export const readSchema = (chart: string): Json =>
  // Safe because JSON.parse returns JSON.
  fallBackOnError(null, () => JSON.parse(readText(join(chart, 'values.schema.json'))) as Json);

/** Says why Helm must not get these charts, if one of their schemas refers to a file. */
export function describeFileReference(charts: readonly string[]): string | undefined {
  const keywords = [...referenceKeywords, ...identifierKeywords];
  const reference = listStrings(charts.map(readSchema), keywords).find(leadsToFile);
  if (reference === undefined) return undefined;
  return `the reference ${JSON.stringify(reference)} of a values.schema.json leads out of the repository`;
}

export const hasRemoteReference = (chart: string): boolean =>
  !listStrings(readSchema(chart), referenceKeywords).every(isLocal);

/**
 * This part of a meta-schema, which Helm has built in, accepts any value. A reference to it leaves
 * the keywords beside `$ref` as they were: ignored up to draft 7, and applied in later drafts.
 */
const anyValue = 'http://json-schema.org/draft-07/schema#/properties/default';

/** The keys below these keywords are names, which may equal a keyword. */
const nameMaps = ['properties', 'patternProperties', 'definitions', '$defs', 'dependentSchemas'];

/** Whether a keyword could reject a valid value once a reference accepts everything. */
function needsExactReferences(keyword: string, value: Json | undefined): boolean {
  if (['unevaluatedProperties', 'unevaluatedItems', 'maxContains'].includes(keyword)) return true;
  return ['oneOf', 'not', 'if'].includes(keyword) && listStrings(value, ['$ref']).length > 0;
}

/** Returns a schema that accepts all that the given one does, and needs no download. */
export function withoutRemoteReferences(schema: Json, hasNames = false): Json {
  if (Array.isArray(schema)) return schema.map((item) => withoutRemoteReferences(item));
  if (!isJsonObject(schema)) return schema;
  const entries = Object.entries(schema).flatMap(([key, value = null]): [string, Json][] => {
    if (typeof value === 'string' && referenceKeywords.includes(foldKey(key)) && !isLocal(value))
      return foldKey(key) === '$schema' ? [] : [[key, anyValue]];
    if (!hasNames && needsExactReferences(key, value)) return [];
    return [[key, withoutRemoteReferences(value, !hasNames && nameMaps.includes(key))]];
  });
  return Object.fromEntries(entries);
}

/** Collects the strings of the fields, in any case. `key` is the one under which `value` stands. */
function listStrings(value: Json | undefined, fields: readonly string[], key = ''): string[] {
  if (typeof value === 'string') return fields.includes(foldKey(key)) ? [value] : [];
  if (Array.isArray(value)) return value.flatMap((item) => listStrings(item, fields, key));
  if (!isJsonObject(value)) return [];
  return Object.entries(value).flatMap(([name, member]) => listStrings(member, fields, name));
}
