// Saves a snapshot to a directory at a fixed interval, named by time and revision. Old files are
// deleted only after a new one is complete, and a failed attempt is retried within a minute. After
// a restart, the schedule continues from the newest file in the directory, if that is the store's.
import { existsSync, readdirSync, rmSync, statfsSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Clock } from '../../runtime/time/clock.js';
import { ensureDirectory } from '../data-dir.js';
import type { NodeSnapshot } from '../member-api.js';
import { partSuffix, saveSnapshot, type SaveResult } from './save.js';
import { ignoreInGit, writtenNames } from '../../runtime/files/git-ignore.js';

export interface SnapshotSchedule {
  readonly intervalMs: number;
  readonly directory: string;
  /** The number of files to keep, at least 1. */
  readonly retention: number;
}

export interface SnapshotScheduleDeps {
  readonly clock: Clock;
  /** Rejects unless a quorum has confirmed the data, so that a stale file displaces no other. */
  readonly snapshot: (signal: AbortSignal) => Promise<NodeSnapshot>;
  /** A store that nothing has written to gets no snapshot, which would count as a backup. */
  readonly isEmpty: () => boolean;
  /** Returns false for a file from before a join or a recovery, which is no backup of this store. */
  readonly isOwnSnapshot: (path: string) => boolean;
  /** If this is on the same file system as the snapshots, they leave space for it. */
  readonly dataDir?: string | undefined;
  /** The store's revision when the schedule starts. */
  readonly startRevision: number;
  /** Called if the store is empty at the start, with the newest file that has data. */
  readonly onDataLost?: (path: string) => void;
  readonly onFailed?: (error: unknown) => void;
}

export interface ScheduleStatus {
  readonly intervalMs: number;
  /** Unix time in milliseconds. Undefined if there was no snapshot at startup and none since. */
  readonly lastSuccessMs: number | undefined;
  readonly lastRevision: number | undefined;
  /** The size of the last snapshot that this process saved. */
  readonly lastSizeBytes: number | undefined;
  readonly failures: number;
}

const maxRetryDelayMs = 60_000;
/** A database can shrink, so retries rely on the size of a failed snapshot only for this long. */
const maxSizeAgeMs = 30 * 60_000;
/** The space that a snapshot leaves for the store's next writes, or a tenth of a small disk. */
const maxReservedBytes = 64 * 2 ** 20;

/** Takes snapshots from `start` until `stop`. */
export class SnapshotScheduler {
  readonly #schedule: SnapshotSchedule;
  readonly #deps: SnapshotScheduleDeps;
  readonly #stopping = new AbortController();
  #status: ScheduleStatus;
  /** The files that were ahead of the store at the start, and have no keep marker yet. */
  #unmarked: readonly SnapshotName[];
  #cancel: () => void = () => undefined;
  #running: Promise<void> | undefined;
  #requiredRevision = 0;
  /** The last snapshot's revision, or 0 if that is ahead of the store, and so of another history. */
  #savedRevision: number;
  /** The first snapshot after a recovery deletes no file, because the operator may try another. */
  #skipsPruning: boolean;
  /** The size of the last snapshot, if it was not saved. Measuring it reads the whole database. */
  #unsaved: { readonly sizeBytes: number; readonly expiresAtMs: number } | undefined;

