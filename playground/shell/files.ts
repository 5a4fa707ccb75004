// The shell's files, which all terminals share. They are in memory. Writing a file creates its
// directories, so that a path from a tutorial works without the machine that it was written for.
import { posix } from 'node:path';
import { ShellError } from './syntax.ts';

/** The limit of all files together, and of what a pipe or $(…) holds. */
export const maxStoredBytes = 64 * 2 ** 20;

export const homeDirectory = '/root';

interface Disk {
  /** A file is a list of chunks, so that appending does not copy it. The keys are absolute paths. */
  readonly files: Map<string, Uint8Array[]>;
  readonly directories: Set<string>;
  totalBytes: number;
}

const emptyDisk = (): Disk => ({
  files: new Map(),
  directories: new Set(['/', homeDirectory, '/opt', '/tmp']),
  totalBytes: 0,
});

const isWithin = (path: string, directory: string): boolean =>
  path === directory || path.startsWith(posix.join(directory, '/'));

/** A view of the files, with a working directory. */
export class Files {
  readonly #disk: Disk;
  readonly #workingDirectory: string;

  constructor(disk = emptyDisk(), workingDirectory = homeDirectory) {
    this.#disk = disk;
    this.#workingDirectory = workingDirectory;
  }

  /** Returns the same files with another working directory. */
  from(workingDirectory: string): Files {
    return new Files(this.#disk, workingDirectory);
  }

  /** Returns the absolute path. */
  resolve(path: string): string {
    return posix.resolve(this.#workingDirectory, path.replace(/^~(?=\/|$)/, homeDirectory));
  }

  /** Whether the path is that of a regular file. */
  has(path: string): boolean {
    return this.#disk.files.has(this.resolve(path));
  }

  isDirectory(path: string): boolean {
    return path !== '' && this.#disk.directories.has(this.resolve(path));
  }

  /** Returns the names of a directory's files and subdirectories. */
  list(directory: string): string[] {
    const parent = this.resolve(directory);
    return [...this.#disk.files.keys(), ...this.#disk.directories]
      .filter((path) => path !== '/' && posix.dirname(path) === parent)
      .map((path) => posix.basename(path))
      .sort();
  }

  /** Returns the paths that match a pattern with `*` in its last segment, or else the pattern. */
  expand(pattern: string): string[] {
    const directory = pattern.slice(0, pattern.lastIndexOf('/') + 1);
    const source = pattern
      .slice(directory.length)
      .replace(/\*+|\W/g, (token) => (token.startsWith('*') ? '.*' : `\\${token}`));
    const expression = new RegExp(`^${source}$`);
    const names = this.list(directory).filter((name) => expression.test(name));
    return names.length === 0 ? [pattern] : names.map((name) => directory + name);
  }

  sizeOf(path: string): number {
    const chunks = this.#disk.files.get(this.resolve(path)) ?? [];
    return chunks.reduce((sum, { length }) => sum + length, 0);
  }

  read(path: string): Buffer {
    const chunks = this.#disk.files.get(this.resolve(path));
    if (chunks !== undefined) return Buffer.concat(chunks);
    if (path === '/dev/null') return Buffer.alloc(0);
    this.checkExists(path);
    throw new ShellError(`${path} is a directory`);
  }

  /** @throws ShellError if there is no such file or directory. */
  checkExists(path: string): void {
    if (this.has(path) || this.isDirectory(path)) return;
    if (/\*.*\//.test(path)) throw new ShellError(`this shell does not expand the * in ${path}`);
    const isOfNode = /^\/(?:etc|var\/lib\/etcd)\b|\/kube-[a-z-]+\.yaml$/.test(this.resolve(path));
    const advice = isOfNode
      ? '; the members do not run from these files here, so skip this step'
      : '';
    throw new ShellError(`${path} does not exist${advice}`);
  }

  /** @throws ShellError if no file can have this name. */
  checkName(path: string): void {
    if (path === '' || path.endsWith('/') || this.isDirectory(path))
      throw new ShellError(`cannot write ${JSON.stringify(path)}: it names a directory`);
    this.#ancestorsOf(posix.dirname(this.resolve(path)));
  }

  /** Also creates the directories above it. */
  makeDirectory(path: string): void {
    for (const each of this.#ancestorsOf(this.resolve(path))) this.#disk.directories.add(each);
  }

  /** Creates or empties a file, unless `appends` is set. Returns a function that adds to it. */
  open(path: string, { appends = false } = {}): (content: string | Uint8Array) => void {
    if (path === '/dev/null') return () => undefined;
    const { files } = this.#disk;
    const name = this.resolve(path);
    this.checkName(path);
    this.makeDirectory(posix.dirname(name));
    if (!appends) this.remove(name);
    const chunks = files.get(name) ?? [];
    files.set(name, chunks);
    return (content) => {
      // Writes to a removed file are discarded, as on Unix.
      if (files.get(name) !== chunks) return;
      const bytes = Buffer.from(content);
      this.#checkSpace(path, bytes.length);
      this.#disk.totalBytes += bytes.length;
      chunks.push(bytes);
    };
  }

  /** Creates or replaces a file. If the content does not fit, the old file is kept. */
  write(path: string, content: string | Uint8Array): void {
    this.#checkSpace(path, Buffer.byteLength(content) - this.sizeOf(path));
    this.open(path)(content);
  }

  /** Copies a file, or a directory with all that it holds. */
  copy(source: string, target: string): void {
    if (isWithin(this.resolve(target), this.resolve(source)))
      throw new ShellError(`cannot put ${source} into itself`);
    if (!this.isDirectory(source)) {
      this.write(target, this.read(source));
      return;
    }
    this.makeDirectory(target);
    for (const name of this.list(source)) this.copy(`${source}/${name}`, `${target}/${name}`);
  }

  /** @throws ShellError if the path holds the working directory. */
  checkRemovable(path: string): void {
    if (this.isDirectory(path) && isWithin(this.#workingDirectory, this.resolve(path)))
      throw new ShellError(`cannot remove ${path}, which holds the working directory`);
  }

  /** Removes a file, or a directory with all that it holds. */
  remove(path: string): void {
    const name = this.resolve(path);
    this.checkRemovable(path);
    if (this.isDirectory(path)) {
      for (const child of this.list(name)) this.remove(`${name}/${child}`);
      this.#disk.directories.delete(name);
    }
    this.#disk.totalBytes -= this.sizeOf(name);
    this.#disk.files.delete(name);
  }

  /** Returns a directory and those above it. @throws ShellError if one of them is a file. */
  #ancestorsOf(directory: string): string[] {
    if (this.has(directory)) throw new ShellError(`${directory} is not a directory`);
    return directory === '/' ? ['/'] : [directory, ...this.#ancestorsOf(posix.dirname(directory))];
  }

  #checkSpace(path: string, addedBytes: number): void {
    if (this.#disk.totalBytes + addedBytes > maxStoredBytes)
      throw new ShellError(`cannot write ${path}: the files may take at most 64 MiB`);
  }
}
