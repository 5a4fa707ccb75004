// A simulated disk for the WAL. Writes go to the page cache, which survives a process crash; a
// power loss keeps an arbitrary subset of the dirty sectors and a prefix of the unsynced directory
// changes. A power loss, a full disk or an fsync failure can be injected at any operation.
import type { WalDisk, WalFile } from '../../store/consensus/wal/disk.ts';
import type { Process } from './process.ts';
import type { Random } from './random.ts';

const sectorBytes = 512;
/** Space is allocated by page, so a write that runs out of space stores whole pages or nothing. */
const pageBytes = 4096;
const segmentBytes = 16 << 10;
const hungPollMs = 20;

class Inode {
  /** The contents that reads return. */
  cached: Buffer;
  /** The contents after a power loss, except that each `dirty` sector may have either version. */
  durable: Buffer;
  readonly dirty = new Set<number>();

  constructor(sizeBytes: number) {
    this.cached = Buffer.alloc(sizeBytes);
    this.durable = Buffer.alloc(sizeBytes);
  }

  write(offset: number, bytes: Uint8Array): void {
    if (offset + bytes.length > this.cached.length) this.#grow(offset + bytes.length);
    this.cached.set(bytes, offset);
    const last = offset + bytes.length - 1;
    for (let at = Math.floor(offset / sectorBytes); at * sectorBytes <= last; at++)
      this.dirty.add(at);
  }

  settle(sectors: Iterable<number>): void {
    for (const sector of sectors) {
      const start = sector * sectorBytes;
      this.cached.copy(this.durable, start, start, start + sectorBytes);
      this.dirty.delete(sector);
    }
  }

  /** Marks the sectors clean without writing them, so their data never becomes durable. */
  forget(sectors: Iterable<number>): void {
    for (const sector of sectors) this.dirty.delete(sector);
  }

  losePower(survives: () => boolean): void {
    this.settle([...this.dirty].filter(survives));
    this.dirty.clear();
    this.durable.copy(this.cached);
  }

  #grow(sizeBytes: number): void {
    const extend = (old: Buffer): Buffer =>
      Buffer.concat([old, Buffer.alloc(sizeBytes - old.length)]);
    this.cached = extend(this.cached);
    this.durable = extend(this.durable);
  }
}

type Directory = ReadonlyMap<string, Inode>;

export type DiskFault = 'power' | 'full' | 'sync-error';

export interface DiskOptions {
  readonly random: Random;
  readonly syncMs: number;
  /** Called after a power loss has discarded data. The callback must kill the process. */
  readonly onPowerCut: () => void;
}

export class SimulatedDisk {
  readonly #options: DiskOptions;
  #dir: Directory = new Map();
  /**
   * The directory after each change since its last sync. The first element is the durable state.
   */
  #dirHistory: Directory[] = [this.#dir];
  #planned: { readonly fault: DiskFault; operationsLeft: number } | undefined;
  /** Multiplier for fsync latency. */
  slowness = 1;
  /** Added to every fsync. */
  extraSyncMs = 0;
  /** While this is true, no fsync finishes. */
  isHung = false;

  constructor(options: DiskOptions) {
    this.#options = options;
  }

