// Names the LMDB file in a directory, and replaces it atomically while it is open.
//
// The file is normally `db`, and a replacement is renamed over it. Windows cannot rename over or
// delete a file that LMDB has open, so there the replacement becomes the next generation,
// `db.generation-N`. Invariant: the highest generation is the database, and it is complete. Lower
// generations are deleted once they are closed, and the next start restores the name `db`.
import fs from 'node:fs';
import { join } from 'node:path';
import { syncPath } from '../../runtime/files/sync-path.ts';

/** The file system operations of a replacement. Tests inject them to crash between two steps. */
export interface FileSteps {
  /** Flushes a file or a directory. */
  sync(path: string): void;
  rename(from: string, to: string): void;
  remove(path: string): void;
}

export const nodeFileSteps: FileSteps = {
  sync: syncPath,
  rename: (from, to) => {
    fs.renameSync(from, to);
  },
  remove: (path) => {
    fs.rmSync(path, { force: true });
  },
};

const inUseCodes: readonly unknown[] = ['EPERM', 'EBUSY', 'EACCES'];

export class DatabaseFiles {
  readonly #dir: string;
  readonly #steps: FileSteps;

  constructor(dir: string, steps: FileSteps = nodeFileSteps) {
    this.#dir = dir;
    this.#steps = steps;
  }

  /** Returns the path of the database without changing anything. The file need not exist. */
  current(): string {
    return this.#pathOf(this.#generations().at(-1) ?? 0);
  }

  /** Returns the path to open, which is `db` unless an older generation is still open. */
  prepare(): string {
    const generation = this.#generations().at(-1) ?? 0;
    if (generation === 0 || !this.removeSuperseded()) return this.#pathOf(generation);
    // If the rename outlived the deletions in a crash, an older generation would be the highest.
    this.#steps.sync(this.#dir);
    this.#steps.remove(`${this.#pathOf(generation)}-lock`);
    const isRenamed = unlessInUse(() => {
      this.#steps.rename(this.#pathOf(generation), this.#pathOf(0));
    });
    if (!isRenamed) return this.#pathOf(generation);
    this.#steps.sync(this.#dir);
    return this.#pathOf(0);
  }

  /**
   * Makes the closed, flushed file `source` the database and returns its new path. Nothing has
   * changed if this throws. The caller must call `finishReplace` before it opens the file.
   */
  replace(source: string): string {
    const generation = this.#generations().at(-1) ?? 0;
    const isRenamed = unlessInUse(() => {
      this.#steps.rename(source, this.#pathOf(generation));
    });
    if (isRenamed) return this.#pathOf(generation);
    this.#steps.rename(source, this.#pathOf(generation + 1));
    return this.#pathOf(generation + 1);
  }

  /** Makes the replacement durable. */
  finishReplace(path: string): void {
    this.#steps.sync(this.#dir);
    // The old file's readers are registered in the old lock file, so the new file needs its own.
    this.#steps.remove(`${path}-lock`);
  }

  /** Deletes every generation but the highest. Returns false if one of them is still open. */
  removeSuperseded(): boolean {
    const results = this.#generations()
      .slice(0, -1)
      .map((generation) =>
        unlessInUse(() => {
          this.#steps.remove(`${this.#pathOf(generation)}-lock`);
          this.#steps.remove(this.#pathOf(generation));
        }),
      );
    return results.every(Boolean);
  }

  /** Lists the generations in ascending order. `db` is generation 0. */
  #generations(): number[] {
    return (fs.existsSync(this.#dir) ? fs.readdirSync(this.#dir) : [])
      .map((name) => /^db(?:\.generation-(\d+))?$/.exec(name))
      .filter((match) => match !== null)
      .map((match) => Number(match[1] ?? 0))
      .sort((a, b) => a - b);
  }

  #pathOf(generation: number): string {
    return join(this.#dir, generation === 0 ? 'db' : `db.generation-${generation}`);
  }
}

/** Returns false if the operation failed because a file is open. */
function unlessInUse(operation: () => void): boolean {
  try {
    operation();
    return true;
  } catch (error) {
    // Safe because file operations throw only system errors.
    if (inUseCodes.includes((error as NodeJS.ErrnoException).code)) return false;
    throw error;
  }
}
