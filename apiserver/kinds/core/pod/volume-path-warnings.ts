// Warns about overlapping paths in a volume: two files with the same path, or a file whose path is
// a parent directory of another.
import type { JsonObject } from '../../../apimachinery/kube-object.ts';
import {
  getObject,
  getObjects,
  isEmpty,
  isSet,
  getString,
} from '../../../apimachinery/field-accessors.ts';
import { maxWarnings } from './port-warnings.ts';

interface VolumeFile {
  readonly path: string;
  /** Empty unless the volume is projected. */
  readonly source: string;
}

/**
 * The comparison budget per Pod. The check is quadratic, and a volume can have tens of thousands of
 * files.
 */
const maxComparisons = 100_000;
/** The cost of visiting a volume, in comparisons. */
const costPerVolume = 20;

/** Comparing this many characters of two paths costs as much as one comparison. */
const charactersPerComparison = 10;

const maxSources = 100;
const fileSourceFields = new Set(['configMap', 'secret', 'downwardAPI', 'projected']);

export function overlappingPathWarnings(spec: JsonObject): string[] {
  const warnings: string[] = [];
  const budget = { comparisons: maxComparisons };
  for (const volume of getObjects(spec, 'volumes')) {
    if (!Object.keys(volume).some((field) => fileSourceFields.has(field))) continue;
    budget.comparisons -= costPerVolume;
    const name = JSON.stringify(getString(volume, 'name'));
    const report = (description: string, files: readonly VolumeFile[]): void => {
      for (const overlap of findOverlaps(files, budget))
        warnings.push(`volume ${name} (${description}): overlapping paths: ${overlap}`);
    };
    for (const [field, describe] of plainSources) {
      const source = getObject(volume, field);
      if (source !== undefined) report(describe(source), itemFiles(source, ''));
    }
    const sources = getObjects(volume, 'projected', 'sources').slice(0, maxSources);
    for (const source of sources)
      if (isEmpty(source)) warnings.push(`volume ${name} (Projected) has no sources provided`);
    report('Projected', collectProjectedFiles(sources));
    if (warnings.length >= maxWarnings || budget.comparisons <= 0) break;
  }
  return warnings;
}

type DescribeSource = (source: JsonObject) => string;
const describeByName =
  (kind: string, field: string): DescribeSource =>
  (source) =>
    `${kind} ${JSON.stringify(getString(source, field))}`;

const itemSources = (secretField: string): readonly (readonly [string, DescribeSource])[] => [
  ['configMap', describeByName('ConfigMap', 'name')],
  ['secret', describeByName('Secret', secretField)],
  ['downwardAPI', () => 'DownwardAPI'],
];
const plainSources = itemSources('secretName');
const projectedItems = itemSources('name');

/** More files than this would exceed the comparison budget anyway. */
const maxFiles = 1000;
const itemFiles = (source: JsonObject, description: string): readonly VolumeFile[] =>
  getObjects(source, 'items')
    .slice(0, maxFiles)
    .map((item) => ({ path: getString(item, 'path'), source: description }));

const certificateFiles = [
  ['certificateChainPath', 'PodCertificate chain'],
  ['keyPath', 'PodCertificate key'],
  ['credentialBundlePath', 'PodCertificate credential bundle'],
] as const;

function collectProjectedFiles(sources: readonly JsonObject[]): readonly VolumeFile[] {
  const files: VolumeFile[] = [];
  for (const source of sources) {
    files.push(...projectedFiles(source));
    if (files.length >= maxFiles) break;
  }
  return files;
}

function projectedFiles(projection: JsonObject): readonly VolumeFile[] {
  for (const [field, describe] of projectedItems) {
    const source = getObject(projection, field);
    if (source !== undefined) return itemFiles(source, describe(source));
  }
  const token = getObject(projection, 'serviceAccountToken');
  if (token !== undefined)
    return [{ path: getString(token, 'path'), source: 'ServiceAccountToken' }];
  const bundle = getObject(projection, 'clusterTrustBundle');
  if (bundle !== undefined) {
    const name = getString(bundle, isSet(bundle, 'name') ? 'name' : 'signerName');
    const source = `ClusterTrustBundle ${JSON.stringify(name)}`;
    return [{ path: getString(bundle, 'path'), source }];
  }
  const certificate = getObject(projection, 'podCertificate');
  return certificateFiles
    .map(([field, source]) => ({ path: getString(certificate, field), source }))
    .filter(({ path }) => path !== '');
}

function findOverlaps(
  all: readonly VolumeFile[],
  budget: { comparisons: number },
): readonly string[] {
  const files = all
    .map(({ path, source }) => ({ prefix: `${trimTrailingSlashes(path)}/`, source }))
    .filter(({ prefix }) => prefix !== '/');
  const found: string[] = [];
  for (const [index, file] of files.entries())
    for (const other of files.slice(0, index)) {
      if (budget.comparisons <= 0 || found.length >= maxWarnings) return found;
      budget.comparisons--;
      const isLonger = file.prefix.length > other.prefix.length;
      const [long, short] = isLonger ? [file.prefix, other.prefix] : [other.prefix, file.prefix];
      // Every prefix ends in a slash, so one character rules out most pairs cheaply.
      if (long.charAt(short.length - 1) !== '/') continue;
      budget.comparisons -= Math.floor(short.length / charactersPerComparison);
      if (long.startsWith(short)) found.push(`${formatFile(file)} with ${formatFile(other)}`);
    }
  return found;
}

function trimTrailingSlashes(path: string): string {
  let end = path.length;
  while (path.charAt(end - 1) === '/') end--;
  return path.slice(0, end);
}

const formatFile = ({ prefix, source }: { prefix: string; source: string }): string =>
  JSON.stringify(prefix.slice(0, -1)) + (source === '' ? '' : ` (${source})`);
