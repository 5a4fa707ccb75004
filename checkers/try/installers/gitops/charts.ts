// Prepares the Helm release for a Flux HelmRelease or an Argo CD Application whose chart is in the
// user's repository. For example, the object's inline values are written to a temporary file, which
// Helm gets after the values files. If the chart cannot be used here, `NotRendered` says why.
import { existsSync, statSync } from 'node:fs';
import { copyFile, mkdtemp, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { quoteArgument } from '../../../../cluster/terminal-shell.js';
import { findProgram } from '../../../../runtime/programs.js';
import { findAskedApis } from '../../input/asked-apis.js';
import { unpackChart } from '../../input/chart-files.js';
import { portablePath } from '../../input/repository-root.js';
import { isArchive } from '../../input/sources.js';
import { HelmRelease } from '../helm.js';
import { findMissingDependency } from '../template-files.js';
import type { GitOpsContext, Release } from './delivery.js';
import { NotRendered } from './not-rendered.js';

export interface ChartRequest {
  /** The name of the release. */
  readonly name: string;
  readonly namespace: string;
  /** The chart's directory or archive. */
  readonly path: string;
  /** Values files of the repository. */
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
  const { name, namespace, path, set, setString, flags } = request;
  const { repository } = context;
  if (findProgram('helm') === undefined) throw new NotRendered('helm is not on PATH');
  // Helm would read a name with a leading dash as a flag.
  if (!/^[a-z\d]/i.test(name)) throw new NotRendered(`"${name}" is no name for a release`);
  // This throws if the chart, or a symbolic link in it, leads out of the repository.
  repository.confineTree(path);
  const displayPath = portablePath('.', path) || '.';
  const missing = statSync(path).isDirectory() ? findMissingDependency(path) : undefined;
  if (missing !== undefined)
    throw new NotRendered(
      `its chart needs ${missing}; run: helm dependency build ${quoteArgument(displayPath)}`,
    );

  const directory = await mkdtemp(join(context.directory, 'values-'));
  const valuesCopies = await writeValuesFiles(request, directory, context);
  const unpacked = isArchive(path) ? await unpackChart(path, directory) : path;
  // These are the APIs that the templates test for with `.Capabilities.APIVersions.Has`.
  const askedApis = await findAskedApis(unpacked, directory);
  const helm = new HelmRelease(
    name,
    displayPath,
    { directory, valuesCopies },
    askedApis,
    namespace,
  );
  const values = { files: [...valuesCopies.keys()], set, setString };
  return { name, namespace, helm, chart: path, values, flags };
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
  // `confine` returns the real path, and throws if that is outside the repository.
  const files = request.files.map((file) => repository.confine(file));
  for (const [index, file] of files.entries()) {
    const copy = join(directory, `${index}.yaml`);
    const exists = existsSync(file) && statSync(file).isFile();
    if (exists) await copyFile(file, copy);
    // A required file is listed even if it is missing, so that Helm reports it.
    if (exists || !request.skipsMissingFiles) copies.set(portablePath('.', file), copy);
  }
  for (const [index, text] of request.texts.entries()) {
    const file = `INLINE-VALUES-${index + 1}.yaml`;
    await writeFile(join(directory, file), text);
    copies.set(file, join(directory, file));
  }
  return copies;
}
