// Finds the bounds of the user's repository, without running git.
import { existsSync, realpathSync } from 'node:fs';
import { dirname, isAbsolute, join, relative, resolve, sep } from 'node:path';
import { fallBackOnError } from '../../fall-back-on-error.js';

/** Returns the nearest directory at or above `path` that has `.git`, which may also be a file. */
export function findRepositoryRoot(path: string): string | undefined {
  for (let directory = resolve(path); ; directory = dirname(directory)) {
    if (existsSync(join(directory, '.git'))) return directory;
    if (dirname(directory) === directory) return undefined;
  }
}

/** Whether `path` is `directory` or below it. Symbolic links are not resolved. */
export function isInside(directory: string, path: string): boolean {
  const route = relative(directory, path);
  return route.split(sep)[0] !== '..' && !isAbsolute(route);
}

/** Like `isInside`, but false for git's own files, in which a CI job may keep its token. */
export const isInWorkTree = (root: string, path: string): boolean =>
  isInside(root, path) && !relative(root, path).toLowerCase().split(sep).includes('.git');

/** Resolves the links of a path, which need not exist. Returns nothing if it leaves the work tree. */
export function resolveInside(root: string, path: string): string | undefined {
  const realPath = fallBackOnError(resolve(path), () => realpathSync.native(path));
  return isInWorkTree(root, realPath) ? realPath : undefined;
}

export const leadsOut = (root: string, path: string): boolean =>
  resolveInside(root, path) === undefined;

/** Returns a path and the directories above it, without the root of the file system. */
export const withParents = (path: string): string[] =>
  dirname(path) === path ? [] : [path, ...withParents(dirname(path))];

/** Returns the relative path with forward slashes, also on Windows. */
export const portablePath = (from: string, to: string): string =>
  relative(from, to).split(sep).join('/');

/** The bounds of what a kustomization may make a checker read. */
export interface Repository {
  /** A real path. */
  readonly root: string;
  /** Whether a base may be any directory. Without git, `root` is only a guess. */
  readonly trustsBases: boolean;
}

/**
 * @param path A real path.
 * @param directory The directory of the kustomization that the path is for.
 */
export const mayRead = (repository: Repository, path: string, directory: string): boolean =>
  isInWorkTree(repository.root, path) || (repository.trustsBases && isInWorkTree(directory, path));
