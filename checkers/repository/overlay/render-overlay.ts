// Renders a directory that a Flux or Argo CD object points to. Such an object can have kustomize
// settings of its own, such as `namePrefix` or `patches`, which are its `Overlay`. Both tools write
// them into the directory's own kustomization.yaml, so this file builds a temporary copy.
//
// Only files of the repository are rendered. `repository.confine(path)` returns the real path, and
// throws `NotRendered` if it leads outside. The report then lists the directory as not checked.
import { readFileSync, statSync } from 'node:fs';
import { mkdir, mkdtemp, realpath, rm, symlink, writeFile } from 'node:fs/promises';
import { dirname, join, relative, sep } from 'node:path';
import { getObjects, isEmpty } from '../../../apiserver/apimachinery/field-accessors.js';
import { stringifyJson } from '../../../apiserver/apimachinery/json/json.js';
import {
  isJsonObject,
  type Json,
  type JsonObject,
  type KubeObject,
} from '../../../apiserver/apimachinery/kube-object.js';
import {
  ManifestError,
  readDocuments,
  readManifests,
  type SourceManifest,
} from '../../../apiserver/apimachinery/manifest-reader.js';
import { localInputs } from '../../../client/manifests/local-manifests.js';
import { readManifestSet, type ManifestInputs } from '../../../client/manifests/manifests.js';
import { UsageError } from '../../../runtime/flag-parser.js';
import { findProgram } from '../../../runtime/programs.js';
import { fallBackOnError } from '../../fall-back-on-error.js';
import { groupKindOf } from '../../group-kind.js';
import {
  findKustomizationFile,
  findUnsafeFlags,
  renderKustomization,
} from '../kustomize/program.js';
import { findKustomizationField } from '../kustomize/fields.js';
import { readKustomization } from '../kustomize/named-files.js';
import type { Capabilities } from '../model/chart.js';
import { toSource, type RenderError, type Rendering } from '../model/rendering.js';
import { portablePath } from '../root.js';
import { createOriginReader, originAnnotation, readOriginFile } from '../kustomize/origins.js';
import { digestOf } from '../model/render-cache.js';
import { withMetadata, type Build, type RenderContext } from '../model/delivery.js';
import { NotRendered } from '../model/not-rendered.js';
import type { SourceResolver } from '../model/source-resolver.js';
import {
  describeRemoteBase,
  digestOfRemoteEdits,
  listBuildInputs,
  type BuildInputs,
} from './build-inputs.js';
import {
  buildWithoutDependentEdits,
  isUnmatchedEdit,
  type Kustomizations,
  type PartialBuild,
} from './dependent-edits.js';
import { helmGeneratedAnnotation, inflateCharts, type Inflation } from './inflate-charts.js';
import { digestOfChartEdits, withOptionalPatches } from './optional-patches.js';

/** Whether a file has manifests. An invalid file counts, so that its error is reported. */
export const hasManifests = (file: string): boolean =>
  fallBackOnError(true, () =>
    readDocuments(readFileSync(file)).some(({ value }) => isJsonObject(value) && 'kind' in value),
  );

/** Whether a file has only comments or empty lists. The reader would reject it. */
const hasNoObjects = (file: string): boolean =>
  fallBackOnError(false, () => readManifests(readFileSync(file), file).length === 0);

export async function readFiles(
  files: readonly string[],
  repository: SourceResolver,
): Promise<Rendering> {
  const inputs: ManifestInputs = {
    ...localInputs,
    // The reader's other warnings are about encodings that the GitOps tools accept.
    onWarning: (text, diagnostic) => {
      if (diagnostic?.code === 'repeated-key') repository.warn(text);
    },
  };
  const sets = [];
  for (const file of files.map((it) => repository.confine(it))) {
    const set = await readManifestSet({ filename: portablePath('.', file) }, inputs).catch(
      (error: unknown) => {
        if (!hasNoObjects(file)) throw error;
      },
    );
    if (set !== undefined) sets.push(set);
  }
  const errors = sets
    .flatMap((set) => set.errors)
    .map(({ message, file = '', line }): RenderError => ({
      type: 'unspecific',
      message,
      source: toSource({ file, line }),
    }));
  return { manifests: sets.flatMap((set) => set.manifests), errors };
}

