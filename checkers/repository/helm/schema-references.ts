// Helm follows the references of a values.schema.json to any file of the machine, and may quote that
// file in an error. It resolves a relative one against the root of the file system.
import { existsSync, readFileSync, statSync } from 'node:fs';
import { join, posix } from 'node:path';
import { isJsonObject, type Json } from '../../../apiserver/apimachinery/kube-object.js';
import { decodeText } from '../../../apiserver/apimachinery/manifest-reader.js';
import { fallBackOnError } from '../../fall-back-on-error.js';
import { foldKey } from '../kustomize/fields.js';
import { isArchive } from '../model/project-format.js';
import { listSubcharts } from './chart-dependencies.js';
import { unpackChart } from './chart-files.js';

const referenceKeywords = ['$ref', '$dynamicref', '$recursiveref', '$schema'];
const keywords = [...referenceKeywords, '$id', 'id'];

/** An identifier such as `/properties/image` is common, and names no file. */
function leadsToFile(reference: string): boolean {
  if (/^(#|https?:)/.test(reference)) return false;
  return fallBackOnError(true, () => {
    const { protocol, pathname } = new URL(reference, 'file:///');
    const [, first = ''] = posix.normalize(decodeURIComponent(pathname)).split('/');
    return (
      protocol === 'file:' && first !== '' && existsSync(/^\w:$/.test(first) ? first : `/${first}`)
    );
  });
}

const metaSchema =
  /^https?:\/\/json-schema\.org\/(?:draft-0[467]\/|draft\/(?:2019-09|2020-12)\/)?schema(?:#|$)/;

/** Helm downloads any other schema that is not a part of the chart's own, except a meta-schema. */
const isLocal = (reference: string): boolean =>
  reference.startsWith('#') || metaSchema.test(reference);

/** Resolves to the schemas of a chart and of its subcharts. `directory` is for temporary files. */
export async function readSchemas(chart: string, directory: string): Promise<Json[]> {
  // Safe because JSON.parse returns JSON. Helm rejects a schema that is not JSON.
  const schemas = [
    fallBackOnError(
      null,
      () => JSON.parse(decodeText(readFileSync(join(chart, 'values.schema.json')))) as Json,
    ),
  ];
  for (const { path } of listSubcharts(chart)) {
    const subchart =
      isArchive(path) && statSync(path).isFile() ? await unpackChart(path, directory) : path;
    schemas.push(...(await readSchemas(subchart, directory)));
  }
  return schemas;
}

export const findFileReference = (schemas: Json[]): string | undefined =>
  listStrings(schemas, keywords).find(leadsToFile);

export const hasRemoteReference = (schemas: Json[]): boolean =>
  !listStrings(schemas, referenceKeywords).every(isLocal);

export const describeFileReference = (reference: string): string =>
  `the reference ${JSON.stringify(reference)} of a values.schema.json leads out of the repository`;

/** Collects the strings of the fields, in any case. `key` is the one under which `value` stands. */
function listStrings(value: Json | undefined, fields: readonly string[], key = ''): string[] {
  if (typeof value === 'string') return fields.includes(foldKey(key)) ? [value] : [];
  if (Array.isArray(value)) return value.flatMap((item) => listStrings(item, fields, key));
  if (!isJsonObject(value)) return [];
  return Object.entries(value).flatMap(([name, member]) => listStrings(member, fields, name));
}
