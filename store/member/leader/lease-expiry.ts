// LeaseKeeper: on the leader, turns lapsed leases into revoke commands and long ones into checkpoints. Expiry itself is a
// log command, so every member deletes the keys in the same revision; only the deadlines live on one clock.
// A leader that was paused may have been replaced meanwhile, and the leases renewed elsewhere: before a revoke it proves
// that it leads, and the revoke goes into the log as this term's leader or not at all (etcd-io/etcd#20418).
import type { Clock } from '../../../runtime/clock.js';
import type { Replica } from '../../consensus/replica.js';
import { StoreError } from '../../errors.js';
import type { Lease } from '../../kv.js';
import { leaseCheckpointMsDefault } from '../../state/leases.js';

const expiryEveryMs = 500;
/** Revokes on their way at once (etcd's limit), so a wave of expiries cannot starve other writes. */
const revokesInFlightMax = 16;

export class LeaseKeeper {
  readonly #replica: Replica;
  readonly #clock: Clock;
  readonly #electionMs: number;
  readonly #checkpointMs: number;
  readonly #revoking = new Set<bigint>();
  #cancel: () => void = () => undefined;
  #stopListening: () => void = () => undefined;
  /** Of the leadership the deadlines are from; 0 = none. */
  #leadingTerm = 0;
  #isConfirming = false;
  #checkpointedMs = 0;

  /** @param electionMs added to every deadline when a new leader starts: clients could not renew during the election */
  constructor(
    replica: Replica,
    clock: Clock,
    electionMs: number,
    checkpointMs = leaseCheckpointMsDefault,
  ) {
    this.#replica = replica;
    this.#clock = clock;
    this.#electionMs = electionMs;
    this.#checkpointMs = checkpointMs;
  }

  start(): void {
    this.#stopListening = this.#replica.onStateChange(() => {
      this.#noteLeadership();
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

  /** At once when this member begins or ceases to lead, so that grants of the first moments get their deadlines. */
  #noteLeadership(): void {
    const { isLeading, term: now } = this.#replica;
    const term = isLeading ? now : 0;
    if (term === this.#leadingTerm) return;
    this.#leadingTerm = term;
    const { leases } = this.#replica.machine;
    if (term > 0) leases.promote(this.#clock.monotonic(), this.#electionMs);
    else leases.demote();
  }

  /**
   * Starts the lease's time anew, as the leader. Errors: 'not-leader', 'lease-not-found'. What a checkpoint has noted for the
   * next leader, or is about to note, is cleared on all members before the renewal is acknowledged: it would end the lease
   * too early. The time is started first, so that no further checkpoint comes in between.
   */
  async renew(id: bigint): Promise<Lease> {
    const { machine } = this.#replica;
    this.#checkLeads();
    // The lease of a grant acknowledged elsewhere must be visible here.
    await this.#replica.confirmRead();
    this.#checkLeads();
    const lease = machine.leases.renew(id);
    if (machine.leases.hasCheckpoint(id)) {
      await this.#replica.propose({ type: 'lease-checkpoint', id, remainingSeconds: 0 });
      this.#checkLeads();
    }
    return lease;
  }

  #checkLeads(): void {
    if (!this.#replica.isLeading) throw new StoreError('not-leader');
  }

  #round(): void {
    this.#noteLeadership();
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
      // Not the leader, or cut off: the next round sees.
      .catch(() => undefined)
      .finally(() => {
        this.#isConfirming = false;
      })
      .catch(() => undefined);
  }

  #revokeExpired(term: number): void {
    const { leases } = this.#replica.machine;
    for (const id of leases.expired(this.#clock.monotonic())) {
      if (this.#revoking.size >= revokesInFlightMax) return;
      if (this.#revoking.has(id)) continue;
      this.#revoking.add(id);
      this.#replica
        .propose({ type: 'lease-revoke', id }, term)
        // Refused or timed out: the lease is still expired, the next round tries again.
        .catch(() => undefined)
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
        .catch(() => undefined);
    }
  }
}
