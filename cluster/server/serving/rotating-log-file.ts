// A log file that is rotated by size to names such as `audit-2026-01-02T03-04-05.678.log`. Backups
// are pruned by count and age. Names and rules follow kube-apiserver's audit log.
import { createReadStream, createWriteStream, existsSync } from 'node:fs';
import { open, readdir, rename, rm, type FileHandle } from 'node:fs/promises';
import { basename, dirname, extname, join } from 'node:path';
import { Writable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { createGzip } from 'node:zlib';
import { dayMs } from '../../../runtime/time/time-units.js';
import type { AuditRotation } from '../../flags/audit-flags.js';
import type { Clock } from '../../../runtime/time/clock.js';

type Chunks = readonly { readonly chunk: Buffer }[];

export class RotatingLogFile extends Writable {
  /**
   * Called with the number of lines that could not be written, for example on a full disk. Later
   * lines are still attempted.
   */
  onLinesDropped: (lines: number) => void = () => undefined;
  /** Called when a write fails, or the compression or pruning of backups. */
  onFailure: (error: unknown) => void = () => undefined;
  readonly #path: string;
  readonly #rotation: AuditRotation;
  readonly #clock: Pick<Clock, 'now'>;
  /** Undefined if no file is open. The next write opens one. */
  #file: FileHandle | undefined;
  #size: number;
  /** Serializes the compression and pruning of backups in the background. */
  #cleanup = Promise.resolve();

  private constructor(
    path: string,
    rotation: AuditRotation,
    clock: Pick<Clock, 'now'>,
    opened: OpenedFile,
  ) {
    super({ decodeStrings: true });
    this.#path = path;
    this.#rotation = rotation;
    this.#clock = clock;
    this.#file = opened.file;
    this.#size = opened.size;
  }

  /** Appends to an existing file. Rejects with the system error. */
  static async open(
    path: string,
    rotation: AuditRotation,
    clock: Pick<Clock, 'now'>,
  ): Promise<RotatingLogFile> {
    return new RotatingLogFile(path, rotation, clock, await openForAppend(path));
  }

  override _write(chunk: Buffer, _encoding: BufferEncoding, done: Done): void {
    this._writev([{ chunk }], done);
  }

  override _writev(chunks: Chunks, done: Done): void {
    this.#append(chunks)
      .catch((error: unknown) => {
        this.onFailure(error);
        this.onLinesDropped(chunks.length);
      })
      .then(() => {
        done();
      }, done);
  }

  override _final(done: Done): void {
    this.#cleanup
      .then(() => this.#file?.close())
      .then(() => {
        done();
      }, done);
  }

  /** A line is never split. A line that exceeds the size limit gets its own file. */
  async #append(chunks: Chunks): Promise<void> {
    let batch: Buffer[] = [];
    for (const { chunk } of chunks) {
      if (this.#size > 0 && this.#size + chunk.length > this.#rotation.maxBytes) {
        await this.#writeBatch(batch);
        batch = [];
        await this.#rotate();
      }
      this.#size += chunk.length;
      batch.push(chunk);
    }
    await this.#writeBatch(batch);
  }

  async #writeBatch(chunks: readonly Buffer[]): Promise<void> {
    if (chunks.length === 0) return;
    this.#file ??= (await openForAppend(this.#path)).file;
    await this.#file.appendFile(Buffer.concat(chunks));
  }

  async #rotate(): Promise<void> {
    await this.#file?.close();
    this.#file = undefined;
    this.#size = 0;
    let timeMs = this.#clock.now();
    // The name can be taken after two rotations in one millisecond, or if the clock went back.
    while (
      existsSync(backupPath(this.#path, timeMs)) ||
      existsSync(`${backupPath(this.#path, timeMs)}.gz`)
    )
      timeMs += 1;
    const backup = backupPath(this.#path, timeMs);
    // Another process may have moved the file.
    await rename(this.#path, backup).catch(() => undefined);
    // If cleanup fails, the next rotation prunes again.
    this.#cleanup = this.#cleanup.then(() => this.#compressAndPrune(backup)).catch(this.onFailure);
  }

  async #compressAndPrune(backup: string): Promise<void> {
    const { maxBackups, maxAgeDays, isCompressed } = this.#rotation;
    if (isCompressed) {
      await pipeline(
        createReadStream(backup),
        createGzip(),
        createWriteStream(`${backup}.gz`, { mode: fileMode }),
      );
      await rm(backup);
    }
    const newestFirst = (await listBackups(this.#path)).reverse();
    const oldestKeptMs = maxAgeDays === 0 ? 0 : this.#clock.now() - maxAgeDays * dayMs;
    for (const [index, { path, timeMs }] of newestFirst.entries())
      if ((maxBackups > 0 && index >= maxBackups) || timeMs < oldestKeptMs) await rm(path);
  }
}

type Done = (error?: Error | null) => void;

const fileMode = 0o600;

interface OpenedFile {
  readonly file: FileHandle;
  readonly size: number;
}

async function openForAppend(path: string): Promise<OpenedFile> {
  const file = await open(path, 'a', fileMode);
  return { file, size: (await file.stat()).size };
}

function backupPath(path: string, timeMs: number): string {
  const time = new Date(timeMs).toISOString().replaceAll(':', '-').replace('Z', '');
  const [stem, extension] = splitExtension(path);
  return join(dirname(path), `${stem}-${time}${extension}`);
}

/** Splits `audit.log` into `audit` and `.log`. */
const splitExtension = (path: string): [string, string] => {
  const extension = extname(path);
  return [basename(path, extension), extension];
};

/** Lists the backups, oldest first. */
async function listBackups(path: string): Promise<{ path: string; timeMs: number }[]> {
  const [stem, extension] = splitExtension(path);
  const directory = dirname(path);
  const names = await readdir(directory);
  return names
    .flatMap((name) => {
      const uncompressedName = name.replace(/\.gz$/, '');
      if (!uncompressedName.startsWith(`${stem}-`) || !uncompressedName.endsWith(extension))
        return [];
      const time = uncompressedName.slice(
        stem.length + 1,
        uncompressedName.length - extension.length,
      );
      const timeMs = Date.parse(`${time.replace(/T(\d\d)-(\d\d)-/, 'T$1:$2:')}Z`);
      return Number.isNaN(timeMs) ? [] : [{ path: join(directory, name), timeMs }];
    })
    .sort((a, b) => a.timeMs - b.timeMs);
}
