// Decides whether the input of --prune may lack an object that the user's files do hold.
import type { KubeObject } from '../../apiserver/apimachinery/kube-object.ts';
import {
  decodeText,
  ManifestError,
  readDocumentsWithText,
  toManifests,
} from '../../apiserver/apimachinery/manifest-reader.ts';
import {
  splitFilename,
  type ManifestInputs,
  type ManifestLocations,
} from '../../client/manifests/manifests.ts';
import { formatObjectName } from '../../client/rest-mapper.ts';
import type { PruneCandidate } from './pruner.ts';
import type { ApplyInput } from './read-to-apply.ts';

/**
 * Resolves to the reason to prune nothing, if there is one. A skipped file counts only if it holds a
 * candidate, so that the unrelated manifests of a package in node_modules do not prevent pruning.
 */
export async function explainIncompleteInput(
  candidates: readonly PruneCandidate[],
  { mergedDocuments: [merged] }: ApplyInput,
  { filename, recursive = false }: ManifestLocations,
  inputs: ManifestInputs,
): Promise<string | undefined> {
  if (candidates.length === 0 || filename === undefined) return undefined;
  if (merged !== undefined) return `a repeated key may hide an object in ${merged}`;
  for (const argument of splitFilename(filename, inputs)) {
    for await (const [file, bytes] of inputs.readSkipped?.(argument, recursive) ?? []) {
      const candidate = await findInFile(candidates, file, bytes);
      if (candidate === undefined) continue;
      const label = formatObjectName(candidate.resource, candidate.object.metadata.name ?? '');
      return `${label} is in ${file}, which was skipped; add that file with -f, or delete the object`;
    }
  }
  return undefined;
}

async function findInFile(
  candidates: readonly PruneCandidate[],
  file: string,
  bytes: Uint8Array,
): Promise<PruneCandidate | undefined> {
  const text = decodeText(bytes);
  const mentioned = candidates.filter(({ object: { kind, metadata } }) =>
    ['apiVersion', kind, metadata.name ?? ''].every((word) => text.includes(word)),
  );
  if (mentioned.length === 0) return undefined;
  const { Locator } = await import('../../client/diagnostics/locator.ts');
  try {
    const documents = readDocumentsWithText(bytes, file);
    // After a missing "---", the keys of the next object overwrite those of the one before.
    if (documents.some(({ parsed }) => new Locator(file, parsed).mayMergeObjects))
      return mentioned[0];
    const manifests = documents.flatMap(({ value }) => toManifests(value, file));
    return mentioned.find((live) => manifests.some(({ object }) => mayName(object, live.object)));
  } catch (error) {
    // An invalid file may hold any object that it mentions.
    if (error instanceof ManifestError) return mentioned[0];
    throw error;
  }
}

function mayName({ kind, metadata }: KubeObject, live: KubeObject): boolean {
  const { name, namespace = '' } = live.metadata;
  if (kind !== live.kind || metadata.name !== name) return false;
  return namespace === '' || ['', namespace].includes(metadata.namespace ?? '');
}
