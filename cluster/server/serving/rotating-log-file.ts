// A log file that is rotated by size to names such as `audit-2026-01-02T03-04-05.678.log`. Backups
// are pruned by count and age. Names and rules follow kube-apiserver's audit log. A write that fails,
// as on a full disk, is retried, so lines wait in the stream's buffer instead of being lost.
// If another process moves or deletes the file, the next write creates a new one.
import { constants, createReadStream, createWriteStream, existsSync, write } from 'node:fs';
import { open, readdir, rename, rm, stat } from 'node:fs/promises';
import { basename, dirname, extname, join } from 'node:path';
import { Writable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { promisify } from 'node:util';
import { createGzip } from 'node:zlib';
import { dayMs } from '../../../runtime/time/time-units.ts';
import type { AuditRotation } from '../../flags/audit-flags.ts';
import { sleep, type Clock } from '../../../runtime/time/clock.ts';
import { errorCode } from '../../../runtime/text/error-message.ts';

type Chunks = readonly { readonly chunk: Buffer }[];

const maxRetryDelayMs = 500;
/** A full pipe counts as a failure after this time, which is shorter than the shutdown timeout. */
const maxStallMs = 2_000;
const newline = 0x0a;

export class RotatingLogFile extends Writable {
  /** Called at the end with the number of lines that could not be written after `stopRetrying`. */
  onLinesDropped: (lines: number) => void = () => undefined;
  /** Called when a write fails, or the compression or pruning of backups. */
  onFailure: (error: unknown) => void = () => undefined;
  readonly #path: string;
  readonly #rotation: AuditRotation;
  readonly #clock: Clock;
  /** Undefined if no file is open. The next write opens one. */
  #file: OpenedFile | undefined;
  #isRetrying = true;
  /** The time spent waiting since the last successful write. */
  #stalledMs = 0;
  #droppedLines = 0;
  #size: number;
  /** Serializes the compression and pruning of backups in the background. */
  #cleanup = Promise.resolve();

  private constructor(path: string, rotation: AuditRotation, clock: Clock, opened: OpenedFile) {
    super({ decodeStrings: true });
    this.#path = path;
    // A pipe or a device would lose its reader if it were renamed.
    this.#rotation = opened.isRegular ? rotation : { ...rotation, maxBytes: Infinity };
    this.#clock = clock;
    this.#file = opened;
    this.#size = opened.size;
  }

  /** Appends to an existing file, or to stdout for `-`. Rejects with the system error. */
  static async open(path: string, rotation: AuditRotation, clock: Clock): Promise<RotatingLogFile> {
    return new RotatingLogFile(path, rotation, clock, await openForAppend(path));
  }

  /** Makes a failed write final, so that the stream can end while the log is stalled. */
  stopRetrying(): void {
    this.#isRetrying = false;
  }

  override _write(chunk: Buffer, _encoding: BufferEncoding, done: Done): void {
    this._writev([{ chunk }], done);
  }

  override _writev(chunks: Chunks, done: Done): void {
    this.#append(chunks).then(() => {
      done();
    }, done);
  }

  override _final(done: Done): void {
    if (this.#droppedLines > 0) this.onLinesDropped(this.#droppedLines);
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
    const bytes = Buffer.concat(chunks);
    let written = 0;
    while (written < bytes.length) {
      try {
        if (await this.#file?.isMoved()) {
          // This also frees the space of a deleted file.
          await this.#close();
          // The new file must not start in the middle of a line.
          written = bytes.subarray(0, written).lastIndexOf(newline) + 1;
          this.#size = bytes.length - written;
        }
        this.#file ??= await openForAppend(this.#path);
        written += (await this.#file.write(bytes.subarray(written))).bytesWritten;
        this.#stalledMs = 0;
      } catch (error) {
        if (await this.#waitForRetry(error)) continue;
        this.#droppedLines += bytes.toString('latin1', written).split('\n').length - 1;
        return;
      }
    }
  }

  /** Returns false if the write must not be retried. */
  async #waitForRetry(error: unknown): Promise<boolean> {
    const isReaderBehind = errorCode(error) === 'EAGAIN' && this.#stalledMs < maxStallMs;
    if (!isReaderBehind) this.onFailure(error);
    if (!isReaderBehind && !this.#isRetrying) return false;
    const delayMs = Math.min(this.#stalledMs + 1, maxRetryDelayMs);
    await sleep(this.#clock, delayMs);
    this.#stalledMs += delayMs;
    return true;
  }

  async #close(): Promise<void> {
    await this.#file?.close().catch(this.onFailure);
    this.#file = undefined;
  }

  async #rotate(): Promise<void> {
    await this.#close();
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
  readonly size: number;
  readonly isRegular: boolean;
  /** Resolves to true if the path no longer leads to this regular file. */
  isMoved(): Promise<boolean>;
  write(bytes: Buffer): Promise<{ readonly bytesWritten: number }>;
  close(): Promise<void>;
}

const stdout: OpenedFile = {
  size: 0,
  isRegular: false,
  isMoved: () => Promise.resolve(false),
  write: (bytes) => promisify(write)(1, bytes),
  close: () => Promise.resolve(),
};

async function openForAppend(path: string): Promise<OpenedFile> {
  if (path === '-') return stdout;
  // An open or a write that blocks on a pipe would keep the process from exiting.
  const { O_WRONLY, O_APPEND, O_CREAT, O_NONBLOCK } = constants;
  const file = await open(path, O_WRONLY | O_APPEND | O_CREAT | O_NONBLOCK, fileMode);
  const stats = await file.stat();
  const isMoved = (): Promise<boolean> =>
    stat(path).then(
      ({ ino }) => ino !== stats.ino,
      (error: unknown) => errorCode(error) === 'ENOENT',
    );
  return {
    size: stats.size,
    isRegular: stats.isFile(),
    isMoved: async () => stats.isFile() && (await isMoved()),
    write: (bytes) => file.write(bytes),
    close: () => file.close(),
  };
}

/** Returns true if opening `path` has failed because it is a FIFO that no process reads yet. */
export const lacksReader = async (path: string, error: unknown): Promise<boolean> =>
  errorCode(error) === 'ENXIO' && (await stat(path)).isFIFO();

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
      // Date.parse also accepts the `2` of another server's `audit-2.log`.
      const isBackup =
        !Number.isNaN(timeMs) && basename(backupPath(path, timeMs)) === uncompressedName;
      return isBackup ? [{ path: join(directory, name), timeMs }] : [];
    })
    .sort((a, b) => a.timeMs - b.timeMs);
}
