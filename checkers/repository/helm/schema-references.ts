// Helm follows the references of a values.schema.json to any file of the machine, and may quote that
// file in an error. It resolves a relative one against the root of the file system.
import { existsSync, readFileSync, statSync } from 'node:fs';
import { join, posix } from 'node:path';
import type { Json } from '../../../apiserver/apimachinery/kube-object.js';
import { decodeText } from '../../../apiserver/apimachinery/manifest-reader.js';
import { fallBackOnError } from '../../fall-back-on-error.js';
import { isArchive } from '../project-format.js';
import { listSubcharts } from './chart-dependencies.js';
import { unpackChart } from './chart-files.js';
import { listStrings } from '../kustomize/named-files.js';

const keywords = ['$ref', '$dynamicref', '$recursiveref', '$schema', '$id', 'id'];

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

/** Resolves to the first such reference of a chart or its subcharts. `directory` is for temporary files. */
export async function findFileReference(
  chart: string,
  directory: string,
): Promise<string | undefined> {
  // Safe because JSON.parse returns JSON. Helm rejects a schema that is not JSON.
  const schema = fallBackOnError(
    null,
    () => JSON.parse(decodeText(readFileSync(join(chart, 'values.schema.json')))) as Json,
  );
  let reference = listStrings(schema, keywords).find(leadsToFile);
  for (const { path } of listSubcharts(chart)) {
    const subchart =
      isArchive(path) && statSync(path).isFile() ? await unpackChart(path, directory) : path;
    reference ??= await findFileReference(subchart, directory);
  }
  return reference;
}

export const describeFileReference = (reference: string): string =>
  `the reference ${JSON.stringify(reference)} of a values.schema.json leads out of the repository`;
