// Receives a snapshot from the leader and replaces the backend with it, in this order:
//
// 1. The data is written to a staging backend, verified, indexed and sealed, which makes it durable
//    under its log index.
// 2. The Raft core restores the snapshot, and the WAL saves its metadata and discards all entries.
// 3. The sealed backend replaces the current one with a single rename.
// 4. The state machine switches to it.
//
// After a crash, openBackend uses a sealed backend exactly if the WAL's snapshot is at its index
// and the current backend is older. A crash before step 2 discards the snapshot, and a crash
// between steps 2 and 3 is completed at the next start. No later snapshot can be saved in between,
// because the driver waits for step 4.
import assert from 'node:assert/strict';
import type { StateMachine } from '../../state/state-machine.ts';
import { readApplied } from '../../state/state.ts';
import type { RestoredIndex } from '../../state/mvcc/index-restore.ts';
import type { SnapshotMetadata } from '../raft/message.ts';
import { commitFailure, type Backend, type BackendWrite } from '../../backend/backend.ts';
import { dropUncommittedEntries } from '../../backend/chunked-commit.ts';
import { decodeSnapshotChunks } from './stream.ts';
import type { BackendStorage } from '../backend-storage.ts';
import type { SnapshotMessage } from '../transport.ts';

/** A received snapshot that is waiting to be passed to the Raft core. */
export interface ReceivedSnapshot {
  readonly message: SnapshotMessage;
  /**
   * The snapshot's preloaded index, which lets the state machine switch synchronously. Undefined if
   * the snapshot was stale and was not read. The core then only responds with its position.
   */
  readonly stored: RestoredIndex | undefined;
  readonly installed: () => void;
  readonly failed: (error: unknown) => void;
}

/** The snapshot is not needed or cannot be accepted now. This does not indicate a fault. */
export class SnapshotRejectedError extends Error {
  constructor(reason: string) {
    super(reason);
    this.name = 'SnapshotRejectedError';
  }
}

/** Every commit waits for an fsync, so commits are large. */
const commitBytes = 4 << 20;

export class SnapshotReceiver {
  readonly #storage: BackendStorage;
  readonly #machine: StateMachine;
  readonly #wake: () => void;
  #isClosed = false;
  #receiving: Promise<void> | undefined;
  /** The snapshot that waits for the driver. */
  #received: ReceivedSnapshot | undefined;
  /** The snapshot that the driver has taken, and has neither rejected nor installed. */
  #taken: ReceivedSnapshot | undefined;

  /** @param wake called when a received snapshot is ready for the driver. */
  constructor(storage: BackendStorage, machine: StateMachine, wake: () => void) {
    this.#storage = storage;
    this.#machine = machine;
    this.#wake = wake;
  }

  /**
   * Resolves when the snapshot is installed. Rejects if it is not needed or is corrupt, or if
   * another one is being received.
   */
  async receive(message: SnapshotMessage, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    if (this.#receiving || this.#isClosed)
      throw new SnapshotRejectedError('cannot receive a snapshot now');
    this.#receiving = this.#receive(message, chunks);
    try {
      await this.#receiving;
    } finally {
      this.#receiving = undefined;
    }
  }

  /** Returns the received snapshot to the driver, at most once. */
  take(): ReceivedSnapshot | undefined {
    const received = this.#received;
    this.#received = undefined;
    if (received) this.#taken = received;
    return received;
  }

  /**
   * Called when the core ignores the snapshot, because it has that data or follows another leader.
   */
  reject(received: ReceivedSnapshot): void {
    this.#taken = undefined;
    received.failed(new SnapshotRejectedError('the snapshot is not needed'));
  }

  /**
   * Called after the WAL has saved the metadata. Errors are fatal; the next start completes the
   * install.
   */
  async install(received: ReceivedSnapshot): Promise<void> {
    assert(received.stored, 'Raft never restores a stale snapshot');
    const backend = await this.#storage.adopt();
    // The old backend closes in the background, so that a running backup can finish.
    this.#machine.install(backend, received.stored).catch(() => undefined);
    this.#taken = undefined;
    received.installed();
  }

  close(): void {
    this.#isClosed = true;
    (this.#received ?? this.#taken)?.failed(new SnapshotRejectedError('the member is stopping'));
    this.#received = undefined;
  }

  /**
   * Resolves when the receiver no longer uses the storage. Call it after close(), and after the
   * transport has stopped, which ends the wait for a chunk.
   */
  async idle(): Promise<void> {
    await this.#receiving?.catch(() => undefined);
  }

  async #receive(message: SnapshotMessage, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    try {
      const isStale = message.snapshot.index <= this.#machine.appliedIndex;
      const stored = isStale ? undefined : await this.#stage(message.snapshot, chunks);
      await new Promise<void>((installed, failed) => {
        this.#received = { message, stored, installed, failed };
        if (this.#isClosed) this.close();
        else this.#wake();
      });
    } catch (error) {
      // The WAL may already refer to a taken snapshot, so only the next start can discard that.
      if (!this.#taken) await this.#storage.discard();
      throw error;
    }
  }

  async #stage(
    metadata: SnapshotMetadata,
    chunks: AsyncIterable<Uint8Array>,
  ): Promise<RestoredIndex> {
    const staged = await stageSnapshot(this.#storage, metadata, chunks, () => this.#isClosed);
    const stored = await this.#machine.preloadIndex(staged);
    await this.#storage.seal(metadata.index);
    return stored;
  }
}

/** Writes a snapshot to a new staging backend. Rejects if it is incomplete or corrupt. */
export async function stageSnapshot(
  storage: BackendStorage,
  metadata: SnapshotMetadata,
  chunks: AsyncIterable<Uint8Array>,
  isStopped: () => boolean,
): Promise<Backend> {
  const staged = await storage.stage();
  const commit = (writes: readonly BackendWrite[]): Promise<void> =>
    staged.commit(writes).catch((error: unknown) => {
      throw commitFailure(error);
    });
  let waiting: BackendWrite[] = [];
  let bytes = 0;
  for await (const writes of decodeSnapshotChunks(chunks)) {
    if (isStopped()) throw new SnapshotRejectedError('the member is stopping');
    waiting.push(...writes);
    for (const { key, value } of writes) bytes += key.length + (value?.length ?? 0);
    if (bytes < commitBytes) continue;
    await commit(waiting);
    waiting = [];
    bytes = 0;
  }
  await commit(waiting);
  const { index, term } = readApplied(staged);
  if (index !== metadata.index || term !== metadata.term)
    throw new Error('the snapshot data does not match its index and term');
  return staged;
}

/** Opens the backend at startup, completing or discarding an interrupted snapshot install. */
export async function openBackend(
  storage: BackendStorage,
  metadata: SnapshotMetadata,
): Promise<Backend> {
  const backend = await storage.open();
  const { index } = readApplied(backend);
  if (index < metadata.index && storage.sealedIndex() === metadata.index) {
    const adopted = await storage.adopt();
    await backend.close();
    return adopted;
  }
  await storage.discard();
  await dropUncommittedEntries(backend);
  return backend;
}
