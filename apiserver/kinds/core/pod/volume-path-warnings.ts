// Warns about overlapping paths in a volume: two files with the same path, or a file whose path is
// a parent directory of another.
import type { JsonObject } from '../../../apimachinery/kube-object.js';
import { child, children, isEmpty, isSet, text } from '../../validation/field-accessors.js';
import { warningsMax } from './port-warnings.js';

interface File {
  readonly path: string;
  /** Empty unless the volume is projected. */
  readonly source: string;
}

/**
 * The comparison budget per Pod. The check is quadratic, and a volume can have tens of thousands of
 * files.
 */
const comparisonsMax = 100_000;
/** The cost of visiting a volume, in comparisons. */
const comparisonsOfVolume = 20;

/** Comparing this many characters of two paths costs as much as one comparison. */
const charactersOfComparison = 10;

const sourcesMax = 100;
const withFiles = new Set(['configMap', 'secret', 'downwardAPI', 'projected']);

/** Returns the warnings for all volumes of a Pod spec. */
export function overlappingFiles(spec: JsonObject): string[] {
  const warnings: string[] = [];
  const left = { comparisons: comparisonsMax };
  for (const volume of children(spec, 'volumes')) {
    if (!Object.keys(volume).some((field) => withFiles.has(field))) continue;
    left.comparisons -= comparisonsOfVolume;
    const name = JSON.stringify(text(volume, 'name'));
    const tell = (what: string, files: readonly File[]): void => {
      for (const overlap of overlaps(files, left))
        warnings.push(`volume ${name} (${what}): overlapping paths: ${overlap}`);
    };
    for (const [field, what] of plainSources) {
      const source = child(volume, field);
      if (source !== undefined) tell(what(source), itemsOf(source, ''));
    }
    const sources = children(volume, 'projected', 'sources').slice(0, sourcesMax);
    for (const source of sources)
      if (isEmpty(source)) warnings.push(`volume ${name} (Projected) has no sources provided`);
    tell('Projected', filesOf(sources));
    if (warnings.length >= warningsMax || left.comparisons <= 0) break;
  }
  return warnings;
}

type Named = (source: JsonObject) => string;
const named =
  (kind: string, field: string): Named =>
  (source) =>
    `${kind} ${JSON.stringify(text(source, field))}`;
const configMap = named('ConfigMap', 'name');
const downwardApi: Named = () => 'DownwardAPI';

const plainSources: readonly (readonly [field: string, what: Named])[] = [
  ['configMap', configMap],
  ['secret', named('Secret', 'secretName')],
  ['downwardAPI', downwardApi],
];

const projectedItems: readonly (readonly [field: string, what: Named])[] = [
  ['configMap', configMap],
  ['secret', named('Secret', 'name')],
  ['downwardAPI', downwardApi],
];

/** More files than this would exceed the comparison budget anyway. */
const filesMax = 1000;
const itemsOf = (source: JsonObject, shown: string): readonly File[] =>
  children(source, 'items')
    .slice(0, filesMax)
    .map((item) => ({ path: text(item, 'path'), source: shown }));

const certificateFiles = [
  ['certificateChainPath', 'PodCertificate chain'],
  ['keyPath', 'PodCertificate key'],
  ['credentialBundlePath', 'PodCertificate credential bundle'],
] as const;

function filesOf(sources: readonly JsonObject[]): readonly File[] {
  const files: File[] = [];
  for (const source of sources) {
    files.push(...projectedFiles(source));
    if (files.length >= filesMax) break;
  }
  return files;
}

function projectedFiles(projection: JsonObject): readonly File[] {
  for (const [field, what] of projectedItems) {
    const source = child(projection, field);
    if (source !== undefined) return itemsOf(source, what(source));
  }
  const token = child(projection, 'serviceAccountToken');
  if (token !== undefined) return [{ path: text(token, 'path'), source: 'ServiceAccountToken' }];
  const bundle = child(projection, 'clusterTrustBundle');
  if (bundle !== undefined) {
    const name = text(bundle, isSet(bundle, 'name') ? 'name' : 'signerName');
    const source = `ClusterTrustBundle ${JSON.stringify(name)}`;
    return [{ path: text(bundle, 'path'), source }];
  }
  const certificate = child(projection, 'podCertificate');
  return certificateFiles
    .map(([field, source]) => ({ path: text(certificate, field), source }))
    .filter(({ path }) => path !== '');
}

function overlaps(all: readonly File[], left: { comparisons: number }): readonly string[] {
  const files = all
    .map(({ path, source }) => ({ folder: `${withoutEnd(path)}/`, source }))
    .filter(({ folder }) => folder !== '/');
  const found: string[] = [];
  for (const [index, file] of files.entries())
    for (const other of files.slice(0, index)) {
      if (left.comparisons <= 0 || found.length >= warningsMax) return found;
      left.comparisons--;
      const isLonger = file.folder.length > other.folder.length;
      const [long, short] = isLonger ? [file.folder, other.folder] : [other.folder, file.folder];
      if (long.charAt(short.length - 1) !== '/') continue;
      left.comparisons -= Math.floor(short.length / charactersOfComparison);
      if (long.startsWith(short)) found.push(`${shown(file)} with ${shown(other)}`);
    }
  return found;
}

function withoutEnd(path: string): string {
  let end = path.length;
  while (path.charAt(end - 1) === '/') end--;
  return path.slice(0, end);
}

const shown = ({ folder, source }: { folder: string; source: string }): string =>
  JSON.stringify(folder.slice(0, -1)) + (source === '' ? '' : ` (${source})`);
