// Saves a snapshot to a directory at a fixed interval. Old files are deleted only after a new one
// is complete, and a failed attempt is retried within a minute. After a restart, the schedule
// continues from the member's own newest file. snapshot-directory.ts decides which files those are.
import type { Clock } from '../../runtime/time/clock.ts';
import { ensureDirectory } from '../data-dir.ts';
import type { NodeSnapshot } from '../member-api.ts';
import { saveSnapshot, type SaveResult } from './save.ts';
import type { SnapshotDirectory, SnapshotFile } from './snapshot-directory.ts';
import type { SnapshotSpace } from './snapshot-space.ts';
import { ignoreInGit, writtenNames } from '../../runtime/files/git-ignore.ts';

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
  /** Returns false for a file that is unreadable, or whose cluster did not have this member. */
  readonly listsThisMember: (path: string) => boolean;
  readonly directory: SnapshotDirectory;
  /** Undefined if the store is not on a disk. */
  readonly space?: SnapshotSpace | undefined;
  /** The store's revision when the schedule starts. */
  readonly startRevision: number;
  /** Called if the store is empty at the start, with any writer's newest file that has data. */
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

/** Takes snapshots from `start` until `stop`. */
export class SnapshotScheduler {
  readonly #schedule: Omit<SnapshotSchedule, 'directory'>;
  readonly #deps: SnapshotScheduleDeps;
  readonly #stopping = new AbortController();
  #status: ScheduleStatus;
  /** The paths of the files that are known to hold this store's history. */
  readonly #known: Set<string>;
  #cancel: () => void = () => undefined;
  #running: Promise<void> | undefined;
  #requiredRevision = 0;
  #savedRevision: number;
  /** The size of the last snapshot, if it was not saved. Measuring it reads the whole database. */
  #unsaved: { readonly sizeBytes: number; readonly expiresAtMs: number } | undefined;

  constructor(schedule: Omit<SnapshotSchedule, 'directory'>, deps: SnapshotScheduleDeps) {
    this.#schedule = schedule;
    this.#deps = deps;
    const { directory, startRevision, clock } = deps;
    const { intervalMs } = schedule;
    if (deps.isEmpty()) {
      const ahead = directory.list().findLast((it) => it.revision > startRevision && !it.isPartial);
      if (ahead) deps.onDataLost?.(ahead.path);
    }
    const files = this.#listFilesOfThisHistory();
    this.#known = new Set(files.map(({ path }) => path));
    // The age of a file with a date in the future is unknown.
    const newest = files.findLast(({ timeMs }) => timeMs <= clock.now());
    this.#savedRevision = newest?.revision ?? 0;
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

  /**
   * Takes a snapshot, and then deletes this member's earlier ones.
   * @throws Error if the snapshot fails, and then deletes nothing.
   */
  async replaceAll(): Promise<void> {
    const { directory, listsThisMember } = this.#deps;
    await this.#running;
    const { failures } = this.#status;
    await this.run();
    this.#stopping.signal.throwIfAborted();
    const saved = directory.listOwn().at(-1);
    if (saved === undefined || this.#status.failures > failures)
      throw new Error(`a new snapshot cannot be saved in ${directory.path}. The log has the cause`);
    this.#prune(saved.path, 1);
    directory.removeUnlabeledFiles(({ path, isPartial }) => isPartial || listsThisMember(path));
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
    const { intervalMs } = this.#schedule;
    const { clock, directory, space } = this.#deps;
    const { signal } = this.#stopping;
    const retryDelayMs = Math.min(intervalMs, maxRetryDelayMs);
    if (this.#deps.isEmpty()) {
      this.#scheduleNext(retryDelayMs);
      return;
    }
    try {
      ensureDirectory(directory.path);
      this.#disownUnknownFiles();
      directory.removePartialFiles();
      if (this.#unsaved && clock.monotonic() < this.#unsaved.expiresAtMs)
        space?.check(this.#unsaved.sizeBytes);
      this.#unsaved = undefined;
      const snapshot = await this.#deps.snapshot(signal);
      const { path, sizeBytes } = await this.#save(snapshot);
      this.#known.add(path);
      ignoreInGit(directory.path, writtenNames.snapshots);
      this.#status = {
        ...this.#status,
        lastSuccessMs: clock.now(),
        lastRevision: snapshot.revision,
        lastSizeBytes: sizeBytes,
      };
      this.#savedRevision = snapshot.revision;
      this.#prune(path, this.#schedule.retention);
      space?.release();
      this.#scheduleNext(this.#isOutdated ? 0 : intervalMs);
    } catch (error) {
      if (signal.aborted) return;
      this.#status = { ...this.#status, failures: this.#status.failures + 1 };
      this.#deps.onFailed?.(error);
      this.#scheduleNext(retryDelayMs);
    }
  }

  async #save(snapshot: NodeSnapshot): Promise<SaveResult & { readonly path: string }> {
    const { clock, directory, space } = this.#deps;
    try {
      space?.check(snapshot.sizeBytes);
      const path = directory.pathFor(clock.now(), snapshot.revision);
      return { path, ...(await saveSnapshot(path, snapshot)) };
    } catch (error) {
      const expiresAtMs = clock.monotonic() + maxSizeAgeMs;
      this.#unsaved = { sizeBytes: snapshot.sizeBytes, expiresAtMs };
      // A snapshot that is never read would keep its read transaction open.
      await snapshot.chunks[Symbol.asyncIterator]().return?.();
      throw error;
    }
  }

  /**
   * A volume that was rolled back keeps its writer ID, but the files then hold data that the store
   * lacks. A new ID protects them, also when the store's revision has caught up.
   */
  #listFilesOfThisHistory(): readonly SnapshotFile[] {
    const { directory, startRevision, listsThisMember, onFailed } = this.#deps;
    const files = directory.listOwn();
    const last = files.at(-1);
    if (last === undefined || (last.revision <= startRevision && listsThisMember(last.path)))
      return files;
    try {
      directory.renewWriterId();
    } catch (error) {
      onFailed?.(error);
    }
    return [];
  }

  /** A clone of this member's volume has the same writer ID, until either sees a file of the other. */
  #disownUnknownFiles(): void {
    const { directory } = this.#deps;
    if (directory.listOwn().every(({ path }) => this.#known.has(path))) return;
    directory.renewWriterId();
    this.#known.clear();
  }

  /** Deletes the oldest snapshots. */
  #prune(savedPath: string, retention: number): void {
    const { directory } = this.#deps;
    const newestFirst = directory
      .listOwn()
      .filter(({ path }) => path !== savedPath && this.#known.has(path))
      .reverse();
    for (const file of newestFirst.slice(retention - 1)) {
      directory.remove(file);
      this.#known.delete(file.path);
    }
  }
}
