// APF counters for one FlowSchema and priority level. They are plain numbers, because every request
// updates them.

export type RejectReason = 'queue-full' | 'concurrency-limit' | 'time-out' | 'cancelled';

/** Histogram bucket bounds in seconds, the same as kube-apiserver's. */
export const timeBuckets = [0, 0.005, 0.02, 0.05, 0.1, 0.2, 0.5, 1, 2, 5, 10, 15, 30];

export class DurationHistogram {
  count = 0;
  sumSeconds = 0;
  /** Non-cumulative counts, with one extra bucket for +Inf. */
  readonly buckets: number[] = new Array<number>(timeBuckets.length + 1).fill(0);

  add(ms: number): void {
    const seconds = ms / 1000;
    let index = 0;
    while (index < timeBuckets.length && seconds > (timeBuckets[index] ?? 0)) index++;
    this.buckets[index] = (this.buckets[index] ?? 0) + 1;
    this.count++;
    this.sumSeconds += seconds;
  }
}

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
  readonly waits = new DurationHistogram();
  readonly rejectedWaits = new DurationHistogram();
  readonly runs = new DurationHistogram();

  constructor(schema: string, level: string) {
    this.schema = schema;
    this.level = level;
  }

  begin(seats: number, waitedMs: number): void {
    this.dispatched++;
    this.running++;
    this.seatsUsed += seats;
    this.waits.add(waitedMs);
  }

  end(seats: number, durationMs: number): void {
    this.running--;
    this.seatsUsed -= seats;
    this.runs.add(durationMs);
  }

  reject(reason: RejectReason, waitedMs: number): void {
    this.rejected[reason]++;
    this.rejectedWaits.add(waitedMs);
  }
}
