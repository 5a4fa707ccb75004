// Lease-based leader election among API servers that share a store. The leader holds a key attached
// to a lease and renews it. If renewal fails, it steps down well before the lease can expire, so
// that it rarely overlaps with its successor. Its writes require that it still holds the key.
import assert from 'node:assert/strict';
import { decodeUtf8, encodeUtf8 } from '../../runtime/text/utf8.ts';
import { sleep, type Clock } from '../../runtime/time/clock.ts';
import { StoreError, type KeyValueStore, type Revision } from '../../store/index.ts';
import type { Fence } from '../../apiserver/storage/fence.ts';
import { isTimeout, type Leadership } from './leader-election.ts';

export interface LeaseOptions {
  readonly store: KeyValueStore;
  readonly clock: Clock;
  /** The election key, which is the same for all servers. */
  readonly key: string;
  /** Stored as the key's value, so that operators can see which server leads. */
  readonly identity: string;
  /** Stops campaigning. Call `resign` after aborting it. */
  readonly signal: AbortSignal;
  /** Called with the identity of each leader, including this server, after the first one seen. */
  readonly onNewLeader?: (identity: string) => void;
  /** Called when a campaign fails, which is retried. */
  readonly onError?: (error: unknown) => void;
}

export interface LeaseLeadership extends Leadership {
  /**
   * Resolves when the first campaign is won, another server is found to lead, or the store fails.
   */
  readonly settled: Promise<void>;
  /** Releases the key, so that another server need not wait for the lease to expire. */
  resign(): Promise<void>;
}

const ttlSeconds = 15;
/** The leader steps down if it has not renewed its lease for this long. */
const renewDeadlineMs = 10_000;
const renewIntervalMs = 3_000;
const retryMs = 1_000;
/** Followers also poll at this interval, in case the watch misses the deletion. */
const pollIntervalMs = 10_000;

/** Starts campaigning, and continues until the signal aborts. */
export function startLeaseElection(options: LeaseOptions): LeaseLeadership {
  const elector = new LeaseElector(options);
  void elector.run();
  return elector;
}

class LeaseElector implements LeaseLeadership {
  readonly #settled: PromiseWithResolvers<void> = Promise.withResolvers();
  readonly settled = this.#settled.promise;
  readonly #options: LeaseOptions;
  readonly #key: Uint8Array;
  readonly #listeners = new Set<() => void>();
  #lease: bigint | undefined;
  #isLeader = false;
  #lastSeenLeader: string | undefined;
  /** On the monotonic clock. */
  #deadlineMs = 0;
  #cancelDeadline = (): void => undefined;

  constructor(options: LeaseOptions) {
    this.#options = options;
    this.#key = encodeUtf8(options.key);
  }

