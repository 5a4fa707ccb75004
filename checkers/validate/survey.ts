// Finds the repository of each path that the user has named, and what that repository has:
// kustomizations, charts, and Flux or Argo CD objects.
import { existsSync, statSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { listYamlFiles } from '../repository/files/find-files.js';
import { GitOpsFiles } from '../repository/clusters/gitops-files.js';
import { KustomizationIndex } from '../repository/kustomize/kustomization-index.js';
import { findKustomizationFile, isKustomizationFile } from '../repository/kustomize/program.js';
import {
  findRepositoryRoot,
  isInside,
  resolveLinks,
  type Repository,
} from '../repository/files/root.js';
import { pathNameOf, workingDirectory } from '../repository/files/working-directory.js';
import { listChartsAround } from './file-roles.js';
import type { Host, Survey } from './host.js';

/** The files found for one named path. */
export interface Search {
  readonly files: readonly string[];
  /** The path, if it is a directory, and not a file or a glob. */
  readonly directory: string | undefined;
}

/** A repository with the files in it that the user has selected. */
export interface SurveyedRepository extends Survey {
  readonly selectedFiles: readonly string[];
  /** Whether the user has named the repository root, so that all its files are selected. */
  readonly isSearched: boolean;
}

/**
 * Resolves symbolic links. For a kustomization.yaml, it resolves only the directory: two
 * directories may link to the same file, and are still different kustomizations.
 */
export const realPathOf = (path: string): string =>
  isKustomizationFile(path) ? join(realPathOf(dirname(path)), basename(path)) : resolveLinks(path);

/** Returns the name in the report for a file that the user has not named. */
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
    surveyed.push({ ...survey, selectedFiles: group.files, isSearched: group.isSearched });
  }
  return surveyed;
}

interface RepositoryFiles {
  readonly repository: Repository;
  readonly files: string[];
  readonly isSearched: boolean;
}

function groupByRepository(searches: readonly Search[]): RepositoryFiles[] {
  const searched = new Set(searches.flatMap(({ directory }) => directory ?? []).map(realPathOf));
  const groups = new Map<string, RepositoryFiles>();
  for (const { files, directory } of searches) {
    if (files.length === 0) continue;
    const repository = findRepository(directory ?? commonDirectory(files));
    const { root } = repository;
    const group = groups.get(root) ?? { repository, files: [], isSearched: searched.has(root) };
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
 * Returns the root of a directory's Git repository. For a path inside the working directory's
 * repository it is always that root, even if the path is a link to another repository.
 */
export function findGitRoot(directory: string): string | undefined {
  const workingRoot = findRepositoryRoot(workingDirectory());
  const isInWorkingRoot = workingRoot !== undefined && isInside(workingRoot, directory);
  const root = isInWorkingRoot ? workingRoot : findRepositoryRoot(directory);
  return root === undefined ? undefined : realPathOf(root);
}

/**
 * Returns the repository that confines the reads for a directory. Without git, that is the working
 * directory, or the named directory if it lies elsewhere. In the latter case its bases may be
 * anywhere, as in `try`. If a kustomization or a chart encloses that directory, the outermost one
 * is the repository.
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

/**
 * Lists the kustomizations, charts and deliveries of a repository, or returns the cached result.
 */
async function findSurvey(
  { repository, files: selected, isSearched }: RepositoryFiles,
  isExcluded: (path: string) => boolean,
  { sources, roles, surveys, mayRunGit }: Host,
): Promise<Survey> {
  const { root } = repository;
  const kustomizations = selected.filter((file) => isKustomizationFile(file) && existsSync(file));
  const directories = isSearched ? [] : [...new Set(selected.map((it) => dirname(resolve(it))))];
  const namedCharts = directories
    .flatMap(listChartsAround)
    .filter((it) => isInside(root, realPathOf(it)));
  // If the user has named only some files, a further search finds what uses them. Without git, the
  // root may be a huge home directory, so it is searched only if a kustomization or a chart is
  // near.
  const needsSearch =
    !isSearched &&
    (kustomizations.length + namedCharts.length > 0 ||
      existsSync(join(root, '.git')) ||
      directories.some((directory) => findKustomizationsAbove(directory).length > 0));
  const key = [
    root,
    needsSearch,
    ...(needsSearch ? [...kustomizations, ...namedCharts] : selected),
  ].join('\0');
  const known = surveys.get(key);
  if (known !== undefined) return known;

  // The search starts at a relative path, so that --exclude cannot match a parent directory.
  const start = pathNameOf(root) || '.';
  // A named pipe is left out. It can be read only once, and its check needs the content.
  const listSelected = (): readonly string[] =>
    isSearched ? selected : selected.filter((it) => !isPipe(it));
  const files = needsSearch ? await listYamlFiles(start, isExcluded, mayRunGit) : listSelected();
  const isOwnFile = (file: string): boolean => roles.of(file) !== 'chart-template';
  const all = [...files.filter(isKustomizationFile), ...kustomizations].filter(
    (file) => isOwnFile(file) && existsSync(file),
  );
  const chartFiles = files.filter((file) => basename(file) === 'Chart.yaml' && isOwnFile(file));
  const survey: Survey = {
    repository,
    files,
    index: all.length > 0 ? new KustomizationIndex(repository, all, sources) : undefined,
    charts: [
      ...new Set([...chartFiles.map((file) => dirname(file)), ...namedCharts].map(realPathOf)),
    ],
    gitOps: new GitOpsFiles(root, files, sources.unsavedTexts),
  };
  surveys.set(key, survey);
  return survey;
}

const isPipe = (file: string): boolean =>
  statSync(file, { throwIfNoEntry: false })?.isFile() === false;
