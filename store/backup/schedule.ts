// Saves a snapshot to a directory at a fixed interval, named by time and revision. Old files are
// deleted only after a new one is complete, and a failed attempt is retried within a minute. After
// a restart, the schedule continues from the newest file in the directory.
import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { Clock } from '../../runtime/clock.js';
import { ensureDirectory } from '../data-dir.js';
import type { NodeSnapshot } from '../member-api.js';
import { partSuffix, saveSnapshot } from './save.js';

export interface SnapshotSchedule {
  readonly intervalMs: number;
  readonly directory: string;
  /** The number of files to keep, at least 1. */
  readonly retention: number;
}

export interface SnapshotScheduleDeps {
  readonly clock: Clock;
  readonly snapshot: () => Promise<NodeSnapshot>;
  readonly onFailed?: (error: unknown) => void;
}

export interface ScheduleStatus {
  /** Unix time in milliseconds. Undefined if there was no snapshot at startup and none since. */
  readonly lastSuccessMs: number | undefined;
  readonly lastRevision: number | undefined;
  /** The size of the last snapshot that this process saved. */
  readonly lastSizeBytes: number | undefined;
  readonly failures: number;
}

const maxRetryDelayMs = 60_000;

/** Takes snapshots from its creation until `stop`. */
export class SnapshotScheduler {
  readonly #schedule: SnapshotSchedule;
  readonly #deps: SnapshotScheduleDeps;
  #status: ScheduleStatus = {
    lastSuccessMs: undefined,
    lastRevision: undefined,
    lastSizeBytes: undefined,
    failures: 0,
  };
  #cancel: () => void = () => undefined;
  #running: Promise<void> | undefined;
  #isStopped = false;

  constructor(schedule: SnapshotSchedule, deps: SnapshotScheduleDeps) {
    this.#schedule = schedule;
    this.#deps = deps;
    const { directory, intervalMs } = schedule;
    const newest = listSnapshots(directory).at(-1);
    if (newest) {
      const { timeMs, revision } = newest;
      this.#status = { ...this.#status, lastSuccessMs: timeMs, lastRevision: revision };
    }
    const sinceMs = newest ? this.#deps.clock.now() - newest.timeMs : intervalMs;
    // Cap the delay at one interval, in case the wall clock was set back.
    this.#scheduleNext(Math.min(intervalMs, Math.max(0, intervalMs - sinceMs)));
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

  /** Resolves once no snapshot is being written. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#cancel();
    await this.#running;
  }

  #scheduleNext(delayMs: number): void {
    if (this.#isStopped) return;
    this.#cancel = this.#deps.clock.after(delayMs, () => void this.run());
  }

  async #takeSnapshot(): Promise<void> {
    const { directory, intervalMs } = this.#schedule;
    const { clock } = this.#deps;
    try {
      ensureDirectory(directory);
      const snapshot = await this.#deps.snapshot();
      const path = join(directory, formatName(clock.now(), snapshot.revision));
      const { sizeBytes } = await saveSnapshot(path, snapshot);
      this.#status = {
        ...this.#status,
        lastSuccessMs: clock.now(),
        lastRevision: snapshot.revision,
        lastSizeBytes: sizeBytes,
      };
      this.#prune();
      this.#scheduleNext(intervalMs);
    } catch (error) {
      this.#status = { ...this.#status, failures: this.#status.failures + 1 };
      this.#deps.onFailed?.(error);
      this.#scheduleNext(Math.min(intervalMs, maxRetryDelayMs));
    }
  }

  /** Deletes old snapshots and partial files left by a crash. Other files are not touched. */
  #prune(): void {
    const { directory, retention } = this.#schedule;
    const old = listSnapshots(directory).slice(0, -retention);
    for (const { name } of old) rmSync(join(directory, name), { force: true });
    for (const name of readdirSync(directory)) {
      const isPartial = name.endsWith(partSuffix) && parseName(name.slice(0, -partSuffix.length));
      if (isPartial) rmSync(join(directory, name), { force: true });
    }
  }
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

/** Lists the snapshots in a directory, oldest first. */
function listSnapshots(dir: string): readonly SnapshotName[] {
  let names: readonly string[];
  try {
    names = readdirSync(dir);
  } catch {
    return []; // If the directory is unreadable, the next save reports the error.
  }
  return names.flatMap((name) => parseName(name) ?? []).sort((a, b) => (a.name < b.name ? -1 : 1));
}
