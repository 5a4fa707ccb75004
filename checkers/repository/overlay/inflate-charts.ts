// Renders the `helmCharts` of a kustomization with `helm template`, and gives kustomize their objects
// as ordinary resources. Its own --enable-helm would pull from any URL, and would pass a field such
// as `releaseName` to Helm even if it is a flag. This follows kustomize's HelmChartInflationGenerator.
import { existsSync, realpathSync } from 'node:fs';
import { dirname, join } from 'node:path';
import {
  getBool,
  getObject,
  getObjects,
  getString,
  getStrings,
  isEmpty,
} from '../../../apiserver/apimachinery/field-accessors.ts';
import { stringifyJson } from '../../../apiserver/apimachinery/json/json.ts';
import type { JsonObject } from '../../../apiserver/apimachinery/kube-object.ts';
import { decodeText, type FilePosition } from '../../../apiserver/apimachinery/manifest-reader.ts';
import { findFieldLine } from '../../../apiserver/apimachinery/yaml/field-line.ts';
import { UsageError } from '../../../runtime/options/flag-parser.ts';
import { hideUrlSecrets } from '../../../runtime/text/sanitize.ts';
import { HelmFailure, requireHelm } from '../helm/helm-template.ts';
import { renderChart } from '../helm/render-chart.ts';
import { findKustomizationFile } from '../kustomize/program.ts';
import type { Capabilities, PulledChart } from '../model/chart.ts';
import { RepositoryReader } from '../model/reader.ts';
import type { HelmRun, OmittedChart, RenderedManifest } from '../model/rendering.ts';
import { isFile, isUrl } from '../model/project-format.ts';
import { isInside } from '../files/root.ts';
import { parseVersion } from '../helm/remote-chart.ts';
import { findMistake, listHelmCharts, type HelmChartEntry } from '../helm/helm-charts.ts';
import { digestOf } from '../model/render-cache.ts';
import type { RenderContext } from '../model/delivery.ts';
import { NotRendered } from '../model/not-rendered.ts';
import { prepareChart } from '../helm/prepare-release.ts';
import { locateRemoteChart } from '../helm/locate-remote-chart.ts';
import { helmGeneratedAnnotation, type GeneratedFile } from './build-tree.ts';
import type { Overlay } from './overlay.ts';

type InflationContext = RenderContext &
  Pick<Overlay, 'isProject'> & { readonly capabilities: Capabilities };

/** An entry of `helmCharts`, with what it takes from its kustomization. */
interface Declaration extends HelmChartEntry {
  readonly name: string;
  readonly namespace: string;
  readonly position: FilePosition;
  /** Names the entry in an error. */
  readonly label: string;
}

export interface Inflation {
  /** Each kustomization that has `helmCharts`, with resources in their place, by its directory. */
  readonly kustomizations: Map<string, JsonObject>;
  readonly files: Map<string, GeneratedFile>;
  readonly pulled: PulledChart[];
  readonly omitted: OmittedChart[];
}

/**
 * @param kustomizations All those of one build, by their directory. The top one comes first.
 * @throws UsageError if kustomize or Helm would fail.
 */
export async function inflateCharts(
  kustomizations: ReadonlyMap<string, JsonObject>,
  context: InflationContext,
): Promise<Inflation> {
  const result: Inflation = {
    kustomizations: new Map(),
    files: new Map(),
    pulled: [],
    omitted: [],
  };
  const [top] = kustomizations.values();
  for (const [directory, kustomization] of kustomizations) {
    const declarations = listDeclarations(
      directory,
      kustomization,
      getString(top, 'namespace'),
      context,
    );
    if (declarations.length === 0) continue;
    const resources = [...getStrings(kustomization, 'resources')];
    for (const declaration of declarations) {
      const { manifests, pulled } = await render(declaration, context).catch((error: unknown) => {
        if (!(error instanceof NotRendered)) throw error;
        result.omitted.push(describeOmission(declaration, error, context));
        return { manifests: [], pulled: [] };
      });
      result.pulled.push(...pulled);
      for (const manifest of manifests) {
        rejectEarlierMerge(manifest, declaration, kustomization);
        const name = `helm-output-${resources.length}.json`;
        resources.push(name);
        result.files.set(
          join(directory, name),
          toFile(manifest, context.isProject === true ? declaration.namespace : ''),
        );
      }
    }
    // Kustomize rejects a kustomization without any content.
    const edited = { metadata: { name: 'local' }, ...kustomization, resources };
    result.kustomizations.set(directory, { ...edited, helmCharts: undefined });
  }
  return result;
}

