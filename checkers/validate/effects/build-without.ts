// Builds a temporary copy of a kustomization and its bases, in which some patches, replacements or
// `images` entries are disabled. unmatched-edits.ts compares the output with that of the real
// files: if both are equal, the disabled edits have no effect.
//
// To disable an edit, the copy replaces its selector with one that matches nothing. For example,
// `target: {kind: Pod, name: web}` becomes `target: {kind: MatchesNothing, name: matches-nothing}`.
// Removing the edit instead could leave a list empty, which kustomize rejects.
import { dirname, resolve } from 'node:path';
import { cloneJson, stringifyJson } from '../../../apiserver/apimachinery/json/json.ts';
import { isJsonObject, type Json } from '../../../apiserver/apimachinery/kube-object.ts';
import { memberAt } from '../../../client/diagnostics/problem.ts';
import { BuildFailure } from '../../repository/kustomize/program.ts';
import { RepositoryReader } from '../../repository/model/reader.ts';
import { buildTree, type BuildContext, type Copy } from '../../repository/overlay/build-tree.ts';
import { isInside, leadsOut } from '../../repository/files/root.ts';
import { fieldNameOf, type SourceField } from '../../repository/files/source-files.ts';
import type { SelectedTree } from '../kustomize/select-trees.ts';
import type { Selector } from './selectors.ts';

/** The value that disables each type of selector. */
const matchingNothing: Readonly<Record<Selector['type'], Json>> = {
  patch: { kind: 'MatchesNothing', name: 'matches-nothing' },
  replacement: { kind: 'MatchesNothing' },
  image: 'matches-nothing.invalid',
};

/**
 * Returns the objects of the copy's build, in the format of `stringifyObjects`, or undefined if the
 * copy cannot be built. The caller must not pass a tree with build blockers, such as a remote base,
 * because kustomize would fetch it.
 */
export async function buildWithout(
  disabled: readonly Selector[],
  selected: SelectedTree,
  context: Omit<BuildContext, 'index'>,
): Promise<string | undefined> {
  const { tree, index } = selected;
  const files = [...tree.roles.keys()];
  // Only files inside the repository can be copied.
  if (files.some((file) => leadsOut(index.repository.root, file))) return undefined;
  const copy = copyTree(selected, disabled);
  try {
    const { manifests } = await buildTree(tree, { ...context, index }, copy);
    return stringifyObjects(manifests);
  } catch (error) {
    if (error instanceof BuildFailure) return undefined;
    throw error;
  }
}

/** Turns the objects of a build into one text, so that two builds can be compared with `===`. */
export const stringifyObjects = (built: readonly { readonly object: Json }[]): string =>
  stringifyJson(built.map(({ object }) => object));

/** Returns the files and the symbolic links of the copy. `buildTree` writes them to the disk. */
function copyTree({ tree, index }: SelectedTree, disabled: readonly Selector[]): Copy {
  const { repository, sources } = index;
  const readForCopy = (file: string): Buffer => {
    // The top kustomization is always written from memory, because it may not be on the disk: Flux
    // generates one for a directory that has none.
    const isTop = file === tree.top.file;
    const hasDisabledSelector = disabled.some(({ at }) => at.file === file);
    if (!isTop && !hasDisabledSelector) return new RepositoryReader(repository.root).read(file);
    const documents = isTop ? [tree.top.content] : sources.documentsOf(file);
    return Buffer.from(documents.map((it) => disableSelectors(it, disabled)).join('\n---\n'));
  };
  const contents = new Map([...tree.roles.keys()].map((file) => [file, readForCopy(file)]));
  // So far, `contents` has each file under its real path. If a kustomization names a file or a base
  // through a symbolic link, kustomize must find it under the link's path too.
  const links = new Map<string, string>();
  for (const { directory, name, target } of tree.references) {
    const namedPath = resolve(directory, name);
    if (!isInside(repository.root, namedPath)) continue;
    if (target.type === 'file' && target.file !== namedPath)
      contents.set(namedPath, readForCopy(target.file));
    if (target.type === 'kustomization' && dirname(target.file) !== namedPath)
      links.set(namedPath, dirname(target.file));
  }
  // `tree.restricted` has the references such as `../shared/pod.yaml`, which kustomize refuses by
  // default. If there are any, `readsAnyFile` turns off its load restrictor.
  return { contents, links, readsAnyFile: tree.restricted.length > 0 };
}

/**
 * Returns a document in which each of the disabled selectors matches nothing. The text is JSON,
 * which kustomize reads as YAML.
 */
function disableSelectors(
  { file, document, value = null }: SourceField,
  disabled: readonly Selector[],
): string {
  const copy = cloneJson(value);
  for (const { type, at } of disabled) {
    const parent = memberAt(copy, at.path.slice(0, -1));
    const isInDocument = at.file === file && at.document.firstLine === document.firstLine;
    if (isInDocument && isJsonObject(parent)) parent[fieldNameOf(at)] = matchingNothing[type];
  }
  return stringifyJson(copy);
}
