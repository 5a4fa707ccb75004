// The directory of scheduled snapshots, which other members and other clusters may share. A file's
// name has the ID of its writer, and a member deletes only files with its own ID.
//
// Neither the cluster's nor the member's ID can serve: two servers with default flags have the same
// ones, and so has a copy of a data directory. The writer ID comes from a random file in `member/`.
// A recovery, a join or a loss of data replaces that directory, so the earlier snapshots are kept.
import { createHash, randomBytes } from 'node:crypto';
import fs from 'node:fs';
import { join, resolve } from 'node:path';
import { partSuffix } from '../../runtime/files/replace-file.ts';

export interface SnapshotFile {
  readonly path: string;
  readonly timeMs: number;
  readonly revision: number;
  /** Undefined for a file of 0.12.0 or earlier, which therefore is never a member's own. */
  readonly writerId: string | undefined;
  readonly isPartial: boolean;
}

const writerIdLength = 12;
const namePattern = /^snapshot-(\d{8}T\d{6}\.\d{3}Z)(?:-([0-9a-f]+))?-r(\d{1,15})\.db(\..+)?$/;

export class SnapshotDirectory {
  readonly path: string;
  readonly #dataDir: string | undefined;
  /** Undefined until the first snapshot is named. */
  #writerId: string | undefined;

  /** @param dataDir Without it, the store ends with the process, and so does its writer ID. */
  constructor(path: string, dataDir: string | undefined) {
    this.path = path;
    this.#dataDir = dataDir;
    this.#writerId = dataDir === undefined ? undefined : this.#readWriterId(dataDir);
  }

  /** Lists the files of all writers by the time in their names. */
  list(): readonly SnapshotFile[] {
    return listNames(this.path)
      .sort()
      .flatMap((name) => parseName(this.path, name) ?? []);
  }

  /** Lists this member's complete files, oldest first. Revisions decide, because a clock can be wrong. */
  listOwn(): readonly SnapshotFile[] {
    return this.list()
      .filter((file) => this.#isOwn(file) && !file.isPartial)
      .sort((a, b) => a.revision - b.revision);
  }

  /** Names such as `snapshot-20261122T101500.250Z-5f0c9a31d7e2-r42.db` sort chronologically. */
  pathFor(timeMs: number, revision: number): string {
    const writerId = this.#writerId ?? this.renewWriterId();
    const time = new Date(timeMs).toISOString().replace(/[-:]/g, '');
    return join(this.path, `snapshot-${time}-${writerId}-r${revision}.db`);
  }

  /** Gives up the ownership of all existing files, so that they are kept. */
  renewWriterId(): string {
    this.#writerId = undefined;
    const seed = randomBytes(16).toString('hex');
    if (this.#dataDir === undefined) this.#writerId = hashId(seed);
    else {
      fs.writeFileSync(seedPathIn(this.#dataDir), `${seed}\n`, { mode: 0o600, flush: true });
      this.#writerId = this.#deriveWriterId(this.#dataDir);
    }
    return this.#writerId;
  }

  /** Does nothing if the file is another writer's. */
  remove(file: SnapshotFile): void {
    if (this.#isOwn(file)) fs.rmSync(file.path, { force: true });
  }

  /** Deletes what a crash has left. No snapshot of this member may be in progress. */
  removePartialFiles(): void {
    for (const file of this.list()) if (file.isPartial) this.remove(file);
  }

  /**
   * Deletes selected files of 0.12.0, but only inside the data directory, whose lock shows that
   * their writer has stopped.
   */
  removeUnlabeledFiles(isSelected: (file: SnapshotFile) => boolean): void {
    if (this.#dataDir === undefined || !this.#isPartOf(this.#dataDir)) return;
    for (const file of this.list())
      if (file.writerId === undefined && isSelected(file)) fs.rmSync(file.path, { force: true });
  }

  #isOwn({ writerId }: SnapshotFile): boolean {
    return writerId !== undefined && writerId === this.#writerId;
  }

  #readWriterId(dataDir: string): string | undefined {
    try {
      return this.#deriveWriterId(dataDir);
    } catch {
      return undefined; // The member owns no file then, and its next snapshot gets a new ID.
    }
  }

  /**
   * A copy of a data directory has the same seed, in a file with another inode and creation time.
   * Those do not count if the snapshots are copied along, because some volumes change them at each
   * mount.
   */
  #deriveWriterId(dataDir: string): string {
    const seed = fs.readFileSync(seedPathIn(dataDir), 'utf8');
    const { ino, birthtimeNs } = fs.statSync(seedPathIn(dataDir), { bigint: true });
    return hashId(this.#isPartOf(dataDir) ? seed : `${seed} ${ino} ${birthtimeNs}`);
  }

  /** Whether this is the default directory, and neither a link nor a mount point. */
  #isPartOf(dataDir: string): boolean {
    if (resolve(this.path) !== resolve(dataDir, 'snapshots')) return false;
    const stats = fs.lstatSync(resolve(this.path), { throwIfNoEntry: false });
    return stats === undefined || (stats.isDirectory() && stats.dev === fs.statSync(dataDir).dev);
  }
}

const seedPathIn = (dataDir: string): string => join(dataDir, 'member', 'snapshot-writer');

const hashId = (text: string): string =>
  createHash('sha256').update(text).digest('hex').slice(0, writerIdLength);

function parseName(directory: string, name: string): SnapshotFile | undefined {
  const [, time, writerId, revision, suffix] = namePattern.exec(name) ?? [];
  // Another suffix, such as `.gz`, marks a copy that the operator has made.
  if (time === undefined || (suffix !== undefined && !isPartialSuffix(suffix))) return undefined;
  return {
    path: join(directory, name),
    timeMs: Date.parse(time.replace(/^(....)(..)(..T..)(..)/, '$1-$2-$3:$4:')),
    revision: Number(revision),
    writerId,
    isPartial: suffix !== undefined,
  };
}

const isPartialSuffix = (suffix: string): boolean =>
  suffix.replace(/^\.[0-9a-f]{8}/, '') === partSuffix;

function listNames(directory: string): string[] {
  try {
    return fs.readdirSync(directory);
  } catch {
    return []; // If the directory is unreadable, the next save reports the error.
  }
}
