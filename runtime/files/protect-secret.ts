// Keeps an output with a key, a token or stored data from git and from other users. It lists the
// file in the repository's info/exclude, because a .gitignore is usually a tracked file.
import fs from 'node:fs';
import { basename, dirname, join, relative, resolve, sep } from 'node:path';
import { errorMessage } from '../text/error-message.ts';
import { printable } from '../text/sanitize.ts';
import { formatMissingNames, literalName } from './git-ignore.ts';

export const privateMode = 0o600;
/** In a worker thread, `process.stdout` has no descriptor. */
export const stdoutFd = 1;

/**
 * Protects the file behind a descriptor, such as a redirected standard output, which the shell has
 * created with its umask. Call it before the first write. It ignores pipes and terminals.
 */
export function protectDescriptor(fd: number): void {
  const stats = fs.fstatSync(fd, { bigint: true });
  if (!stats.isFile()) return;
  try {
    fs.fchmodSync(fd, privateMode);
  } catch (error) {
    // The file belongs to another user, or its file system has no permissions.
    warn(`cannot make the output file private: ${errorMessage(error)}`);
  }
  const path = findPath(fd, stats);
  if (path !== undefined) excludeFromGit(path);
}

let isStdoutProtected = false;

/** Only the first call has an effect, so that a list of Secrets runs git and warns only once. */
export function protectStdout(): void {
  if (!isStdoutProtected) protectDescriptor(stdoutFd);
  isStdoutProtected = true;
}

/** Only Linux gives the path of a descriptor. Elsewhere, it is sought in the working directory. */
function findPath(fd: number, { dev, ino }: fs.BigIntStats): string | undefined {
  try {
    if (process.platform === 'linux') return fs.realpathSync(`/proc/self/fd/${fd}`);
    return fs.readdirSync('.').find((name) => {
      const stats = fs.lstatSync(name, { bigint: true });
      return stats.dev === dev && stats.ino === ino;
    });
  } catch {
    return undefined; // The file was deleted, or its directory is unreadable.
  }
}

/**
 * Makes git ignore a file. Outside a repository it does nothing. A failure is only a warning,
 * because a backup must not be lost to it.
 * @param related The patterns of .gitignore for the files beside it that have the same contents.
 */
export function excludeFromGit(file: string, related: readonly string[] = []): void {
  try {
    const path = join(fs.realpathSync(dirname(file)), basename(file));
    const root = findWorkTree(dirname(path));
    if (root === undefined || askGit(root, path) === 'ignored') return;
    const parents = relative(root, path).split(sep).slice(0, -1).map(literalName);
    const names = [literalName(basename(path)), ...related];
    const patterns = names.map((name) => [...parents, name].join('/'));
    appendPatterns(join(findCommonGitDir(root), 'info', 'exclude'), patterns);
    if (askGit(root, path) === 'visible')
      warn(
        `${file} holds secrets, but git tracks it or a .gitignore includes it; do not commit it`,
      );
  } catch (error) {
    warn(`cannot keep ${file} out of git, so do not commit it: ${errorMessage(error)}`);
  }
}

function findWorkTree(directory: string): string | undefined {
  const stats = fs.statSync(join(directory, '.git'), { throwIfNoEntry: false });
  if (stats?.isFile() === true || fs.existsSync(join(directory, '.git', 'HEAD'))) return directory;
  return dirname(directory) === directory ? undefined : findWorkTree(dirname(directory));
}

/** In a submodule or a linked work tree, `.git` is a file. See gitrepository-layout(5). */
function findCommonGitDir(root: string): string {
  const entry = join(root, '.git');
  if (fs.statSync(entry).isDirectory()) return entry;
  const readLine = (path: string): string => fs.readFileSync(path, 'utf8').trim();
  const gitDir = resolve(root, readLine(entry).replace(/^gitdir: /, ''));
  const pointer = join(gitDir, 'commondir');
  return fs.existsSync(pointer) ? resolve(gitDir, readLine(pointer)) : gitDir;
}

function appendPatterns(path: string, patterns: readonly string[]): void {
  const { O_RDWR, O_APPEND, O_CREAT, O_NOFOLLOW } = fs.constants;
  if (!fs.existsSync(dirname(path))) fs.mkdirSync(dirname(path));
  const fd = fs.openSync(path, O_RDWR | O_APPEND | O_CREAT | O_NOFOLLOW);
  try {
    fs.writeFileSync(fd, formatMissingNames(fs.readFileSync(fd, 'utf8'), patterns));
  } finally {
    fs.closeSync(fd);
  }
}

/** A container often has the repository but no git, or a user whom git refuses to serve. */
function askGit(root: string, path: string): 'ignored' | 'visible' | 'unknown' {
  const args = ['-c', 'core.fsmonitor=false', 'check-ignore', '--quiet', '--', path];
  // Every client command loads this file, and few need that module, which is slow to load.
  const { spawnSync } = process.getBuiltinModule('node:child_process');
  const { status } = spawnSync('git', args, { cwd: root, stdio: 'ignore' });
  if (status === 0) return 'ignored';
  return status === 1 ? 'visible' : 'unknown';
}

function warn(message: string): void {
  process.stderr.write(`frontdesk: warning: ${printable(message)}\n`);
}
