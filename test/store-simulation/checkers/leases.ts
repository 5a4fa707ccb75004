// Checks lease safety: the store never expires a granted or renewed lease before its TTL, whatever
// the leader's clock rate. Also checks liveness: under a stable leader, unrenewed leases expire.
import assert from 'node:assert/strict';
import type { ModelState } from './kv-model.ts';

interface KnownLease {
  /** The earliest simulated time at which the store may expire the lease. */
  aliveUntilMs: number;
  isRevokedByClient: boolean;
}

export class LeaseSafety {
  /** The rate of the fastest member clock. */
  readonly #maxRate: number;
  readonly #leases = new Map<bigint, KnownLease>();

  constructor(maxRate: number) {
    this.#maxRate = maxRate;
  }

  /** Records that a grant or renewal sent at `calledMs` was acknowledged. */
  acknowledged(id: bigint, calledMs: number, ttlSeconds: number): void {
    const lease = this.#lease(id);
    const untilMs = calledMs + (ttlSeconds * 1000) / this.#maxRate;
    lease.aliveUntilMs = Math.max(lease.aliveUntilMs, untilMs);
  }

  /** Records that a client is about to revoke the lease. */
  revokeCalled(id: bigint): void {
    this.#lease(id).isRevokedByClient = true;
  }

  /** Checks a revocation that was committed to the log. */
  revoked(id: bigint, nowMs: number): void {
    const { aliveUntilMs, isRevokedByClient } = this.#lease(id);
    if (isRevokedByClient || nowMs >= aliveUntilMs) return;
    assert.fail(
      `lease safety: ${String(id)} ended at ${nowMs.toFixed(0)} ms, alive until ${aliveUntilMs.toFixed(0)} ms`,
    );
  }

  /**
   * Checks that every lease has expired. Call it long after the last renewal, with a stable leader.
   */
  checkAllGone({ leases, keys }: ModelState): void {
    assert.deepEqual([...leases], [], 'unrenewed leases must expire');
    const held = [...keys].filter(([, { lease }]) => lease !== 0n).map(([key]) => key);
    assert.deepEqual(held, [], 'keys must be deleted with their lease');
  }

  #lease(id: bigint): KnownLease {
    let lease = this.#leases.get(id);
    if (!lease) this.#leases.set(id, (lease = { aliveUntilMs: 0, isRevokedByClient: false }));
    return lease;
  }
}
