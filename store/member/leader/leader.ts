// Leader: all that only a leader does. It times the leases, compacts by policy, and answers the other members' questions;
// every member has one, which acts while the member leads. Leases live by the leader's clock alone, so it is the leader who
// renews them and tells what is left; it proves that it leads first (etcd-io/etcd#20418).
import type { PeerReply, PeerRequest } from '../../consensus/peer-request.js';
import { StoreError } from '../../errors.js';
import type { Lease } from '../../kv.js';
import { keyBytes } from '../../backend/sorted-map.js';
import type { SharedParts } from '../member-deps.js';
import { startAutoCompaction } from './auto-compaction.js';
import { LeaseKeeper } from './lease-expiry.js';
import { MembershipChanges } from './membership-changes.js';

export class Leader {
  readonly #parts: SharedParts;
  readonly #leases: LeaseKeeper;
  readonly #changes: MembershipChanges;
  #stopCompaction: () => void = () => undefined;

  constructor(parts: SharedParts) {
    this.#parts = parts;
    this.#leases = new LeaseKeeper(parts.replica, parts.clock, parts.options.electionMs);
    this.#changes = new MembershipChanges(parts);
  }

  start(): void {
    this.#leases.start();
    const { options, clock, replica, machine, writer } = this.#parts;
    if (!options.autoCompaction) return;
    this.#stopCompaction = startAutoCompaction(options.autoCompaction, clock, {
      get isLeading() {
        return replica.isLeading;
      },
      get revision() {
        return machine.revision;
      },
      compact: (revision) => writer.write({ type: 'compact', revision }, 'compact'),
    });
  }

  stop(): void {
    this.#leases.stop();
    this.#stopCompaction();
  }

  /** Throws StoreError; 'not-leader' when the question is for the leader and this member is it not. */
  answer(request: PeerRequest): Promise<PeerReply> {
    switch (request.type) {
      case 'lease-renew':
      case 'lease-time-to-live':
      case 'lease-ids':
        return this.#answerOfLeases(request);
      default:
        return this.#changes.answer(request);
    }
  }

  async #answerOfLeases(
    request: PeerRequest & { readonly type: `lease-${string}` },
  ): Promise<PeerReply> {
    if (request.type === 'lease-renew') return leaseReply(await this.#leases.renew(request.id), []);
    this.#checkLeads();
    // Also: the lease of a grant acknowledged elsewhere must be visible here.
    await this.#parts.replica.confirmRead();
    this.#checkLeads();
    const { leases } = this.#parts.machine;
    if (request.type === 'lease-ids')
      return { type: 'lease-ids', ids: leases.list().map(({ id }) => id) };
    const lease = leases.remaining(request.id);
    if (!lease) return { type: 'none' };
    return leaseReply(lease, request.withKeys ? leases.keysOf(request.id) : []);
  }

  #checkLeads(): void {
    if (!this.#parts.replica.isLeading) throw new StoreError('not-leader');
  }
}

const leaseReply = (lease: Lease, keys: readonly string[]): PeerReply => ({
  type: 'lease',
  ...lease,
  keys: keys.map(keyBytes),
});