function listDeclarations(
  directory: string,
  kustomization: JsonObject,
  topNamespace: string,
  { repository }: RenderContext,
): Declaration[] {
  const file = findKustomizationFile(directory) ?? directory;
  return listHelmCharts(directory, kustomization).map((entry, index) => {
    const line = findFieldLine(`${decodeText(repository.read(file))}\n`, 1, ['helmCharts', index]);
    const namespace =
      getString(entry.fields, 'namespace') || getString(kustomization, 'namespace') || topNamespace;
    const name = getString(entry.fields, 'name');
    const label = `${repository.describe(file)}: helmCharts entry "${name}"`;
    return { ...entry, name, namespace, position: { file, line }, label };
  });
}

const generatorFields = new Map([
  ['ConfigMap', 'configMapGenerator'],
  ['Secret', 'secretGenerator'],
]);

/** Kustomize runs a kustomization's generators before its charts, but after its resources. */
function rejectEarlierMerge(
  { object: { kind, metadata } }: RenderedManifest,
  declaration: Declaration,
  kustomization: JsonObject,
): void {
  const field = generatorFields.get(kind);
  if (field === undefined) return;
  const isMerged = getObjects(kustomization, field).some(
    (generator) =>
      ['merge', 'replace'].includes(getString(generator, 'behavior')) &&
      getString(generator, 'name') === metadata.name &&
      (getString(generator, 'namespace') || 'default') === (metadata.namespace ?? 'default'),
  );
  if (!isMerged) return;
  throw failureOf(
    declaration,
    `${field} runs before the chart is rendered, so it cannot change ${kind} ${metadata.name ?? ''}; use a patch, or move the generator to an overlay`,
  );
}

function toFile(manifest: RenderedManifest, namespace: string): GeneratedFile {
  const { object, position, written, helmRun } = manifest;
  const annotations = { ...object.metadata.annotations, [helmGeneratedAnnotation]: 'true' };
  const marked = { ...object, metadata: { ...object.metadata, annotations } };
  return { content: Buffer.from(stringifyJson(marked)), position, written, helmRun, namespace };
}

function describeOmission(
  { fields, name, namespace, position, valuesFiles }: Declaration,
  reason: NotRendered,
  { repository }: RenderContext,
): OmittedChart {
  const values = valuesFiles.filter(isFile).map((it) => repository.read(it));
  const digest = digestOf(stringifyJson(fields), namespace, ...values);
  return { name: getString(fields, 'releaseName') || name, namespace, position, reason, digest };
}

const failureOf = ({ label }: Declaration, reason: string): UsageError =>
  new UsageError(`${label}: ${reason}`);

/** @throws NotRendered */
async function render(
  declaration: Declaration,
  context: InflationContext,
): Promise<{ manifests: RenderedManifest[]; pulled: readonly PulledChart[] }> {
  const { cache, repository } = context;
  const mistake = findMistake(declaration);
  if (mistake !== undefined) throw failureOf(declaration, mistake);
  enforceLoadRestrictor(declaration, context);
  const ownValues = readValuesFiles(declaration, context);
  const { path, pulled } = await locateChart(declaration, context);
  requireHelm();
  const chart = await cache.charts.get(path, () =>
    prepareChart({ path, pulled, files: [] }, context),
  );
  const reader = pulled ? new RepositoryReader(realpathSync.native(pulled.directory)) : repository;
  const input = {
    chart: path,
    prepared: chart,
    name: releaseNameOf(declaration),
    namespace: declaration.namespace,
    values: listValues(declaration, ownValues, pulled?.directory ?? path, reader),
    flags: listFlags(declaration),
    declaration: pulled && declaration.position,
    // An unchanged chart keeps its random values, which must not count as an effect of the change.
    digest: chart.digest,
  };
  const output = await renderChart(input, 'kustomize', context);
  if (output.error !== undefined)
    throw new HelmFailure(declaration.label, output.run, output.error);
  const [error] = output.readErrors;
  if (error !== undefined) throw failureOf(declaration, error.message);
  repository.markRead(output.templateFiles, 'template');
  return { manifests: output.manifests, pulled: chart.complete.dependencies.concat(pulled ?? []) };
}

