// Builds a kustomization, and finds where each object is written.
import { realpathSync } from 'node:fs';
import { isAbsolute, relative } from 'node:path';
import { isJsonObject, type JsonObject } from '../../../apiserver/apimachinery/kube-object.js';
import type { ParsedDocument } from '../../../apiserver/apimachinery/document-stream.js';
import { withAnySignal } from '../../../runtime/any-signal.js';
import { fallBackOnError } from '../../fall-back-on-error.js';
import { isInside } from '../root.js';
import {
  parseFields,
  selectFields,
  stringAt,
  type SourceField,
  type SourceFiles,
} from '../source-files.js';
import { readOriginFile, writeWrapper } from './origins.js';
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
  readonly timeoutMs: number;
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
  if (canWrap && patchesAnnotations(tree, sources)) {
    const plain = await build(directory, tree, options);
    if (plain.type !== 'built') return plain;
  }
  const result = await build(canWrap ? wrapper : directory, tree, options);
  if (result.type !== 'built') return result;
  const objects = parseFields(tree.top.file, result.output).map(({ document, value }) => {
    const object = isJsonObject(value) ? value : {};
    const named = readOriginFile(object, wrapper) ?? '';
    const file = tree.roles.has(named)
      ? named
      : fallBackOnError('', () => realpathSync.native(named));
    const isExternal = tree.obstacles.length > 0 && !tree.roles.has(file);
    const origin = isExternal
      ? findExternalEntry(tree)
      : findOrigin(object, listCandidates(object, file, tree, sources));
    return { document, object, origin: origin ?? tree.top.content, isExternal };
  });
  return { type: 'built', objects };
}

async function build(
  directory: string,
  { restricted, obstacles }: Tree,
  { timeoutMs, signal }: BuildOptions,
): Promise<RunResult> {
  const timeout = AbortSignal.timeout(timeoutMs);
  const hasOnlyCheckedPaths = obstacles.length === 0;
  const readsAnyFile = hasOnlyCheckedPaths && restricted.length > 0;
  try {
    return await withAnySignal([timeout, signal ?? timeout], (either) =>
      runKustomize(directory, { signal: either, readsAnyFile, isOffline: hasOnlyCheckedPaths }),
    );
  } catch (error) {
    if (error !== timeout.reason) throw error;
    const reason = `the build did not end within ${timeoutMs / 1000} s`;
    return { type: 'failed', command: 'kustomize', reason };
  }
}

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

/** An annotation can be overwritten, so a file is used only if the tree has it. */
function listCandidates(
  object: JsonObject,
  file: string,
  tree: Tree,
  sources: SourceFiles,
): SourceField[] {
  const kind = stringAt(object, 'kind');
  const role = tree.roles.get(file);
  const generator = `${kind}Generator`;
  if (role === 'kustomization')
    return sources.documentsOf(file).flatMap((content) => selectFields(content, generator));
  const files = role === undefined ? tree.resources : [file];
  const all = files.flatMap((each) => sources.objectsOf(each));
  const sameKind = all.filter(({ value }) => [kind, generator].includes(stringAt(value, 'kind')));
  return sameKind.length > 0 || role === undefined ? sameKind : all;
}

/** The name of a written object, or of a generator's entry. */
export const writtenNameOf = ({ value }: SourceField): string =>
  stringAt(value, 'metadata', 'name') || stringAt(value, 'name');

/** Overlays add prefixes and suffixes, so the longest name within the object's own is the best. */
function findOrigin(
  object: JsonObject,
  candidates: readonly SourceField[],
): SourceField | undefined {
  const name = stringAt(object, 'metadata', 'name');
  const namespace = stringAt(object, 'metadata', 'namespace');
  const scoreOf = (candidate: SourceField): number => {
    const written = writtenNameOf(candidate);
    const isInNamespace = stringAt(candidate.value, 'metadata', 'namespace') === namespace;
    return (name.includes(written) ? written.length : 0) + (isInNamespace ? 0.5 : 0);
  };
  return candidates.reduce<SourceField | undefined>(
    (best, next) => (best === undefined || scoreOf(next) > scoreOf(best) ? next : best),
    undefined,
  );
}
