// Finds the bounds of the user's repository, without running git.
import { existsSync, realpathSync, statSync } from 'node:fs';
import { dirname, isAbsolute, join, relative, resolve, sep } from 'node:path';
import { fallBackOnError } from '../../fall-back-on-error.ts';

/** Returns the nearest directory at or above `path` that has `.git`, which may also be a file. */
export function findRepositoryRoot(path: string): string | undefined {
  for (let directory = resolve(path); ; directory = dirname(directory)) {
    if (existsSync(join(directory, '.git'))) return directory;
    if (dirname(directory) === directory) return undefined;
  }
}

/** Matches a segment that normalizing a POSIX path would remove: an empty one, `.` or `..`. */
const redundantSegment = /\/\.{0,2}(?:\/|$)/;

/** Like `relative`, which is slow because it normalizes both paths. Most need none of that. */
function routeOf(from: string, to: string): string {
  const isPlainlyBelow =
    sep === '/' && isAbsolute(from) && to.startsWith(`${from}/`) && !redundantSegment.test(to);
  return isPlainlyBelow ? to.slice(from.length + 1) : relative(from, to);
}

/** Whether `path` is `directory` or below it. Symbolic links are not resolved. */
export function isInside(directory: string, path: string): boolean {
  const route = routeOf(directory, path);
  return route !== '..' && !route.startsWith(`..${sep}`) && !isAbsolute(route);
}

/** Like `isInside`, but false for git's own files, in which a CI job may keep its token. */
export const isInWorkTree = (root: string, path: string): boolean =>
  isInside(root, path) && !routeOf(root, path).toLowerCase().split(sep).includes('.git');

/** A path that does not exist is only made absolute. */
export const resolveLinks = (path: string): string =>
  fallBackOnError(resolve(path), () => realpathSync.native(path));

/** Resolves the links of a path, which need not exist. Returns nothing if it leaves the work tree. */
export function resolveInside(root: string, path: string): string | undefined {
  const realPath = resolveLinks(path);
  return isInWorkTree(root, realPath) ? realPath : undefined;
}

export const leadsOut = (root: string, path: string): boolean =>
  resolveInside(root, path) === undefined;

/** Returns a path and the directories above it, without the root of the file system. */
export const withParents = (path: string): string[] =>
  dirname(path) === path ? [] : [path, ...withParents(dirname(path))];

/** Returns the relative path with forward slashes, also on Windows. */
export const portablePath = (from: string, to: string): string =>
  routeOf(from, to).split(sep).join('/');

/** The bounds of what a kustomization may make a checker read. */
export interface Repository {
  /** A real path. */
  readonly root: string;
  /** Whether a base may be any directory. Without git, `root` is only a guess. */
  readonly trustsBases: boolean;
}

/** @param directory The directory of the kustomization that the path is for. */
export const mayRead = (repository: Repository, path: string, directory: string): boolean =>
  !leadsOut(repository.root, path) || (repository.trustsBases && !leadsOut(directory, path));

/** Outside git, the working directory is the root if it has the project. */
export function findSourceRoot(project: string): string {
  const directory = statSync(project).isDirectory() ? project : dirname(project);
  const root = findRepositoryRoot(project) ?? (isInside('.', project) ? '.' : directory);
  return realpathSync.native(root);
}
