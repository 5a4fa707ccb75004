// Finds manifest files by path, directory or glob. Unlike fs.glob, it matches hidden files, and
// reports the directories that it skips.
import { existsSync } from 'node:fs';
import { lstat, readdir, stat } from 'node:fs/promises';
import { join, parse } from 'node:path';
import { escapeRegExp } from '../text/escape-regexp.ts';

/** These directories rarely hold manifests, and walking them takes seconds. */
const skipped = new Set(['node_modules', '.git']);

/** Receives each directory that a search does not enter. */
type OnSkip = (directory: string) => void;

/** Returns the sorted paths that match. A path that exists is never interpreted as a glob. */
export async function expandGlob(pattern: string, onSkip?: OnSkip): Promise<string[]> {
  if (existsSync(pattern)) return [pattern];
  // On Windows, the root can be a drive or a UNC share, and a backslash is also a separator.
  const { root } = parse(pattern);
  const segments = pattern.slice(root.length).split(process.platform === 'win32' ? /[\\/]/ : '/');
  const found = await (root === ''
    ? walk('.', segments, onSkip)
    : walk(root, segments.filter(Boolean), onSkip));
  return [...new Set(found)].sort();
}

/** Replaces each directory by its .yaml, .yml and .json files. Other paths may have any name. */
export async function findManifestFiles(
  paths: readonly string[],
  { recursive, onSkip }: { readonly recursive: boolean; readonly onSkip?: OnSkip },
): Promise<string[]> {
  const files: string[] = [];
  for (const path of paths) {
    if (!(await stat(path)).isDirectory()) {
      files.push(path);
      continue;
    }
    const entries = await walk(path, recursive ? ['**', '*'] : ['*'], onSkip);
    for (const entry of entries.sort())
      if (/\.(?:ya?ml|json)$/.test(entry) && !(await isDirectory(entry))) files.push(entry);
  }
  return files;
}

async function walk(
  directory: string,
  segments: readonly string[],
  onSkip?: OnSkip,
): Promise<string[]> {
  const [segment, ...rest] = segments;
  if (segment === undefined) return [directory];
  if (!/[*?{]/.test(segment)) {
    const path = join(directory, segment);
    // A broken link matches, so that reading it fails.
    const stats = await lstat(path).catch(() => undefined);
    return stats === undefined ? [] : walk(path, rest, onSkip);
  }
  if (!(await isDirectory(directory))) return [];
  const isRecursive = segment === '**';
  const expression = expressionOf(segment);
  const found = isRecursive ? [await walk(directory, rest, onSkip)] : [];
  for (const entry of await readdir(directory, { withFileTypes: true })) {
    if (!expression.test(entry.name)) continue;
    const path = join(directory, entry.name);
    const isLink = entry.isSymbolicLink();
    if (!isRecursive && rest.length === 0) found.push([path]);
    else if (entry.isDirectory() || (isLink && (await isDirectory(path)))) {
      // As with `kubectl -R`, a recursive search follows no link, because links can form a cycle.
      if (skipped.has(entry.name) || (isRecursive && isLink)) onSkip?.(path);
      else found.push(await walk(path, isRecursive ? segments : rest, onSkip));
    }
  }
  return found.flat();
}

/** Follows links. A broken one is no directory. */
const isDirectory = (path: string): Promise<boolean> =>
  stat(path).then(
    (stats) => stats.isDirectory(),
    () => false,
  );

/** Translates one path segment with `*`, `?` and `{a,b}` to a regular expression. */
function expressionOf(segment: string): RegExp {
  const source = segment
    .replace(/[^*?{},]+/g, escapeRegExp)
    .replaceAll('*', '.*')
    .replaceAll('?', '.')
    .replace(/\{([^}]*)\}/g, (_, names: string) => `(?:${names.replaceAll(',', '|')})`);
  return new RegExp(`^${source}$`);
}
