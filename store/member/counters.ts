// The metrics that a member updates as events happen. metrics.ts computes the rest at scrape time.
import type { Clock } from '../../runtime/time/clock.ts';
import { StoreError, type StoreErrorCode } from '../errors.ts';
import { BucketCounts, metric, type MetricFamily } from '../../runtime/metrics/metrics.ts';

/** Errors that mean that a proposal was never submitted, or that its outcome is unknown. */
const failures: readonly StoreErrorCode[] = [
  ...(['timeout', 'timeout-leader-lost', 'stopped', 'too-many-requests', 'no-leader'] as const),
];

/** etcd's buckets for disk latency: 1 ms, doubling up to 8.2 s. */
const diskSecondsBounds = Array.from({ length: 14 }, (_, index) => 0.001 * 2 ** index);

export class MemberCounters {
  readonly walSync = new BucketCounts(diskSecondsBounds);
  readonly commit = new BucketCounts(diskSecondsBounds);
  repairs = 0;
  readonly #clock: Clock;
  #pending = 0;
  #failed = 0;
  #leaderChanges = 0;
  #leader = 0n;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  async sync(sync: () => Promise<void>): Promise<void> {
    const startedMs = this.#clock.monotonic();
    await sync();
    this.walSync.observe((this.#clock.monotonic() - startedMs) / 1000);
  }

  onProposed(): void {
    this.#pending++;
  }

  onProposalSettled(error?: unknown): void {
    this.#pending--;
    if (error instanceof StoreError && failures.includes(error.code)) this.#failed++;
  }

  /** Counts the election of a new leader, but not the loss of one. */
  observeLeader(leader: bigint): void {
    if (leader === this.#leader || leader === 0n) return;
    this.#leader = leader;
    this.#leaderChanges++;
  }

  families(): readonly MetricFamily[] {
    return [
      metric(
        'histogram',
        'etcd_disk_wal_fsync_duration_seconds',
        'The latency distributions of fsync called by WAL.',
        this.walSync.lines(),
      ),
      metric(
        'histogram',
        'etcd_disk_backend_commit_duration_seconds',
        'The latency distributions of commit called by backend.',
        this.commit.lines(),
      ),
      metric(
        'counter',
        'etcd_server_leader_changes_seen_total',
        'The number of leader changes seen.',
        this.#leaderChanges,
      ),
      metric(
        'gauge',
        'etcd_server_proposals_pending',
        'The current number of pending proposals to commit.',
        this.#pending,
      ),
      metric(
        'counter',
        'etcd_server_proposals_failed_total',
        'The total number of failed proposals seen.',
        this.#failed,
      ),
      metric(
        'counter',
        'frontdesk_store_repairs_total',
        "The number of times that this process has replaced a damaged database with another member's.",
        this.repairs,
      ),
    ];
  }
}
