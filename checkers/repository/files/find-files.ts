// Finds the YAML and JSON files of a path. The calls are synchronous, because for many small files
// that takes a fraction of the CPU time.
import { existsSync, readdirSync, realpathSync, statSync } from 'node:fs';
import { basename, dirname, join, resolve, sep } from 'node:path';
import ignore, { type Ignore } from 'ignore';
import { describeFailure } from '../../../client/describe-failure.ts';
import { readInputFile } from '../../../runtime/files/read-input.ts';
import { kustomizationNames } from '../kustomize/fields.ts';
import { expandPathPattern } from './path-pattern.ts';
import { findRepositoryRoot, isInside, portablePath, resolveInside, resolveLinks } from './root.ts';
import { workingDirectory } from './working-directory.ts';

export interface FoundFiles {
  readonly files: string[];
  /** A message for each path that could not be read. */
  readonly errors: string[];
  /** The real paths of the directories that were searched. */
  readonly roots: string[];
  /** The symbolic links that were not followed, because they lead out of the repository. */
  readonly outsideLinks: string[];
}

/** Patterns, and the path from their own directory to the one that is searched, ending in a slash. */
interface Filter {
  readonly patterns: Ignore;
  readonly prefix: string;
}

interface SearchContext {
  readonly found: FoundFiles;
  readonly isExcluded: (path: string) => boolean;
  readonly mayRunGit: boolean;
  /** Whether a symbolic link may be followed. */
  readonly mayFollow: (link: string) => boolean;
  /** Whether `.gitignore` has hidden anything that the search would have looked at. */
  hasIgnored: boolean;
}

const skippedDirectories: ReadonlySet<string> = new Set(['.git', 'node_modules']);

export const baselineFileName = '.frontdesk-baseline.yaml';

/** The baseline is left out, because it can be large, and it names kinds that a scan of the text would find. */
export const isYamlOrJson = (name: string): boolean =>
  (/\.(?:ya?ml|json)$/i.test(name) && name !== baselineFileName) ||
  kustomizationNames.includes(name);

/**
 * `.gitignore` applies to what the search finds, but not to a path that the user names or to a file
 * that git tracks.
 */
export async function findFiles(
  pattern: string,
  matchesExclude: ExcludeMatcher,
  mayRunGit = true,
): Promise<FoundFiles> {
  const found: FoundFiles = { files: [], errors: [], roots: [], outsideLinks: [] };
  const paths = await expandPathPattern(pattern);
  if (paths.length === 0) found.errors.push(`${pattern} does not exist`);
  for (const path of paths) {
    const isExcluded = (file: string): boolean => matchesExclude(file, path);
    if (statSync(path, { throwIfNoEntry: false })?.isDirectory() === true)
      await searchDirectory(path, { found, isExcluded, mayRunGit });
    else if (!isExcluded(path)) found.files.push(path);
  }
  return found;
}

/** Returns the YAML and JSON files below a directory. What cannot be read is left out. */
export async function listYamlFiles(
  directory: string,
  isExcluded: (path: string) => boolean,
  mayRunGit = true,
): Promise<string[]> {
  const found: FoundFiles = { files: [], errors: [], roots: [], outsideLinks: [] };
  await searchDirectory(directory, { found, isExcluded, mayRunGit });
  return found.files;
}

/** Takes a file, or a directory with a final separator, and the path that the user has named. */
export type ExcludeMatcher = (file: string, named: string) => boolean;

/**
 * @param directory The base of the patterns. By default, it may be the working
 * directory or a directory that is named.
 */
