// Finds the files and directories that a project is built from: its own, the targets of its
// symbolic links, a chart's local dependencies, and a kustomization's bases. For example, the
// inputs of `overlays/prod` include `base` if it lists `../../base`. They decide whether a project
// has changed, and what to copy from git for its old version.
import { existsSync, readdirSync, realpathSync, statSync } from 'node:fs';
import { basename, join, resolve } from 'node:path';
import { readText } from '../files/source-files.ts';
import { mayBeDirectory } from '../kustomize/fields.ts';
import { emptyContent } from '../kustomize/kustomization-index.ts';
import { listPaths } from '../kustomize/kustomization.ts';
import { findKustomization, findKustomizationFile } from '../kustomize/program.ts';
import { dependenciesOf, readYamlOrEmpty } from './chart-dependencies.ts';
import { chartPathOf, formatOf, listGitOpsTypes } from '../model/project-format.ts';
import { isInside } from '../files/root.ts';
import { listHelmCharts } from './helm-charts.ts';

/** Whether the paths are the same, or one contains the other. */
export const overlaps = (a: string, b: string): boolean => isInside(a, b) || isInside(b, a);

/** A chart or a kustomization may be named by its main file, but consists of its directory. */
export const locationOf = (project: string): string =>
  findKustomization(project) ?? chartPathOf(project);

/** Returns the bases of a kustomization as they are written, and the local inputs of its `helmCharts`. */
function namesIn(directory: string): string[] {
  const file = findKustomizationFile(directory);
  if (file === undefined) return [];
  // A `Tree` needs all its files, but those of an old version are extracted one base at a time.
  const value = readYamlOrEmpty(file);
  const bases = listPaths({ ...emptyContent(file), value }).filter((it) => mayBeDirectory(it.role));
  const charts = listHelmCharts(directory, value).flatMap((it) => [
    it.localPath,
    ...it.valuesFiles,
  ]);
  return [...bases.map(({ name }) => name), ...charts];
}

/** Whether a base is a `file://` URL, with which kustomize can clone any local repository. */
export const hasFileUrlBase = (directory: string): boolean =>
  namesIn(directory).some((base) => /^(git::)?file:\/\//i.test(base));

/** Returns the files and the symbolic links below a directory. */
function listFiles(
  directory: string,
  isSkipped: (directory: string) => boolean,
): { path: string; isLink: boolean }[] {
  return readdirSync(directory, { withFileTypes: true }).flatMap((entry) => {
    const path = join(directory, entry.name);
    if (!entry.isDirectory()) return { path, isLink: entry.isSymbolicLink() };
    return isSkipped(path) ? [] : listFiles(path, isSkipped);
  });
}

/**
 * node_modules is skipped because walking it takes seconds. A chart is the exception, because Helm
 * reads that directory and follows the links in it.
 */
const skippedDirectoriesOf = (paths: readonly string[]): string[] =>
  paths.some((path) => formatOf(path) === 'chart') ? ['.git'] : ['.git', 'node_modules'];

const hasGitOpsObject = (file: string): boolean =>
  /\.(ya?ml|json)$/.test(file) && listGitOpsTypes(readText(file)).some((it) => it !== 'sources');

interface ListOptions {
  /** Lets the caller create each path first, as by extracting it from git. */
  readonly beforeRead?: (path: string) => Promise<void>;
  /** Whether a Flux or Argo CD object makes the whole repository an input. Default: true. */
  readonly followsGitOps?: boolean;
  /** The absolute paths of the subdirectories and links that are not searched. */
  readonly ignored?: ReadonlySet<string>;
}

/**
 * Lists `paths` and all that they refer to, directly or indirectly, as absolute paths.
 * @param root The root of the repository. A path outside it is listed, but not searched.
 */
export async function listInputs(
  paths: readonly string[],
  root: string,
  { beforeRead, ignored, followsGitOps = true }: ListOptions = {},
): Promise<string[]> {
  // The loop also visits the paths that it adds.
  const inputs = new Set(paths.map((path) => resolve(path)));
  let needsWholeRepository = false;
  for (const path of inputs) {
    await beforeRead?.(path);
    if (!existsSync(path)) continue;
    const realPath = realpathSync.native(path);
    inputs.add(realPath);
    // A `file://` dependency is relative to the path by which its chart was reached.
    if (isInside(root, realPath))
      for (const { directory } of dependenciesOf(path))
        if (directory !== undefined && (path === realPath || existsSync(directory)))
          inputs.add(directory);
    // A link is searched when the loop reaches its real path.
    if (realPath !== path || !isInside(root, path)) continue;
    const skippedNames = skippedDirectoriesOf([...paths, path]);
    const isSkipped = (directory: string): boolean =>
      skippedNames.includes(basename(directory)) || ignored?.has(directory) === true;
    const files = statSync(path).isDirectory()
      ? listFiles(path, isSkipped)
      : [{ path, isLink: false }];
    for (const file of files)
      if (file.isLink && ignored?.has(file.path) !== true) inputs.add(file.path);
    for (const name of namesIn(path)) inputs.add(resolve(path, name));
    // Flux and Argo CD objects can point to any path, which is known only after rendering.
    needsWholeRepository ||=
      followsGitOps && files.some((file) => !file.isLink && hasGitOpsObject(file.path));
  }
  if (!needsWholeRepository) return [...inputs];
  await beforeRead?.(root);
  return [...inputs, root];
}
