// Renders a directory that a Flux or Argo CD object points to. The object's `Overlay` changes the
// directory's own kustomization, so a temporary copy is built.
import { resolve } from 'node:path';
import { isEmpty } from '../../../apiserver/apimachinery/field-accessors.ts';
import { stringifyJson } from '../../../apiserver/apimachinery/json/json.ts';
import {
  isJsonObject,
  type JsonObject,
  type KubeObject,
} from '../../../apiserver/apimachinery/kube-object.ts';
import {
  ManifestError,
  readDocuments,
  readManifests,
  toManifests,
  type SourceManifest,
} from '../../../apiserver/apimachinery/manifest-reader.ts';
import { inApplyOrder } from '../../../client/apply/apply-order.ts';
import { localInputs } from '../../../client/manifests/local-manifests.ts';
import { readManifestSet, type ManifestInputs } from '../../../client/manifests/manifests.ts';
import { UsageError } from '../../../runtime/options/flag-parser.ts';
import { findProgram } from '../../../runtime/process/programs.ts';
import { fallBackOnError } from '../../fall-back-on-error.ts';
import { groupKindOf } from '../../group-kind.ts';
import { HelmFailure } from '../helm/helm-template.ts';
import {
  BuildFailure,
  findKustomizationFile,
  findUnsafeFlags,
  hasKustomization,
  MissingProgram,
  noProgramReason,
} from '../kustomize/program.ts';
import type { Tree } from '../kustomize/tree.ts';
import type { RepositoryReader } from '../model/reader.ts';
import {
  toSource,
  type OmittedChart,
  type RenderedManifest,
  type RenderError,
  type Rendering,
} from '../model/rendering.ts';
import { digestOf } from '../model/render-cache.ts';
import type { RenderContext } from '../model/delivery.ts';
import { LacksProgram, NotRendered, RemoteSource } from '../model/not-rendered.ts';
import type { SourceResolver } from '../model/source-resolver.ts';
import { portableNameOf } from '../files/working-directory.ts';
import {
  describeRemoteBase,
  digestOfRemoteEdits,
  listBuildInputs,
  type BuildInputs,
} from './build-inputs.ts';
import { buildTree, digestOfCopy, type Copy } from './build-tree.ts';
import {
  buildWithoutDependentEdits,
  isUnmatchedEdit,
  type Kustomizations,
  type PartialBuild,
} from './dependent-edits.ts';
import { inflateCharts, type Inflation } from './inflate-charts.ts';
import { digestOfChartEdits, withOptionalPatches } from './optional-patches.ts';
import { readOverlay, type Overlay, type OverlayTree } from './overlay.ts';

/** Whether a file has manifests. An invalid file counts, so that its error is reported. */
export const hasManifests = (file: string, reader: RepositoryReader): boolean =>
  fallBackOnError(true, () =>
    readDocuments(reader.read(file)).some(({ value }) => isJsonObject(value) && 'kind' in value),
  );

