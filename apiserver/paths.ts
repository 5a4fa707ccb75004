// Locates the files that ship with the package. The code runs from the bundle and from the
// source, which are at different depths, so the package root is found by searching upwards.
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

let root: string | undefined;
let providedFiles: ReadonlyMap<string, string> | undefined;

/** Supplies the package's data files by path, in a host that has no file system. */
export function providePackageFiles(files: ReadonlyMap<string, string>): void {
  providedFiles = files;
}

export const hasPackageFile = (path: string): boolean =>
  providedFiles?.has(path) ?? existsSync(packagePath(path));

/** Reads a data file of the package, such as `schemas/resources.json`. */
export function readPackageFile(path: string, encoding: 'utf8' | 'latin1' = 'utf8'): string {
  if (providedFiles === undefined) return readFileSync(packagePath(path), encoding);
  const text = providedFiles.get(path);
  if (text === undefined) throw new Error(`the host does not provide the file ${path}`);
  return text;
}

/** Returns the absolute path of a file in the package, such as `schemas/resources.json`. */
export function packagePath(path: string): string {
  root ??= findRoot();
  return join(root, path);
}

/** Returns the absolute path of a file that the build generates in `dist/bundle`. */
export function bundlePath(path: string): string {
  return packagePath(join('dist', 'bundle', path));
}

export function packageVersion(): string {
  // Safe because this is frontdesk's own package.json.
  return (JSON.parse(readPackageFile('package.json')) as { version: string }).version;
}

function findRoot(): string {
  const start = dirname(fileURLToPath(import.meta.url));
  // A package.json does not identify the root, because the CommonJS bundle has its own.
  for (let directory = start; ; directory = dirname(directory)) {
    if (existsSync(join(directory, 'schemas', 'kubernetes-types.json'))) return directory;
    if (directory === dirname(directory))
      throw new Error(`cannot find frontdesk's schemas directory in ${start} or any parent`);
  }
}
