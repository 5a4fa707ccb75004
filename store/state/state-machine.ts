// The replicated state machine. It applies log entries to the keyspace, leases, alarms, members and
// auth state, and serves reads and watches. Applying is deterministic, and its result is visible
// before it reaches the disk. The backend is committed in the background together with the applied
// index, so after a crash the WAL replays exactly the missing entries.
import assert from 'node:assert/strict';
import type { PermissionCheckDeps } from '../auth/permission-checks.ts';
import type { AuthStore } from '../auth/auth-store.ts';
import { StoreError } from '../errors.ts';
import type { AlarmType, WatchQuery } from '../kv.ts';
import { applyCommand, tryApplyShortTxn } from './apply.ts';
import type { Command, CommandResult } from './command.ts';
import { hashBackend } from './hash-backend.ts';
import type { Leases } from './leases.ts';
import type { Members } from './members.ts';
import type { AlarmMember } from './codec.ts';
import { collectStatus, type StateMachineStatus } from './status.ts';
import { loadState, getSliceBudget, type State, type StateOptions } from './state.ts';
import { StateReader } from './state-reader.ts';
import { restoreIndex, type RestoredIndex } from './mvcc/index-restore.ts';
import { committedEntries, committedView } from '../backend/chunked-commit.ts';
import type { Backend, BackendView, BackendWrite } from '../backend/backend.ts';
import { WatchHub } from './watch/watch-hub.ts';
import { defaultWatcherLimits, type Watcher, type WatcherLimits } from './watch/watcher.ts';
import { runToCompletion, type Incremental } from '../../runtime/scheduler/incremental.ts';
import { scheduler } from '../../runtime/scheduler/scheduler.ts';

export type { Command, CommandResult } from './command.ts';

export interface StateMachineOptions extends StateOptions {
  /** Only reported in the status. The proposer enforces it by raising the NOSPACE alarm. */
  readonly quotaBytes: number;
  readonly watchers?: WatcherLimits & { readonly maxWatchers: number };
}

const defaultMaxWatchers = 100_000;

export class StateMachine {
  readonly #options: StateMachineOptions;
  readonly #hub: WatchHub;
  readonly reader: StateReader;
  #state: State;
  /** The states that a snapshot has replaced, each with the pending close of its backend. */
  readonly #replaced = new Map<State, Promise<void>>();
  /** The views that `verify` is reading. Closing one ends its verification. */
  readonly #verifiedViews = new Set<BackendView>();
  #defragmentations = 0;
  #isClosed = false;

  /**
   * Loads the state incrementally.
   * @throws StoreError 'stopped' if `options.signal` aborts first.
   */
  static async load(backend: Backend, options: StateMachineOptions): Promise<StateMachine> {
    const stored = await loadIndex(backend, options, () => options.signal?.aborted === true);
    return new StateMachine(backend, options, stored);
  }