export interface Overlay {
  /** The directory that the GitOps object names. */
  readonly path: string;
  /** Either that directory, if it is a kustomization, or the kustomizations and files below it. */
  readonly entries: readonly string[];
  /** Fields of a kustomization. `components` are relative to `path`. */
  readonly fields: JsonObject;
  /** Flux reads the top kustomization leniently, and lets each name any file of the repository. */
  readonly isFlux?: boolean;
  /**
   * Whether it is built without a controller, which could give kustomize further flags. An object of a
   * chart that has no namespace then gets that of its release.
   */
  readonly isProject?: boolean;
  /** If set, `helmCharts` are rendered. Flux does not render them. */
  readonly helm?: Capabilities;
  /** Is called with each file of the repository that a kustomization names. It may throw. */
  readonly onNeededFile?: (file: string) => void;
}

const isKustomization = (path: string): boolean => findKustomizationFile(path) !== undefined;

function hasDuplicates({ manifests }: Rendering): boolean {
  const keys = manifests.map(({ object }) =>
    JSON.stringify([groupKindOf(object), object.metadata.namespace, object.metadata.name]),
  );
  return new Set(keys).size < keys.length;
}

export function requireKustomize(): void {
  if ((findProgram('kubectl') ?? findProgram('kustomize')) === undefined)
    throw new NotRendered('neither kubectl nor kustomize is on PATH');
}

/** Runs kustomize, unless the entries are plain files that it would leave as they are. */
export async function renderOverlay(overlay: Overlay, context: RenderContext): Promise<Build> {
  const plainFiles = overlay.entries.filter((it) => !isKustomization(it));
  const plain = await readFiles(plainFiles, context.repository);
  const hasBases = plainFiles.length < overlay.entries.length;
  const hasFields = !Object.values(overlay.fields).every(isEmpty);
  if (plain.errors.length > 0 || !(hasBases || hasFields || hasDuplicates(plain))) {
    if (plain.errors.length === 0) context.repository.markRead(plainFiles);
    return plain;
  }
  requireKustomize();
  try {
    return await build(overlay, context);
  } catch (error) {
    if (!(error instanceof UsageError || error instanceof ManifestError)) throw error;
    const flags = findUnsafeFlags(error.message);
    if (flags !== undefined && overlay.isProject !== true)
      throw new NotRendered(`kustomize would need ${flags}`);
    const source = toSource({ file: findKustomizationFile(overlay.path) ?? '' });
    return { manifests: [], errors: [{ type: 'unspecific', message: error.message, source }] };
  }
}

/** Lists are appended, maps are merged, and an entry of `images` or `replicas` replaces its namesake. */
function mergeField(name: string, own: JsonObject, added: Json | undefined): Json | undefined {
  const current = own[name];
  if (isJsonObject(current) && isJsonObject(added)) return { ...current, ...added };
  if (!Array.isArray(current) || !Array.isArray(added)) return added;
  if (name !== 'images' && name !== 'replicas') return [...current, ...added];
  const addedNames = added.filter(isJsonObject).map((it) => it['name']);
  return [...getObjects(own, name).filter((it) => !addedNames.includes(it['name'])), ...added];
}

/** Flux drops an unknown field, and accepts an unquoted tag such as 1.2, which kustomize rejects. */
function asFluxReads(kustomization: JsonObject): JsonObject {
  const known = Object.entries(kustomization).filter(
    ([name]) => findKustomizationField(name) !== undefined,
  );
  const images = getObjects(kustomization, 'images').map((image) =>
    typeof image['newTag'] === 'number' ? { ...image, newTag: String(image['newTag']) } : image,
  );
  return { ...Object.fromEntries(known), ...(images.length > 0 && { images }) };
}

