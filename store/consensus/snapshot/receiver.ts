// SnapshotReceiver: takes in a snapshot from the leader and puts it in the place of the tables. The order on disk:
//
//   1. rows are written to staged tables beside the current ones, checked, read ahead, and sealed: durable under the log index
//   2. the core takes the snapshot; the log saves its mark (and forgets all entries)
//   3. the sealed tables take the place of the current ones (one rename)
//   4. the state machine goes on with them
//
// The rule after a crash (openTables): sealed tables count if, and only if, the log's mark is at their index while the
// current tables are behind it. A crash before 2 leaves a member that never heard of the snapshot; one between 2 and 3 is
// finished at the next start; after 3 nothing is left to do. Between 2 and 3 the log has no entries for the old tables, and
// no later mark can have been saved: the driver waits for step 4 before it goes on.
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

/** A sealed snapshot the core is to be told of. */
export interface Arrival {
  readonly message: SnapshotMessage;
  /**
   * What its rows hold, read ahead: then the state machine takes them over within one turn. Undefined: it was not even read,
   * being old. The core will have no use for it, and tells the leader how far this member is.
   */
  readonly stored: StoredKeys | undefined;
  readonly installed: () => void;
  readonly failed: (error: unknown) => void;
}

/** Nothing is wrong: there is no use for a snapshot now. */
export class SnapshotNotTaken extends Error {
  constructor(why: string) {
    super(why);
    this.name = 'SnapshotNotTaken';
  }
}

/** Every commit waits for the disk, so they are few and big. */
const commitBytes = 4 << 20;

export class SnapshotReceiver {
  readonly #home: TablesHome;
  readonly #machine: StateMachine;
  readonly #wake: () => void;
  #isBusy = false;
  #isClosed = false;
  #arrival: Arrival | undefined;

  /** @param wake called when an arrival waits */
  constructor(home: TablesHome, machine: StateMachine, wake: () => void) {
    this.#home = home;
    this.#machine = machine;
    this.#wake = wake;
  }

  /** Resolves when the snapshot is installed. Rejects when it is not wanted, damaged, or another one is on its way. */
  async receive(message: SnapshotMessage, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    if (this.#isBusy || this.#isClosed) throw new SnapshotNotTaken('no snapshot can be taken now');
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

  /** For the driver: what the core is to be told of, once. */
  take(): Arrival | undefined {
    const arrival = this.#arrival;
    this.#arrival = undefined;
    return arrival;
  }

  /** The core has no use for it: it has all that, or another leader. */
  refuse(arrival: Arrival): void {
    arrival.failed(new SnapshotNotTaken('the snapshot is not wanted'));
  }

  /** The log's mark is saved. Errors are fatal: the next start finishes it. */
  async install(arrival: Arrival): Promise<void> {
    assert(arrival.stored, 'the core takes nothing that is applied already');
    const tables = await this.#home.adopt();
    // Closed in its own time: whoever reads the old tables for a backup may finish.
    this.#machine.install(tables, arrival.stored).catch(() => undefined);
    arrival.installed();
  }

  close(): void {
    this.#isClosed = true;
    this.take()?.failed(new SnapshotNotTaken('the member stops'));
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
      if (this.#isClosed) throw new SnapshotNotTaken('the member stops');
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
      throw new Error('the snapshot is not the one it is said to be');
    const stored = await this.#machine.readAhead(staged);
    await this.#home.seal(index);
    return stored;
  }
}

/** The tables to start with: see the rule above. */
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