  constructor(schedule: SnapshotSchedule, deps: SnapshotScheduleDeps) {
    this.#schedule = schedule;
    this.#deps = deps;
    const { directory, intervalMs } = schedule;
    this.#unmarked = listSnapshots(directory).filter(
      ({ revision }) => revision > deps.startRevision,
    );
    const ahead = this.#unmarked.at(-1);
    if (ahead && deps.isEmpty()) deps.onDataLost?.(join(directory, ahead.name));
    try {
      this.#markToKeep();
    } catch (error) {
      deps.onFailed?.(error);
    }
    const nowMs = deps.clock.now();
    // The age of a file with a date in the future is unknown.
    const found = listSnapshots(directory).findLast(({ timeMs }) => timeMs <= nowMs);
    const newest = found && deps.isOwnSnapshot(join(directory, found.name)) ? found : undefined;
    this.#skipsPruning = newest !== found;
    this.#savedRevision = newest && newest.revision <= deps.startRevision ? newest.revision : 0;
    this.#status = {
      intervalMs,
      lastSuccessMs: newest?.timeMs,
      lastRevision: newest?.revision,
      lastSizeBytes: undefined,
      failures: 0,
    };
  }

  /** Takes the first snapshot at once, unless the directory has a recent one. */
  start(): void {
    const { intervalMs, lastSuccessMs = -Infinity } = this.#status;
    this.#scheduleNext(Math.max(0, lastSuccessMs + intervalMs - this.#deps.clock.now()));
  }

  /** Takes a snapshot ahead of the schedule, unless the last one already has this revision. */
  requireRevision(revision: number): void {
    this.#requiredRevision = revision;
    if (this.#isOutdated && !this.#running) this.#scheduleNext(0);
  }

  get #isOutdated(): boolean {
    return this.#savedRevision < this.#requiredRevision;
  }

  status(): ScheduleStatus {
    return this.#status;
  }

  /** Takes a snapshot now, or waits for the one in progress. Failures are counted, not thrown. */
  run(): Promise<void> {
    this.#cancel();
    this.#running ??= this.#takeSnapshot().finally(() => {
      this.#running = undefined;
    });
    return this.#running;
  }

  /** Abandons the snapshot in progress, which could outlast the time limit of a shutdown. */
  async stop(): Promise<void> {
    this.#stopping.abort();
    this.#cancel();
    await this.#running;
  }

  #scheduleNext(delayMs: number): void {
    this.#cancel();
    if (this.#stopping.signal.aborted) return;
    this.#cancel = this.#deps.clock.after(delayMs, () => void this.run());
  }

  async #takeSnapshot(): Promise<void> {
    const { directory, intervalMs } = this.#schedule;
    const { clock } = this.#deps;
    const { signal } = this.#stopping;
    const retryDelayMs = Math.min(intervalMs, maxRetryDelayMs);
    if (this.#deps.isEmpty()) {
      this.#scheduleNext(retryDelayMs);
      return;
    }
    try {
      ensureDirectory(directory);
      this.#markToKeep();
      removePartialSnapshots(directory);
      if (this.#unsaved && clock.monotonic() < this.#unsaved.expiresAtMs)
        checkFreeSpace(directory, this.#deps.dataDir, this.#unsaved.sizeBytes);
      this.#unsaved = undefined;
      const snapshot = await this.#deps.snapshot(signal);
      const name = formatName(clock.now(), snapshot.revision);
      const { sizeBytes } = await this.#save(name, snapshot);
      ignoreInGit(directory, writtenNames.snapshots);
      this.#status = {
        ...this.#status,
        lastSuccessMs: clock.now(),
        lastRevision: snapshot.revision,
        lastSizeBytes: sizeBytes,
      };
      this.#savedRevision = snapshot.revision;
      if (!this.#skipsPruning) this.#prune(name, snapshot.revision);
      this.#skipsPruning = false;
      this.#scheduleNext(this.#isOutdated ? 0 : intervalMs);
    } catch (error) {
      if (signal.aborted) return;
      this.#status = { ...this.#status, failures: this.#status.failures + 1 };
      this.#deps.onFailed?.(error);
      this.#scheduleNext(retryDelayMs);
    }
  }

  async #save(name: string, snapshot: NodeSnapshot): Promise<SaveResult> {
    const { directory } = this.#schedule;
    try {
      checkFreeSpace(directory, this.#deps.dataDir, snapshot.sizeBytes);
      return await saveSnapshot(join(directory, name), snapshot);
    } catch (error) {
      const expiresAtMs = this.#deps.clock.monotonic() + maxSizeAgeMs;
      this.#unsaved = { sizeBytes: snapshot.sizeBytes, expiresAtMs };
      // A snapshot that is never read would keep its read transaction open.
      await snapshot.chunks[Symbol.asyncIterator]().return?.();
      throw error;
    }
  }

  /**
   * After a restore or the loss of the data directory, these files hold data that the store lacks.
   * A marker protects them even when the store's revision has caught up.
   */
  #markToKeep(): void {
    for (const { name } of this.#unmarked) writeKeepMarker(this.#schedule.directory, name);
    this.#unmarked = [];
  }

  /** Deletes the oldest snapshots. Revisions give their order, because a clock can be wrong. */
  #prune(savedName: string, savedRevision: number): void {
    const { directory, retention } = this.#schedule;
    const newestFirst = listSnapshots(directory)
      .filter(({ name, revision }) => name !== savedName && revision <= savedRevision)
      .filter(({ name }) => !existsSync(keepMarkerOf(directory, name)))
      .sort((a, b) => b.revision - a.revision || b.timeMs - a.timeMs);
    for (const { name } of newestFirst.slice(retention - 1))
      rmSync(join(directory, name), { force: true });
  }
}

