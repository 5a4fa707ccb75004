// A repository with files beside it and in `.git`, which no checker may read.
import { mkdirSync, realpathSync, symlinkSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { useFiles } from '../../support/use-files.ts';

/** The directories that are not part of the work tree, relative to its root. */
export const privateDirectories = ['../outside', '.git'];

/** Enters the repository and returns its root, to which all paths and targets are relative. */
export function useRepository(files: object, links: Record<string, string> = {}): string {
  const entries = Object.entries({ '.git/HEAD': '', ...files });
  useFiles(Object.fromEntries(entries.map(([name, content]) => [`inside/${name}`, content])));
  process.chdir('inside');
  for (const [link, target] of Object.entries(links)) {
    mkdirSync(dirname(link), { recursive: true });
    symlinkSync(resolve(target), link);
  }
  return realpathSync.native('.');
}
