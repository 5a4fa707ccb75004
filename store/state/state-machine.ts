// The replicated state machine: applies the log's entries to the keyspace, leases and alarms, and answers watches
// from it (reads: state-reader.ts). Applying is synchronous, deterministic and at once visible; the tables follow in the background
// (write-buffer.ts), each commit carrying the applied index, so after a crash the log replays the rest and entries
// already in the tables are skipped. Read next: txn.ts, keyspace.ts, watch-hub.ts.
import assert from 'node:assert/strict';
import { setImmediate } from 'node:timers';
import type { AccessParts } from '../auth/permission-checks.js';
import type { AuthStore } from '../auth/auth-store.js';
import { StoreError } from '../errors.js';
import type { AlarmType, WatchQuery } from '../kv.js';
import { applyCommand } from './apply.js';
import type { Command, CommandResult } from './command.js';
import { hashTables } from './hash-backend.js';
import type { Leases } from './leases.js';
import type { Members } from './members.js';
import { ReadTurns } from './mvcc/read-budget.js';
import type { AlarmRow } from './codec.js';
import { statusOf, type StateMachineStatus } from './status.js';
import { loadState, turnEffortOf, type State, type StateOptions } from './state.js';
import { StateReader } from './state-reader.js';
import { finish, inTurns, type Steps } from './incremental.js';
import { readStoredKeys, type StoredKeys } from './mvcc/index-restore.js';
import { wholeRows, wholeView } from '../backend/chunked-commit.js';
import type { Tables, TablesView, TableWrite } from '../backend/backend.js';
import { WatchHub } from './watch/watch-hub.js';
import { watcherLimitsDefault, type Watcher, type WatcherLimits } from './watch/watcher.js';

export type { Command, CommandResult } from './command.js';

export interface StateMachineOptions extends StateOptions {
  /** Told in the status; enforced by the proposer (costOf in quota.ts, then the 'nospace' alarm). */
  readonly quotaBytes: number;
  readonly watchers?: WatcherLimits & { readonly watchersMax: number };
}

const watchersMaxDefault = 100_000;

export class StateMachine {
  readonly #options: StateMachineOptions;
  readonly #hub: WatchHub;
  readonly reader: StateReader;
  #state: State;
  #isClosed = false;

  /** In one turn: for small tables. */
  static open(tables: Tables, options: StateMachineOptions): StateMachine {
    const stored = finish(readStoredKeys(wholeRows(tables), turnEffortOf(options)));
    return new StateMachine(tables, options, stored);
  }

  /** Error: 'stopped' when `options.signal` aborts before the tables are read. */
  static async load(tables: Tables, options: StateMachineOptions): Promise<StateMachine> {
    const { defer = setImmediate, signal } = options;
    const steps = readStoredKeys(wholeRows(tables), turnEffortOf(options));
    const stored = await inTurns(steps, defer, () => {
      if (signal?.aborted) throw new StoreError('stopped');
    });
    return new StateMachine(tables, options, stored);
  }

