// MVCC compaction. Old revisions become unreadable immediately, and are deleted in the background
// in small batches. The `meta` bucket records the scheduled and the finished revision, so an
// interrupted compaction resumes at the next start. KeyIndex.compactKey decides what is deleted.
import type { Clock } from '../../../runtime/time/clock.ts';
import { StoreError } from '../../errors.ts';
import type { HashRequest, KeyHash } from './hash-kv.ts';
import { countCompactable } from './key-index.ts';
import type { Keyspace } from './keyspace.ts';
import { parseRevisionKey, encodeRevisionKey } from './revision.ts';
import type { ActiveReads } from './active-reads.ts';
import type { Backend } from '../../backend/backend.ts';
import type { WriteBuffer } from '../../backend/write-buffer.ts';

const scheduledKey = Buffer.from('scheduledCompactRev');
const finishedKey = Buffer.from('finishedCompactRev');
const maxHashes = 10;

export interface CompactionRevisions {
  /** -1 if the store was never compacted. As in etcd, compacting to 0 is accepted once. */
  readonly scheduled: number;
  readonly finished: number;
}

export interface CompactionPace {
  readonly keysPerBatch: number;
  readonly revisionsPerBatch: number;
  readonly pauseMs: number;
}

export const defaultCompactionPace: CompactionPace = {
  keysPerBatch: 1_000,
  revisionsPerBatch: 2_000,
  pauseMs: 10,
};

export function readCompactionRevisions(backend: Backend): CompactionRevisions {
  const read = (key: Uint8Array): number => {
    const value = backend.get('meta', key);
    return value === undefined ? -1 : parseRevisionKey(value).main;
  };
  return { scheduled: read(scheduledKey), finished: read(finishedKey) };
}

export interface CompactionDeps {
  readonly keyspace: Keyspace;
  readonly buffer: WriteBuffer;
  readonly clock: Clock;
  readonly reads: ActiveReads;
  /** Computes HashKV, or returns undefined if it is canceled. */
  readonly hash: (request: HashRequest) => Promise<KeyHash | undefined>;
}

export class Compaction {
  readonly #keyspace: Keyspace;
  readonly #buffer: WriteBuffer;
  readonly #clock: Clock;
  readonly #reads: ActiveReads;
  readonly #pace: CompactionPace;
  #scheduled: number;
  #finished: number;
  #cancelPause: (() => void) | undefined;
  readonly #idleWaiters: (() => void)[] = [];
  readonly #hash: CompactionDeps['hash'];
  #hashing: { readonly revision: number; readonly done: Promise<void> } | undefined;
  #hashes: readonly KeyHash[] = [];
  /** The revision of a reset, for which no hash is needed. */
  #unhashed = -1;
  #isRunning = false;
  #isStopped = false;

  constructor(
    deps: CompactionDeps,
    start: { readonly revisions: CompactionRevisions; readonly pace: CompactionPace },
  ) {
    this.#keyspace = deps.keyspace;
    this.#buffer = deps.buffer;
    this.#clock = deps.clock;
    this.#reads = deps.reads;
    this.#hash = deps.hash;
    this.#pace = start.pace;
    this.#scheduled = Math.max(start.revisions.scheduled, start.revisions.finished);
    this.#finished = start.revisions.finished;
    if (this.#finished === this.#scheduled) return;
    // Resume an interrupted compaction. It gets no hash, because some of its data is already gone.
    this.#isRunning = true;
    this.#scheduleBatch({ revision: this.#scheduled, nextKey: '' });
  }

  /** Reads below this revision are rejected. It is -1 before the first compaction. */
  get revision(): number {
    return this.#scheduled;
  }

  /** @throws StoreError 'compacted' or 'future-revision'. */
  schedule(revision: number): void {
    if (revision <= this.#scheduled)
      throw new StoreError('compacted', { compactRevision: this.#scheduled });
    if (revision > this.#keyspace.revision) throw new StoreError('future-revision');
    this.#scheduled = revision;
    this.#buffer.put('meta', scheduledKey, encodeRevisionKey(revision, 0));
    if (!this.#isRunning) this.#start();
  }

  /** Like schedule(), but skips the hash. A store that is reset has no peers to compare it with. */
  scheduleAfterReset(revision: number): void {
    this.#unhashed = revision;
    this.schedule(revision);
  }

  /** Resolves when all compacted revisions have been deleted (etcd's physical compaction). */
  idle(): Promise<void> {
    if (this.#finished >= this.#scheduled) return Promise.resolve();
    return new Promise((resolve) => this.#idleWaiters.push(resolve));
  }

  /**
   * Returns the HashKV taken just before compacting to `revision`. As in etcd, the last ten are
   * kept.
   */
  async hashAt(revision: number): Promise<KeyHash | undefined> {
    if (this.#hashing?.revision === revision) await this.#hashing.done;
    return this.#hashes.find(({ hashRevision }) => hashRevision === revision);
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancelPause?.();
    this.#cancelPause = undefined;
    for (const resolve of this.#idleWaiters.splice(0)) resolve();
  }

  #start(): void {
    const revision = this.#scheduled;
    this.#isRunning = true;
    const done = this.#recordHash(revision, this.#finished).then(() => {
      this.#hashing = undefined;
      if (!this.#isStopped) this.#scheduleBatch({ revision, nextKey: '' });
    });
    this.#hashing = { revision, done };
  }

  async #recordHash(revision: number, compactedAt: number): Promise<void> {
    if (revision === this.#unhashed) return;
    try {
      const hash = await this.#hash({ revision, compactedAt, isCanceled: () => this.#isStopped });
      if (hash) this.#hashes = [...this.#hashes, hash].slice(-maxHashes);
    } catch {
      // The store is stopping or its disk has failed, which is reported elsewhere.
    }
  }

  #scheduleBatch(pass: Pass): void {
    this.#cancelPause = this.#clock.after(this.#pace.pauseMs, () => {
      this.#cancelPause = undefined;
      // Wait for reads that started earlier and still need the revisions that would be deleted.
      if (this.#reads.oldestRevision < pass.revision) this.#scheduleBatch(pass);
      else this.#runBatch(pass);
    });
  }

  #runBatch({ revision, nextKey }: Pass): void {
    const { keysPerBatch, revisionsPerBatch } = this.#pace;
    const keys: string[] = [];
    let visited = 0;
    let next: string | undefined;
    this.#keyspace.index.forRange({ start: nextKey, end: undefined }, (entry) => {
      if (visited++ === keysPerBatch) {
        next = entry.key;
        return false;
      }
      if (countCompactable(entry, revision) > 0) keys.push(entry.key);
      return true;
    });
    let revisionsLeft = revisionsPerBatch;
    for (const key of keys) {
      revisionsLeft -= this.#keyspace.compactKey(key, revision, revisionsLeft);
      if (revisionsLeft > 0) continue;
      next = key; // This key may have more revisions to delete.
      break;
    }
    if (next === undefined) this.#finish(revision);
    else this.#scheduleBatch({ revision, nextKey: next });
    this.#buffer.scheduleCommit();
  }

  #finish(revision: number): void {
    this.#finished = revision;
    this.#buffer.put('meta', finishedKey, encodeRevisionKey(revision, 0));
    if (this.#finished < this.#scheduled) {
      this.#start();
      return;
    }
    this.#isRunning = false;
    for (const resolve of this.#idleWaiters.splice(0)) resolve();
  }
}

interface Pass {
  readonly revision: number;
  readonly nextKey: string;
}
