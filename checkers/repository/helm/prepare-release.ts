// Prepares the Helm release for a Flux HelmRelease or an Argo CD Application whose chart is in the
// user's repository, or has been pulled. For example, the object's inline values are written to a
// temporary file, which Helm gets after the values files. If the chart cannot be used here, `NotRendered` says why.
import { existsSync, realpathSync, statSync } from 'node:fs';
import { mkdir, mkdtemp, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import { stringifyYaml } from '../../../apiserver/apimachinery/yaml/writer.ts';
import type { CompleteChart, PreparedChart, PulledChart } from '../model/chart.ts';
import { isArchive, isFile } from '../model/project-format.ts';
import { portableNameOf } from '../files/working-directory.ts';
import { RepositoryReader } from '../model/reader.ts';
import { addDependencies, unchanged, type DependencyContext } from './dependencies.ts';
import { findAskedApis } from './asked-apis.ts';
import { getText, readYamlOrEmpty } from './chart-dependencies.ts';
import {
  inlineValuesPrefix,
  listChartFiles,
  readValuesCopies,
  unpackChart,
  unpackWithSubcharts,
} from './chart-files.ts';
import { listInputs } from './project-inputs.ts';
import { isInside, portablePath } from '../files/root.ts';
import { requireHelm } from './helm-template.ts';
import { makeOfflineChart } from './offline-chart.ts';
import { describeFileReference } from './schema-references.ts';
import { digestOf } from '../model/render-cache.ts';
import type { DeliveryContext, ProjectContext, Release, RenderContext } from '../model/delivery.ts';
import { NotRendered } from '../model/not-rendered.ts';
import type { SourceResolver } from '../model/source-resolver.ts';
import { rethrowAsNotRendered } from './locate-remote-chart.ts';

/** `revision` is a commit or a digest, and `generation` that of Flux's HelmChart. */
export type BuildMetadata = 'revision' | 'generation';

export interface ChartRequest {
  /** The name of the release. */
  readonly name: string;
  readonly namespace: string;
  /** The chart's directory or archive. */
  readonly path: string;
  /** Set if `path` is the archive of a remote chart. */
  readonly pulled: PulledChart | undefined;
  /** The HelmRelease or the Application. */
  readonly owner: KubeObject;
  /** Values files of the repository, or of the pulled chart. */
  readonly files: readonly string[];
  readonly skipsMissingFiles: boolean;
  /** Inline values as YAML, which take precedence over the files. */
  readonly texts: readonly string[];
  /** The arguments of --set and --set-string, such as `image.tag=2`. */
  readonly set: readonly string[];
  readonly setString: readonly string[];
  /** Whether `files` take the place of the chart's values.yaml, as in Flux, if any of them exists. */
  readonly replacesDefaultValues?: boolean;
  /** The parts that replace what follows a `+` in the chart's version. */
  readonly buildMetadata?: readonly BuildMetadata[];
  /** Which files below `path` are left out of the chart. Equal keys stand for equal tests. */
  readonly exclusions?:
    | { readonly key: string; readonly excludes: (file: string) => boolean }
    | undefined;
}

/** The part of a request that decides the chart's files. */
type ChartSource = Pick<
  ChartRequest,
  'path' | 'pulled' | 'files' | 'replacesDefaultValues' | 'buildMetadata' | 'exclusions'
>;

/**
 * Returns the argument of --set for one value. Commas are escaped, except in a list like `{a,b}`.
 */
export function assignment(key: string, value: string): string {
  const isList = /^\{.*\}$/s.test(value);
  const unescapedCommas = /(?<!\\),/g;
  return `${key}=${isList ? value : value.replace(unescapedCommas, '\\,')}`;
}

/** @throws NotRendered */
export async function prepareRelease(
  request: ChartRequest,
  context: DeliveryContext,
): Promise<Release> {
  const { name, namespace, path, pulled, owner, set, setString } = request;
  const { cache } = context;
  if (context.mayLeaveReleases !== true) requireHelm();
  // Helm would read a name with a leading dash as a flag.
  if (!/^[a-z\d]/i.test(name)) throw new NotRendered(`"${name}" is no name for a release`);
  // Many releases share one chart, such as a generic one for applications.
  const key = JSON.stringify([
    path,
    replacesValues(request),
    request.buildMetadata,
    request.exclusions?.key,
  ]);
  const chart = await cache.charts.get(key, () => prepareChart(request, context));
  const { complete, askedApis, mayDefineGroup } = chart;
  const displayPath = pulled === undefined ? portableNameOf(path) || '.' : path;

  const directory = await mkdtemp(join(context.directory, 'values-'));
  const valuesCopies = await writeValuesFiles(request, directory, context);
  const workspace = { directory, valuesCopies, cache };
  const values = { files: [...valuesCopies.keys()], set, setString };
  const digest = digestOf(
    JSON.stringify([name, namespace, set, setString]),
    chart.digest,
    ...readValuesCopies(values, workspace).map((it) =>
      it.location === undefined ? it.content : '?',
    ),
  );
  return {
    name,
    namespace,
    owner,
    displayPath,
    workspace,
    downloads: { ...complete, chart: pulled },
    chart: chart.path,
    values,
    digest,
    chartName: chart.name,
    chartDigest: chart.digest,
    partialSchemas: chart.partialSchemas,
    askedApis,
    mayDefineGroup,
  };
}

const replacesValues = ({ replacesDefaultValues = false, files }: ChartSource): boolean =>
  replacesDefaultValues && files.some(isFile);

/** @throws NotRendered */
export async function prepareChart(
  request: ChartSource,
  context: ProjectContext &
    Pick<RenderContext, 'isOffline'> &
    Pick<DependencyContext, 'omitsMissing'>,
): Promise<PreparedChart> {
  const { path, pulled } = request;
  const { directory, repository } = context;
  const complete = pulled === undefined ? await completeLocalChart(path, context) : unchanged(path);
  if (pulled === undefined && repository.tracksReadings) await markChartRead(path, repository);
  const unpacked =
    pulled?.directory ??
    (isArchive(complete.path) ? await unpackChart(complete.path, directory) : complete.path);
  const charts = await unpackWithSubcharts(unpacked, directory);
  const refusal = describeUnsafeChart(charts);
  if (refusal !== undefined) throw new NotRendered(refusal);
  const reader =
    unpacked === path && pulled === undefined
      ? repository
      : new RepositoryReader(realpathSync.native(unpacked));
  const { contents, isEdited } = readChartFiles(unpacked, request, reader);
  const groups = new Set([...contents.values()].flatMap(listCrdGroups));
  const hasArchives = [...contents.keys()].some(isArchive);
  const edited = isEdited ? await writeChartFiles(contents, directory) : complete.path;
  return {
    ...(await makeOfflineChart(edited, charts, context)),
    // Helm reports a Chart.yaml that is missing or invalid.
    name: getText(readYamlOrEmpty(join(unpacked, 'Chart.yaml')), 'name'),
    digest: digestOf(...[...contents].flat()),
    complete,
    askedApis: findAskedApis(charts),
    mayDefineGroup: (group) => hasArchives || groups.has(group),
  };
}

/** Says why Helm would read or write outside the directories of a chart and of its subcharts. */
export function describeUnsafeChart(charts: readonly string[]): string | undefined {
  // Helm itself rejects such a name only since 3.14.1 (CVE-2024-25620).
  const names = charts.map((it) => getText(readYamlOrEmpty(join(it, 'Chart.yaml')), 'name'));
  const path = names.find((name) => /\.\.[\\/]|[\\/]\.\./.test(name));
  return path === undefined ? describeFileReference(charts) : `"${path}" is no name for a chart`;
}

const listCrdGroups = (content: Buffer): string[] =>
  content.includes('CustomResourceDefinition')
    ? [...content.toString().matchAll(/\bgroup"?: *["']?([\w.-]+)/g)].map(([, group = '']) => group)
    : [];

/** Returns the files as the tool gives them to Helm, and whether they differ from the directory's. */
function readChartFiles(
  directory: string,
  request: ChartSource,
  reader: RepositoryReader,
): { contents: Map<string, Buffer>; isEdited: boolean } {
  const { path, exclusions, buildMetadata = [] } = request;
  const isLeftOut = (file: string): boolean =>
    (file === 'values.yaml' && replacesValues(request)) ||
    // A dependency that was added to the chart is not a file of the repository.
    (exclusions?.excludes(join(path, file)) === true && existsSync(join(path, file)));
  const allFiles = listChartFiles(directory);
  const contents = new Map<string, Buffer>(
    allFiles
      .filter((file) => !isLeftOut(file))
      .map((file) => [file, reader.read(join(directory, file))]),
  );

  const metadata = readYamlOrEmpty(join(directory, 'Chart.yaml'));
  const [release = ''] = getText(metadata, 'version').split('+');
  if (buildMetadata.length === 0 || release === '')
    return {
      contents,
      isEdited: contents.size < allFiles.length || existsSync(join(directory, '.git')),
    };
  const parts = { revision: digestOf(...contents.values()).slice(0, 12), generation: '1' };
  const version = `${release}+${buildMetadata.map((it) => parts[it]).join('.')}`;
  contents.set('Chart.yaml', Buffer.from(stringifyYaml({ ...metadata, version })));
  return { contents, isEdited: true };
}

async function writeChartFiles(
  contents: ReadonlyMap<string, Buffer>,
  parent: string,
): Promise<string> {
  const copy = await mkdtemp(join(parent, 'chart-'));
  for (const [file, content] of contents) {
    await mkdir(dirname(join(copy, file)), { recursive: true });
    await writeFile(join(copy, file), content);
  }
  return copy;
}

/** Adds the dependencies that a chart of the repository lacks. @throws NotRendered */
async function completeLocalChart(path: string, context: ProjectContext): Promise<CompleteChart> {
  // This throws if a chart, or a symbolic link in it, leads out of the repository.
  const confine = (chart: string): void => {
    context.repository.confineTree(chart);
  };
  confine(path);
  if (!statSync(path).isDirectory()) return unchanged(path);
  return addDependencies(path, { ...context, confine }).catch(rethrowAsNotRendered);
}

function isPackedIn({ directory }: PulledChart, file: string): boolean {
  if (!existsSync(file)) return isInside(directory, file);
  return isInside(realpathSync.native(directory), realpathSync.native(file));
}

/**
 * Maps the name of each values file, as messages show it, to a copy in `directory`. Helm gets the
 * copies, because it splits a path at each comma, and the parts could lead out of the repository.
 */
async function writeValuesFiles(
  request: ChartRequest,
  directory: string,
  { repository }: DeliveryContext,
): Promise<Map<string, string>> {
  const copies = new Map<string, string>();
  const { pulled } = request;
  for (const [index, path] of request.files.entries()) {
    const isPacked = pulled !== undefined && isPackedIn(pulled, path);
    // `confine` returns the real path, and throws if that is outside the repository.
    const file = isPacked ? path : repository.confine(path);
    const shownName = isPacked ? portablePath(pulled.directory, file) : portableNameOf(file);
    const copy = join(directory, `${index}.yaml`);
    const exists = isFile(file);
    const reader = isPacked
      ? new RepositoryReader(realpathSync.native(pulled.directory))
      : repository;
    if (exists) await writeFile(copy, reader.read(file));
    repository.markRead([path]);
    // A required file is listed even if it is missing, so that Helm reports it.
    if (exists || !request.skipsMissingFiles) copies.set(shownName, copy);
  }
  for (const [index, text] of request.texts.entries()) {
    const file = `${inlineValuesPrefix}${index + 1}.yaml`;
    await writeFile(join(directory, file), text);
    copies.set(file, join(directory, file));
  }
  return copies;
}

/** Marks a chart, its local dependencies and the targets of its links. */
export async function markChartRead(chart: string, repository: SourceResolver): Promise<void> {
  const inputs = await listInputs([chart], repository.root, { followsGitOps: false });
  repository.markRead([chart], 'chart');
  repository.markRead(inputs, 'dependency');
}
