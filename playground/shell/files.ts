// The shell's files, which all terminals share. They are in one directory, in memory.
import { ShellError } from './syntax.js';

/** The limit of all files together, and of what a pipe or $(…) holds. */
export const maxStoredBytes = 64 * 2 ** 20;

const nameOf = (path: string): string => path.replace(/^(?:\.\/)+/, '');

export class Files {
  /** A file is a list of chunks, so that appending does not copy it. */
  readonly #chunks = new Map<string, Uint8Array[]>();
  #totalBytes = 0;

  get names(): readonly string[] {
    return [...this.#chunks.keys()].sort();
  }

  has(path: string): boolean {
    return this.#chunks.has(nameOf(path));
  }

  read(path: string): Buffer {
    const chunks = this.#chunks.get(nameOf(path));
    if (chunks !== undefined) return Buffer.concat(chunks);
    if (path === '/dev/null') return Buffer.alloc(0);
    throw new ShellError(`${path} does not exist`);
  }

  /** @throws ShellError if no file can have this name. */
  checkName(path: string): void {
    if (/^\.{0,2}$|\//.test(nameOf(path)))
      throw new ShellError(`cannot write ${JSON.stringify(path)}: this shell has no directories`);
  }

  /** Creates or empties a file, unless `appends` is set. Returns a function that adds to it. */
  open(path: string, { appends = false } = {}): (content: string | Uint8Array) => void {
    if (path === '/dev/null') return () => undefined;
    const name = nameOf(path);
    this.checkName(path);
    if (!appends) this.remove(name);
    const chunks = this.#chunks.get(name) ?? [];
    this.#chunks.set(name, chunks);
    return (content) => {
      // Writes to a removed file are discarded, as on Unix.
      if (this.#chunks.get(name) !== chunks) return;
      const bytes = Buffer.from(content);
      this.#checkSpace(path, bytes.length);
      this.#totalBytes += bytes.length;
      chunks.push(bytes);
    };
  }

  /** Creates or replaces a file. If the content does not fit, the old file is kept. */
  write(path: string, content: string | Uint8Array): void {
    this.#checkSpace(path, Buffer.byteLength(content) - this.#sizeOf(path));
    this.open(path)(content);
  }

  remove(path: string): void {
    this.#totalBytes -= this.#sizeOf(path);
    this.#chunks.delete(nameOf(path));
  }

  #sizeOf(path: string): number {
    return (this.#chunks.get(nameOf(path)) ?? []).reduce((sum, { length }) => sum + length, 0);
  }

  #checkSpace(path: string, addedBytes: number): void {
    if (this.#totalBytes + addedBytes > maxStoredBytes)
      throw new ShellError(`cannot write ${path}: the files may take at most 64 MiB`);
  }
}
