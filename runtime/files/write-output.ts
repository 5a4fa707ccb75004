// Writes to a path that the user has named. Every command does that through `writeOutput`, so that
// all treat `-`, links, devices and a full disk alike.
import fs from 'node:fs';
import { open, writeFile } from 'node:fs/promises';
import { basename, dirname, isAbsolute, join } from 'node:path';
import { isatty } from 'node:tty';
import { literalName } from './git-ignore.ts';
import { excludeFromGit, privateMode, protectDescriptor, stdoutFd } from './protect-secret.ts';
import { partSuffix, replaceFile, type FileContents, type ReplaceOptions } from './replace-file.ts';

export interface OutputOptions extends Pick<ReplaceOptions, 'verify'> {
  /** Whether the contents have a key, a token or stored data. */
  readonly holdsSecrets: boolean;
}

export type Destination =
  | { readonly type: 'stdout' }
  /** A pipe, a character device or an open descriptor, which a rename would not reach. */
  | { readonly type: 'stream' }
  /** A regular file, which may not exist yet. `path` is where the links lead. */
  | { readonly type: 'file'; readonly path: string };

/** @throws Error if nothing can be written there. */
export function resolveDestination(path: string): Destination {
  if (path === '-') return { type: 'stdout' };
  const stats = fs.statSync(path, { bigint: true, throwIfNoEntry: false });
  if (stats !== undefined) {
    const stdout = fs.fstatSync(stdoutFd, { bigint: true });
    // Windows gives every pipe and console the number 0.
    if (stats.ino !== 0n && stats.ino === stdout.ino && stats.dev === stdout.dev)
      return { type: 'stdout' };
    if (stats.isDirectory()) throw new Error(`${path} is a directory`);
    if (stats.isBlockDevice()) throw new Error(`${path} is a disk, which would be overwritten`);
    if (!stats.isFile()) return { type: 'stream' };
  }
  return followLinks(path);
}

/** Unlike realpath, this accepts a link whose target is missing. stat has already rejected a loop. */
function followLinks(path: string): Destination {
  if (path.endsWith('/')) throw new Error(`no such directory: ${path}`);
  if (!fs.existsSync(dirname(path))) throw new Error(`no such directory: ${dirname(path)}`);
  const directory = fs.realpathSync.native(dirname(path));
  if (/^\/(dev|proc\/.+)\/fd$/.test(directory)) return { type: 'stream' };
  if (fs.lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink() !== true)
    return { type: 'file', path: join(directory, basename(path)) };
  const target = fs.readlinkSync(path);
  // join() would resolve a `..` before the link that precedes it.
  return followLinks(isAbsolute(target) ? target : `${directory}/${target}`);
}

/**
 * Resolves only once all bytes are at their destination. A regular file is replaced atomically, so
 * the caller must first check that it is the caller's own. `verify` runs only for such a file.
 * @param contents Text, or binary data, which is not written to a terminal.
 * @throws Error if the write fails, or the error of `contents`.
 */
export async function writeOutput(
  path: string,
  contents: FileContents,
  options: OutputOptions,
): Promise<void> {
  const destination = resolveDestination(path);
  try {
    if (destination.type === 'stdout') await writeToStdout(contents, options);
    else if (destination.type === 'stream') await writeToStream(path, contents, options);
    else await writeToFile(destination.path, contents, options);
  } catch (cause) {
    if (!isFileError(cause)) throw cause;
    // The rest of the message names the system call and the temporary file.
    throw new Error(`cannot write ${path}: ${cause.message.replace(/, .*$/s, '')}`, { cause });
  }
}

const fileSyscalls: readonly unknown[] = ['open', 'write', 'fsync', 'close', 'rename'];

const isFileError = (error: unknown): error is Error =>
  typeof error === 'object' &&
  error !== null &&
  'syscall' in error &&
  fileSyscalls.includes(error.syscall);

async function writeToFile(
  path: string,
  contents: FileContents,
  { holdsSecrets, verify }: OutputOptions,
): Promise<void> {
  if (holdsSecrets) excludeFromGit(path, [`${literalName(basename(path))}.*${partSuffix}`]);
  const mode = holdsSecrets ? privateMode : fs.statSync(path, { throwIfNoEntry: false })?.mode;
  await replaceFile(path, contents, { mode, verify });
}

async function writeToStdout(contents: FileContents, options: OutputOptions): Promise<void> {
  await writeToDescriptor(stdoutFd, contents, options, async () => {
    for await (const chunk of typeof contents === 'string' ? [contents] : contents) {
      const error = await new Promise<Error | null | undefined>((resolve) =>
        process.stdout.write(chunk, resolve),
      );
      if (error) throw error;
    }
  });
}

async function writeToStream(
  path: string,
  contents: FileContents,
  options: OutputOptions,
): Promise<void> {
  // The shell has already truncated the file behind a descriptor, unless the user wants to append.
  await using file = await open(path, fs.constants.O_WRONLY | fs.constants.O_APPEND);
  await writeToDescriptor(file.fd, contents, options, () => writeFile(file, contents));
}

async function writeToDescriptor(
  fd: number,
  contents: FileContents,
  { holdsSecrets }: OutputOptions,
  write: () => Promise<void>,
): Promise<void> {
  if (typeof contents !== 'string' && isatty(fd))
    throw new Error('binary data is not written to a terminal; name a file, or add a pipe');
  if (holdsSecrets) protectDescriptor(fd);
  await write();
  // A network file system may report a full disk only now.
  if (fs.fstatSync(fd).isFile()) fs.fsyncSync(fd);
}