const keepMarkerOf = (directory: string, name: string): string => join(directory, `.${name}.keep`);

function writeKeepMarker(directory: string, name: string): void {
  const marker = keepMarkerOf(directory, name);
  // A marker from a recovery under sudo is not writable.
  if (!existsSync(marker)) writeFileSync(marker, '');
}

/** Exempts the scheduled snapshots that are ahead of `revision` from the retention. */
export function keepSnapshotsAfter(directory: string, revision: number): void {
  for (const snapshot of listSnapshots(directory))
    if (snapshot.revision > revision) writeKeepMarker(directory, snapshot.name);
}

/** Deletes the partial files that a crash has left. Other files are not touched. */
export function removePartialSnapshots(directory: string): void {
  for (const name of listFiles(directory)) {
    const isPartial = name.endsWith(partSuffix) && parseName(name.slice(0, -partSuffix.length));
    if (isPartial) rmSync(join(directory, name), { force: true });
  }
}

/**
 * The store stops at its first failed write, so a snapshot must not fill its disk even briefly. It
 * also leaves space for a second database, which a defragmentation or a recovery needs.
 */
function checkFreeSpace(directory: string, dataDir: string | undefined, sizeBytes: number): void {
  if (dataDir === undefined || statSync(directory).dev !== statSync(dataDir).dev) return;
  const { bavail, blocks, bsize } = statfsSync(directory);
  const freeBytes = bavail * bsize;
  const reservedBytes = sizeBytes + Math.min(maxReservedBytes, Math.floor((blocks * bsize) / 10));
  // A file system that does not know its size reports no blocks.
  if (blocks > 0 && freeBytes < sizeBytes + reservedBytes)
    throw new Error(
      `${directory} has ${freeBytes} bytes free, but the snapshot needs ${sizeBytes} and must leave ${reservedBytes} for the store; ` +
        'free some space, or put --snapshot-dir on another disk',
    );
}

interface SnapshotName {
  readonly name: string;
  readonly timeMs: number;
  readonly revision: number;
}

/** Names such as `snapshot-20261122T101500.250Z-r42.db` sort chronologically. */
function formatName(timeMs: number, revision: number): string {
  return `snapshot-${new Date(timeMs).toISOString().replace(/[-:]/g, '')}-r${revision}.db`;
}

function parseName(name: string): SnapshotName | undefined {
  const match = /^snapshot-(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d\.\d{3})Z-r(\d{1,15})\.db$/.exec(
    name,
  );
  if (!match) return undefined;
  const [, year, month, day, hour, minute, second, revision] = match;
  const timeMs = Date.parse(
    `${year ?? ''}-${month ?? ''}-${day ?? ''}T${hour ?? ''}:${minute ?? ''}:${second ?? ''}Z`,
  );
  return { name, timeMs, revision: Number(revision) };
}

/** Lists the snapshots in a directory by the time in their names. */
const listSnapshots = (directory: string): readonly SnapshotName[] =>
  listFiles(directory)
    .flatMap((name) => parseName(name) ?? [])
    .sort((a, b) => (a.name < b.name ? -1 : 1));

function listFiles(directory: string): readonly string[] {
  try {
    return readdirSync(directory);
  } catch {
    return []; // If the directory is unreadable, the next save reports the error.
  }
}
