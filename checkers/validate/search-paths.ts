// Finds the YAML and JSON files of the paths that the user names. A path may be a file, a directory
// or a glob. Each path gets a result of its own, so that the report can name a directory that is
// empty.
import { statSync } from 'node:fs';
import { resolve } from 'node:path';
import { findFiles, type ExcludeMatcher, type FoundFiles } from '../repository/files/find-files.ts';
import { createDiskHost, type Host } from './host.ts';
import type { Run } from './prepare-run.ts';

export interface PathSearch extends FoundFiles {
  /** The path as the user has written it. */
  readonly path: string;
  /** The path, if it is a directory. */
  readonly directory: string | undefined;
}

/** Searches each path except `-`, which means standard input. */
export const searchPaths = (
  paths: readonly string[],
  matchesExclude: ExcludeMatcher,
  host: Host,
): Promise<PathSearch[]> =>
  Promise.all(
    paths.filter((path) => path !== '-').map((it) => searchPath(it, matchesExclude, host)),
  );

export async function searchPath(
  path: string,
  matchesExclude: ExcludeMatcher,
  host: Host,
): Promise<PathSearch> {
  // A file that is unsaved in an editor may not exist on the disk yet, so it is not searched for.
  if (host.sources.unsavedTexts.has(resolve(path))) {
    // The second argument is the named path under which the file was found, here the file itself.
    const files = matchesExclude(path, path) ? [] : [path];
    return { path, directory: undefined, files, errors: [], roots: [], outsideLinks: [] };
  }
  const isDirectory = statSync(path, { throwIfNoEntry: false })?.isDirectory() === true;
  return {
    path,
    directory: isDirectory ? path : undefined,
    ...(await findFiles(path, matchesExclude, host.mayRunGit)),
  };
}

/** Returns a warning for each symbolic link that the search has not followed. */
export const describeOutsideLinks = ({ outsideLinks }: FoundFiles): string[] =>
  outsideLinks.map(
    (link) => `the link ${link} leads out of the repository, so it is checked only if you name it`,
  );

/**
 * Counts the files that `exclude` leaves out. The normal search does not enter an excluded
 * directory, so this searches again without the patterns.
 */
export async function countExcludedFiles(
  paths: readonly string[],
  { settings, matchesExclude }: Run,
): Promise<number> {
  if (settings.exclude.length === 0) return 0;
  const searches = await searchPaths(paths, () => false, createDiskHost());
  const excluded = searches.flatMap(({ path, files }) =>
    files.filter((it) => matchesExclude(it, path)),
  );
  return new Set(excluded.map((it) => resolve(it))).size;
}
