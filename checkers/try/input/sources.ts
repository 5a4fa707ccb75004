// Catches common mistakes in the paths that `frontdesk try` was given, such as a chart's directory
// after -f, and names the command that would work.
import { existsSync, statSync } from 'node:fs';
import { dirname } from 'node:path';
import { ManifestError, readManifests } from '../../../apiserver/apimachinery/manifest-reader.ts';
import { expandGlob, findManifestFiles } from '../../../runtime/files/glob.ts';
import { readInputFile } from '../../../runtime/files/read-input.ts';
import { quoteArgument } from '../../../runtime/shell/terminal-shell.ts';
import { UsageError } from '../../../runtime/options/flag-parser.ts';
import { fallBackOnError } from '../../fall-back-on-error.ts';
import { findKustomization } from '../../repository/kustomize/program.ts';
import { chartPathOf, formatOf, isArchive, isUrl } from '../../repository/model/project-format.ts';

const maxListedProjects = 10;

/** @throws UsageError if the path does not exist. For a remote project, it says how to download it. */
export function requireLocalProject(path: string): void {
  if (existsSync(path)) return;
  const pullAdvice = `run \`helm pull ${quoteArgument(path)}\`, and pass the archive`;
  if (path.startsWith('oci://') || (isUrl(path) && isArchive(path)))
    throw new UsageError(`${path} does not exist locally, and is not downloaded; ${pullAdvice}`);
  if (isUrl(path))
    throw new UsageError(
      `${path} does not exist locally, and is not downloaded; clone a project, or pass the URL of manifests to -f`,
    );
  // A path such as `bitnami/redis` may be meant as a chart of a Helm repository.
  const mayBeInRepository = /^[\w-]+\/[\w-]+$/.test(path) && !existsSync(dirname(path));
  const advice = mayBeInRepository ? `; for a chart of a Helm repository, ${pullAdvice}` : '';
  throw new UsageError(`${path} does not exist${advice}`);
}

/** Returns the existing paths that a value of `-f` names. */
export async function expandFilename(filename: string): Promise<string[]> {
  const patterns = existsSync(filename) ? [filename] : filename.split(',');
  return (await Promise.all(patterns.map((pattern) => expandGlob(pattern)))).flat();
}

/**
 * @throws ManifestError if a value of `-f` names a chart or a kustomization. Applying its files
 *   without rendering them would give false findings.
 */
export async function rejectRawSources(filename: string, recursive = false): Promise<void> {
  const paths = await expandFilename(filename);
  // A path that cannot be read is reported later, when the manifests are loaded.
  const files = await findManifestFiles(paths, { recursive }).catch(() => []);
  for (const path of [...paths, ...files]) {
    const format = formatOf(path);
    if (format === 'manifests') continue;
    const source = quoteArgument(findKustomization(path) ?? chartPathOf(path));
    throw new ManifestError(
      `${source} is a ${format}, not plain manifests; run: frontdesk try ${source}`,
    );
  }
}

/**
 * @throws UsageError if the directory has no manifests of its own, but has projects below it. The
 *   message lists the commands that check them.
 */
export async function rejectProjectRoot(path: string, recursive = false): Promise<void> {
  if (!statSync(path).isDirectory()) return;
  if ((await findManifestFiles([path], { recursive: false })).length > 0) return;
  const files = await findManifestFiles([path], { recursive: true }).catch(() => []);
  const projects = directoriesOf(files).filter((directory) => formatOf(directory) !== 'manifests');
  if (projects.length > 0)
    throw new UsageError(
      `${path} is not a chart or a kustomization; run one of:${listCommands(projects)}`,
    );
  if (recursive) return;
  const directories = directoriesOf(files.filter(hasObjects));
  if (directories.length > 0)
    throw new UsageError(
      `no objects in ${path}; add -R to include subdirectories, or run one of:${listCommands(directories)}`,
    );
}

const directoriesOf = (files: readonly string[]): string[] => [...new Set(files.map(dirname))];

const hasObjects = (file: string): boolean =>
  fallBackOnError(false, () => readManifests(readInputFile(file), file).length > 0);

const listCommands = (directories: readonly string[]): string =>
  directories
    .slice(0, maxListedProjects)
    .map((it) => `\n  frontdesk try ${quoteArgument(it)}`)
    .join('');
