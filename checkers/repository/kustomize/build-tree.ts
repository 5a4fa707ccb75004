// Builds a kustomization, and finds where each object is written.
import { isAbsolute, relative } from 'node:path';
import { isJsonObject, type JsonObject } from '../../../apiserver/apimachinery/kube-object.js';
import type { ParsedDocument } from '../../../apiserver/apimachinery/document-stream.js';
import { isInside } from '../root.js';
import { parseFields, selectFields, type SourceField, type SourceFiles } from '../source-files.js';
import { findFileInTree, findOrigin, readOriginFile, writeWrapper } from './origins.js';
import { runKustomize, type RunResult } from './program.js';
import type { Tree } from './tree.js';

export interface BuiltObject {
  /** The document in kustomize's output. */
  readonly document: ParsedDocument;
  readonly object: JsonObject;
  /** The object in its own file, the entry that generates or includes it, or the top kustomization. */
  readonly origin: SourceField;
  /** Whether its file is remote or outside the repository. Such objects share their origin. */
  readonly isExternal: boolean;
}

export type Build =
  | { readonly type: 'built'; readonly objects: readonly BuiltObject[] }
  | Exclude<RunResult, { type: 'built' }>;

export interface BuildOptions {
  readonly sources: SourceFiles;
  readonly temporaryDirectory: string;
  readonly timeoutMs?: number;
  readonly signal: AbortSignal | undefined;
}

/** The tree must have no mistakes. If it has obstacles, kustomize may leave the repository. */
export async function buildTree(tree: Tree, options: BuildOptions): Promise<Build> {
  const { sources, temporaryDirectory } = options;
  const { directory, isComponent } = tree.top;
  const field = isComponent ? 'components' : 'resources';
  const wrapper = await writeWrapper(directory, temporaryDirectory, field);
  // Kustomize takes no base on another drive, and none that contains the wrapper.
  const canWrap =
    !isAbsolute(relative(wrapper, directory)) &&
    !tree.layers.some(({ kustomization }) => isInside(kustomization.directory, wrapper));
  if (canWrap && (hasTopLevelFields(tree) || patchesAnnotations(tree, sources))) {
    const plain = await build(directory, tree, options);
    if (plain.type !== 'built') return plain;
  }
  const result = await build(canWrap ? wrapper : directory, tree, options);
  if (result.type !== 'built') return result;
  const objects = parseFields(tree.top.file, result.output).map(({ document, value }) => {
    const object = isJsonObject(value) ? value : {};
    const file = findFileInTree(readOriginFile(object, wrapper), tree);
    const isExternal = tree.obstacles.length > 0 && file === undefined;
    const origin = isExternal
      ? findExternalEntry(tree)
      : findOrigin(object, file === undefined ? tree.resources : [file], sources);
    return { document, object, origin: origin ?? tree.top.content, isExternal };
  });
  return { type: 'built', objects };
}

function build(
  directory: string,
  { restricted, obstacles }: Tree,
  { timeoutMs, signal }: BuildOptions,
): Promise<RunResult> {
  const isOffline = obstacles.length === 0;
  // Without obstacles, each path has been checked.
  const readsAnyFile = isOffline && restricted.length > 0;
  return runKustomize(directory, { signal, timeoutMs, readsAnyFile, isOffline });
}

/** Kustomize reads these only in the kustomization that it is given, which the wrapper then is. */
const hasTopLevelFields = ({ top }: Tree): boolean =>
  ['sortOptions', 'buildMetadata'].some((name) => selectFields(top.content, name).length > 0);

/** A JSON patch cannot add to a map that is missing, but in the wrapper each object has annotations. */
const patchesAnnotations = ({ roles }: Tree, sources: SourceFiles): boolean =>
  [...roles].some(
    ([file, role]) =>
      (role === 'kustomization' || role === 'patch' || role === 'plugin') &&
      sources.documentsOf(file).some(({ document }) => annotationPointer.test(document.text)),
  );
const annotationPointer = /[\s"']\/metadata\/annotations\//;

/** If a tree has only one obstacle, its external objects must come from that entry. */
const findExternalEntry = ({ obstacles }: Tree): SourceField | undefined =>
  obstacles.length === 1 ? obstacles[0]?.at : undefined;
