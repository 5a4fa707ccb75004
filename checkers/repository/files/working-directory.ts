// The directory in which a check runs, and the names that the check gives files. A command runs in
// the directory of its process. An editor has several folders, and any of them may be deleted and
// cloned again, after which no relative path can be opened. So its checks use absolute paths.
import { AsyncLocalStorage } from 'node:async_hooks';
import { relative, resolve, sep } from 'node:path';

interface Naming {
  readonly directory: string;
  readonly nameOf: (path: string) => string;
}

const commandNaming: Naming = { directory: '.', nameOf: (path) => relative('.', path) };

/** Like the directory of a process, this is ambient, but concurrent checks each have their own. */
const editorNaming = new AsyncLocalStorage<Naming>();

const currentNaming = (): Naming => editorNaming.getStore() ?? commandNaming;

/** Runs a check in an absolute directory. The paths that the check is given must be absolute too. */
export const runInDirectory = <T>(directory: string, check: () => T): T =>
  editorNaming.run({ directory, nameOf: resolve }, check);

export const workingDirectory = (): string => currentNaming().directory;

/** Returns the name by which a path is opened and reported. A command's own directory has an empty one. */
export const pathNameOf = (path: string): string => currentNaming().nameOf(path);

/** Like `pathNameOf`, but with forward slashes, also on Windows. */
export const portableNameOf = (path: string): string => pathNameOf(path).split(sep).join('/');
