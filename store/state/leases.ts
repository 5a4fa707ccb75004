// Tracks leases and their attached keys. Grants, revokes and checkpoints come through the Raft log
// and are the same on every member. Deadlines exist only on the primary (the leader), in monotonic
// time, and never change replicated state here: expired() only tells the primary which revokes to
// propose. The caller must confirm leadership before proposing them.
import type { Clock } from '../../runtime/time/clock.ts';
import { StoreError } from '../errors.ts';
import type { Lease } from '../kv.ts';
import type { LeaseAttachments } from './mvcc/keyspace.ts';
import { encodeLease, encodeLeaseKey } from './codec.ts';
import type { StoredLease } from './mvcc/index-restore.ts';
import { compareKeys } from '../backend/sorted-map.ts';
import type { WriteBuffer } from '../backend/write-buffer.ts';
import type { Incremental } from '../../runtime/scheduler/incremental.ts';
import { chargeWork, type WorkMeter } from './work-meter.ts';

export const maxLeaseTtlSeconds = 9_000_000_000;
/** The interval between checkpoints. Only leases with more time left than this are checkpointed. */
export const defaultLeaseCheckpointMs = 5 * 60_000;
const maxCheckpoints = 1_000;
const maxExpired = 500;
/** The work units for removing one lease. See work-meter.ts. */
const revokeWork = 50;

interface LeaseState {
  readonly id: bigint;
  readonly ttlSeconds: number;
  /** The remaining TTL at the last checkpoint, or 0 if there is none. */
  remainingSeconds: number;
  /** Infinity unless this member is the primary. */
  deadlineMs: number;
  checkpointAtMs: number;
  /**
   * True if a checkpoint was proposed and has not been cleared, so it is or may get into the log.
   */
  isCheckpointing: boolean;
  /** The renewals that arrived before the deadline, and wait for proof of leadership. */
  pendingRenewals: number;
  readonly keys: Set<string>;
}

export interface LeaseCheckpoint {
  readonly id: bigint;
  readonly remainingSeconds: number;
}

export class Leases implements LeaseAttachments {
  readonly #clock: Clock;
  readonly #buffer: WriteBuffer;
  readonly #checkpointMs: number;
  readonly #states = new Map<bigint, LeaseState>();
  #isPrimary = false;
  /** A lower bound on all deadlines, which lets most expired() calls return immediately. */
  #earliestDeadlineMs = Infinity;

  constructor(
    stored: readonly StoredLease[],
    buffer: WriteBuffer,
    clock: Clock,
    checkpointMs: number,
  ) {
    this.#clock = clock;
    this.#buffer = buffer;
    this.#checkpointMs = checkpointMs;
    for (const { id, ttlSeconds, remainingSeconds, keys } of stored)
      this.#states.set(id, newState(id, ttlSeconds, remainingSeconds, keys));
  }

  get size(): number {
    return this.#states.size;
  }

  has(id: bigint): boolean {
    return this.#states.has(id);
  }

  attach(lease: bigint, key: string): void {
    this.#states.get(lease)?.keys.add(key);
  }

  detach(lease: bigint, key: string): void {
    this.#states.get(lease)?.keys.delete(key);
  }

