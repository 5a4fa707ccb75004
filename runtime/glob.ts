// Finds manifest files by path, directory or glob. fs.glob needs Node.js 22.
import { existsSync } from 'node:fs';
import { readdir, stat } from 'node:fs/promises';
import { join, parse } from 'node:path';

/** These directories hold no manifests, and walking them takes seconds. */
const skipped = new Set(['node_modules', '.git']);

/** Returns the sorted paths that match. A path that exists is never interpreted as a glob. */
export async function expandGlob(pattern: string): Promise<string[]> {
  if (existsSync(pattern)) return [pattern];
  // On Windows, the root can be a drive or a UNC share, and a backslash is also a separator.
  const { root } = parse(pattern);
  const segments = pattern.slice(root.length).split(process.platform === 'win32' ? /[\\/]/ : '/');
  const found = await (root === '' ? walk('.', segments) : walk(root, segments.filter(Boolean)));
  return [...new Set(found)].sort();
}

/** Replaces each directory by its .yaml, .yml and .json files. Other paths may have any name. */
export async function findManifestFiles(
  paths: readonly string[],
  { recursive }: { readonly recursive: boolean },
): Promise<string[]> {
  const isDirectory = async (path: string): Promise<boolean> => (await stat(path)).isDirectory();
  const files: string[] = [];
  for (const path of paths) {
    if (!(await isDirectory(path))) {
      files.push(path);
      continue;
    }
    const entries = await walk(path, recursive ? ['**', '*'] : ['*']);
    for (const entry of entries.sort())
      if (/\.(?:ya?ml|json)$/.test(entry) && !(await isDirectory(entry))) files.push(entry);
  }
  return files;
}

async function walk(directory: string, segments: readonly string[]): Promise<string[]> {
  const [segment, ...rest] = segments;
  if (segment === undefined) return [directory];
  if (segment === '**') {
    const below = await walk(directory, rest);
    for (const name of await subdirectoriesOf(directory))
      below.push(...(await walk(join(directory, name), segments)));
    return below;
  }
  if (!/[*?{]/.test(segment)) {
    const path = join(directory, segment);
    return existsSync(path) ? walk(path, rest) : [];
  }
  const expression = expressionOf(segment);
  const entries =
    rest.length === 0 ? await entriesOf(directory) : await subdirectoriesOf(directory);
  const names = entries.filter((name) => expression.test(name));
  return (await Promise.all(names.map((name) => walk(join(directory, name), rest)))).flat();
}

const entriesOf = async (directory: string): Promise<string[]> =>
  (await stat(directory)).isDirectory() ? readdir(directory) : [];

async function subdirectoriesOf(directory: string): Promise<string[]> {
  const entries = await readdir(directory, { withFileTypes: true });
  return entries
    .filter((entry) => entry.isDirectory() && !skipped.has(entry.name))
    .map(({ name }) => name);
}

/** Translates one path segment with `*`, `?` and `{a,b}` to a regular expression. */
function expressionOf(segment: string): RegExp {
  const source = segment
    .replace(/[.+^$()|[\]\\]/g, '\\$&')
    .replaceAll('*', '.*')
    .replaceAll('?', '.')
    .replace(/\{([^}]*)\}/g, (_, names: string) => `(?:${names.replaceAll(',', '|')})`);
  return new RegExp(`^${source}$`);
}