  constructor(backend: Backend, options: StateMachineOptions, stored: RestoredIndex) {
    this.#options = options;
    this.#state = loadState(backend, options, stored);
    this.reader = new StateReader(() => this.#state, options.scheduler ?? scheduler);
    const limits = options.watchers ?? { ...defaultWatcherLimits, maxWatchers: defaultMaxWatchers };
    this.#hub = new WatchHub(this.#state, limits);
  }

  /**
   * Do not cache this, `members`, `auth` or `access`, because installing a snapshot replaces them.
   */
  get leases(): Leases {
    return this.#state.leases;
  }

  get members(): Members {
    return this.#state.members;
  }

  get auth(): AuthStore {
    return this.#state.auth;
  }

  /** Used for permission checks, which must run in the same event-loop iteration as their read. */
  get access(): PermissionCheckDeps {
    return this.#state.access;
  }

  get appliedIndex(): number {
    return this.#state.buffer.applied.index;
  }

  get appliedTerm(): number {
    return this.#state.buffer.applied.term;
  }

  /** The highest log index committed to the backend. The log may be compacted up to it. */
  get durableIndex(): number {
    return this.#state.buffer.committed.index;
  }

  get revision(): number {
    return this.#state.keyspace.revision;
  }

  /**
   * Applies one log entry and returns one result per command, or none if it was already applied.
   * @param extraWrites additional backend writes, such as membership changes, for the same commit.
   */
  apply(
    index: number,
    term: number,
    commands: readonly Command[],
    extraWrites: readonly BackendWrite[] = [],
  ): readonly CommandResult[] {
    return runToCompletion(this.applySteps(index, term, commands, extraWrites));
  }

  /**
   * Like apply(), but incremental. No other entry may be applied until it finishes. Concurrent
   * reads see only finalized revisions.
   */
  *applySteps(
    index: number,
    term: number,
    commands: readonly Command[],
    extraWrites: readonly BackendWrite[] = [],
  ): Incremental<readonly CommandResult[]> {
    assert(!this.#isClosed, 'apply after close');
    const { buffer } = this.#state;
    buffer.throwIfFailed();
    if (index <= this.appliedIndex) return [];
    buffer.beginEntry();
    const results: CommandResult[] = [];
    const meter = { work: 0 };
    const deps = { state: this.#state, hub: this.#hub };
    for (const command of commands)
      results.push(
        tryApplyShortTxn(deps, command, meter) ??
          (yield* applyCommand(deps, command, { index, meter })),
      );
    for (const write of extraWrites) buffer.write(write);
    buffer.endEntry({ index, term, revision: this.#state.keyspace.revision });
    return results;
  }

  /** The bytes in use, as counted against the quota. */
  get sizeBytes(): number {
    return this.#state.keyspace.sizeBytes;
  }

  /** The size of the backend file, including free pages. */
  get fileBytes(): number {
    return this.#state.backend.fileBytes();
  }

  /** The size of the writes that are applied but not yet on disk. */
  get pendingBytes(): number {
    return this.#state.buffer.pendingBytes;
  }

  /** Identifies the commit in progress, unless there is none or it waits for a defragmentation. */
  get runningCommit(): object | undefined {
    return this.#defragmentations > 0 ? undefined : this.#state.buffer.runningCommit;
  }

  /** The damage that `verify`, a backup or a snapshot for another member has found in the backend. */
  get damage(): Error | undefined {
    return this.#state.backend.damage;
  }

  bytesInUse(): number {
    return this.#state.backend.bytesInUse();
  }

  /**
   * Reads the whole backend incrementally, and compares its checksums.
   * @throws BackendDamagedError, or StoreError 'stopped'.
   */
  async verify(): Promise<void> {
    const view = this.view();
    this.#verifiedViews.add(view);
    try {
      await view.verify?.();
    } catch (error) {
      throw this.#isClosed ? new StoreError('stopped') : error;
    } finally {
      this.#verifiedViews.delete(view);
      view.close();
    }
  }

  /**
   * Rewrites the backend file without free pages. Reads and applies continue, buffered in memory.
   * @param erases See `Backend.defragment`.
   * @throws BackendDamagedError, and then leaves the file as it is.
   */
  async defragment(erases = false): Promise<void> {
    await this.verify();
    await this.flush();
    this.#defragmentations++;
    try {
      await this.#openBackend().defragment(erases);
    } finally {
      this.#defragmentations--;
    }
  }

  get compactRevision(): number {
    return this.#state.compaction.revision;
  }

  get memberAlarms(): readonly AlarmMember[] {
    return this.#state.alarms.list();
  }

  hasAlarm(alarm: AlarmType): boolean {
    return this.#state.alarms.isActive(alarm);
  }

  watch(query: WatchQuery, signal: AbortSignal): Watcher {
    return this.#hub.watch(query, signal);
  }

  /** Throws if any earlier backend commit failed. */
  throwIfFailed(): void {
    this.#state.buffer.throwIfFailed();
  }

  /** Resolves when everything applied so far is on disk. */
  flush(): Promise<void> {
    return this.#state.buffer.flush();
  }

  /** Resolves when all scheduled compactions have been physically completed. */
  compactionDone(): Promise<void> {
    return this.#state.compaction.idle();
  }

  /** Computes etcd's Hash over all buckets of this member. */
  async hash(): Promise<number> {
    await this.flush();
    return hashBackend(this.#openBackend());
  }

  status(): StateMachineStatus {
    return collectStatus(this.#state, this.#options.quotaBytes, this.#hub.watcherCount);
  }

  /** Returns a consistent view of the backend as of some log entry. Close it promptly. */
  view(): BackendView {
    return committedView(this.#openBackend().view());
  }

  /**
   * Builds the index that install() needs from a snapshot's backend, which must no longer change.
   */
  preloadIndex(backend: Backend): Promise<RestoredIndex> {
    return loadIndex(backend, this.#options, () => this.#isClosed);
  }

  /**
   * Switches synchronously to a newer backend from a snapshot. Watchers replay the missed revisions
   * from it. Resolves when the old backend is closed, after its views and reads end.
   * @param stored the result of preloadIndex() for the same backend.
   */
  install(backend: Backend, stored: RestoredIndex): Promise<void> {
    assert(!this.#isClosed, 'install after close');
    const old = this.#state;
    old.compaction.stop();
    old.buffer.abandon();
    const state = loadState(backend, this.#options, stored);
    assert(state.buffer.applied.index > old.buffer.applied.index, 'the state never goes back');
    this.#state = state;
    this.#hub.install(state);
    const closed = Promise.all([old.buffer.idle(), old.reads.idle()])
      .then(() => old.backend.close())
      .finally(() => this.#replaced.delete(old));
    this.#replaced.set(old, closed);
    return closed;
  }

  /** Ends all watches with 'stopped', flushes pending writes and closes every backend. */
  async close(): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#state.compaction.stop();
    for (const { reads } of [this.#state, ...this.#replaced.keys()]) reads.close();
    for (const view of this.#verifiedViews) view.close();
    this.#state.buffer.dropOpen();
    this.#hub.close();
    try {
      await this.#state.reads.idle();
      await this.#state.buffer.close();
    } finally {
      await Promise.allSettled(this.#replaced.values());
      await this.#state.backend.close();
    }
  }

  /** Returns the backend for a new task, which close() would not wait for once it has begun. */
  #openBackend(): Backend {
    if (this.#isClosed) throw new StoreError('stopped');
    return this.#state.backend;
  }
}

async function loadIndex(
  backend: Backend,
  options: StateOptions,
  isStopped: () => boolean,
): Promise<RestoredIndex> {
  const steps = restoreIndex(committedEntries(backend), getSliceBudget(options));
  return (options.scheduler ?? scheduler).run(steps, () => {
    if (isStopped()) throw new StoreError('stopped');
  });
}
