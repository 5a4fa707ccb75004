// A running member of the store's cluster. It combines the KV, Cluster, Maintenance and Auth APIs
// with the leader's duties. Create one with openMember(). See docs/internals/architecture.md for its
// durability guarantees.
import assert from 'node:assert/strict';
import { shellQuote } from '../../runtime/shell/shell-quote.ts';
import { listsMember } from '../backup/lists-member.ts';
import { scheduleMetrics } from '../backup/schedule-metrics.ts';
import { SnapshotScheduler } from '../backup/schedule.ts';
import type { SealKeys } from '../backup/sealed-keys.ts';
import { requireFreeSpace } from '../backup/snapshot-space.ts';
import { sleep } from '../../runtime/time/clock.ts';
import type { ClusterOperations, PeerSettings } from '../cluster-operations.ts';
import { assignHistoryId, backfillHistoryId } from '../consensus/assign-history-id.ts';
import { StoreError } from '../errors.ts';
import type { Revision } from '../kv.ts';
import type { MetricFamily } from '../../runtime/metrics/metrics.ts';
import type {
  AuthAdmin,
  Caller,
  ClusterAdmin,
  HealthProblem,
  MemberInfo,
  NodeHeader,
  NodeMaintenance,
  MemberRaftStatus,
  MemberKeyValueStore,
  MemberApi,
} from '../member-api.ts';
import type { ResetKeyValue } from '../state/command.ts';
import { Cluster } from './cluster.ts';
import { findUnreachableVoters, type ClusterMonitor } from './cluster-monitor.ts';
import { syncHeapAlarm } from './heap-alarm.ts';
import { requestRole } from './join.ts';
import { forwardToLeader } from './leader/forward-to-leader.ts';
import { HashCheck } from './leader/hash-check.ts';
import { Leader } from './leader/leader.ts';
import { listKeptFiles } from './kept-files.ts';
import { Maintenance } from './maintenance.ts';
import { openAuth } from './member-auth.ts';
import { MemberStore } from './member-store.ts';
import { memberMetrics, peerMetrics } from './metrics.ts';
import type { MemberDeps, BaseMemberDeps } from './member-deps.ts';
import { Operations } from './operations.ts';
import { publishAttributes, reconcilePeerUrls } from './publish-attributes.ts';
import { reportTaskFailure } from './task-failure.ts';
import { reportSpace } from './notices.ts';
import { readPeerSettings } from './peer-settings.ts';
import { reportSettingDifferences } from './setting-differences.ts';
import { openSnapshotFiles, type SnapshotFiles } from './snapshot-files.ts';
import type { Target } from './start/start-inputs.ts';
import { MembershipGuard } from './start/membership-guard.ts';
import { verifyDaily } from './verify-daily.ts';

const promotionPollMs = 100;

export class Member implements MemberApi {
  readonly name: string;
  /** Access to all data without permission checks. Closing it closes the member. */
  readonly store: MemberKeyValueStore;
  readonly cluster: ClusterAdmin;
  readonly operations: ClusterOperations;
  readonly maintenance: NodeMaintenance;
  readonly auth: AuthAdmin;
  readonly removed: Promise<void>;
  readonly #deps: MemberDeps;
  readonly #leader: Leader;
  readonly #maintenance: Maintenance;
  readonly #hashCheck: HashCheck;
  readonly #guard: MembershipGuard;
  readonly #stopping = new AbortController();
  readonly #monitor: ClusterMonitor | undefined;
  readonly #release: () => void;
  #snapshots: SnapshotScheduler | undefined;
  #erasedRevision = -1;
  #promotesItself = false;
  #closed: Promise<void> | undefined;

  /**
   * @param monitor absent if cluster events are not needed.
   * @param release releases the data directory lock.
   */
  constructor(shared: BaseMemberDeps, monitor: ClusterMonitor | undefined, release: () => void) {
    const leader = new Leader(shared);
    const deps: MemberDeps = {
      ...shared,
      forwardToLeader: (request) =>
        forwardToLeader(shared, (localRequest) => leader.handleRequest(localRequest), request),
    };
    this.#deps = deps;
    this.#leader = leader;
    this.#hashCheck = new HashCheck(deps, deps.options.corruptCheckMs);
    this.#monitor = monitor;
    this.#release = release;
    this.name = deps.options.name;
    this.removed = deps.replica.removed;
    this.store = new MemberStore(deps, undefined, () => this.close());
    this.cluster = new Cluster(deps);
    const operations = new Operations(deps);
    this.operations = operations;
    this.#guard = new MembershipGuard(deps, () => operations.instanceId);
    this.#maintenance = new Maintenance(deps);
    this.maintenance = this.#maintenance;
    this.auth = openAuth(deps);
    this.onLeaderChange((id) => {
      deps.counters.observeLeader(id);
    });
  }

