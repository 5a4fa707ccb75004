// Finds the repository of each named path, and lists its kustomizations, charts, and Flux or Argo
// CD objects. That list is a "survey". It usually covers the whole repository, because even
// `validate base/web.yaml` must know that `overlays/prod` patches the file. `planSearch` has the
// exception, in which it covers only the selected files.
import { existsSync, statSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { listYamlFiles } from '../repository/files/find-files.ts';
import { GitOpsFiles } from '../repository/clusters/gitops-files.ts';
import { KustomizationIndex } from '../repository/kustomize/kustomization-index.ts';
import { findKustomizationFile, isKustomizationFile } from '../repository/kustomize/program.ts';
import {
  findRepositoryRoot,
  isInside,
  resolveLinks,
  type Repository,
} from '../repository/files/root.ts';
import { pathNameOf, workingDirectory } from '../repository/files/working-directory.ts';
import { listChartsAround } from './file-roles.ts';
import type { Host, Survey } from './host.ts';

/** The files found for one named path. */
export interface Search {
  readonly files: readonly string[];
  /** The path, if it is a directory, and not a file or a glob. */
  readonly directory: string | undefined;
}

/** A repository's survey, with its "selected" files: those at or below the named paths. */
export interface SurveyedRepository extends Survey {
  readonly selectedFiles: readonly string[];
  /** Whether the search of the named paths has covered the repository, because one is its root. */
  readonly isRootNamed: boolean;
}

/**
 * Resolves symbolic links. For a kustomization.yaml, it resolves only the directory: two
 * directories may link to the same file, and are still different kustomizations.
 */
export const realPathOf = (path: string): string =>
  isKustomizationFile(path) ? join(realPathOf(dirname(path)), basename(path)) : resolveLinks(path);

/**
 * Returns the report's name for a file that the user has not named, such as a base. The name is
 * absolute, unless the working directory is in the repository or contains the file.
 */
export const displayNameOf = (file: string, { root }: Repository): string =>
  isInside(root, workingDirectory()) || isInside(workingDirectory(), file)
    ? pathNameOf(file)
    : file;

export async function surveyRepositories(
  searches: readonly Search[],
  isExcluded: (path: string) => boolean,
  host: Host,
): Promise<SurveyedRepository[]> {
  const surveyed: SurveyedRepository[] = [];
  for (const group of groupByRepository(searches)) {
    const survey = await findSurvey(group, isExcluded, host);
    surveyed.push({ ...survey, selectedFiles: group.files, isRootNamed: group.isRootNamed });
  }
  return surveyed;
}

interface RepositoryFiles extends Pick<SurveyedRepository, 'repository' | 'isRootNamed'> {
  /** The selected files. */
  readonly files: string[];
}

function groupByRepository(searches: readonly Search[]): RepositoryFiles[] {
  const namedDirectories = new Set(
    searches.flatMap(({ directory }) => directory ?? []).map(realPathOf),
  );
  const groups = new Map<string, RepositoryFiles>();
  for (const { files, directory } of searches) {
    if (files.length === 0) continue;
    const repository = findRepository(directory ?? commonDirectory(files));
    const { root } = repository;
    const group = groups.get(root) ?? {
      repository,
      files: [],
      isRootNamed: namedDirectories.has(root),
    };
    for (const file of files) group.files.push(file);
    groups.set(root, group);
  }
  return [...groups.values()];
}

function commonDirectory(files: readonly string[]): string {
  let directory = dirname(resolve(files[0] ?? '.'));
  for (const file of files)
    while (!isInside(directory, file) && dirname(directory) !== directory)
      directory = dirname(directory);
  return directory;
}

/**
 * Returns the root of a directory's Git repository. A directory inside the working directory's
 * repository belongs to that repository, even if it is a link to another one.
 */
export function findGitRoot(directory: string): string | undefined {
  const workingRoot = findRepositoryRoot(workingDirectory());
  const isInWorkingRoot = workingRoot !== undefined && isInside(workingRoot, directory);
  const root = isInWorkingRoot ? workingRoot : findRepositoryRoot(directory);
  return root === undefined ? undefined : realPathOf(root);
}

/**
 * Returns the repository of a directory. The `root` is the first of these that exists:
 * - The top of the Git repository.
 * - The outermost kustomization at or above `start`.
 * - The outermost chart at or above `start`.
 * - `start`, which is the working directory if it contains `directory`, and otherwise `directory`.
 * A kustomization may not read files outside the root. But outside both git and the working
 * directory, the root is only a guess, so `trustsBases` allows a base to be anywhere.
 */
function findRepository(directory: string): Repository {
  const gitRoot = findGitRoot(directory);
  if (gitRoot !== undefined) return { root: gitRoot, trustsBases: false };
  const isInWorkingDirectory = isInside(workingDirectory(), directory);
  const start = realPathOf(isInWorkingDirectory ? workingDirectory() : directory);
  return {
    root: findKustomizationsAbove(start).at(-1) ?? listChartsAround(start).at(-1) ?? start,
    trustsBases: !isInWorkingDirectory,
  };
}

/** Returns the directories at or above `start` that have a kustomization, the nearest first. */
function findKustomizationsAbove(start: string): string[] {
  const own = findKustomizationFile(start) === undefined ? [] : [start];
  return dirname(start) === start ? own : [...own, ...findKustomizationsAbove(dirname(start))];
}

/** Returns the survey of a repository, from the host's cache if possible. */
async function findSurvey(
  group: RepositoryFiles,
  isExcluded: (path: string) => boolean,
  host: Host,
): Promise<Survey> {
  const { repository, files: selected, isRootNamed } = group;
  const { root } = repository;
  const plan = planSearch(group);
  // After a search, the selection affects the survey only through its kustomizations and enclosing
  // charts. An editor can thus use one survey for all other files. The key omits `isExcluded`, so
  // all runs that share a host must exclude the same files.
  const cacheKey = [
    root,
    plan.needsSearch,
    ...(plan.needsSearch ? [...plan.selectedKustomizations, ...plan.enclosingCharts] : selected),
  ].join('\0');
  const cached = host.surveys.get(cacheKey);
  if (cached !== undefined) return cached;

  let files = selected;
  if (plan.needsSearch) {
    // The search starts at a relative path, so that a pattern of --exclude such as `vendor` cannot
    // match a parent directory, as in `/home/vendor/repo`.
    files = await listYamlFiles(pathNameOf(root) || '.', isExcluded, host.mayRunGit);
  } else if (!isRootNamed) {
    // The user may have named a pipe, as in `validate <(helm template .)`. It can be read only
    // once, so the survey leaves it to the check.
    files = selected.filter((file) => !isPipe(file));
  }
  const survey = createSurvey(repository, files, plan, host);
  host.surveys.set(cacheKey, survey);
  return survey;
}

interface SearchPlan {
  /** Whether the whole repository must still be searched, to find what uses the selected files. */
  readonly needsSearch: boolean;
  readonly selectedKustomizations: readonly string[];
  /** The charts that contain a selected file. Empty if all files are selected. */
  readonly enclosingCharts: readonly string[];
}

function planSearch({ repository: { root }, files, isRootNamed }: RepositoryFiles): SearchPlan {
  const selectedKustomizations = files.filter(
    (file) => isKustomizationFile(file) && existsSync(file),
  );
  if (isRootNamed) return { needsSearch: false, selectedKustomizations, enclosingCharts: [] };
  const directories = [...new Set(files.map((file) => dirname(resolve(file))))];
  const enclosingCharts = directories
    .flatMap(listChartsAround)
    .filter((chart) => isInside(root, realPathOf(chart)));
  // Without git, the root may be a huge home directory. The search is then skipped, unless a
  // selected file is a kustomization, or has a kustomization or a chart at or above its directory.
  const needsSearch =
    selectedKustomizations.length + enclosingCharts.length > 0 ||
    existsSync(join(root, '.git')) ||
    directories.some((directory) => findKustomizationsAbove(directory).length > 0);
  return { needsSearch, selectedKustomizations, enclosingCharts };
}

function createSurvey(
  repository: Repository,
  files: readonly string[],
  { selectedKustomizations, enclosingCharts }: SearchPlan,
  { sources, roles }: Host,
): Survey {
  // A `templates/kustomization.yaml` in a chart is a template, and not a real kustomization.
  const isTemplate = (file: string): boolean => roles.of(file) === 'chart-template';
  const kustomizations = [...files.filter(isKustomizationFile), ...selectedKustomizations].filter(
    (file) => !isTemplate(file) && existsSync(file),
  );
  const foundCharts = files
    .filter((file) => basename(file) === 'Chart.yaml' && !isTemplate(file))
    .map((file) => dirname(file));
  return {
    repository,
    files,
    index:
      kustomizations.length > 0
        ? new KustomizationIndex(repository, kustomizations, sources)
        : undefined,
    charts: [...new Set([...foundCharts, ...enclosingCharts].map(realPathOf))],
    gitOps: new GitOpsFiles(repository.root, files, sources.unsavedTexts),
  };
}

const isPipe = (file: string): boolean =>
  statSync(file, { throwIfNoEntry: false })?.isFile() === false;
