// A running member of the store's cluster. It combines the KV, Cluster, Maintenance and Auth APIs
// with the leader's duties. Create one with openMember(). See docs/architecture.md for its
// durability guarantees.
import assert from 'node:assert/strict';
import { scheduleMetrics } from '../backup/schedule-metrics.js';
import { startSnapshotSchedule, type ScheduledSnapshots } from '../backup/schedule.js';
import { StoreError } from '../errors.js';
import type { Revision } from '../kv.js';
import type { MetricFamily } from '../../runtime/metrics.js';
import type {
  AuthAdmin,
  Caller,
  ClusterAdmin,
  MemberInfo,
  NodeHeader,
  NodeMaintenance,
  NodePulse,
  NodeStore,
  StoreNode,
} from '../member-api.js';
import type { ResetRow } from '../state/command.js';
import { Cluster } from './cluster.js';
import { unreachableOf, type ClusterLife } from './cluster-monitor.js';
import { askLeader } from './leader/forward-to-leader.js';
import { Leader } from './leader/leader.js';
import { Maintenance } from './maintenance.js';
import { openAuth } from './member-auth.js';
import { MemberStore } from './member-store.js';
import { memberMetrics } from './metrics.js';
import type { MemberParts, SharedParts } from './member-deps.js';
import { publish } from './publish-attributes.js';

export class Member implements StoreNode {
  readonly name: string;
  /** Access to all data without permission checks. Closing it closes the member. */
  readonly store: NodeStore;
  readonly cluster: ClusterAdmin;
  readonly maintenance: NodeMaintenance;
  readonly auth: AuthAdmin;
  readonly removed: Promise<void>;
  readonly #parts: MemberParts;
  readonly #leader: Leader;
  readonly #life: ClusterLife | undefined;
  readonly #release: () => void;
  #snapshots: ScheduledSnapshots | undefined;
  #closed: Promise<void> | undefined;

  /**
   * @param monitor absent if cluster events are not needed.
   * @param release releases the data directory lock.
   */
  constructor(shared: SharedParts, life: ClusterLife | undefined, release: () => void) {
    const leader = new Leader(shared);
    const parts: MemberParts = {
      ...shared,
      askLeader: (request) => askLeader(shared, (asked) => leader.answer(asked), request),
    };
    this.#parts = parts;
    this.#leader = leader;
    this.#life = life;
    this.#release = release;
    this.name = parts.options.name;
    this.removed = parts.replica.removed;
    this.store = new MemberStore(parts, undefined, () => this.close());
    this.cluster = new Cluster(parts);
    this.maintenance = new Maintenance(parts);
    this.auth = openAuth(parts);
    this.onLeaderChange((id) => {
      parts.counts.leaderIs(id);
    });
  }

  /**
   * Resolves when a leader is known, this member has caught up, and its name is published.
   * @throws StoreError 'stopped' if the member is closed meanwhile.
   */
  async start(): Promise<void> {
    const { replica } = this.#parts;
    await replica.start((request, from) => {
      // A sender without a member ID may only list the members.
      if (from === undefined && request.type !== 'members')
        return Promise.reject(new StoreError('permission-denied'));
      return this.#leader.answer(request);
    });
    if (this.#closed) throw new StoreError('stopped');
    this.#leader.start();
    this.#life?.start();
    // A member that was removed while it was down never becomes ready, so `removed` also ends the
    // wait.
    await Promise.race([replica.whenReady().then(() => publish(this.#parts)), this.removed]);
    this.#scheduleSnapshots();
  }

  header(): NodeHeader {
    const { machine, replica } = this.#parts;
    return { ...replica.identity, revision: machine.revision, raftTerm: replica.term };
  }

  storeFor(caller?: Caller): NodeStore {
    return caller ? new MemberStore(this.#parts, caller) : this.store;
  }

  pulse(): NodePulse {
    const { replica, machine } = this.#parts;
    const { role, leader, term, lastIndex, commitIndex, appliedIndex, patience } = replica;
    return {
      role: role === 'leader' || role === 'follower' ? role : 'candidate',
      ...{ leader, term, lastIndex, commitIndex, appliedIndex },
      ...{ heardMs: patience.heardMs, patienceMs: patience.timeoutMs },
      compactRevision: machine.compactRevision,
    };
  }

  nameOf(member: bigint): string {
    const known = this.#parts.machine.members.list().find(({ id }) => id === member);
    return known === undefined || known.name === '' ? member.toString(16) : known.name;
  }

  get hasLeader(): boolean {
    return this.#parts.replica.hasLeader;
  }

  get isLeader(): boolean {
    return this.#parts.replica.isLeader;
  }

  get isLearner(): boolean {
    return this.#parts.replica.isLearner;
  }

  get maxTxnOps(): number {
    return this.#parts.options.maxTxnOps;
  }

  get unreachable(): readonly MemberInfo[] {
    const { replica, machine, transport } = this.#parts;
    const ids = unreachableOf(replica, transport);
    return machine.members.list().filter(({ id }) => ids.includes(id));
  }

  metrics(): readonly MetricFamily[] {
    const ofSnapshots = this.#snapshots ? scheduleMetrics(this.#snapshots.status()) : [];
    return [...memberMetrics(this.#parts), ...ofSnapshots];
  }

  onLeaderChange(listener: (leader: bigint) => void): () => void {
    const { replica } = this.#parts;
    return replica.onStateChange(() => {
      listener(replica.leader);
    });
  }

  /** Publishes client URLs that are known only after listening, instead of `options.clientUrls`. */
  tellClientUrls(clientUrls: readonly string[]): Promise<void> {
    return publish(this.#parts, clientUrls);
  }

  /**
   * Atomically replaces the store's contents with `rows`, without leases or history. Revisions keep
   * increasing, everything before the returned revision is compacted, and open watches get an event
   * for each changed key. Users and roles are kept. It requires a single-member cluster, because
   * other members may not support the command.
   * @throws StoreError 'request-too-large' above 32 MiB, unless the log is in memory.
   */
  async reset(rows: readonly ResetRow[] = []): Promise<Revision> {
    const { replica, writer, machine, options } = this.#parts;
    const { voters, learners } = replica.membership;
    assert(voters.length + learners.length === 1, 'only a store of one member can be reset');
    const { revision } = await writer.write({ type: 'reset', rows }, 'reset');
    // The old data counts against the quota until it is compacted, so wait if there is much of it.
    if (options.quotaBytes > 0 && machine.sizeBytes > options.quotaBytes / 2)
      await machine.compactionDone();
    return revision;
  }

  close(): Promise<void> {
    this.#closed ??= this.#shutDown();
    return this.#closed;
  }

  #scheduleSnapshots(): void {
    const { options, clock } = this.#parts;
    const { snapshots, onSnapshotFailed } = options;
    if (!snapshots || this.#closed) return;
    this.#snapshots = startSnapshotSchedule(snapshots, {
      clock,
      snapshot: () => this.maintenance.snapshot(),
      ...(onSnapshotFailed && { onFailed: onSnapshotFailed }),
    });
  }

  async #shutDown(): Promise<void> {
    this.#life?.stop();
    this.#leader.stop();
    try {
      await this.#snapshots?.stop();
      await this.#parts.replica.stop();
    } finally {
      this.#release();
    }
  }
}