  grant(id: bigint, ttlSeconds: number): Lease {
    if (id === 0n) throw new StoreError('lease-not-found');
    if (ttlSeconds > maxLeaseTtlSeconds) throw new StoreError('lease-ttl-too-large');
    if (this.#states.has(id)) throw new StoreError('lease-exists');
    const state = newState(id, ttlSeconds, 0);
    this.#states.set(id, state);
    if (this.#isPrimary) this.#setDeadline(state, this.#clock.monotonic() + ttlSeconds * 1000);
    this.#buffer.put('lease', encodeLeaseKey(id), encodeLease(state));
    return { id, ttlSeconds, grantedTtlSeconds: ttlSeconds };
  }

  /**
   * Removes the lease and returns its keys. The caller sorts and deletes them in the same log
   * entry.
   */
  revoke(id: bigint): readonly string[] {
    const state = this.#states.get(id);
    if (!state) throw new StoreError('lease-not-found');
    this.#states.delete(id);
    this.#buffer.remove('lease', encodeLeaseKey(id));
    return [...state.keys];
  }

  /** Removes all leases. The caller is responsible for their keys. */
  *clear(meter: WorkMeter, sliceBudget: number): Incremental<void> {
    for (const id of this.#states.keys()) {
      this.revoke(id);
      yield* chargeWork(meter, revokeWork, sliceBudget);
    }
  }

  checkpoint(id: bigint, remainingSeconds: number): void {
    const state = this.#states.get(id);
    if (!state) throw new StoreError('lease-not-found');
    // Earlier builds could propose a negative value, which could not be decoded after it is stored.
    state.remainingSeconds = remainingSeconds < 0 ? 1 : remainingSeconds;
    if (remainingSeconds === 0) state.isCheckpointing = false;
    this.#buffer.put('lease', encodeLeaseKey(id), encodeLease(state));
  }

  /**
   * Makes this member the primary. Every lease restarts from its checkpoint or its full TTL, plus
   * `extendMs` (an election timeout).
   */
  promote(nowMs: number = this.#clock.monotonic(), extendMs = 0): void {
    this.#isPrimary = true;
    this.#earliestDeadlineMs = Infinity;
    for (const state of this.#states.values()) {
      const seconds = state.remainingSeconds || state.ttlSeconds;
      // An earlier leader's checkpoints have either been applied by now or are lost.
      state.isCheckpointing = false;
      this.#setDeadline(state, nowMs + seconds * 1000 + extendMs);
    }
  }

  demote(): void {
    this.#isPrimary = false;
    this.#earliestDeadlineMs = Infinity;
    for (const state of this.#states.values()) state.deadlineMs = Infinity;
  }

  /**
   * Keeps a lease from expiring until the returned function is called. It has no effect on a lease
   * that is unknown or has expired.
   */
  hold(id: bigint): () => void {
    const state = this.#states.get(id);
    if (!state || hasExpired(state, this.#clock.monotonic())) return () => undefined;
    state.pendingRenewals++;
    return () => {
      state.pendingRenewals--;
    };
  }

  /**
   * Restarts the lease's TTL on the primary.
   * @throws StoreError 'not-leader', or 'lease-not-found' if it is unknown or has expired.
   */
  renew(id: bigint): Lease {
    if (!this.#isPrimary) throw new StoreError('not-leader');
    const state = this.#states.get(id);
    const nowMs = this.#clock.monotonic();
    if (!state || hasExpired(state, nowMs)) throw new StoreError('lease-not-found');
    this.#setDeadline(state, nowMs + state.ttlSeconds * 1000);
    // The checkpoint is now stale. The next checkpoints() call clears it if the caller does not.
    if (state.remainingSeconds > 0) state.checkpointAtMs = nowMs;
    return { id, ttlSeconds: state.ttlSeconds, grantedTtlSeconds: state.ttlSeconds };
  }

  /** On the primary, returns true if a live lease has a stored or pending checkpoint. */
  hasCheckpoint(id: bigint): boolean {
    const state = this.#states.get(id);
    return (
      this.#isPrimary &&
      state !== undefined &&
      (state.remainingSeconds > 0 || state.isCheckpointing) &&
      state.deadlineMs > this.#clock.monotonic()
    );
  }

  remaining(id: bigint): Lease | undefined {
    const state = this.#states.get(id);
    return state && this.#view(state);
  }

  /** Returns the lease's keys as sorted latin1 strings. */
  keysOf(id: bigint): readonly string[] {
    return [...(this.#states.get(id)?.keys ?? [])].sort(compareKeys);
  }

  /** Returns all leases, ordered by remaining TTL and then by ID. */
  list(): readonly Lease[] {
    return [...this.#states.values()]
      .map((state) => this.#view(state))
      .sort((a, b) => a.ttlSeconds - b.ttlSeconds || (a.id < b.id ? -1 : 1));
  }

  /** On the primary, returns up to 500 expired leases, earliest deadline first. */
  expired(nowMs: number = this.#clock.monotonic()): readonly bigint[] {
    if (!this.#isPrimary || nowMs < this.#earliestDeadlineMs) return [];
    const found: LeaseState[] = [];
    let earliest = Infinity;
    for (const state of this.#states.values()) {
      if (hasExpired(state, nowMs)) found.push(state);
      earliest = Math.min(earliest, state.deadlineMs);
    }
    this.#earliestDeadlineMs = earliest;
    found.sort((a, b) => a.deadlineMs - b.deadlineMs);
    return found.slice(0, maxExpired).map(({ id }) => id);
  }

  /** On the primary, returns the checkpoints that are due to be proposed. Each is returned once. */
  checkpoints(nowMs: number = this.#clock.monotonic()): readonly LeaseCheckpoint[] {
    if (!this.#isPrimary) return [];
    const due: LeaseCheckpoint[] = [];
    for (const state of this.#states.values()) {
      if (due.length === maxCheckpoints) break;
      if (state.checkpointAtMs > nowMs) continue;
      const leftMs = state.deadlineMs - nowMs;
      // An expired lease cannot be renewed and is about to be revoked.
      if (leftMs <= 0) continue;
      // A recently renewed lease gets a checkpoint of 0, so a new leader gives it the full TTL.
      const isNearFullTtl = leftMs >= state.ttlSeconds * 1000 - this.#checkpointMs / 2;
      due.push({ id: state.id, remainingSeconds: isNearFullTtl ? 0 : Math.ceil(leftMs / 1000) });
      if (!isNearFullTtl) state.isCheckpointing = true;
      state.checkpointAtMs = this.#nextCheckpoint(nowMs, leftMs);
    }
    return due;
  }

  #setDeadline(state: LeaseState, deadlineMs: number): void {
    state.deadlineMs = deadlineMs;
    const nowMs = this.#clock.monotonic();
    state.checkpointAtMs = this.#nextCheckpoint(nowMs, deadlineMs - nowMs);
    this.#earliestDeadlineMs = Math.min(this.#earliestDeadlineMs, deadlineMs);
  }

  #nextCheckpoint(nowMs: number, leftMs: number): number {
    return leftMs > this.#checkpointMs ? nowMs + this.#checkpointMs : Infinity;
  }

  #view({ id, ttlSeconds, remainingSeconds, deadlineMs }: LeaseState): Lease {
    const left =
      deadlineMs === Infinity
        ? remainingSeconds || ttlSeconds
        : Math.max(0, Math.floor((deadlineMs - this.#clock.monotonic()) / 1000));
    return { id, ttlSeconds: left, grantedTtlSeconds: ttlSeconds };
  }
}

const hasExpired = ({ deadlineMs, pendingRenewals }: LeaseState, nowMs: number): boolean =>
  deadlineMs <= nowMs && pendingRenewals === 0;

function newState(
  id: bigint,
  ttlSeconds: number,
  remainingSeconds: number,
  keys = new Set<string>(),
): LeaseState {
  return {
    id,
    ttlSeconds,
    remainingSeconds,
    deadlineMs: Infinity,
    checkpointAtMs: Infinity,
    isCheckpointing: false,
    pendingRenewals: 0,
    keys,
  };
}
