// Builds a tree, in place or from a changed copy, and finds where each object is written.
import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, isAbsolute, join, relative, resolve, sep } from 'node:path';
import { getObject } from '../../../apiserver/apimachinery/field-accessors.ts';
import {
  isJsonObject,
  type JsonObject,
  type KubeObject,
} from '../../../apiserver/apimachinery/kube-object.ts';
import { fallBackOnError } from '../../fall-back-on-error.ts';
import type { KustomizationIndex } from '../kustomize/kustomization-index.ts';
import {
  findFileInTree,
  findOrigin,
  originAnnotation,
  positionOf,
  readOriginFile,
} from '../kustomize/origins.ts';
import { BuildFailure, runKustomize, type RunOptions } from '../kustomize/program.ts';
import type { Tree } from '../kustomize/tree.ts';
import { withMetadata, type RenderContext } from '../model/delivery.ts';
import { RepositoryReader } from '../model/reader.ts';
import { digestOf, type BuildOutput } from '../model/render-cache.ts';
import type { RenderedManifest, Rendering } from '../model/rendering.ts';
import { isInside, portablePath } from '../files/root.ts';
import { parseFields, selectFields, type SourceFiles } from '../files/source-files.ts';
import { pathNameOf, portableNameOf } from '../files/working-directory.ts';
import type { BuildInputs } from './build-inputs.ts';

export interface BuildContext extends Pick<
  RenderContext,
  'directory' | 'signal' | 'cache' | 'secrets'
> {
  readonly index: KustomizationIndex;
  /** Whether the objects and errors must be those of `kubectl apply -k`, with its load restrictor. */
  readonly isPlain?: boolean;
  /** The top directory as the user wrote it, which an error repeats. */
  readonly namedAs?: string;
  readonly timeoutMs?: number;
}

/** The files to build in place of the repository's. The top kustomization turns on the origins. */
export interface Copy extends Pick<BuildInputs, 'links'> {
  /** The content of each file, by its path in the repository. */
  readonly contents: ReadonlyMap<string, Buffer>;
  readonly readsAnyFile: boolean;
  /** Those of the files that hold an object of a chart. */
  readonly generated?: ReadonlyMap<string, GeneratedFile> | undefined;
}

export interface GeneratedFile extends Pick<RenderedManifest, 'position' | 'written' | 'helmRun'> {
  readonly content: Buffer;
  /** The namespace that the object gets if the build gives it none. It may be empty. */
  readonly namespace: string;
}

/** From version 5.8 on, kustomize's `namespace` leaves an object with this annotation alone. */
export const helmGeneratedAnnotation = 'internal.config.kubernetes.io/helm-generated';

/**
 * If a tree with build blockers is built in place, kustomize may leave the repository.
 * @throws BuildFailure, which names the original files, or MissingProgram.
 */
export async function buildTree(
  tree: Tree,
  context: BuildContext,
  copy?: Copy,
): Promise<Rendering> {
  const { cache, secrets, index } = context;
  const build = (): Promise<BuildOutput[]> =>
    copy === undefined ? buildInPlace(tree, context) : buildCopy(tree, copy, context);
  try {
    const key = copy === undefined ? digestOfTree(tree, context) : digestOfCopy(tree, copy, index);
    const outputs = await (key === undefined ? build() : cache.builds.get(key, build));
    // Kustomize may have read a file that was saved after the digest was taken.
    if (key !== undefined && copy === undefined && digestOfTree(tree, context) !== key)
      cache.builds.delete(key);
    secrets.addObjects(outputs.map(({ object }) => object));
    return {
      manifests: outputs.map((it) => toManifest(it, tree, index.sources, copy)),
      errors: [],
      trees: [tree],
    };
  } catch (error) {
    secrets.addTree(tree, index.sources, copy?.contents.get(tree.top.file)?.toString());
    throw error;
  }
}

/** The paths are relative, because the old version of a project is in another directory. */
export function digestOfCopy(
  { top }: Tree,
  copy: Copy,
  { repository }: KustomizationIndex,
): string {
  const nameOf = (path: string): string => relative(repository.root, path);
  return digestOf(
    `${nameOf(top.directory)} ${copy.readsAnyFile}`,
    ...[...copy.contents].flatMap(([file, content]) => [nameOf(file), content]),
    ...[...copy.links].flat().map(nameOf),
  );
}

/** A build that may read more than the files of its tree in the repository has no digest. */
function digestOfTree(
  { roles, buildBlockers }: Tree,
  { index, isPlain = false }: BuildContext,
): string | undefined {
  if (isPlain || buildBlockers.length > 0) return undefined;
  const reader = new RepositoryReader(index.repository.root);
  return fallBackOnError(undefined, () =>
    digestOf(...[...roles.keys()].flatMap((file) => [file, reader.read(file)])),
  );
}

