// Reads the objects of one --sample, which is a file or a directory that test-controller applies to
// give the controller work. A directory with a kustomization stands for what `kubectl apply -k`
// applies, because kubebuilder projects keep alternatives and drafts beside it.
import { join, resolve, sep } from 'node:path';
import { parseApiVersion } from '../../../apiserver/apimachinery/kube-object.ts';
import {
  readDocuments,
  type SourceManifest,
} from '../../../apiserver/apimachinery/manifest-reader.ts';
import { append } from '../../../runtime/collections/collections.ts';
import { findManifestFiles } from '../../../runtime/files/glob.ts';
import { loadSources } from '../../../cluster/server/initial-objects/manifests.ts';
import { UsageError } from '../../../runtime/options/flag-parser.ts';
import { findStrings } from '../../repository/files/source-files.ts';
import { findKustomizationFile, renderKustomization } from '../../repository/kustomize/program.ts';
import { readInputFile } from '../../../runtime/files/read-input.ts';
import type { SweepNote } from '../model/remark-types.ts';

export interface Sample {
  readonly path: string;
  readonly manifests: readonly SourceManifest[];
  /** The files of the directory that its kustomization does not list. */
  readonly unlistedFiles: readonly string[];
  readonly notes: readonly SweepNote[];
}

export async function readSample(path: string, signal?: AbortSignal): Promise<Sample> {
  const kustomization = findKustomizationFile(path);
  if (kustomization === undefined) return readPlainSample(path);
  try {
    const manifests = await renderKustomization(path, signal);
    if (manifests.length > 0)
      return { path, manifests, unlistedFiles: await findUnlistedFiles(kustomization), notes: [] };
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    return fallBackToPlainFiles(path, error.message);
  }
  return fallBackToPlainFiles(path, 'its kustomization lists no objects');
}

async function readPlainSample(path: string): Promise<Sample> {
  return { path, manifests: await loadSources([path]), unlistedFiles: [], notes: [] };
}

async function fallBackToPlainFiles(path: string, reason: string): Promise<Sample> {
  const sample = await readPlainSample(path);
  const message = `${path} was read as plain files, because ${reason}`;
  return { ...sample, notes: [{ assumption: 'kustomization-not-rendered', message }] };
}

/** Returns the manifest files in a kustomization's directory that it does not list. */
async function findUnlistedFiles(kustomization: string): Promise<string[]> {
  const directory = join(kustomization, '..');
  const listedPaths = readListedPaths(kustomization, directory);
  const isListed = (file: string): boolean =>
    listedPaths.some((path) => resolve(file) === path || isBelow(file, path));
  const files = await findManifestFiles([directory], { recursive: true });
  return files.filter((file) => resolve(file) !== resolve(kustomization) && !isListed(file));
}

/**
 * Returns the absolute paths of the files and subdirectories that a kustomization may list. Many
 * fields can name one, such as a resource, a patch or a generator's input, so every string counts.
 */
function readListedPaths(kustomization: string, directory: string): string[] {
  const ignoreWarning = (): void => undefined;
  const documents = readDocuments(readInputFile(kustomization), kustomization, ignoreWarning);
  const strings = documents.flatMap(({ value }) => findStrings(value, () => true));
  // A generator's file may have the form KEY=PATH.
  const paths = strings.map((text) => resolve(directory, text.replace(/^[^=]*=/, '')));
  // A string such as `.` or `..` covers the whole directory, and would make every file look listed.
  return paths.filter((path) => isBelow(path, directory));
}

const isBelow = (path: string, directory: string): boolean =>
  resolve(path).startsWith(resolve(directory) + sep);

/**
 * Returns a note for each object that one sample defines twice, or that is already installed.
 * @param setup The manifests of -f and -k, which are installed before any sample.
 */
export function findSampleConflicts(
  samples: readonly Sample[],
  setup: readonly SourceManifest[],
  defaultNamespace: string,
): SweepNote[] {
  const installed = groupByObject(setup, defaultNamespace);
  const notes: SweepNote[] = [];
  for (const sample of samples)
    for (const [key, definitions] of groupByObject(sample.manifests, defaultNamespace)) {
      const { kind = '', metadata } = definitions[0]?.object ?? {};
      const name = `${kind} ${metadata?.name ?? ''}`;
      const sources = definitions.map(({ source }) => source).join(' and ');
      if (definitions.length > 1)
        notes.push({
          assumption: 'sample-defined-twice',
          message: `${name} is defined by ${sources}, so the controller may or may not see the earlier version; give each file its own --sample`,
        });
      const setupSource = installed.get(key)?.[0]?.source;
      if (setupSource !== undefined)
        notes.push({
          assumption: 'sample-already-installed',
          message: `${name} of ${sample.path} is already installed from ${setupSource}, so its creation is not tested`,
        });
    }
  return notes;
}

/** Groups the manifests that define the same object. */
function groupByObject(
  manifests: readonly SourceManifest[],
  defaultNamespace: string,
): Map<string, SourceManifest[]> {
  const groups = new Map<string, SourceManifest[]>();
  for (const manifest of manifests) {
    const { apiVersion, kind, metadata } = manifest.object;
    const namespace = metadata.namespace || defaultNamespace;
    const key = [parseApiVersion(apiVersion).group, kind, namespace, metadata.name].join('/');
    append(groups, key, manifest);
  }
  return groups;
}