  /** Also checks the deadline, because a suspended process may resume before its timers fire. */
  get isLeader(): boolean {
    return this.#isLeader && this.#options.clock.monotonic() < this.#deadlineMs;
  }

  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  fence(): Fence {
    const lease = this.#lease;
    assert(lease !== undefined, 'only a leader has a fence');
    const isHeld = { key: this.#key, target: 'lease', result: 'equal', lease } as const;
    return async (store, txn) => {
      if (this.#lease !== lease) throw new StoreError('not-leader');
      const { responses, revision } = await store
        .txn({ ...txn, compare: [isHeld], success: [{ type: 'txn', txn }], failure: [] })
        .catch((error: unknown) => {
          // etcd may still apply the write, even after a retry. Only the end of the term stops it.
          if (isTimeout(error) && this.#lease === lease) void this.resign();
          throw error;
        });
      // Without the nested result, the comparison failed: the key has another lease or is gone.
      const [result] = responses;
      if (result?.type !== 'txn') throw new StoreError('not-leader');
      return { succeeded: result.succeeded, responses: result.responses, revision };
    };
  }

  async run(): Promise<void> {
    const { signal } = this.#options;
    while (!signal.aborted) {
      try {
        await this.#campaign();
      } catch (error) {
        // The store is unavailable, so no server can lead. The loop retries.
        if (!(error instanceof StoreError)) throw error;
        this.#options.onError?.(error);
        await this.resign();
      }
      this.#setLeader(false);
      this.#settled.resolve();
      await sleep(this.#options.clock, retryMs, signal);
    }
  }

  async resign(): Promise<void> {
    this.#setLeader(false);
    const lease = this.#lease;
    this.#lease = undefined;
    if (lease === undefined) return;
    try {
      await this.#options.store.revokeLease(lease);
    } catch {
      // The lease will expire on its own.
    }
  }

  /**
   * Runs one campaign. Returns when the campaign or leadership is lost, or after waiting for the
   * current leader's key to be deleted.
   */
  async #campaign(): Promise<void> {
    const { store, identity, clock, signal } = this.#options;
    const { kvs, revision } = await store.range({ key: this.#key });
    if (kvs[0] !== undefined) {
      this.#observeLeader(decodeUtf8(kvs[0].value));
      this.#settled.resolve();
      await this.#waitForVacancy(revision);
      return;
    }
    const grantedAt = clock.monotonic();
    const { id } = await store.grantLease(ttlSeconds);
    this.#lease = id;
    const value = encodeUtf8(identity);
    const won = await store.txn({
      compare: [{ key: this.#key, target: 'create', result: 'equal', number: 0 }],
      success: [{ type: 'put', key: this.#key, value, lease: id }],
      failure: [],
    });
    if (!won.succeeded || signal.aborted) {
      await this.resign();
      return;
    }
    this.#extendDeadline(grantedAt + renewDeadlineMs);
    this.#observeLeader(identity);
    this.#setLeader(true);
    this.#settled.resolve();
    await this.#lead(id, won.revision);
  }

  async #lead(lease: bigint, since: Revision): Promise<void> {
    const { store, clock, signal } = this.#options;
    const leadershipEnded = new AbortController();
    const ended = AbortSignal.any([signal, leadershipEnded.signal]);
    const keyDeleted = this.#untilDeleted(since, ended).then(() => {
      leadershipEnded.abort();
    });
    const isStillLeading = (): boolean => !ended.aborted && this.isLeader;
    while (isStillLeading()) {
      await sleep(clock, renewIntervalMs, ended);
      if (!isStillLeading()) break;
      const requestedAt = clock.monotonic();
      try {
        await store.keepLeaseAlive(lease);
        if (isStillLeading()) this.#extendDeadline(requestedAt + renewDeadlineMs);
      } catch (error) {
        if (error instanceof StoreError && error.code === 'lease-not-found') break;
        // The next renewal is still before the deadline.
      }
    }
    leadershipEnded.abort();
    await keyDeleted;
    if (!signal.aborted) await this.resign();
  }

  async #waitForVacancy(revision: Revision): Promise<void> {
    const { clock, signal } = this.#options;
    const timeout = new AbortController();
    const cancel = clock.after(pollIntervalMs, () => {
      timeout.abort();
    });
    await this.#untilDeleted(revision, AbortSignal.any([signal, timeout.signal]));
    cancel();
  }

  async #untilDeleted(after: Revision, signal: AbortSignal): Promise<void> {
    const query = { key: this.#key, startRevision: after + 1, noPut: true };
    try {
      for await (const batch of this.#options.store.watch(query, signal)) {
        if (batch.events.length > 0) return;
      }
    } catch (error) {
      // The watch failed, for example after compaction. The caller checks the key again.
      if (!(error instanceof StoreError)) throw error;
    }
  }

  #observeLeader(identity: string): void {
    const previous = this.#lastSeenLeader ?? identity;
    this.#lastSeenLeader = identity;
    if (identity !== previous) this.#options.onNewLeader?.(identity);
  }

  #extendDeadline(untilMs: number): void {
    const { clock } = this.#options;
    this.#deadlineMs = untilMs;
    this.#cancelDeadline();
    this.#cancelDeadline = clock.after(Math.max(0, untilMs - clock.monotonic()), () => {
      this.#setLeader(false);
    });
  }

  #setLeader(isLeader: boolean): void {
    if (!isLeader) this.#cancelDeadline();
    if (this.#isLeader === isLeader) return;
    this.#isLeader = isLeader;
    for (const listener of [...this.#listeners]) listener();
  }
}
