// Replaces an unusable database with a peer's snapshot, before the member votes or serves.
//
// The WAL stays, so the member keeps its term, its vote and every entry that it has acknowledged.
// Any peer can be the source, with or without a quorum, because a database holds only committed
// entries. Nothing changes until a snapshot is complete and verified. After a crash at any later
// step, the next start adopts that snapshot or repairs again.
//
// The peers' URLs were in the database too. The transport learns them when the peers dial this
// member, and refuses those of another cluster.
import { sleep } from '../../runtime/time/clock.ts';
import { errorMessage } from '../../runtime/text/error-message.ts';
import type { Backend } from '../backend/backend.ts';
import { StoreError } from '../errors.ts';
import { BackendUnusableError, failedRepairAdvice } from '../recovery-advice.ts';
import { isSameHistory } from '../state/history-id.ts';
import { Members } from '../state/members.ts';
import { lastMembership } from './force-new-cluster.ts';
import { idleHandlers } from './idle-handlers.ts';
import { scaleToElection } from './limits.ts';
import type { MemberId, SnapshotMetadata } from './raft/message.ts';
import type { ReplicaDeps, ReplicaOptions } from './replica-deps.ts';
import { SnapshotRejectedError, stageSnapshot } from './snapshot/receiver.ts';
import type { SnapshotMessage, TransportHandlers } from './transport.ts';
import { readHistoryFile } from './wal/history-file.ts';
import type { Wal } from './wal/wal.ts';

/** How a snapshot relates to this member's log. */
type SnapshotFit = 'before-log' | 'in-log' | 'replaces-log' | 'contradicts-log';

/** A peer that may supply the snapshot. */
interface Source {
  /** The reason why this peer has not supplied a snapshot. */
  reason: string;
  failedTransfers: number;
  /** Resolves to true if the peer has accepted the latest request, and so verifies its data. */
  isAccepted?: Promise<boolean>;
}

/** One snapshot is received at a time, and none after the first that is sealed. */
type Transfer =
  | { readonly state: 'none' }
  /** `ended` never rejects. */
  | { readonly state: 'running'; readonly ended: Promise<unknown> }
  | { readonly state: 'sealed'; readonly snapshot: SnapshotMetadata }
  /** The repair has failed or was stopped. */
  | { readonly state: 'abandoned' };

const pollMs = 250;
const requestTimeoutMs = 2_000;
/** The repair fails after this much time without a transfer. Peers may be starting too. */
const maxWaitMs = 15_000;
const maxFailedTransfers = 5;

const refusals = {
  silent: 'it is unreachable, or has removed this member',
  damaged: 'its database is damaged too',
  history: 'its data has a different history',
  behind: "it is behind the start of this member's log",
} as const;

export class Repair {
  readonly #deps: ReplicaDeps;
  readonly #options: ReplicaOptions;
  readonly #log: Wal;
  readonly #history: string | undefined;
  readonly #sources = new Map<MemberId, Source>();
  #transfer: Transfer = { state: 'none' };

  constructor(deps: ReplicaDeps, options: ReplicaOptions, log: Wal) {
    this.#deps = deps;
    this.#options = options;
    this.#log = log;
    this.#history = deps.disk && readHistoryFile(deps.disk);
    for (const voter of lastMembership(log).voters)
      if (voter !== log.identity.memberId) this.#sourceOf(voter);
  }

