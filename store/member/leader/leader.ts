// The leader's duties: expiring leases, auto-compaction and handling peer requests. Every member
// has one instance, which acts only while the member is the leader. Lease deadlines exist only on
// the leader, so it handles renewals and TTL queries, after confirming its leadership
// (etcd-io/etcd#20418).
import { readHistoryId } from '../../consensus/assign-history-id.ts';
import type { PeerReply, PeerRequest } from '../../consensus/peer-request.ts';
import { StoreError } from '../../errors.ts';
import type { Lease } from '../../kv.ts';
import { stringToKey } from '../../backend/sorted-map.ts';
import type { BaseMemberDeps } from '../member-deps.ts';
import { createReport } from '../operations.ts';
import { startAutoCompaction } from './auto-compaction.ts';
import { readHashKv } from './hash-check.ts';
import { LeaseExpiry } from './lease-expiry.ts';
import { MembershipChanges } from './membership-changes.ts';
import { reportTaskFailure } from '../task-failure.ts';

export class Leader {
  readonly #deps: BaseMemberDeps;
  readonly #leases: LeaseExpiry;
  readonly #changes: MembershipChanges;
  #stopCompaction: () => void = () => undefined;

  constructor(deps: BaseMemberDeps) {
    this.#deps = deps;
    this.#leases = new LeaseExpiry(deps.replica, deps.clock, deps.options.electionMs);
    this.#changes = new MembershipChanges(deps);
  }

  start(): void {
    this.#leases.start(reportTaskFailure(this.#deps.options, 'expire leases'));
    const { options, clock, replica, machine, proposer } = this.#deps;
    if (!options.autoCompaction) return;
    this.#stopCompaction = startAutoCompaction(
      options.autoCompaction,
      clock,
      {
        get isLeading() {
          return replica.isLeading;
        },
        get revision() {
          return machine.revision;
        },
        compact: (revision) => proposer.write({ type: 'compact', revision }, 'compact'),
      },
      reportTaskFailure(options, 'compact the history'),
    );
  }

  stop(): void {
    this.#leases.stop();
    this.#stopCompaction();
  }

  /**
   * Handles a peer request.
   * @throws StoreError, with 'not-leader' if the request needs the leader and this member is not.
   */
  handleRequest(request: PeerRequest): Promise<PeerReply> {
    switch (request.type) {
      case 'lease-renew':
      case 'lease-time-to-live':
      case 'lease-ids':
        return this.#handleLeaseRequest(request);
      case 'history-id':
        return readHistoryId(this.#deps.replica);
      case 'hash-kv':
        return readHashKv(this.#deps.replica, request.revision);
      case 'hash-verdict':
        this.#deps.health.hasDifferentData = request.isDifferent;
        return Promise.resolve({ type: 'none' });
      case 'status':
        return Promise.resolve({
          type: 'status',
          report: createReport(this.#deps),
          settings: this.#deps.options.sharedSettings?.read(),
        });
      case 'send-snapshot':
        return this.#sendSnapshot(request.to);
      default:
        return this.#changes.handleRequest(request);
    }
  }

  async #sendSnapshot(to: bigint): Promise<PeerReply> {
    const { health, machine, replica } = this.#deps;
    await machine.flush();
    // The verdict of a hash check can arrive during the flush.
    if (health.isCorrupt) throw new StoreError('corrupt');
    replica.sendSnapshot(to);
    return { type: 'none' };
  }

  async #handleLeaseRequest(
    request: PeerRequest & { readonly type: `lease-${string}` },
  ): Promise<PeerReply> {
    if (request.type === 'lease-renew') return leaseReply(await this.#leases.renew(request.id), []);
    this.#requireLeading();
    // This also makes a lease visible whose grant another member acknowledged.
    await this.#deps.replica.confirmRead();
    this.#requireLeading();
    const { leases } = this.#deps.machine;
    if (request.type === 'lease-ids')
      return { type: 'lease-ids', ids: leases.list().map(({ id }) => id) };
    const lease = leases.remaining(request.id);
    if (!lease) return { type: 'none' };
    return leaseReply(lease, request.withKeys ? leases.keysOf(request.id) : []);
  }

  #requireLeading(): void {
    if (!this.#deps.replica.isLeading) throw new StoreError('not-leader');
  }
}

const leaseReply = (lease: Lease, keys: readonly string[]): PeerReply => ({
  type: 'lease',
  ...lease,
  keys: keys.map(stringToKey),
});
