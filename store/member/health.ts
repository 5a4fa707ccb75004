// Decides whether this member can serve. It reports the cause to the probes, the log and the
// metrics, and makes a leader that cannot serve transfer its leadership.
//
// A stall is measured by counting polls instead of reading the clock. A blocked event loop or a
// paused process delays the polls too, so neither looks like a stalled disk.
import { sleep, type Clock } from '../../runtime/time/clock.ts';
import { metric, type MetricFamily } from '../../runtime/metrics/metrics.ts';
import { computeRequestTimeoutMs } from '../consensus/limits.ts';
import type { Replica } from '../consensus/replica.ts';
import { StoreError } from '../errors.ts';
import type { HealthProblem } from '../member-api.ts';
import { BackendUnusableError } from '../recovery-advice.ts';
import type { MemberSettings } from './options.ts';

const pollIntervalMs = 500;

/**
 * A WAL write may take one request timeout. A backend commit or an apply may take this many, because
 * it can be large: requests do not wait for a commit, and a long apply delays every member alike.
 */
const largeTaskTimeouts = 4;

const reasons = {
  wal: 'the disk has stalled: a write to the write-ahead log has not finished',
  backend: 'the disk has stalled: a commit to the database has not finished',
  apply: 'a committed log entry has not been applied',
  corruption: "this member's data differs from the majority's",
  read: 'linearizable reads time out: the disk or the connection to the leader is too slow',
} as const satisfies Record<HealthProblem['cause'], string>;

/** Detects that the same task is in progress at every poll for `limitMs`. */
class StallDetector {
  readonly #limitMs: number;
  #task: unknown;
  #elapsedMs = 0;

  constructor(limitMs: number) {
    this.#limitMs = limitMs;
  }

  /** True if the task has used half of its time. */
  get isSuspected(): boolean {
    return 2 * this.#elapsedMs >= this.#limitMs;
  }

  /** @param task identifies the task in progress, and is undefined if there is none. */
  isStalled(task: unknown): boolean {
    const isSame = task !== undefined && task === this.#task;
    this.#elapsedMs = isSame ? this.#elapsedMs + pollIntervalMs : 0;
    this.#task = task;
    return this.#elapsedMs >= this.#limitMs;
  }
}

export class MemberHealth {
  /** The verdict of the leader's last hash check on this member. */
  hasDifferentData = false;
  readonly #replica: Replica;
  readonly #options: MemberSettings;
  readonly #timeoutMs: number;
  readonly #wal: StallDetector;
  readonly #backend: StallDetector;
  readonly #apply: StallDetector;
  readonly #read: StallDetector;
  #isProbing = false;
  #problem: HealthProblem | undefined;

  constructor(replica: Replica, options: MemberSettings) {
    this.#replica = replica;
    this.#options = options;
    this.#timeoutMs = computeRequestTimeoutMs(options.electionMs);
    this.#wal = new StallDetector(this.#timeoutMs);
    this.#backend = new StallDetector(largeTaskTimeouts * this.#timeoutMs);
    this.#apply = new StallDetector(largeTaskTimeouts * this.#timeoutMs);
    this.#read = new StallDetector(this.#timeoutMs);
  }

  get problem(): HealthProblem | undefined {
    return this.#problem;
  }

  /** Unlike `problem`, this does not wait for the next poll, and no stall takes precedence over it. */
  get isCorrupt(): boolean {
    const { machine, identity } = this.#replica;
    const hasOwnAlarm = machine.memberAlarms.some(
      ({ alarm, member }) => alarm === 'corrupt' && member === identity.memberId,
    );
    return this.hasDifferentData || hasOwnAlarm || machine.damage !== undefined;
  }

  /** Polls until `signal` aborts. */
  async run(clock: Clock, signal: AbortSignal): Promise<void> {
    let nextTransferMs = -Infinity;
    for (;;) {
      await sleep(clock, pollIntervalMs, signal);
      if (signal.aborted) return;
      this.#update();
      if (this.#read.isSuspected && !this.#isProbing) void this.#probeReads();
      // Reads that fail on a leader with a working disk would fail on the next leader too.
      if (!this.#problem || this.#problem.cause === 'read') continue;
      if (!this.#replica.isLeader || clock.monotonic() < nextTransferMs) continue;
      if (!this.#replica.transferToBestVoter()) continue;
      // A transfer holds up writes, and the next leader may have the same problem.
      nextTransferMs = clock.monotonic() + this.#timeoutMs;
    }
  }

  metric(): MetricFamily {
    return metric(
      'gauge',
      'frontdesk_store_unhealthy',
      'Whether this member cannot serve for this cause (1) or not (0).',
      Object.keys(reasons).map((cause) => ({
        labels: { cause },
        value: Number(cause === this.#problem?.cause),
      })),
    );
  }

  /**
   * Keeps a read waiting until one succeeds. A member that is not ready gets no reads from clients,
   * and would otherwise count as recovered when the last one has timed out.
   */
  async #probeReads(): Promise<void> {
    this.#isProbing = true;
    for (let isTimedOut = true; isTimedOut && this.#replica.hasLeader;) {
      isTimedOut = await this.#replica.confirmReadByQuorum().then(
        () => false,
        (error: unknown) => error instanceof StoreError && error.code === 'timeout',
      );
    }
    this.#isProbing = false;
  }

  #update(): void {
    const cause = this.#findCause();
    if (cause === this.#problem?.cause) return;
    const damage = cause === 'corruption' ? this.#replica.machine.damage : undefined;
    this.#problem = cause && { cause, reason: damage ? this.#explain(damage) : reasons[cause] };
    const { onNotice } = this.#options;
    if (this.#problem) onNotice?.('this member cannot serve', { ...this.#problem });
    else onNotice?.('this member can serve again', {});
  }

  #explain(damage: Error): string {
    const canRepair =
      damage instanceof BackendUnusableError && this.#replica.otherMembers.length > 0;
    return canRepair ? `${damage.problem}. Restart this member to repair it` : damage.message;
  }

  #findCause(): HealthProblem['cause'] | undefined {
    const { machine, runningSave, appliedIndex, commitIndex } = this.#replica;
    const { hasLeader, readProgress } = this.#replica;
    // Each detector must see every poll.
    const isWalStalled = this.#wal.isStalled(runningSave);
    const isBackendStalled = this.#backend.isStalled(machine.runningCommit);
    const isApplyStalled = this.#apply.isStalled(
      appliedIndex < commitIndex ? appliedIndex : undefined,
    );
    // /readyz and /health check for a leader separately.
    const areReadsStalled = this.#read.isStalled(hasLeader ? readProgress : undefined);
    if (isWalStalled) return 'wal';
    if (isBackendStalled) return 'backend';
    if (isApplyStalled) return 'apply';
    if (this.isCorrupt) return 'corruption';
    return areReadsStalled ? 'read' : undefined;
  }
}
