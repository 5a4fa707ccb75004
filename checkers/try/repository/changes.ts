// Decides which projects `--changed-since` skips. For example, a change in `base/` selects every
// overlay that is built from it. In doubt, a project counts as changed.
import { realpathSync } from 'node:fs';
import { resolve } from 'node:path';
import { expandFilename } from '../steps/sources.js';
import { valuesFilesOf } from '../steps/values-files.js';
import type { Config } from './config-file.js';
import type { GitRepository } from './git.js';
import { listInputs, locationOf, overlaps } from './project-inputs.js';
import { isGlob, type PlannedCase } from './projects.js';
import type { Selection } from './select-cases.js';

/** Returns `crds/` for `crds/a*.yaml`. All of it counts, because a match may have been deleted. */
const searchedPathOf = (path: string): string =>
  isGlob(path) ? path.replace(/[^\\/]*[*?{].*/s, '') : path;

/** Returns the files besides the project that a case (one run on that project) reads. */
async function pathsOf({ options }: PlannedCase): Promise<string[]> {
  const { values, upgradeValues, podBehaviorFile, upgradeFrom, filename } = options;
  const files = valuesFilesOf(values, upgradeValues, podBehaviorFile, upgradeFrom);
  const manifests = valuesFilesOf(filename);
  // A match can be a link to another directory.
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

/** Resolves to the projects whose inputs are all unchanged since the merge base with `ref`. */
export async function findUnchanged(
  git: GitRepository,
  ref: string,
  { cases, config }: Selection,
): Promise<string[]> {
  const base = await git.findMergeBase(await git.resolveCommit(ref));
  const changes = await git.listChanges(base);
  const tracked = await git.listTree(base);
  const unchanged: string[] = [];
  for (const project of new Set(cases.flatMap(({ path }) => path ?? []))) {
    const location = locationOf(project);
    const realLocation = realpathSync.native(location);
    // git knows nothing about the changes of a project that it ignores, or that lies elsewhere.
    if (!tracked.some(({ path }) => overlaps(path, realLocation))) continue;
    const projectCases = cases.filter(({ path }) => path === project);
    const casePaths = await Promise.all(projectCases.map(pathsOf));
    const paths = [location, ...casePaths.flat(), ...configuredPathsOf(config, project)];
    const inputs = await listInputs(paths, git.root);
    const hasChanged = inputs.some((input) => changes.some((path) => overlaps(input, path)));
    if (!hasChanged) unchanged.push(project);
  }
  return unchanged;
}
