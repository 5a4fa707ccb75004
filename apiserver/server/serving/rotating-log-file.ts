// RotatedFile: a log that does not grow for ever. When it is full it gets its time in its name, `audit-2026-01-02T03-04-05.678.log`,
// and a new one is begun; old ones go by number and age. Names and rules are those of kube-apiserver's audit log.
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
  /** Hears of lines that could not be written: the disk is full, say. Those after them are tried again. */
  tellLost: (lines: number) => void = () => undefined;
  readonly #path: string;
  readonly #rotation: AuditRotation;
  readonly #clock: Pick<Clock, 'now'>;
  /** Undefined: none could be begun, which is tried with the next line. */
  #file: FileHandle | undefined;
  #size: number;
  /** Packing and removing old files, one after the other: nobody waits for it. */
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

  /** Goes on with what is there. Rejects with the system's error. */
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

  /** A line is never cut; one that alone is too long has a file to itself. */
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
    // Two in one millisecond, or a clock that was set back.
    while (existsSync(oldPath(this.#path, atMs)) || existsSync(`${oldPath(this.#path, atMs)}.gz`))
      atMs += 1;
    const old = oldPath(this.#path, atMs);
    // Somebody else may have moved it.
    await rename(this.#path, old).catch(() => undefined);
    // What cannot be tidied up now is looked at the next time.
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

/** `audit` and `.log`. */
const partsOf = (path: string): [string, string] => {
  const ending = extname(path);
  return [basename(path, ending), ending];
};

/** By age, the oldest first. */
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