  /** Schedules `fault` for one of the next `withinOperations` operations that it applies to. */
  plan(fault: DiskFault, withinOperations: number): void {
    this.planAt(fault, this.#options.random.integer(withinOperations));
  }

  /** Schedules `fault` for exactly one operation, of which the next has the number 0. */
  planAt(fault: DiskFault, operation: number): void {
    this.#planned = { fault, operationsLeft: operation };
  }

  /** Cancels the scheduled fault and restores normal latency. */
  heal(): void {
    this.#planned = undefined;
    this.slowness = 1;
    this.isHung = false;
  }

  losePower(): void {
    const { random } = this.#options;
    // Often all or none of the dirty sectors survive. Otherwise each is decided separately.
    const share = random.pick([0, 1, 0.5, 0.9]) ?? 0;
    this.#dir = this.#dirHistory[random.integer(this.#dirHistory.length)] ?? this.#dir;
    this.#dirHistory = [this.#dir];
    for (const inode of this.#dir.values()) inode.losePower(() => random.chance(share));
    for (const inode of this.#dir.values()) inode.durable.copy(inode.cached);
  }

  /** Returns the bytes of all files, as Latin-1 text in which a test can search. */
  readAll(): string {
    return Buffer.concat([...this.#dir.values()].map(({ cached }) => cached)).toString('latin1');
  }

  /** Returns one process's view of the disk, which becomes unusable when the process dies. */
  mount(process: Process): WalDisk {
    const check = (): void => {
      if (!process.isAlive) throw new Error('this process is dead');
    };
    return {
      path: (name) => `disk/${name}`,
      list: () => [...this.#dir.keys()].sort(),
      create: (name, sizeBytes) => {
        check();
        this.#injectIfDue('full');
        // Smaller than requested, so that the WAL rolls over to a new segment often.
        const inode = new Inode(Math.min(sizeBytes, segmentBytes));
        this.#change((dir) => dir.set(name, inode));
        this.#injectIfDue('power');
        return this.#file(inode, process);
      },
      open: (name) => {
        check();
        const inode = this.#dir.get(name);
        if (!inode) throw new Error(`no file ${name}`);
        return this.#file(inode, process);
      },
      rename: (from, to) => {
        check();
        this.#change((dir) => {
          const inode = dir.get(from);
          if (!inode) throw new Error(`no file ${from}`);
          dir.delete(from);
          dir.set(to, inode);
        });
        this.#injectIfDue('power');
      },
      remove: (name) => {
        check();
        this.#change((dir) => dir.delete(name));
        this.#injectIfDue('power');
      },
      syncDir: () => {
        check();
        this.#injectIfDue('power');
        this.#dirHistory = [this.#dir];
      },
      randomUint32: () => this.#options.random.integer(2 ** 32),
    };
  }

  #change(change: (dir: Map<string, Inode>) => void): void {
    const dir = new Map(this.#dir);
    change(dir);
    this.#dir = dir;
    this.#dirHistory.push(dir);
  }

  #file(inode: Inode, process: Process): WalFile {
    const check = (): void => {
      if (!process.isAlive) throw new Error('this process is dead');
    };
    return {
      get sizeBytes() {
        return inode.cached.length;
      },
      // Returns a copy, so that later writes do not change data that was already read.
      read: (offset, length) => Buffer.from(inode.cached.subarray(offset, offset + length)),
      write: (offset, bytes) => {
        check();
        if (this.#isDue('full')) {
          const available = pageBytes - (offset % pageBytes);
          if (available < bytes.length) inode.write(offset, bytes.subarray(0, available));
          throw diskError('ENOSPC', 'no space left on device');
        }
        inode.write(offset, bytes);
        this.#injectIfDue('power');
      },
      zeroFrom: (offset) => {
        check();
        inode.write(offset, Buffer.alloc(inode.cached.length - offset));
        this.#injectIfDue('power');
      },
      sync: () => this.#sync(inode, process),
      syncNow: () => {
        check();
        this.#injectIfDue('power');
        inode.settle([...inode.dirty]);
      },
      close: () => undefined,
    };
  }

  #sync(inode: Inode, process: Process): Promise<void> {
    const { random, syncMs } = this.#options;
    const sectors = [...inode.dirty];
    return new Promise((resolve, reject) => {
      const finish = (): void => {
        if (this.isHung) {
          process.later(hungPollMs, finish);
          return;
        }
        if (this.#isDue('sync-error')) {
          // As in real kernels, the pages are now marked clean and a later fsync skips them.
          inode.forget(sectors);
          reject(diskError('EIO', 'i/o error'));
          return;
        }
        try {
          this.#injectIfDue('power');
        } catch {
          return; // The process is dead, so the promise never settles.
        }
        inode.settle(sectors);
        resolve();
      };
      process.later(random.delayMs(syncMs * this.slowness) + this.extraSyncMs, finish);
    });
  }

  #isDue(fault: DiskFault): boolean {
    if (this.#planned?.fault !== fault || this.#planned.operationsLeft-- > 0) return false;
    this.#planned = undefined;
    return true;
  }

  #injectIfDue(fault: 'power' | 'full'): void {
    if (!this.#isDue(fault)) return;
    if (fault === 'full') throw diskError('ENOSPC', 'no space left on device');
    this.losePower();
    this.#options.onPowerCut();
    throw diskError('EIO', 'the power is gone');
  }
}

function diskError(code: string, text: string): Error {
  return Object.assign(new Error(`${code}: ${text}`), { code });
}

/** The error codes of injected disk faults. */
const diskErrors: readonly string[] = ['EIO', 'ENOSPC'];

export function diskErrorOf(error: unknown): string {
  let at = error;
  for (let depth = 0; depth < 5; depth++) {
    if (typeof at !== 'object' || at === null) return '';
    if ('code' in at && diskErrors.includes(String(at.code))) return String(at.code);
    at = 'cause' in at ? at.cause : undefined;
  }
  return '';
}
