// Decides which projects `--changed-since` skips. For example, a change in `base/` selects every
// overlay that is built from it. In doubt, a project counts as changed.
import { realpathSync } from 'node:fs';
import { basename, dirname, resolve } from 'node:path';
import { resolveLinks } from '../../repository/files/root.ts';
import { dependenciesOf, listSubcharts } from '../../repository/helm/chart-dependencies.ts';
import { isArchive } from '../../repository/model/project-format.ts';
import { listInputs, locationOf, overlaps } from '../../repository/helm/project-inputs.ts';
import { expandFilename } from '../input/sources.ts';
import { valuesFilesOf } from '../input/values-files.ts';
import type { Config } from './config-file.ts';
import type { GitRepository } from '../../repository/programs/git.ts';
import { isGlob, type PlannedCase } from './projects.ts';
import type { Selection } from './select-cases.ts';

/**
 * Returns the directory that a glob searches, such as `crds/` for `crds/a*.yaml`. Any change in it
 * counts, because expanding the glob would miss a file that was deleted.
 */
const searchedPathOf = (path: string): string =>
  isGlob(path) ? path.replace(/[^\\/]*[*?{].*/s, '') : path;

/** Returns the files besides the project that a case (one run on that project) reads. */
export async function pathsReadBy({ options }: PlannedCase): Promise<string[]> {
  const { values, upgradeValues, podBehaviorFile, upgradeFrom, filename } = options;
  // `valuesFilesOf` only splits options at commas, so it serves for any option with paths.
  const files = valuesFilesOf(values, upgradeValues, podBehaviorFile, upgradeFrom);
  const manifests = valuesFilesOf(filename);
  // The matches are listed too, because one can be a link that leaves the searched directory.
  const matches = await Promise.all(manifests.map(expandFilename));
  return [...files, ...manifests.map(searchedPathOf), ...matches.flat()];
}

/** Returns the configuration file, and the directories in which it searches for a project's values. */
function configuredPathsOf(config: Config | undefined, project: string): string[] {
  if (config === undefined) return [];
  const globs = config.projects
    .filter(({ paths }) => paths.some((path) => resolve(path) === resolve(project)))
    .flatMap(({ valuesGlobs }) => valuesGlobs ?? []);
  return [config.file, ...globs.map(searchedPathOf)];
}

/** Whether `helm dependency build` writes this file: a lock, or the archive of a dependency. */
export function isBuiltDependency(path: string): boolean {
  if (['Chart.lock', 'requirements.lock'].includes(basename(path))) return true;
  if (!isArchive(path)) return false;
  const chart = dirname(dirname(path));
  const subchart = listSubcharts(chart).find((it) => it.path === path);
  return dependenciesOf(chart).some(({ name }) => name === subchart?.name);
}

/** Whether a file other than the project's own has changed since `base`, such as one of `-f`. */
export async function hasChangedSettings(
  git: GitRepository,
  base: string,
  planned: PlannedCase,
  config: Config | undefined,
): Promise<boolean> {
  const changes = await git.listChanges(base);
  const paths = [...(await pathsReadBy(planned)), ...configuredPathsOf(config, planned.path ?? '')];
  const realPaths = paths.map(resolveLinks);
  return realPaths.some((input) => changes.some(({ path }) => overlaps(input, path)));
}

/** Resolves to the projects whose inputs are all unchanged since the merge base with `ref`. */
export async function findUnchanged(
  git: GitRepository,
  ref: string,
  { cases, config }: Selection,
): Promise<string[]> {
  const base = await git.findMergeBase(await git.resolveCommit(ref));
  const changes = (await git.listChanges(base))
    .filter(({ path, isUntracked }) => !(isUntracked && isBuiltDependency(path)))
    .map(({ path }) => path);
  const tracked = await git.listTree(base);
  const unchanged: string[] = [];
  for (const project of new Set(cases.flatMap(({ path }) => path ?? []))) {
    // A project that is named by its Chart.yaml or kustomization.yaml is that whole directory.
    const location = locationOf(project);
    const realLocation = realpathSync.native(location);
    // git knows nothing about the changes of a project that it ignores, or that lies elsewhere.
    const isTracked = tracked.some(({ path }) => overlaps(path, realLocation));
    if (!isTracked) continue;
    const projectCases = cases.filter(({ path }) => path === project);
    const casePaths = await Promise.all(projectCases.map(pathsReadBy));
    const paths = [location, ...casePaths.flat(), ...configuredPathsOf(config, project)];
    // This adds what the paths refer to, such as the base of an overlay.
    const inputs = await listInputs(paths, git.root);
    const hasChanged = inputs.some((input) => changes.some((path) => overlaps(input, path)));
    if (!hasChanged) unchanged.push(project);
  }
  return unchanged;
}