/** Returns the directory's kustomization with the overlay's fields. @throws ManifestError */
function editKustomization(
  { entries, fields, isFlux = false, onNeededFile }: Overlay,
  directory: string,
  repository: SourceResolver,
): JsonObject {
  const file = entries.includes(directory) ? findKustomizationFile(directory) : undefined;
  let own: JsonObject = { resources: entries.map((it) => `./${portablePath(directory, it)}`) };
  if (file !== undefined) {
    onNeededFile?.(file);
    const value = readKustomization(repository.confine(file));
    own = isFlux ? asFluxReads(value) : value;
  }
  const added = Object.entries({ ...fields, buildMetadata: ['originAnnotations'] })
    .filter(([, value]) => !isEmpty(value))
    .map(([name, value]) => [name, mergeField(name, own, value)] as const);
  return { ...own, ...Object.fromEntries(added) };
}

/** Kustomize's errors have no codes. */
const unloadableResource = /no such file or directory|MalformedYAMLError|already registered id/;

/** @throws UsageError with kustomize's message. */
async function build(overlay: Overlay, context: RenderContext): Promise<Build> {
  const { repository, cache } = context;
  const directory = statSync(overlay.path).isDirectory() ? overlay.path : dirname(overlay.path);
  const kustomization = editKustomization(overlay, directory, repository);
  const inputs = listBuildInputs(directory, kustomization, repository, overlay.onNeededFile);
  const contents = new Map<string, Buffer>(
    [...inputs.files].map((file) => [file, readFileSync(file)]),
  );
  const ownFile = findKustomizationFile(directory) ?? join(directory, 'kustomization.yaml');
  contents.set(ownFile, Buffer.from(stringifyJson(kustomization)));
  const charts =
    overlay.helm && (await inflateCharts(inputs.kustomizations, { ...context, ...overlay.helm }));
  for (const [file, { content }] of charts?.files ?? []) contents.set(file, content);
  const omittedCharts = charts?.omitted ?? [];
  const kustomizations = listEditedKustomizations(inputs, charts);
  // The configuration of a plugin may name any path, and `listBuildInputs` does not check those.
  const readsAnyFile = overlay.isFlux === true && !inputs.hasPlugins;
  const copyWith = (replaced: Kustomizations): Copy => {
    const files = [...replaced].map(
      ([base, it]) =>
        [findKustomizationFile(base) ?? ownFile, Buffer.from(stringifyJson(it))] as const,
    );
    return { contents: new Map([...contents, ...files]), links: inputs.links, readsAnyFile };
  };
  const buildCached = (copy: Copy, key = digestOfCopy(directory, copy, repository)) =>
    cache.builds.get(key, () => buildCopy(directory, copy, context));
  const copy = copyWith(kustomizations);
  const key = digestOfCopy(directory, copy, repository);
  const { objects, incomplete, digest } = await buildCached(copy, key)
    .then(
      (all): PartialBuild => ({ objects: all, incomplete: [], digest: '' }),
      (error: unknown) => {
        if (omittedCharts.length === 0 || !isUnmatchedEdit(error)) throw error;
        return buildWithoutDependentEdits(kustomizations, (it) => buildCached(copyWith(it)));
      },
    )
    .catch((error: unknown) => {
      // A patch may need an object that was left out. A resource that cannot be loaded is a mistake anyway.
      const [url] = inputs.remoteBases;
      if (!(error instanceof UsageError) || unloadableResource.test(error.message)) throw error;
      if (url !== undefined) throw new NotRendered(describeRemoteBase(url));
      // An edit in the configuration of a plugin cannot be skipped.
      throw isUnmatchedEdit(error) ? (omittedCharts[0]?.reason ?? error) : error;
    });
  repository.markRead([ownFile, ...inputs.namedFiles]);
  const manifests = toManifests(objects, { directory, ownFile, charts }, overlay);
  const urls = inputs.remoteBases;
  const pulledCharts = charts?.pulled ?? [];
  if (urls.length + omittedCharts.length === 0) return { manifests, errors: [], pulledCharts };
  const editsDigest = digestOfRemoteEdits(inputs, objects);
  const chartEdits = digestOfChartEdits(inputs, objects);
  return {
    manifests,
    errors: [],
    pulledCharts,
    omittedCharts: omittedCharts.map((chart) => ({
      ...chart,
      reason: mentionIncomplete(chart.reason, incomplete),
      digest: digestOf(chart.digest, chartEdits, digest),
    })),
    remoteBases: urls.length === 0 ? undefined : { urls, inputsDigest: key, editsDigest },
  };
}