export function compileExclude(exclude: readonly string[], directory?: string): ExcludeMatcher {
  if (exclude.length === 0) return () => false;
  const excluded = compile(
    exclude.map((each) => each.replace(/^\.\//, '/').replace(/^(?:\.\.\/)+/, '')).join('\n'),
  );
  if (directory !== undefined)
    return (file) =>
      isInside(directory, file) &&
      excluded.ignores(portablePath(directory, file) + (file.endsWith(sep) ? '/' : ''));
  return (file, named) =>
    [file.split(sep).join('/'), portablePath('.', file), portablePath(named, file)]
      .map((name) => name.replace(/^(?:\.{0,2}\/)+/, ''))
      .some((name) => name !== '' && excluded.ignores(name));
}

/**
 * Removes the patterns that exclude a named path. An exception for the path alone would not do,
 * because a file is judged with the kustomization, the chart and the CRDs around it.
 */
export function dropPatternsOf(
  paths: readonly string[],
  exclude: readonly string[],
  directory?: string,
): string[] {
  // A pattern such as `bad/**` matches every entry of the directory, but not the directory itself.
  const excludes =
    (matches: ExcludeMatcher) =>
    (path: string): boolean =>
      matches(statSync(path).isDirectory() ? join(path, '*') : path, path);
  const excluded = paths
    .filter((path) => existsSync(path) && resolve(path) !== resolve(directory ?? '.'))
    .filter(excludes(compileExclude(exclude, directory)));
  return exclude.filter(
    (pattern) => !excluded.some(excludes(compileExclude([pattern], directory))),
  );
}

/** The user may name a directory anywhere, but a link that a search finds must stay in the repository. */
function confineLinks(directory: string): SearchContext['mayFollow'] {
  const root = findRepositoryRoot(directory);
  if (root === undefined) return () => true;
  const bounds = [root, directory].map(resolveLinks);
  return (link) => bounds.some((bound) => resolveInside(bound, link) !== undefined);
}

async function searchDirectory(
  directory: string,
  options: Pick<SearchContext, 'found' | 'isExcluded' | 'mayRunGit'>,
): Promise<void> {
  const { found, isExcluded } = options;
  const context: SearchContext = {
    ...options,
    mayFollow: confineLinks(directory),
    hasIgnored: false,
  };
  found.roots.push(realpathSync(directory));
  search(directory, inheritedFilters(directory), context);
  if (!context.hasIgnored || !context.mayRunGit) return;
  const { listTrackedIgnoredFiles } = await import('../programs/git.ts');
  const known = new Set(found.files);
  for (const name of await listTrackedIgnoredFiles(directory)) {
    const path = join(directory, name);
    const isSkipped = name.split('/').some((segment) => skippedDirectories.has(segment));
    if (isSkipped || known.has(path) || !isYamlOrJson(basename(name)) || isExcluded(path)) continue;
    // The index still has a file that was deleted from the work tree.
    if (statSync(path, { throwIfNoEntry: false })?.isFile() !== true) continue;
    (context.mayFollow(path) ? found.files : found.outsideLinks).push(path);
  }
}

const compile = (patterns: string): Ignore =>
  ignore({ ignorecase: false, allowRelativePaths: true }).add(patterns);

function readFilter(directory: string, prefix: string): Filter[] {
  const file = join(directory, '.gitignore');
  return existsSync(file) ? [{ patterns: compile(readInputFile(file).toString()), prefix }] : [];
}

/** Returns the `.gitignore` files above a directory, the nearest first. */
function readFiltersAbove(path: string): Filter[] {
  const root =
    findRepositoryRoot(path) ??
    resolve(isInside(workingDirectory(), path) ? workingDirectory() : path);
  const filters: Filter[] = [];
  for (let directory = resolve(path); directory !== root;) {
    directory = dirname(directory);
    filters.push(...readFilter(directory, `${portablePath(directory, path)}/`));
  }
  return filters;
}

/** The user may name an ignored directory, such as one with rendered manifests. */
const inheritedFilters = (path: string): Filter[] =>
  readFiltersAbove(path).filter(({ patterns, prefix }) => !patterns.ignores(prefix));

/** Whether a `.gitignore` matches a path, which need not exist. */
export const isIgnoredByGit = (path: string): boolean =>
  readGitignores(dirname(path))(basename(path));

/** Returns a function like `isIgnoredByGit` for the names in one directory. */
export function readGitignores(directory: string): (name: string) => boolean {
  const filters = [...readFilter(directory, ''), ...readFiltersAbove(directory)];
  return (name) => isIgnored(name, filters);
}

function isIgnored(name: string, filters: readonly Filter[]): boolean {
  for (const { patterns, prefix } of filters) {
    const { ignored, unignored } = patterns.test(prefix + name);
    if (ignored || unignored) return ignored;
  }
  return false;
}

/** Returns whether a link leads to a directory that the search does not cover yet, and records it. */
function enterLink(path: string, { roots }: FoundFiles): boolean {
  if (!existsSync(path) || !statSync(path).isDirectory()) return false;
  const target = realpathSync(path);
  if (roots.some((root) => isInside(root, target) || isInside(target, root))) return false;
  roots.push(target);
  return true;
}

/**
 * The library ignores all that is below an ignored directory, but a nearer `.gitignore` has
 * included this one again. So the patterns that ignore it get an exception.
 */
function descend({ patterns, prefix: parent }: Filter, name: string): Filter {
  const prefix = `${parent}${name}/`;
  if (!patterns.ignores(prefix)) return { patterns, prefix };
  const exception = `!/${prefix.replaceAll(/[\\*?[\]]/g, '\\$&')}`;
  return { patterns: compile('').add(patterns).add(exception), prefix };
}

function search(directory: string, inherited: readonly Filter[], context: SearchContext): void {
  const { found, isExcluded, mayFollow } = context;
  try {
    const entries = readdirSync(directory, { withFileTypes: true }).sort((a, b) =>
      a.name < b.name ? -1 : 1,
    );
    const hasGitignore = entries.some(({ name }) => name === '.gitignore');
    const filters = hasGitignore ? [...readFilter(directory, ''), ...inherited] : inherited;
    for (const entry of entries) {
      const { name } = entry;
      // Most files of a repository are not wanted, and joining their paths would slow the search.
      if (entry.isFile() && !isYamlOrJson(name)) continue;
      const path = join(directory, name);
      const isDirectory = entry.isDirectory() || (entry.isSymbolicLink() && enterLink(path, found));
      const leadsOut = entry.isSymbolicLink() && existsSync(path) && !mayFollow(path);
      if (isDirectory ? skippedDirectories.has(name) : !isYamlOrJson(name)) continue;
      if (isIgnored(isDirectory ? `${name}/` : name, filters)) context.hasIgnored = true;
      else if (isExcluded(isDirectory ? path + sep : path)) continue;
      else if (leadsOut) found.outsideLinks.push(path);
      else if (isDirectory)
        search(
          path,
          filters.map((filter) => descend(filter, name)),
          context,
        );
      // A broken link is kept, so that reading it reports the error.
      else if (entry.isFile() || !existsSync(path) || statSync(path).isFile())
        found.files.push(path);
    }
  } catch (error) {
    found.errors.push(describeFailure(error).line);
  }
}

/**
 * Lists the files below a directory, apart from those of git. A directory for which `isLeaf` is true
 * is listed itself, in place of its files.
 */
export function listEntries(path: string, isLeaf: (directory: string) => boolean): string[] {
  if (!statSync(path).isDirectory() || isLeaf(path)) return [path];
  return readdirSync(path, { withFileTypes: true })
    .filter(({ name }) => !skippedDirectories.has(name))
    .flatMap((entry) => {
      const child = join(path, entry.name);
      return entry.isDirectory() ? listEntries(child, isLeaf) : child;
    })
    .sort();
}