  /**
   * Resolves to the new backend, and leaves the transport listening, also if it fails.
   * @throws a BackendUnusableError with each peer's reason, or StoreError 'stopped'.
   */
  async run(damage: BackendUnusableError): Promise<Backend> {
    const { transport, backendStorage, onRepairStarted, onRepaired } = this.#deps;
    onRepairStarted?.(damage.problem);
    await transport.start(this.#log.identity, this.#handlers());
    const snapshot = await this.#obtainSnapshot();
    if (snapshot === undefined) {
      const reasons = [...this.#sources].map(([id, { reason }]) => `${id.toString(16)}: ${reason}`);
      const problem = `${damage.problem}. No other member could repair it (${reasons.join('; ')})`;
      throw new BackendUnusableError(problem, failedRepairAdvice);
    }
    const keptPath = await backendStorage.moveAside?.();
    // The Raft core takes a later term from the log, and the commit index from the backend.
    if (this.fitOf(snapshot) === 'replaces-log') await this.#log.save({ snapshot, entries: [] });
    const backend = await backendStorage.adopt();
    onRepaired?.(keptPath);
    return backend;
  }

  fitOf({ index, term }: SnapshotMetadata): SnapshotFit {
    const log = this.#log;
    if (index < log.snapshot().index) return 'before-log';
    if (index > log.lastIndex) return 'replaces-log';
    // The entries after the snapshot must stay, because a leader may have counted them.
    if (log.term(index) === term) return 'in-log';
    // An entry that conflicts with a committed one is never committed, nor is any after it (Raft §5.3).
    return index > log.hardState.commit ? 'replaces-log' : 'contradicts-log';
  }

  /** The transport admits a peer that has no history yet, but such a peer is no source. */
  hasOwnHistory(staged: Backend): boolean {
    return isSameHistory(new Members(staged).announcedHistory, this.#history);
  }

  /** Returns the record of a peer, and adds one if the peer is new. */
  #sourceOf(peer: MemberId): Source {
    const source = this.#sources.get(peer) ?? { reason: refusals.silent, failedTransfers: 0 };
    this.#sources.set(peer, source);
    return source;
  }

  /** Asks the peers in turn. No transfer runs or starts once this has settled. */
  async #obtainSnapshot(): Promise<SnapshotMetadata | undefined> {
    const { clock } = this.#deps;
    const { electionMs, machine } = this.#options;
    const countFailures = (): number =>
      [...this.#sources.values()].reduce((sum, { failedTransfers }) => sum + failedTransfers, 0);
    let leftMs = scaleToElection(maxWaitMs, electionMs);
    try {
      while (leftMs > 0 && countFailures() < maxFailedTransfers) {
        for (const [peer, source] of this.#sources) {
          const startedMs = clock.monotonic();
          source.isAccepted = this.#request(peer);
          await source.isAccepted;
          await sleep(clock, scaleToElection(pollMs, electionMs), machine.signal);
          leftMs -= clock.monotonic() - startedMs;
          while (this.#transfer.state === 'running') await this.#transfer.ended;
          if (machine.signal?.aborted) throw new StoreError('stopped');
          if (this.#transfer.state === 'sealed') return this.#transfer.snapshot;
        }
      }
      return undefined;
    } finally {
      if (this.#transfer.state === 'none') this.#transfer = { state: 'abandoned' };
    }
  }

  async #request(peer: MemberId): Promise<boolean> {
    const request = { type: 'send-snapshot', to: this.#log.identity.memberId } as const;
    const timeoutMs = scaleToElection(requestTimeoutMs, this.#options.electionMs);
    try {
      await this.#deps.transport.request(peer, request, timeoutMs);
      return true;
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
      if (error.code === 'corrupt') this.#sourceOf(peer).reason = refusals.damaged;
      return false;
    }
  }

  #handlers(): TransportHandlers {
    return {
      ...idleHandlers,
      messages: (messages) => {
        // The leader may have joined while this member was down.
        for (const { from } of messages) this.#sourceOf(from);
      },
      snapshot: (message, chunks) => this.#receive(message, chunks),
      handleRequest: (request, from) =>
        request.type === 'send-snapshot' || request.type === 'status'
          ? Promise.reject(new StoreError('corrupt'))
          : idleHandlers.handleRequest(request, from),
      historyId: () => this.#history,
      historyConflict: (peer) => {
        this.#sourceOf(peer).reason = refusals.history;
      },
    };
  }

  async #receive(
    { from, snapshot }: SnapshotMessage,
    chunks: AsyncIterable<Uint8Array>,
  ): Promise<void> {
    const source = this.#sources.get(from);
    const isRequested = source !== undefined && (await source.isAccepted) === true;
    if (!isRequested || this.#transfer.state !== 'none')
      throw new SnapshotRejectedError('cannot receive a snapshot now');
    const result = this.#stageAndSeal(snapshot, chunks).catch(async (error: unknown) => {
      source.reason = errorMessage(error);
      if (!(error instanceof SnapshotRejectedError)) source.failedTransfers++;
      await this.#deps.backendStorage.discard();
      throw error;
    });
    const ended = result.then(
      () => (this.#transfer = { state: 'sealed', snapshot }),
      () => (this.#transfer = { state: 'none' }),
    );
    this.#transfer = { state: 'running', ended };
    return result;
  }

  async #stageAndSeal(
    snapshot: SnapshotMetadata,
    chunks: AsyncIterable<Uint8Array>,
  ): Promise<void> {
    const { backendStorage } = this.#deps;
    const fit = this.fitOf(snapshot);
    if (fit === 'before-log') throw new SnapshotRejectedError(refusals.behind);
    if (fit === 'contradicts-log') throw new SnapshotRejectedError(refusals.history);
    const isStopped = (): boolean => this.#options.machine.signal?.aborted === true;
    const staged = await stageSnapshot(backendStorage, snapshot, chunks, isStopped);
    if (!this.hasOwnHistory(staged)) throw new Error(refusals.history);
    await backendStorage.seal(snapshot.index);
  }
}
