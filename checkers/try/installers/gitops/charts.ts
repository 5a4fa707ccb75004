// Prepares the Helm release for a Flux HelmRelease or an Argo CD Application whose chart is in the
// user's repository, or has been pulled. For example, the object's inline values are written to a
// temporary file, which Helm gets after the values files. If the chart cannot be used here, `NotRendered` says why.
import { existsSync, realpathSync, statSync } from 'node:fs';
import { copyFile, mkdtemp, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { KubeObject } from '../../../../apiserver/apimachinery/kube-object.js';
import { findProgram } from '../../../../runtime/programs.js';
import type { PulledChart } from '../../downloads/chart-store.js';
import { addDependencies, unchanged, type CompleteChart } from '../../downloads/dependencies.js';
import { findAskedApis } from '../../input/asked-apis.js';
import { unpackChart } from '../../input/chart-files.js';
import { isInside, portablePath } from '../../input/repository-root.js';
import { isArchive } from '../../input/sources.js';
import { HelmRelease } from '../helm.js';
import type { GitOpsContext, Release } from './delivery.js';
import { NotRendered } from './not-rendered.js';
import { rethrowAsNotRendered } from './remote-charts.js';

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
  /** Further flags for Helm, such as `--skip-crds`. */
  readonly flags: readonly string[];
}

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
  context: GitOpsContext,
): Promise<Release> {
  const { name, namespace, path, pulled, owner, set, setString, flags } = request;
  const { trial, charts } = context;
  if (findProgram('helm') === undefined) throw new NotRendered('helm is not on PATH');
  // Helm would read a name with a leading dash as a flag.
  if (!/^[a-z\d]/i.test(name)) throw new NotRendered(`"${name}" is no name for a release`);
  const complete = pulled === undefined ? await completeLocalChart(path, context) : unchanged(path);
  const chart = complete.path;
  const displayPath = pulled === undefined ? portablePath('.', path) || '.' : path;
  const declaration = pulled && trial.origins.sourceOf({ object: trial.nameOfManifest(owner) });

  const directory = await mkdtemp(join(context.directory, 'values-'));
  const valuesCopies = await writeValuesFiles(request, directory, context);
  const unpacked =
    pulled?.directory ?? (isArchive(chart) ? await unpackChart(chart, directory) : chart);
  // These are the APIs that the templates test for with `.Capabilities.APIVersions.Has`.
  const askedApis = await findAskedApis(unpacked, directory);
  const helm = new HelmRelease(name, displayPath, { directory, valuesCopies, charts }, askedApis, {
    namespace,
    downloads: { ...complete, chart: pulled, declaration },
  });
  const values = { files: [...valuesCopies.keys()], set, setString };
  return { name, namespace, helm, chart, values, flags };
}

/** Adds the dependencies that a chart of the repository lacks. @throws NotRendered */
async function completeLocalChart(path: string, context: GitOpsContext): Promise<CompleteChart> {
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
  { repository }: GitOpsContext,
): Promise<Map<string, string>> {
  const copies = new Map<string, string>();
  const { pulled } = request;
  for (const [index, path] of request.files.entries()) {
    const isPacked = pulled !== undefined && isPackedIn(pulled, path);
    // `confine` returns the real path, and throws if that is outside the repository.
    const file = isPacked ? path : repository.confine(path);
    const shownName = portablePath(isPacked ? pulled.directory : '.', file);
    const copy = join(directory, `${index}.yaml`);
    const exists = existsSync(file) && statSync(file).isFile();
    if (exists) await copyFile(file, copy);
    // A required file is listed even if it is missing, so that Helm reports it.
    if (exists || !request.skipsMissingFiles) copies.set(shownName, copy);
  }
  for (const [index, text] of request.texts.entries()) {
    const file = `INLINE-VALUES-${index + 1}.yaml`;
    await writeFile(join(directory, file), text);
    copies.set(file, join(directory, file));
  }
  return copies;
}