  private constructor(tables: Tables, options: StateMachineOptions, stored: StoredKeys) {
    this.#options = options;
    this.#state = loadState(tables, options, stored);
    const turns = new ReadTurns(options.defer ?? setImmediate, turnEffortOf(options));
    this.reader = new StateReader(() => this.#state, turns);
    const limits = options.watchers ?? { ...watcherLimitsDefault, watchersMax: watchersMaxDefault };
    this.#hub = new WatchHub(this.#state, limits);
  }

  /** Ask for it each time: a snapshot from the leader brings another. So with members, auth and access. */
  get leases(): Leases {
    return this.#state.leases;
  }

  get members(): Members {
    return this.#state.members;
  }

  get auth(): AuthStore {
    return this.#state.auth;
  }

  /** For the checks of store/auth/permission-checks.ts; make them in the turn of the read they are for. */
  get access(): AccessParts {
    return this.#state.access;
  }

  get appliedIndex(): number {
    return this.#state.buffer.applied.index;
  }

  get appliedTerm(): number {
    return this.#state.buffer.applied.term;
  }

  /** Everything up to this log index is on disk: the log may be cut up to it. */
  get durableIndex(): number {
    return this.#state.buffer.committed.index;
  }

  get revision(): number {
    return this.#state.keyspace.revision;
  }

  /**
   * Applies one log entry. One result a command; none when the entry had been applied before.
   * @param rows of other tables, to be stored in the same commit (members)
   */
  apply(
    index: number,
    term: number,
    commands: readonly Command[],
    rows: readonly TableWrite[] = [],
  ): readonly CommandResult[] {
    return finish(this.applySteps(index, term, commands, rows));
  }

  /** As apply(), in slices: no other entry may be applied before it is done. Reads go on: they see whole revisions. */
  *applySteps(
    index: number,
    term: number,
    commands: readonly Command[],
    rows: readonly TableWrite[] = [],
  ): Steps<readonly CommandResult[]> {
    assert(!this.#isClosed, 'apply after close');
    const { buffer } = this.#state;
    buffer.throwIfFailed();
    if (index <= this.appliedIndex) return [];
    buffer.begin();
    const results: CommandResult[] = [];
    const spent = { effort: 0 };
    const parts = { state: this.#state, hub: this.#hub };
    for (const command of commands)
      results.push(yield* applyCommand(parts, command, { index, spent }));
    for (const row of rows) buffer.write(row);
    buffer.mark({ index, term, revision: this.#state.keyspace.revision });
    return results;
  }

  /** Bytes in use, as the quota counts them. */
  get sizeBytes(): number {
    return this.#state.keyspace.sizeBytes;
  }

  /** The table file, free pages included. */
  get fileBytes(): number {
    return this.#state.tables.fileBytes();
  }

  /** Of rows applied and not on disk yet. */
  get pendingBytes(): number {
    return this.#state.buffer.pendingBytes;
  }

  bytesInUse(): number {
    return this.#state.tables.bytesInUse();
  }

  /** Rewrites the table file without its free pages. Applying and reading go on; what is applied waits in memory. */
  async defragment(): Promise<void> {
    await this.flush();
    await this.#state.tables.defragment();
  }

  get compactRevision(): number {
    return this.#state.compaction.revision;
  }

  get alarmRows(): readonly AlarmRow[] {
    return this.#state.alarms.list();
  }

  hasAlarm(alarm: AlarmType): boolean {
    return this.#state.alarms.isActive(alarm);
  }

  watch(query: WatchQuery, signal: AbortSignal): Watcher {
    return this.#hub.watch(query, signal);
  }

  /** Error: the tables could not be written, however long ago. */
  throwIfFailed(): void {
    this.#state.buffer.throwIfFailed();
  }

  /** Resolves when everything applied so far is on disk. */
  flush(): Promise<void> {
    return this.#state.buffer.flush();
  }

  /** Resolves when the rows of every compaction accepted so far are gone. */
  compactionDone(): Promise<void> {
    return this.#state.compaction.idle();
  }

  /** etcd's Hash, over all tables of this member. */
  async hash(): Promise<number> {
    await this.flush();
    return hashTables(this.#state.tables);
  }

  status(): StateMachineStatus {
    return statusOf(this.#state, this.#options.quotaBytes, this.#hub.watcherCount);
  }

  /** The rows of one commit, the state after one entry, while later ones go on. To be closed soon. */
  view(): TablesView {
    return wholeView(this.#state.tables.view());
  }

  /** Reads what install() needs to know of other tables; they must not change any more. */
  readAhead(tables: Tables): Promise<StoredKeys> {
    const { defer = setImmediate } = this.#options;
    return inTurns(readStoredKeys(wholeRows(tables), turnEffortOf(this.#options)), defer, () => {
      if (this.#isClosed) throw new StoreError('stopped');
    });
  }

  /**
   * Goes on with other tables, the state after a later entry (a snapshot from the leader), within one turn. Watches read
   * what came in between from the new tables. Resolves when the old ones are closed, as far as views and reads let them.
   * @param stored what readAhead() gave for the same rows
   */
  install(tables: Tables, stored: StoredKeys): Promise<void> {
    assert(!this.#isClosed, 'install after close');
    const old = this.#state;
    old.compaction.stop();
    old.buffer.abandon();
    const state = loadState(tables, this.#options, stored);
    assert(state.buffer.applied.index > old.buffer.applied.index, 'the state never goes back');
    this.#state = state;
    this.#hub.install(state);
    return Promise.all([old.buffer.idle(), old.reads.idle()]).then(() => old.tables.close());
  }

  /** Ends all watches with 'stopped', writes what is pending, closes the tables. */
  async close(): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#state.compaction.stop();
    this.#state.reads.close();
    this.#state.buffer.dropOpen();
    this.#hub.close();
    try {
      await this.#state.reads.idle();
      await this.#state.buffer.close();
    } finally {
      await this.#state.tables.close();
    }
  }
}