/** Returns the kustomizations that differ from their files, because of a remote base or a chart. */
function listEditedKustomizations(
  inputs: BuildInputs,
  charts: Inflation | undefined,
): Kustomizations {
  const edited = new Map([...inputs.localParts, ...(charts?.kustomizations ?? [])]);
  if (charts === undefined || charts.omitted.length === 0) return edited;
  // A patch for an object of a missing chart must not fail the build.
  return new Map(
    [...inputs.kustomizations].map(([base, content]) => [
      base,
      withOptionalPatches(base, edited.get(base) ?? content),
    ]),
  );
}

function mentionIncomplete(reason: NotRendered, incomplete: readonly KubeObject[]): NotRendered {
  if (incomplete.length === 0) return reason;
  const names = incomplete.map(({ kind, metadata }) => `${kind} ${metadata.name ?? ''}`);
  return reason.withDetail(`also left out, for lack of a chart's value: ${names.join(', ')}`);
}

/** Gives each object of a build its position. */
function toManifests(
  objects: readonly KubeObject[],
  {
    directory,
    ownFile,
    charts,
  }: { directory: string; ownFile: string; charts: Inflation | undefined },
  { isProject = false }: Overlay,
): SourceManifest[] {
  const name = portablePath('.', directory) || '.';
  const positionOf = createOriginReader(directory);
  return objects.map((object) => {
    const generated = charts?.files.get(readOriginFile(object, directory) ?? '');
    const manifest = {
      object: withoutBuildAnnotations(object),
      source: `${name} (${object.kind} ${object.metadata.name ?? ''})`,
      position: (generated ? generated.position : positionOf(object)) ?? { file: ownFile },
    };
    const namespace = isProject && !object.metadata.namespace && generated?.namespace;
    return namespace ? withMetadata(manifest, { namespace }) : manifest;
  });
}

interface Copy extends Pick<BuildInputs, 'links'> {
  /** The content of each file, by its path in the repository. */
  readonly contents: ReadonlyMap<string, Buffer>;
  readonly readsAnyFile: boolean;
}

const digestOfCopy = (directory: string, copy: Copy, repository: SourceResolver): string =>
  digestOf(
    `${repository.describe(directory)} ${copy.readsAnyFile}`,
    ...[...copy.contents].flatMap(([file, content]) => [repository.describe(file), content]),
    ...[...copy.links].flat().map((path) => repository.describe(path)),
  );

/** The copy has the layout of the repository. An error names the original files. */
async function buildCopy(
  path: string,
  { contents, links, readsAnyFile }: Copy,
  { repository, directory, signal }: RenderContext,
): Promise<KubeObject[]> {
  const root = await realpath(await mkdtemp(join(directory, 'build-')));
  const inCopy = (original: string): string => join(root, relative(repository.root, original));
  for (const [link, target] of links) {
    await mkdir(inCopy(target), { recursive: true });
    await mkdir(dirname(inCopy(link)), { recursive: true });
    // A link below another one may already exist as the target's own directory.
    await symlink(inCopy(target), inCopy(link), 'junction').catch(() => undefined);
  }
  for (const [file, content] of contents) {
    await mkdir(dirname(inCopy(file)), { recursive: true });
    await writeFile(inCopy(file), content);
  }
  try {
    const manifests = await renderKustomization(inCopy(path), signal, { readsAnyFile });
    return manifests.map(({ object }) => object);
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    const shownRoot = portablePath('.', repository.root);
    const message = error.message.replaceAll(root + sep, shownRoot === '' ? '' : `${shownRoot}/`);
    throw new UsageError(message.replaceAll(root, shownRoot || '.'));
  } finally {
    await rm(root, { recursive: true, force: true });
  }
}

function withoutBuildAnnotations(object: KubeObject): KubeObject {
  const { annotations: all = {}, ...metadata } = object.metadata;
  const kept = Object.entries(all).filter(
    ([key]) => key !== originAnnotation && key !== helmGeneratedAnnotation,
  );
  const annotations = Object.fromEntries(kept);
  return { ...object, metadata: kept.length === 0 ? metadata : { ...metadata, annotations } };
}