/** Whether a file has only comments or empty lists. The reader would reject it. */
const hasNoObjects = (file: string, reader: RepositoryReader): boolean =>
  fallBackOnError(false, () => readManifests(reader.read(file), file).length === 0);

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
    rejectsMergedObjects: repository.rejectsMergedObjects,
  };
  const sets = [];
  for (const file of files.map((it) => repository.confine(it))) {
    const set = await readManifestSet({ filename: portableNameOf(file) }, inputs).catch(
      (error: unknown) => {
        if (!hasNoObjects(file, repository)) throw error;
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
  return { manifests: sets.flatMap((set) => set.manifests).map(withWrittenObject), errors };
}

function withWrittenObject(manifest: SourceManifest): RenderedManifest {
  const { origin, object: value } = manifest;
  if (origin === undefined) return manifest;
  const { file, parsed: document, path } = origin;
  return { ...manifest, written: { file: resolve(file), document, path, value } };
}

function hasDuplicates({ manifests }: Rendering): boolean {
  const keys = manifests.map(({ object }) =>
    JSON.stringify([groupKindOf(object), object.metadata.namespace, object.metadata.name]),
  );
  return new Set(keys).size < keys.length;
}

export function requireKustomize(): void {
  if ((findProgram('kubectl') ?? findProgram('kustomize')) === undefined)
    throw new LacksProgram('kubectl or kustomize', noProgramReason);
}

/** Runs kustomize, unless the entries are plain files that it would leave as they are. */
export async function renderOverlay(
  overlay: Overlay,
  context: RenderContext,
  { tree, kustomization }: OverlayTree = readOverlay(overlay, context.repository),
): Promise<Rendering> {
  context.requireBuildable?.(tree);
  const trees = [tree];
  const plainFiles = overlay.entries.filter((it) => !hasKustomization(it));
  const plain = await readFiles(plainFiles, context.repository);
  const hasBases = plainFiles.length < overlay.entries.length;
  const hasFields = !Object.values(overlay.fields).every(isEmpty);
  // Kustomize reads a key such as `no` as a string, which kubectl does not.
  const changesKeys = plain.manifests.some(({ written }) => written?.document.changesKeys === true);
  const needsBuild = hasBases || hasFields || changesKeys || hasDuplicates(plain);
  if (plain.errors.length > 0 || !needsBuild) {
    if (plain.errors.length === 0) context.repository.markRead(plainFiles);
    return { ...plain, trees };
  }
  requireKustomize();
  try {
    return { ...(await build(tree, kustomization, overlay, context)), trees };
  } catch (error) {
    if (error instanceof MissingProgram)
      throw new LacksProgram('kubectl or kustomize', noProgramReason);
    if (!(error instanceof UsageError || error instanceof ManifestError)) throw error;
    const { message } = error;
    const flags = findUnsafeFlags(message);
    if (flags !== undefined && overlay.isProject !== true)
      throw new NotRendered(`kustomize would need ${flags}`);
    const source = toSource({ file: findKustomizationFile(overlay.path) ?? '' });
    const cause = {
      ...(error instanceof BuildFailure && { buildFailure: error.reason }),
      ...(error instanceof HelmFailure && { helmFailure: error.failure }),
    };
    return { manifests: [], errors: [{ type: 'unspecific', message, source, ...cause }], trees };
  }
}

/** @throws UsageError with kustomize's message. */
async function build(
  tree: Tree,
  kustomization: JsonObject,
  overlay: Overlay,
  context: RenderContext,
): Promise<Rendering> {
  const { repository } = context;
  const { kustomizations: index } = repository;
  const { directory, file: ownFile } = tree.top;
  if (overlay.entries.includes(directory)) overlay.onNeededFile?.(ownFile);
  const inputs = listBuildInputs(tree, kustomization, repository, overlay.onNeededFile);
  const contents = new Map(inputs.files);
  contents.set(ownFile, Buffer.from(stringifyJson(kustomization)));
  const { helm: capabilities, isProject = false } = overlay;
  const charts =
    capabilities &&
    (await inflateCharts(inputs.kustomizations, { ...context, capabilities, isProject }));
  for (const [file, { content }] of charts?.files ?? []) contents.set(file, content);
  const omittedCharts = charts?.omitted ?? [];
  const kustomizations = listEditedKustomizations(inputs, charts);
  // A patch can give the configuration of a plugin any path, which the tree does not show.
  const readsAnyFile = overlay.isFlux === true && !inputs.hasPlugins;
  const copyWith = (replaced: Kustomizations): Copy => {
    const files = [...replaced].map(
      ([base, it]) =>
        [findKustomizationFile(base) ?? ownFile, Buffer.from(stringifyJson(it))] as const,
    );
    return {
      contents: new Map([...contents, ...files]),
      links: inputs.links,
      readsAnyFile,
      generated: charts?.files,
    };
  };
  const buildWith = async (replaced: Kustomizations): Promise<readonly RenderedManifest[]> =>
    (await buildTree(tree, { ...context, index }, copyWith(replaced))).manifests;
  const built = await buildWith(kustomizations)
    .then(
      (all): PartialBuild => ({ manifests: all, incomplete: [], digest: '' }),
      (error: unknown) => {
        if (omittedCharts.length === 0 || !isUnmatchedEdit(error)) throw error;
        return buildWithoutDependentEdits(kustomizations, inputs.files, buildWith);
      },
    )
    .catch((error: unknown) => {
      throw blameMissingParts(error, inputs, omittedCharts);
    });
  repository.markRead([ownFile, ...inputs.namedFiles]);
  const whole = {
    manifests: toApplicable(built.manifests),
    errors: [],
    pulledCharts: charts?.pulled ?? [],
  };
  if (inputs.remoteBases.length + omittedCharts.length === 0) return whole;
  const inputsDigest = digestOfCopy(tree, copyWith(kustomizations), index);
  return { ...whole, ...describeOmittedParts(built, inputs, omittedCharts, inputsDigest) };
}

function describeOmittedParts(
  { manifests, incomplete, digest }: PartialBuild,
  inputs: BuildInputs,
  omittedCharts: readonly OmittedChart[],
  inputsDigest: string,
): Pick<Rendering, 'omittedCharts' | 'remoteBases'> {
  const urls = inputs.remoteBases;
  const objects = manifests.map(({ object }) => object);
  const editsDigest = digestOfRemoteEdits(inputs, objects);
  const chartEdits = digestOfChartEdits(inputs, objects);
  return {
    omittedCharts: omittedCharts.map((chart) => ({
      ...chart,
      reason: mentionIncomplete(chart.reason, incomplete),
      digest: digestOf(chart.digest, chartEdits, digest),
    })),
    remoteBases: urls.length === 0 ? undefined : { urls, inputsDigest, editsDigest },
  };
}

/** Kustomize's errors have no codes. */
const unloadableResource = /no such file or directory|MalformedYAMLError|already registered id/;

/** A patch may need an object that was left out. A resource that cannot be loaded is a mistake anyway. */
function blameMissingParts(
  error: unknown,
  { remoteBases: [url] }: BuildInputs,
  omittedCharts: readonly OmittedChart[],
): unknown {
  if (!(error instanceof UsageError) || unloadableResource.test(error.message)) return error;
  if (url !== undefined) return new RemoteSource(describeRemoteBase(url));
  // An edit in the configuration of a plugin cannot be skipped.
  return isUnmatchedEdit(error) ? (omittedCharts[0]?.reason ?? error) : error;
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
      withOptionalPatches(base, edited.get(base) ?? content, inputs.files),
    ]),
  );
}

function mentionIncomplete(reason: NotRendered, incomplete: readonly KubeObject[]): NotRendered {
  if (incomplete.length === 0) return reason;
  const names = incomplete.map(({ kind, metadata }) => `${kind} ${metadata.name ?? ''}`);
  return reason.withDetail(`also left out, for lack of a chart's value: ${names.join(', ')}`);
}

/** Sorts the objects of a build. @throws ManifestError for one that no client could send. */
export function toApplicable(manifests: readonly RenderedManifest[]): RenderedManifest[] {
  for (const { object, source } of manifests) toManifests(object, source);
  return inApplyOrder(manifests);
}