/** A wrapper kustomization turns on the origins, so that no file of the repository is changed. */
async function buildInPlace(tree: Tree, context: BuildContext): Promise<BuildOutput[]> {
  const { index, signal, timeoutMs, isPlain = false } = context;
  const { directory, isComponent } = tree.top;
  // Without build blockers, each path has been checked.
  const isOffline = tree.buildBlockers.length === 0;
  const options = {
    signal,
    timeoutMs,
    isOffline,
    readsAnyFile: isOffline && !isPlain && tree.restricted.length > 0,
  };
  const { namedAs = pathNameOf(directory) || '.' } = context;
  const buildPlain = (): Promise<BuildOutput[]> => run(namedAs, directory, options);

  const wrapper = realpathSync.native(mkdtempSync(join(context.directory, 'origins-')));
  const base = portablePath(wrapper, directory);
  // Kustomize takes no base on another drive, and none that contains the wrapper.
  if (isAbsolute(base) || tree.layers.some((it) => isInside(it.kustomization.directory, wrapper)))
    return buildPlain();
  const kustomization = {
    [isComponent ? 'components' : 'resources']: [base],
    buildMetadata: ['originAnnotations'],
  };
  writeFileSync(join(wrapper, 'kustomization.yaml'), JSON.stringify(kustomization));
  const wrapped = run(wrapper, directory, options);
  if (!isPlain && !hasTopLevelFields(tree) && !patchesAnnotations(tree, index.sources))
    return wrapped;

  // The plain build decides. `finally` waits for the other process even if that build fails.
  const withOrigins = wrapped.catch(() => []);
  const plain = await buildPlain().finally(() => withOrigins);
  const origins = new Map((await withOrigins).map((it) => [resourceIdOf(it.object), it.origin]));
  return plain.map((it) => ({ ...it, origin: origins.get(resourceIdOf(it.object)) }));
}

const resourceIdOf = ({ apiVersion, kind, metadata }: KubeObject): string =>
  JSON.stringify([apiVersion, kind, metadata.namespace, metadata.name]);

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

/**
 * The copy has the layout of the repository. The calls are synchronous, because for many small files
 * that takes a fraction of the CPU time.
 */
async function buildCopy(
  { top }: Tree,
  { contents, links, readsAnyFile }: Copy,
  { index: { repository }, directory, signal }: BuildContext,
): Promise<BuildOutput[]> {
  const root = realpathSync.native(mkdtempSync(join(directory, 'build-')));
  const inCopy = (original: string): string => join(root, relative(repository.root, original));
  for (const [link, target] of links) {
    mkdirSync(inCopy(target), { recursive: true });
    mkdirSync(dirname(inCopy(link)), { recursive: true });
    // A link below another one may already exist as the target's own directory.
    fallBackOnError(undefined, () => {
      symlinkSync(inCopy(target), inCopy(link), 'junction');
    });
  }
  for (const parent of new Set([...contents.keys()].map((file) => dirname(file))))
    mkdirSync(inCopy(parent), { recursive: true });
  for (const [file, content] of contents) writeFileSync(inCopy(file), content);
  try {
    const path = inCopy(top.directory);
    return await run(path, path, { signal, readsAnyFile, isOffline: true });
  } catch (error) {
    if (!(error instanceof BuildFailure)) throw error;
    const shownRoot = portableNameOf(repository.root);
    const message = error.message
      .replaceAll(root + sep, shownRoot === '' ? '' : `${shownRoot}/`)
      .replaceAll(root, shownRoot || '.');
    throw new BuildFailure(message, error.reason.replaceAll(root, repository.root));
  } finally {
    rmSync(root, { recursive: true, force: true });
  }
}

/** @param top The directory to which the origins are made relative. */
async function run(directory: string, top: string, options: RunOptions): Promise<BuildOutput[]> {
  return parseFields(directory, await runKustomize(directory, options)).map(
    ({ document, value }) => {
      const built = isJsonObject(value) ? value : {};
      const file = readOriginFile(built, directory);
      // Safe because kustomize requires a kind and a name. The API server's rules judge the rest.
      const object = withoutBuildAnnotations(built) as KubeObject;
      return {
        object,
        document: { ...document, value: object },
        origin: file && relative(top, file),
      };
    },
  );
}

function withoutBuildAnnotations(object: JsonObject): JsonObject {
  const { annotations: all, ...metadata } = getObject(object, 'metadata') ?? {};
  const kept = Object.entries(isJsonObject(all) ? all : {}).filter(
    ([key]) => key !== originAnnotation && key !== helmGeneratedAnnotation,
  );
  const annotations = Object.fromEntries(kept);
  return { ...object, metadata: kept.length === 0 ? metadata : { ...metadata, annotations } };
}

function toManifest(
  { object, document, origin }: BuildOutput,
  tree: Tree,
  sources: SourceFiles,
  copy: Copy | undefined,
): RenderedManifest {
  const { directory, file: ownFile } = tree.top;
  const source = `${portableNameOf(directory) || '.'} (${object.kind} ${object.metadata.name ?? ''})`;
  const manifest = { object, document, source, position: { file: ownFile } };
  const named = origin && resolve(directory, origin);
  const generated = copy?.generated?.get(named ?? '');
  if (generated !== undefined) {
    const { position = manifest.position, written, helmRun, namespace } = generated;
    const placed = { ...manifest, position, written, helmRun };
    return object.metadata.namespace || namespace === ''
      ? placed
      : withMetadata(placed, { namespace });
  }
  const file = findFileInTree(named, tree);
  if (file === undefined && copy === undefined && tree.buildBlockers.length > 0) {
    // If a tree has only one build blocker, its external objects must come from that entry.
    const written = tree.buildBlockers.length === 1 ? tree.buildBlockers[0]?.at : undefined;
    return { ...manifest, written, isExternal: true };
  }
  const written = findOrigin(object, file === undefined ? tree.resources : [file], sources);
  return written === undefined
    ? manifest
    : { ...manifest, written, position: positionOf(object, written, sources) };
}
