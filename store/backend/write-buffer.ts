// Buffers applied writes and commits them to the backend in the background, one atomic commit at a
// time. Each commit includes the index and term of its last fully applied log entry, so the backend
// always holds the state after some entry. A failed commit is permanent, because the disk can no
// longer be trusted: every later use throws its error.
import assert from 'node:assert/strict';
import type { Clock } from '../../runtime/time/clock.ts';
import {
  commitFailure,
  encodeCounter,
  type BucketName,
  type Backend,
  type BackendWrite,
} from './backend.ts';
import { commitInChunks } from './chunked-commit.ts';

export interface AppliedPosition {
  readonly index: number;
  readonly term: number;
  readonly revision: number;
}

export interface FlushLimits {
  readonly intervalMs: number;
  readonly maxOps: number;
  /** Commits with more writes than this are split into chunks. See chunked-commit.ts. */
  readonly maxChunkOps: number;
}

export const defaultFlushLimits: FlushLimits = {
  intervalMs: 100,
  maxOps: 2_000,
  maxChunkOps: 5_000,
};

export const indexKey = Buffer.from('consistent_index');
export const termKey = Buffer.from('term');

export class WriteBuffer {
  readonly #backend: Backend;
  readonly #clock: Clock;
  readonly #limits: FlushLimits;
  readonly #onCommit: (position: AppliedPosition, seconds: number) => void;
  #writes: BackendWrite[] = [];
  /** The number of buffered writes that belong to fully applied entries and can be committed. */
  #committableCount = 0;
  #isEntryOpen = false;
  #entryEndWaiters: (() => void)[] = [];
  #waitingBytes = 0;
  #inFlightBytes = 0;
  #applied: AppliedPosition;
  #committed: AppliedPosition;
  #inFlight: Promise<void> | undefined;
  #cancelTimer: (() => void) | undefined;
  #isAbandoned = false;
  #failure: { readonly error: unknown } | undefined;

  constructor(
    backend: Backend,
    clock: Clock,
    limits: FlushLimits,
    start: {
      position: AppliedPosition;
      onCommit: (position: AppliedPosition, seconds: number) => void;
    },
  ) {
    this.#backend = backend;
    this.#clock = clock;
    this.#limits = limits;
    this.#applied = start.position;
    this.#committed = start.position;
    this.#onCommit = start.onCommit;
  }

  get applied(): AppliedPosition {
    return this.#applied;
  }

  get committed(): AppliedPosition {
    return this.#committed;
  }

  /** The size of the writes that are not yet on disk, including those being committed. */
  get pendingBytes(): number {
    return this.#waitingBytes + this.#inFlightBytes;
  }

  /** Identifies the commit in progress, if there is one. */
  get runningCommit(): object | undefined {
    return this.#inFlight;
  }

  /** Starts a log entry. None of its writes are committed until endEntry() is called. */
  beginEntry(): void {
    this.#committableCount = this.#writes.length;
    this.#isEntryOpen = true;
  }

  put(bucket: BucketName, key: Uint8Array, value: Uint8Array): void {
    this.write({ bucket, key, value });
  }

  remove(bucket: BucketName, key: Uint8Array): void {
    this.write({ bucket, key });
  }

  write(write: BackendWrite): void {
    this.#writes.push(write);
    this.#waitingBytes += sizeOf(write);
  }

  /**
   * Discards buffered writes because a snapshot replaces the backend. A running commit continues.
   */
  abandon(): void {
    this.#isAbandoned = true;
    this.#cancelTimer?.();
    this.#cancelTimer = undefined;
    this.#writes = [];
    this.#committableCount = 0;
    this.#waitingBytes = 0;
    this.#closeEntry();
  }

  /** Discards the writes of a partially applied entry, if there is one. */
  dropOpen(): void {
    if (!this.#isEntryOpen) return;
    this.#writes.length = this.#committableCount;
    this.#closeEntry();
  }

  /** Resolves when no entry is partially applied. */
  whenEntryApplied(): Promise<void> {
    if (!this.#isEntryOpen) return Promise.resolve();
    return new Promise((resolve) => this.#entryEndWaiters.push(resolve));
  }

  #closeEntry(): void {
    this.#isEntryOpen = false;
    for (const resolve of this.#entryEndWaiters.splice(0)) resolve();
  }

  /** Resolves when no commit is in progress. */
  async idle(): Promise<void> {
    await this.#inFlight;
  }

  /** Records that an entry is fully applied, so its writes can be committed. */
  endEntry(applied: AppliedPosition): void {
    this.throwIfFailed();
    this.#applied = applied;
    this.#closeEntry();
    this.#committableCount = this.#writes.length;
    this.#schedule();
  }

  throwIfFailed(): void {
    if (this.#failure) throw commitFailure(this.#failure.error);
  }

  /** Schedules a commit for writes that background work, such as compaction, has buffered. */
  scheduleCommit(): void {
    if (!this.#isEntryOpen) this.#committableCount = this.#writes.length;
    this.#schedule();
  }

  /** Resolves when everything applied before the call is on disk. */
  async flush(): Promise<void> {
    if (this.#inFlight) await this.#inFlight;
    // A commit that started in the meantime includes all writes that were waiting.
    if (this.#inFlight) await this.#inFlight;
    else if (!this.#failure && !this.#isAbandoned && this.#isDirty) await this.#commit();
    this.throwIfFailed();
  }

  async close(): Promise<void> {
    try {
      await this.flush();
    } finally {
      this.#cancelTimer?.();
      this.#cancelTimer = undefined;
    }
  }

  get #isDirty(): boolean {
    return this.#committableCount > 0 || this.#applied !== this.#committed;
  }

  #schedule(): void {
    if (this.#inFlight || this.#isAbandoned) return;
    if (this.#committableCount >= this.#limits.maxOps) void this.#commit();
    else
      this.#cancelTimer ??= this.#clock.after(this.#limits.intervalMs, () => {
        this.#cancelTimer = undefined;
        if (!this.#inFlight) void this.#commit();
      });
  }

  #takeCommittable(): BackendWrite[] {
    const writes = this.#writes;
    this.#inFlightBytes = this.#waitingBytes;
    this.#waitingBytes = 0;
    const rest = writes.splice(this.#committableCount);
    this.#writes = rest;
    this.#committableCount = 0;
    for (const write of rest) this.#waitingBytes += sizeOf(write);
    this.#inFlightBytes -= this.#waitingBytes;
    return writes;
  }

  #commit(): Promise<void> {
    assert(!this.#inFlight, 'one commit at a time');
    this.#cancelTimer?.();
    this.#cancelTimer = undefined;
    const position = this.#applied;
    const writes = this.#takeCommittable();
    writes.push(
      { bucket: 'meta', key: indexKey, value: encodeCounter(position.index) },
      { bucket: 'meta', key: termKey, value: encodeCounter(position.term) },
    );
    const startedMs = this.#clock.monotonic();
    const { maxChunkOps } = this.#limits;
    const { revision } = this.#committed;
    this.#inFlight = commitInChunks(this.#backend, writes, revision, maxChunkOps).then(
      () => {
        this.#inFlight = undefined;
        this.#inFlightBytes = 0;
        this.#committed = position;
        this.#onCommit(position, (this.#clock.monotonic() - startedMs) / 1000);
        if (this.#isDirty) this.#schedule();
      },
      (error: unknown) => {
        this.#inFlight = undefined;
        this.#failure = { error };
      },
    );
    return this.#inFlight;
  }
}

const sizeOf = ({ key, value }: BackendWrite): number => key.length + (value?.length ?? 0);
