// Builds a copy of a tree in which some edits are disabled. If the output stays the same, those
// edits have no effect.
import { dirname, resolve } from 'node:path';
import { cloneJson, stringifyJson } from '../../../apiserver/apimachinery/json/json.js';
import { isJsonObject, type Json } from '../../../apiserver/apimachinery/kube-object.js';
import { memberAt } from '../../../client/diagnostics/problem.js';
import { BuildFailure } from '../../repository/kustomize/program.js';
import { RepositoryReader } from '../../repository/model/reader.js';
import { buildTree, type BuildContext } from '../../repository/overlay/build-tree.js';
import { isInside, leadsOut } from '../../repository/files/root.js';
import { fieldNameOf, type SourceField } from '../../repository/files/source-files.js';
import type { SelectedTree } from '../kustomize/select-trees.js';
import type { Selector } from './selectors.js';

/**
 * An edit is disabled by giving it one of these selectors. Removing it could leave a list empty,
 * which kustomize rejects.
 */
const matchingNothing: Readonly<Record<Selector['type'], Json>> = {
  patch: { kind: 'MatchesNothing', name: 'matches-nothing' },
  replacement: { kind: 'MatchesNothing' },
  image: 'matches-nothing.invalid',
};

export const stringifyObjects = (built: readonly { readonly object: Json }[]): string =>
  stringifyJson(built.map(({ object }) => object));

/**
 * Returns the built objects as text, or undefined if the copy cannot be built. The caller must pass
 * a tree without build blockers, such as a remote base.
 */
export async function buildWithout(
  disabled: readonly Selector[],
  { tree, index }: SelectedTree,
  context: Omit<BuildContext, 'index'>,
): Promise<string | undefined> {
  const { repository, sources } = index;
  if ([...tree.roles.keys()].some((file) => leadsOut(repository.root, file))) return undefined;
  // The top kustomization is always written from memory, because Flux may have generated it.
  const read = (file: string): Buffer => {
    const documents = file === tree.top.file ? [tree.top.content] : sources.documentsOf(file);
    const isRewritten = file === tree.top.file || disabled.some(({ at }) => at.file === file);
    if (!isRewritten) return new RepositoryReader(repository.root).read(file);
    return Buffer.from(documents.map((it) => rewrite(it, disabled)).join('\n---\n'));
  };
  const contents = new Map([...tree.roles.keys()].map((file) => [file, read(file)]));
  // `contents` has real paths. The copy also needs each path that is named through a symbolic link.
  const links = new Map<string, string>();
  for (const { directory, name, target } of tree.references) {
    const path = resolve(directory, name);
    if (!isInside(repository.root, path)) continue;
    if (target.type === 'file' && target.file !== path) contents.set(path, read(target.file));
    if (target.type === 'kustomization' && dirname(target.file) !== path)
      links.set(path, dirname(target.file));
  }
  const copy = { contents, links, readsAnyFile: tree.restricted.length > 0 };
  try {
    const { manifests } = await buildTree(tree, { ...context, index }, copy);
    return stringifyObjects(manifests);
  } catch (error) {
    if (error instanceof BuildFailure) return undefined;
    throw error;
  }
}

/** Returns a document as JSON, with each of its disabled selectors replaced. */
function rewrite(
  { file, document, value = null }: SourceField,
  disabled: readonly Selector[],
): string {
  const copy = cloneJson(value);
  for (const { type, at } of disabled) {
    const parent = memberAt(copy, at.path.slice(0, -1));
    const isHere = at.file === file && at.document.firstLine === document.firstLine;
    if (isHere && isJsonObject(parent)) parent[fieldNameOf(at)] = matchingNothing[type];
  }
  return stringifyJson(copy);
}
