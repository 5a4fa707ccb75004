// A log file that is rotated by size to names such as `audit-2026-01-02T03-04-05.678.log`. Backups
// are pruned by count and age. Names and rules follow kube-apiserver's audit log.
import { createReadStream, createWriteStream, existsSync } from 'node:fs';
import { open, readdir, rename, rm, type FileHandle } from 'node:fs/promises';
import { basename, dirname, extname, join } from 'node:path';
import { Writable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { createGzip } from 'node:zlib';
import type { AuditRotation } from '../../flags/audit-flags.js';
import type { Clock } from '../../../store/index.js';

type Chunks = readonly { readonly chunk: Buffer }[];

const dayMs = 24 * 3600 * 1000;

export class RotatedFile extends Writable {
  /**
   * Called with the number of lines that could not be written, for example on a full disk. Later
   * lines are still attempted.
   */
  tellLost: (lines: number) => void = () => undefined;
  readonly #path: string;
  readonly #rotation: AuditRotation;
  readonly #clock: Pick<Clock, 'now'>;
  /** Undefined if no file is open. The next write opens one. */
  #file: FileHandle | undefined;
  #size: number;
  /** Serializes the compression and pruning of backups in the background. */
  #tidying = Promise.resolve();

  private constructor(
    path: string,
    rotation: AuditRotation,
    clock: Pick<Clock, 'now'>,
    begun: Begun,
  ) {
    super({ decodeStrings: true });
    this.#path = path;
    this.#rotation = rotation;
    this.#clock = clock;
    this.#file = begun.file;
    this.#size = begun.size;
  }

  /** Appends to an existing file. Rejects with the system error. */
  static async open(
    path: string,
    rotation: AuditRotation,
    clock: Pick<Clock, 'now'>,
  ): Promise<RotatedFile> {
    return new RotatedFile(path, rotation, clock, await begin(path));
  }

  override _write(chunk: Buffer, _encoding: BufferEncoding, done: Done): void {
    this._writev([{ chunk }], done);
  }

  override _writev(chunks: Chunks, done: Done): void {
    this.#append(chunks)
      .catch(() => {
        this.tellLost(chunks.length);
      })
      .then(() => {
        done();
      }, done);
  }

  override _final(done: Done): void {
    this.#tidying
      .then(() => this.#file?.close())
      .then(() => {
        done();
      }, done);
  }

  /** A line is never split. A line that exceeds the size limit gets its own file. */
  async #append(chunks: Chunks): Promise<void> {
    let waiting: Buffer[] = [];
    for (const { chunk } of chunks) {
      if (this.#size > 0 && this.#size + chunk.length > this.#rotation.bytesMax) {
        await this.#put(waiting);
        waiting = [];
        await this.#rotate();
      }
      this.#size += chunk.length;
      waiting.push(chunk);
    }
    await this.#put(waiting);
  }

  async #put(chunks: readonly Buffer[]): Promise<void> {
    if (chunks.length === 0) return;
    this.#file ??= (await begin(this.#path)).file;
    await this.#file.appendFile(Buffer.concat(chunks));
  }

  async #rotate(): Promise<void> {
    await this.#file?.close();
    this.#file = undefined;
    this.#size = 0;
    let atMs = this.#clock.now();
    // The name can be taken after two rotations in one millisecond, or if the clock went back.
    while (existsSync(oldPath(this.#path, atMs)) || existsSync(`${oldPath(this.#path, atMs)}.gz`))
      atMs += 1;
    const old = oldPath(this.#path, atMs);
    // Another process may have moved the file.
    await rename(this.#path, old).catch(() => undefined);
    // If cleanup fails, the next rotation prunes again.
    this.#tidying = this.#tidying.then(() => this.#tidy(old)).catch(() => undefined);
  }

  async #tidy(full: string): Promise<void> {
    const { countMax, daysMax, isPacked } = this.#rotation;
    if (isPacked) {
      await pipeline(
        createReadStream(full),
        createGzip(),
        createWriteStream(`${full}.gz`, { mode }),
      );
      await rm(full);
    }
    const newest = (await oldFiles(this.#path)).reverse();
    const since = daysMax === 0 ? 0 : this.#clock.now() - daysMax * dayMs;
    for (const [index, { path, atMs }] of newest.entries())
      if ((countMax > 0 && index >= countMax) || atMs < since) await rm(path);
  }
}

type Done = (error?: Error | null) => void;

const mode = 0o600;

interface Begun {
  readonly file: FileHandle;
  readonly size: number;
}

async function begin(path: string): Promise<Begun> {
  const file = await open(path, 'a', mode);
  return { file, size: (await file.stat()).size };
}

function oldPath(path: string, atMs: number): string {
  const time = new Date(atMs).toISOString().replaceAll(':', '-').replace('Z', '');
  const [stem, ending] = partsOf(path);
  return join(dirname(path), `${stem}-${time}${ending}`);
}

/** Splits `audit.log` into `audit` and `.log`. */
const partsOf = (path: string): [string, string] => {
  const ending = extname(path);
  return [basename(path, ending), ending];
};

/** Lists the backups, oldest first. */
async function oldFiles(path: string): Promise<{ path: string; atMs: number }[]> {
  const [stem, ending] = partsOf(path);
  const folder = dirname(path);
  const names = await readdir(folder);
  return names
    .flatMap((name) => {
      const bare = name.replace(/\.gz$/, '');
      if (!bare.startsWith(`${stem}-`) || !bare.endsWith(ending)) return [];
      const time = bare.slice(stem.length + 1, bare.length - ending.length);
      const atMs = Date.parse(`${time.replace(/T(\d\d)-(\d\d)-/, 'T$1:$2:')}Z`);
      return Number.isNaN(atMs) ? [] : [{ path: join(folder, name), atMs }];
    })
    .sort((a, b) => a.atMs - b.atMs);
}