/** @throws NotRendered */
async function locateChart(
  declaration: Declaration,
  context: RenderContext,
): Promise<{ path: string; pulled?: PulledChart }> {
  const { fields, name, localPath } = declaration;
  const repository = getString(fields, 'repo');
  const path = context.repository.confine(localPath);
  if (existsSync(path)) return { path };
  if (repository === '')
    throw failureOf(
      declaration,
      `it has no repo, and ${context.repository.describe(path)} does not exist`,
    );
  const anyVersion = getBool(fields, 'devel') ? '>=0.0.0-0' : '';
  const version = parseVersion(getString(fields, 'version') || anyVersion);
  return locateRemoteChart({ repository, name, version }, context);
}

/**
 * Kustomize reads the values files itself, and by default only below the kustomization's directory.
 * Without `valuesFile`, that includes the chart's values.yaml, unless `valuesInline` replaces it.
 */
function enforceLoadRestrictor(declaration: Declaration, { repository }: RenderContext): void {
  const { fields, valuesFiles, localPath, position } = declaration;
  const hasOwnFile = getString(fields, 'valuesFile') !== '';
  const files = hasOwnFile ? valuesFiles : [join(localPath, 'values.yaml'), ...valuesFiles];
  const isReplaced =
    getString(fields, 'valuesMerge') === 'replace' && !isEmpty(fields['valuesInline']);
  const directory = dirname(position.file);
  const outside = files
    .slice(isReplaced ? 1 : 0)
    .find((file) => !isInside(directory, repository.confine(file)));
  if (outside === undefined) return;
  const [file, root] = [outside, directory].map((it) => repository.describe(it));
  // This is kustomize's message, so that it is treated like that for any other file.
  throw failureOf(
    declaration,
    `security; file '${file}' is not in or below '${root}'; kustomize reads it only with --load-restrictor LoadRestrictionsNone`,
  );
}

/** @throws NotRendered */
function readValuesFiles(
  declaration: Declaration,
  { repository }: RenderContext,
): HelmRun['values'] {
  const { fields, valuesFiles } = declaration;
  const url = getString(fields, 'valuesFile');
  if (isUrl(url)) throw new NotRendered(`its values file ${hideUrlSecrets(url)} is remote`);
  return valuesFiles.map((file) => {
    const path = repository.confine(file);
    if (isFile(path)) return { content: repository.read(path), file: path };
    throw failureOf(declaration, `${repository.describe(file)} does not exist`);
  });
}

/** Returns the values files for Helm, in which a later one takes precedence. */
function listValues(
  { fields }: Declaration,
  own: HelmRun['values'],
  chart: string,
  reader: RepositoryReader,
): HelmRun['values'] {
  const inline = getObject(fields, 'valuesInline') ?? {};
  if (Object.keys(inline).length === 0) return [...own];
  const inlineFile = { content: Buffer.from(stringifyJson(inline)) };
  const main = own.slice(0, getString(fields, 'valuesFile') === '' ? 0 : 1);
  const additional = own.slice(main.length);
  switch (getString(fields, 'valuesMerge')) {
    case 'replace':
      return [inlineFile, ...additional];
    case 'merge': {
      const defaults = [join(chart, 'values.yaml')]
        .filter(isFile)
        .map((file) => ({ content: reader.read(file), file }));
      return [inlineFile, ...(main.length > 0 ? main : defaults), ...additional];
    }
    default:
      return [...main, inlineFile, ...additional];
  }
}

/** @throws NotRendered */
function releaseNameOf({ fields }: Declaration): string {
  // The last one is the name that `helm template --generate-name` uses.
  const name =
    getString(fields, 'releaseName') || getString(fields, 'nameTemplate') || 'release-name';
  // Helm would let such a template read the environment.
  if (name.includes('{{')) throw new NotRendered('its nameTemplate is not evaluated');
  // Helm would read a name with a leading dash as a flag.
  if (!/^[a-z\d]/i.test(name)) throw new NotRendered(`"${name}" is no name for a release`);
  return name;
}

/** The release of the cluster, if it is known, takes precedence over `kubeVersion`. */
function listFlags({ fields }: Declaration): string[] {
  const kubeVersion = getString(fields, 'kubeVersion');
  return [
    `--include-crds=${getBool(fields, 'includeCRDs')}`,
    `--no-hooks=${getBool(fields, 'skipHooks')}`,
    // A patch may name a test. `isPartOfSync` leaves the tests out after the build.
    `--skip-tests=${getBool(fields, 'skipTests')}`,
    ...(kubeVersion === '' ? [] : [`--kube-version=${kubeVersion}`]),
    ...getStrings(fields, 'apiVersions').map((api) => `--api-versions=${api}`),
  ];
}
