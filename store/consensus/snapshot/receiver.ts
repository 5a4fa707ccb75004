// Receives a snapshot from the leader and replaces the backend with it, in this order:
//
// 1. The data is written to a staging backend, verified, indexed and sealed, which makes it durable
//    under its log index.
// 2. The Raft core restores the snapshot, and the WAL saves its mark and discards all entries.
// 3. The sealed backend replaces the current one with a single rename.
// 4. The state machine switches to it.
//
// After a crash, openBackend uses a sealed backend if and only if the WAL's mark is at its index
// and the current backend is older. A crash before step 2 discards the snapshot, and a crash
// between steps 2 and 3 is completed at the next start. No later mark can be saved in between,
// because the driver waits for step 4.
import assert from 'node:assert/strict';
import type { StateMachine } from '../../state/state-machine.js';
import { readApplied } from '../../state/state.js';
import type { StoredKeys } from '../../state/mvcc/index-restore.js';
import type { SnapshotMark } from '../raft/message.js';
import { commitFailure } from '../../backend/commit-failure.js';
import { dropRowsAhead } from '../../backend/chunked-commit.js';
import type { Tables, TableWrite } from '../../backend/backend.js';
import { snapshotRows } from './stream.js';
import type { TablesHome } from '../backend-storage.js';
import type { SnapshotMessage } from '../transport.js';

/** A received snapshot that is waiting to be passed to the Raft core. */
export interface Arrival {
  readonly message: SnapshotMessage;
  /**
   * The snapshot's preloaded index, which lets the state machine switch synchronously. Undefined if
   * the snapshot was stale and was not read. The core then only responds with its position.
   */
  readonly stored: StoredKeys | undefined;
  readonly installed: () => void;
  readonly failed: (error: unknown) => void;
}

/** The snapshot is not needed or cannot be accepted now. This does not indicate a fault. */
export class SnapshotNotTaken extends Error {
  constructor(why: string) {
    super(why);
    this.name = 'SnapshotRejectedError';
  }
}

/** Every commit waits for an fsync, so commits are large. */
const commitBytes = 4 << 20;

export class SnapshotReceiver {
  readonly #home: TablesHome;
  readonly #machine: StateMachine;
  readonly #wake: () => void;
  #isBusy = false;
  #isClosed = false;
  #arrival: Arrival | undefined;

  /** @param wake called when a received snapshot is ready for the driver. */
  constructor(home: TablesHome, machine: StateMachine, wake: () => void) {
    this.#home = home;
    this.#machine = machine;
    this.#wake = wake;
  }

  /**
   * Resolves when the snapshot is installed. Rejects if it is not needed or is corrupt, or if
   * another one is being received.
   */
  async receive(message: SnapshotMessage, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    if (this.#isBusy || this.#isClosed) throw new SnapshotNotTaken('cannot receive a snapshot now');
    this.#isBusy = true;
    try {
      const isOld = message.snapshot.index <= this.#machine.appliedIndex;
      const stored = isOld ? undefined : await this.#stage(message.snapshot, chunks);
      await new Promise<void>((installed, failed) => {
        this.#arrival = { message, stored, installed, failed };
        if (this.#isClosed) this.close();
        else this.#wake();
      });
    } catch (error) {
      await this.#home.discard();
      throw error;
    } finally {
      this.#isBusy = false;
    }
  }

  /** Returns the received snapshot to the driver, at most once. */
  take(): Arrival | undefined {
    const arrival = this.#arrival;
    this.#arrival = undefined;
    return arrival;
  }

  /**
   * Called when the core ignores the snapshot, because it has that data or follows another leader.
   */
  refuse(arrival: Arrival): void {
    arrival.failed(new SnapshotNotTaken('the snapshot is not needed'));
  }

  /**
   * Called after the WAL has saved the mark. Errors are fatal; the next start completes the
   * install.
   */
  async install(arrival: Arrival): Promise<void> {
    assert(arrival.stored, 'Raft never restores a stale snapshot');
    const tables = await this.#home.adopt();
    // The old backend closes in the background, so that a running backup can finish.
    this.#machine.install(tables, arrival.stored).catch(() => undefined);
    arrival.installed();
  }

  close(): void {
    this.#isClosed = true;
    this.take()?.failed(new SnapshotNotTaken('the member is stopping'));
  }

  async #stage(mark: SnapshotMark, chunks: AsyncIterable<Uint8Array>): Promise<StoredKeys> {
    const staged = await this.#home.stage();
    const commit = (rows: readonly TableWrite[]): Promise<void> =>
      staged.commit(rows).catch((error: unknown) => {
        throw commitFailure(error);
      });
    let waiting: TableWrite[] = [];
    let bytes = 0;
    for await (const rows of snapshotRows(chunks)) {
      if (this.#isClosed) throw new SnapshotNotTaken('the member is stopping');
      waiting.push(...rows);
      for (const { key, value } of rows) bytes += key.length + (value?.length ?? 0);
      if (bytes < commitBytes) continue;
      await commit(waiting);
      waiting = [];
      bytes = 0;
    }
    await commit(waiting);
    const { index, term } = readApplied(staged);
    if (index !== mark.index || term !== mark.term)
      throw new Error('the snapshot data does not match its index and term');
    const stored = await this.#machine.readAhead(staged);
    await this.#home.seal(index);
    return stored;
  }
}

/** Opens the backend at startup, completing or discarding an interrupted snapshot install. */
export async function openTables(home: TablesHome, mark: SnapshotMark): Promise<Tables> {
  const tables = await home.open();
  const { index } = readApplied(tables);
  if (index < mark.index && home.sealedIndex() === mark.index) {
    const adopted = await home.adopt();
    await tables.close();
    return adopted;
  }
  await home.discard();
  await dropRowsAhead(tables);
  return tables;
}
