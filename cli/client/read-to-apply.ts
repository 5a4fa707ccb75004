// Reads the manifests of `apply` and `diff`: the files of -f, or what kustomize builds for -k.
import { valueAt } from '../../apiserver/apimachinery/field-accessors.ts';
import {
  isJsonObject,
  stringOrEmpty,
  type KubeObject,
} from '../../apiserver/apimachinery/kube-object.ts';
import type { LabelSelector } from '../../apiserver/apimachinery/selectors/label-selector.ts';
import {
  readManifestSet,
  type ManifestLocations,
  type ManifestSet,
} from '../../client/manifests/manifests.ts';
import { errorMessage } from '../../runtime/text/error-message.ts';
import { UsageError } from '../../runtime/options/flag-parser.ts';
import type { ClientHost } from './host.ts';

interface InputFlags extends ManifestLocations {
  readonly kustomize?: string | undefined;
  readonly selector?: string | undefined;
}

export interface ApplyInput extends ManifestSet {
  /** The locations of the documents in which one object may have overwritten another. */
  readonly mergedDocuments: readonly string[];
}

/** Returns the manifests that match -l. Throws if the files are valid and none does. */
export async function readToApply(flags: InputFlags, host: ClientHost): Promise<ApplyInput> {
  if (flags.selector === undefined) return readAll(flags, host);
  const isSelected = await compileSelector(flags.selector);
  const { manifests: all, errors, mergedDocuments } = await readAll(flags, host);
  const manifests = all.filter(({ object }) => isSelected(object));
  if (manifests.length + errors.length === 0)
    throw new UsageError(`no objects match the selector ${JSON.stringify(flags.selector)}`);
  return { manifests, errors, mergedDocuments };
}

async function compileSelector(text: string): Promise<(object: KubeObject) => boolean> {
  // A blank selector, as from an unset variable, would let --prune select everything.
  if (text.trim() === '') throw new UsageError('--selector may not be empty');
  const { parseLabelSelector } =
    await import('../../apiserver/apimachinery/selectors/label-selector.ts');
  let selector: LabelSelector;
  try {
    selector = parseLabelSelector(text);
  } catch (error) {
    throw new UsageError(`--selector: ${errorMessage(error)}`);
  }
  return (object) => {
    const labels = valueAt(object, ['metadata', 'labels']) ?? {};
    // Malformed labels select the object, so that the server rejects it and it is not pruned.
    if (!isJsonObject(labels)) return true;
    const entries = Object.entries(labels).map(([key, value]) => [key, value ?? ''] as const);
    if (entries.some(([, value]) => typeof value !== 'string')) return true;
    return selector.matches(
      Object.fromEntries(entries.map(([key, value]) => [key, stringOrEmpty(value)])),
    );
  };
}

async function readAll(flags: InputFlags, host: ClientHost): Promise<ApplyInput> {
  const { kustomize: directory } = flags;
  if (directory === undefined) {
    const mergedDocuments: string[] = [];
    const set = await readManifestSet(flags, {
      ...host.manifests,
      onMergedDocument: (source) => mergedDocuments.push(source),
    });
    return { ...set, mergedDocuments };
  }
  if (flags.filename !== undefined || flags.recursive === true)
    throw new UsageError('-k cannot be used with -f or -R');
  const manifests = await host.renderKustomization(directory);
  if (manifests.length === 0) throw new UsageError(`no objects in ${directory}`);
  return { manifests, errors: [], mergedDocuments: [] };
}
