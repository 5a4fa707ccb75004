// APF counters for one FlowSchema and priority level. They are plain numbers, because every request
// updates them.
import { BucketCounts } from '../../../runtime/metrics/metrics.ts';

export type RejectReason = 'queue-full' | 'concurrency-limit' | 'time-out' | 'cancelled';

/** Histogram bucket bounds in seconds, the same as kube-apiserver's. */
const timeBuckets = [0, 0.005, 0.02, 0.05, 0.1, 0.2, 0.5, 1, 2, 5, 10, 15, 30];

export class FlowCounters {
  readonly schema: string;
  readonly level: string;
  running = 0;
  seatsUsed = 0;
  waiting = 0;
  seatsWaiting = 0;
  dispatched = 0;
  readonly rejected: Record<RejectReason, number> = {
    'queue-full': 0,
    'concurrency-limit': 0,
    'time-out': 0,
    cancelled: 0,
  };
  readonly waitSeconds = new BucketCounts(timeBuckets);
  readonly rejectedWaitSeconds = new BucketCounts(timeBuckets);
  readonly executionSeconds = new BucketCounts(timeBuckets);

  constructor(schema: string, level: string) {
    this.schema = schema;
    this.level = level;
  }

  begin(seats: number, waitedMs: number): void {
    this.dispatched++;
    this.running++;
    this.seatsUsed += seats;
    this.waitSeconds.observe(waitedMs / 1000);
  }

  end(seats: number, durationMs: number): void {
    this.running--;
    this.seatsUsed -= seats;
    this.executionSeconds.observe(durationMs / 1000);
  }

  reject(reason: RejectReason, waitedMs: number): void {
    this.rejected[reason]++;
    this.rejectedWaitSeconds.observe(waitedMs / 1000);
  }
}