  /**
   * Resolves when a leader is known, this member has caught up, and its name is published.
   * @param target what the --join target has answered.
   * @throws StoreError 'stopped' if the member is closed meanwhile.
   */
  async start(target: Target): Promise<void> {
    const { replica, options, clock } = this.#deps;
    const snapshotFiles = options.snapshots && openSnapshotFiles(options);
    void snapshotFiles?.space?.monitor(clock, this.#stopping.signal);
    await replica.start((request, from) => {
      // A sender without a member ID may only list the members.
      if (from === undefined && request.type !== 'members')
        return Promise.reject(new StoreError('permission-denied'));
      return this.#leader.handleRequest(request);
    }, this.#guard.onForeignCaller);
    if (this.#closed) throw new StoreError('stopped');
    this.#leader.start();
    this.#monitor?.start();
    void this.#deps.health.run(clock, this.#stopping.signal);
    this.#guard.watchTarget(target, this.#stopping.signal).catch(options.onFatal);
    // A member that was removed while it was down never becomes ready, so `removed` also ends the
    // wait.
    await Promise.race([this.#becomeReady(), this.removed]);
    if (snapshotFiles) this.#openSnapshotSchedule(snapshotFiles);
    void reportSpace(this.#deps, this.#stopping.signal);
    void syncHeapAlarm(this.#deps, this.#stopping.signal);
    void verifyDaily(this.#deps, this.#stopping.signal);
  }

  async #becomeReady(): Promise<void> {
    const deps = this.#deps;
    const { replica, transport, options } = deps;
    const { signal } = this.#stopping;
    await replica.whenReady();
    if (transport.checksHistory) await assignHistoryId(deps);
    await publishAttributes(deps);
    this.#monitor?.onReady();
    if (!options.transport) return;
    await this.#guard.waitForCallers(signal);
    await reconcilePeerUrls(deps);
    if (transport.checksHistory) backfillHistoryId(deps, signal).catch(options.onFatal);
    void this.#hashCheck.run(signal, reportTaskFailure(options, "compare the members' hashes"));
    if (options.waitsForPromotion && replica.isLearner) await this.#waitForPromotion();
    reportSettingDifferences(deps, this.operations, signal).catch(
      reportTaskFailure(options, "compare the members' settings"),
    );
  }

  async #waitForPromotion(): Promise<void> {
    const { replica, clock, options, onEvent } = this.#deps;
    const { signal } = this.#stopping;
    const id = replica.identity.memberId.toString(16);
    const reported = new Set<string>();
    const reportOnce = (reason: string): void => {
      if (!reported.has(reason)) onEvent({ type: 'not-ready', reason });
      reported.add(reason);
    };
    if (options.join) this.#promotesItself = true;
    else reportOnce(`this member is a learner and has caught up: run etcdctl member promote ${id}`);
    while (replica.isLearner) {
      const result = options.join ? await requestRole(this.#deps, 'member-promote') : 'done';
      if (result !== 'done') reportOnce(`waiting for the promotion: ${result.message}`);
      await sleep(clock, promotionPollMs, signal);
      if (signal.aborted) throw new StoreError('stopped');
    }
  }

  /**
   * Makes a member that has just joined a learner again. Call it if the program cannot start, because
   * the exit of a second voter would leave the first without a quorum. The next start rejoins.
   */
  async undoPromotion(): Promise<void> {
    if (!this.#promotesItself) return;
    const result = await requestRole(this.#deps, 'member-demote');
    if (result !== 'done') this.#deps.options.onTaskFailed?.('become a learner again', result);
  }

  header(): NodeHeader {
    const { machine, replica } = this.#deps;
    const { clusterId, memberId } = replica.identity;
    return { clusterId, memberId, revision: machine.revision, raftTerm: replica.term };
  }

  storeFor(caller?: Caller): MemberKeyValueStore {
    return caller ? new MemberStore(this.#deps, caller) : this.store;
  }

  raftStatus(): MemberRaftStatus {
    const { replica, machine } = this.#deps;
    const { role, leader, term, lastIndex, commitIndex, appliedIndex, electionTimer } = replica;
    return {
      role: role === 'leader' || role === 'follower' ? role : 'candidate',
      leader,
      term,
      lastIndex,
      commitIndex,
      appliedIndex,
      electionElapsedMs: electionTimer.elapsedMs,
      electionTimeoutMs: electionTimer.timeoutMs,
      compactRevision: machine.compactRevision,
    };
  }

  nameOf(member: bigint): string {
    return this.#deps.machine.members.nameOf(member);
  }

  get knownMembers(): readonly MemberInfo[] {
    return this.#deps.machine.members.list();
  }

  get hasLeader(): boolean {
    return this.#deps.replica.hasLeader;
  }

  get isLeader(): boolean {
    return this.#deps.replica.isLeader;
  }

  get isLearner(): boolean {
    return this.#deps.replica.isLearner;
  }

  get healthProblem(): HealthProblem | undefined {
    return this.#deps.health.problem;
  }

  get maxTxnOps(): number {
    return this.#deps.options.maxTxnOps;
  }

  get unreachable(): readonly MemberInfo[] {
    const { replica, machine, transport } = this.#deps;
    const ids = findUnreachableVoters(replica, transport);
    return machine.members.list().filter(({ id }) => ids.includes(id));
  }

  metrics(): readonly MetricFamily[] {
    const snapshotMetrics = this.#snapshots ? scheduleMetrics(this.#snapshots.status()) : [];
    return [
      ...memberMetrics(this.#deps),
      this.#deps.health.metric(),
      ...peerMetrics(this.#deps, this.#hashCheck),
      ...snapshotMetrics,
    ];
  }

  readPeerSettings(): Promise<readonly PeerSettings[]> {
    return readPeerSettings(this.#deps);
  }

  finishWrites(): Promise<void> {
    return this.#deps.replica.finishWrites();
  }

  onLeaderChange(listener: (leader: bigint) => void): () => void {
    const { replica } = this.#deps;
    return replica.onStateChange(() => {
      listener(replica.leader);
    });
  }

  /**
   * Undefined without `options.snapshots`. The program starts the schedule, because only it knows
   * when the store has its initial data.
   */
  get snapshotSchedule(): Pick<SnapshotScheduler, 'start' | 'requireRevision'> | undefined {
    return this.#snapshots;
  }

  /** Adds sealed keys to every later snapshot, whichever API or schedule asks for it. */
  sealSnapshots(sealKeys: SealKeys): void {
    this.#maintenance.sealKeys = sealKeys;
  }

  /** Runs `prepare` before every later snapshot, which fails if that rejects. */
  prepareSnapshots(prepare: () => Promise<void>): void {
    this.#maintenance.prepareSnapshot = prepare;
  }

  /**
   * Removes the compacted revisions from this member's database, WAL and scheduled snapshots, where
   * their bytes would otherwise stay. It resolves to the other files that may hold them.
   * @param revision The store's revision at the compaction.
   */
  async eraseCompacted(revision: number): Promise<readonly string[]> {
    const { replica, machine, options } = this.#deps;
    // A repeat after a failed snapshot must not rewrite the database again.
    if (this.#erasedRevision < revision) {
      await this.#maintenance.flush();
      if (options.dataDir !== undefined) requireFreeSpace(options.dataDir, machine.bytesInUse());
      await this.#maintenance.defragment(undefined, true);
      await replica.discardLog();
      this.#erasedRevision = revision;
    }
    await this.#snapshots?.replaceAll();
    return listKeptFiles(options, revision + 1);
  }

  /** Publishes client URLs that are known only after listening, instead of `options.clientUrls`. */
  publishClientUrls(clientUrls: readonly string[]): Promise<void> {
    return publishAttributes(this.#deps, clientUrls);
  }

  /**
   * Atomically replaces the store's contents with `kvs`, without leases or history. Revisions keep
   * increasing, everything before the returned revision is compacted, and open watches get an event
   * for each changed key. Users and roles are kept. It requires a single-member cluster, because
   * other members may not support the command.
   * @throws StoreError 'request-too-large' above 32 MiB, unless the log is in memory.
   */
  async reset(kvs: readonly ResetKeyValue[] = []): Promise<Revision> {
    const { replica, proposer, machine, options } = this.#deps;
    const { voters, learners } = replica.membership;
    assert(voters.length + learners.length === 1, 'only a store of one member can be reset');
    const { revision } = await proposer.write({ type: 'reset', rows: kvs }, 'reset');
    // The old data counts against the quota until it is compacted, so wait if there is much of it.
    if (options.quotaBytes > 0 && machine.sizeBytes > options.quotaBytes / 2)
      await machine.compactionDone();
    return revision;
  }

  close(): Promise<void> {
    this.#closed ??= this.#shutDown();
    return this.#closed;
  }

  #openSnapshotSchedule({ directory, space }: SnapshotFiles): void {
    const { options, clock, machine, replica } = this.#deps;
    const { snapshots, onSnapshotFailed } = options;
    if (!snapshots || this.#closed) return;
    this.#snapshots = new SnapshotScheduler(snapshots, {
      clock,
      directory,
      space,
      startRevision: machine.revision,
      snapshot: (signal) => this.#maintenance.confirmedSnapshot(signal),
      isEmpty: () => machine.revision <= 1,
      listsThisMember: (path) => listsMember(path, replica.identity.memberId),
      onDataLost: (path) =>
        options.onNotice?.('the store starts empty beside snapshots with data', {
          advice: `The newest may be another server's. If it is this server's, stop the server and run frontdesk recover --data-dir=${shellQuote(options.dataDir ?? 'DIR')} --from=${shellQuote(path)}`,
        }),
      ...(onSnapshotFailed && { onFailed: onSnapshotFailed }),
    });
  }

  async #shutDown(): Promise<void> {
    this.#stopping.abort();
    this.#monitor?.stop();
    this.#leader.stop();
    try {
      await this.#snapshots?.stop();
      await this.#deps.replica.stop();
    } finally {
      this.#release();
    }
  }
}
