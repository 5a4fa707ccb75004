// On the leader, proposes revokes for expired leases and checkpoints for long ones. Expiry goes
// through the log, so every member deletes the keys at the same revision. Only the deadlines depend
// on the leader's clock.
//
// A paused leader may have been replaced, and its leases renewed elsewhere. It therefore confirms
// its leadership before revoking, and proposes each revoke only for its own term
// (etcd-io/etcd#20418).
import type { Clock } from '../../../runtime/time/clock.ts';
import type { Replica } from '../../consensus/replica.ts';
import { StoreError } from '../../errors.ts';
import type { Lease } from '../../kv.ts';
import { defaultLeaseCheckpointMs } from '../../state/leases.ts';

const expiryEveryMs = 500;
/** Limits concurrent revokes as etcd does, so that mass expiry cannot starve other writes. */
const maxInflightRevokes = 16;

export class LeaseExpiry {
  readonly #replica: Replica;
  readonly #clock: Clock;
  readonly #electionMs: number;
  readonly #checkpointMs: number;
  readonly #revoking = new Set<bigint>();
  #onError: (error: unknown) => void = () => undefined;
  #cancel: () => void = () => undefined;
  #stopListening: () => void = () => undefined;
  /** The term in which the deadlines were set, or 0 if this member is not the leader. */
  #leadingTerm = 0;
  #isConfirming = false;
  #checkpointedMs = 0;

  /**
   * @param electionMs added to every deadline by a new leader, because clients could not renew
   * during the election.
   */
  constructor(
    replica: Replica,
    clock: Clock,
    electionMs: number,
    checkpointMs = defaultLeaseCheckpointMs,
  ) {
    this.#replica = replica;
    this.#clock = clock;
    this.#electionMs = electionMs;
    this.#checkpointMs = checkpointMs;
  }

  /** @param onError receives the error of a revocation or a checkpoint. */
  start(onError = this.#onError): void {
    this.#onError = onError;
    this.#stopListening = this.#replica.onStateChange(() => {
      this.#syncLeadership();
    });
    const round = (): void => {
      this.#round();
      this.#cancel = this.#clock.after(expiryEveryMs, round);
    };
    round();
  }

  stop(): void {
    this.#stopListening();
    this.#cancel();
  }

  /** Runs as soon as leadership changes, so that leases granted right afterwards get deadlines. */
  #syncLeadership(): void {
    const term = this.#replica.isLeading ? this.#replica.term : 0;
    if (term === this.#leadingTerm) return;
    this.#leadingTerm = term;
    const { leases } = this.#replica.machine;
    if (term > 0) leases.promote(this.#clock.monotonic(), this.#electionMs);
    else leases.demote();
  }

  /**
   * Renews a lease on the leader. Any stored or pending checkpoint is cleared through the log
   * before the renewal is acknowledged, because it would make the next leader expire the lease
   * early. The deadline is reset first, so that no new checkpoint can come in between.
   * @throws StoreError 'not-leader' or 'lease-not-found'.
   */
  async renew(id: bigint): Promise<Lease> {
    const { machine } = this.#replica;
    this.#requireLeading();
    // The confirmation can take longer than the lease has left, if the disk is slow.
    const release = machine.leases.hold(id);
    let lease: Lease;
    try {
      // Make a lease visible whose grant another member acknowledged.
      await this.#replica.confirmRead();
      this.#requireLeading();
      lease = machine.leases.renew(id);
    } finally {
      release();
    }
    if (machine.leases.hasCheckpoint(id)) {
      await this.#replica.propose({ type: 'lease-checkpoint', id, remainingSeconds: 0 });
      this.#requireLeading();
    }
    return lease;
  }

  #requireLeading(): void {
    if (!this.#replica.isLeading) throw new StoreError('not-leader');
  }

  #round(): void {
    this.#syncLeadership();
    if (this.#leadingTerm === 0) return;
    this.#checkpoint();
    const { leases } = this.#replica.machine;
    if (leases.expired(this.#clock.monotonic()).length > 0) this.#confirmThenRevoke();
  }

  #confirmThenRevoke(): void {
    if (this.#isConfirming) return;
    this.#isConfirming = true;
    const term = this.#leadingTerm;
    this.#replica
      .confirmReadByQuorum()
      .then(() => {
        if (this.#leadingTerm === term) this.#revokeExpired(term);
      })
      // Leadership could not be confirmed. The next round tries again.
      .catch(() => undefined)
      .finally(() => {
        this.#isConfirming = false;
      })
      .catch(() => undefined);
  }

  #revokeExpired(term: number): void {
    const { leases } = this.#replica.machine;
    for (const id of leases.expired(this.#clock.monotonic())) {
      if (this.#revoking.size >= maxInflightRevokes) return;
      if (this.#revoking.has(id)) continue;
      this.#revoking.add(id);
      this.#replica
        .propose({ type: 'lease-revoke', id }, term)
        // If the revoke fails, the lease is still expired and the next round tries again.
        .catch(this.#onError)
        .finally(() => this.#revoking.delete(id))
        .catch(() => undefined);
    }
  }

  #checkpoint(): void {
    const nowMs = this.#clock.monotonic();
    if (nowMs - this.#checkpointedMs < this.#checkpointMs) return;
    this.#checkpointedMs = nowMs;
    for (const { id, remainingSeconds } of this.#replica.machine.leases.checkpoints(nowMs)) {
      this.#replica
        .propose({ type: 'lease-checkpoint', id, remainingSeconds }, this.#leadingTerm)
        .catch(this.#onError);
    }
  }
}
