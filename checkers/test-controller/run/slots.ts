// A semaphore that limits how many test runs are active at once (--parallel). A run that is only
// waiting can be "parked": it goes on, but gives its slot to the next run, so that the timeouts of
// many runs pass at the same time.

/** Each parked run keeps a cluster and a controller in memory. */
const maxParked = 32;
const minFreeBytesToPark = 1024 ** 3;
/**
 * No run is parked while the event loop is busier than this. Parked controllers still renew their
 * Leases, and too many would leave no time for the active runs.
 */
const maxUtilization = 0.75;
const utilizationWindowMs = 500;

/** Only Linux is checked, because other systems do not count the file cache as available memory. */
const hasSpareMemory = (): boolean =>
  process.platform !== 'linux' || process.availableMemory() > minFreeBytesToPark;

export class Slots {
  readonly #allowsParking: boolean;
  readonly #queue: (() => void)[] = [];
  #freeCount: number;
  #parkedCount = 0;
  #windowStart = performance.eventLoopUtilization();
  #isSaturated = false;

  /** A count of 1 turns parking off, because the runs may then share ports and must not overlap. */
  constructor(count: number) {
    this.#freeCount = count;
    this.#allowsParking = count > 1;
  }

  /** `work` may call `park` whenever it is waiting. An urgent call goes to the front of the queue. */
  async run<T>(work: (park: () => void) => Promise<T>, isUrgent = false): Promise<T> {
    if (this.#freeCount > 0) this.#freeCount -= 1;
    else await this.#waitInQueue(isUrgent);
    const slot = { isParked: false };
    const park = (): void => {
      if (slot.isParked || !this.#canPark()) return;
      slot.isParked = true;
      this.#parkedCount += 1;
      this.#release();
    };
    try {
      return await work(park);
    } finally {
      if (slot.isParked) this.#parkedCount -= 1;
      else this.#release();
    }
  }

  #waitInQueue(isUrgent: boolean): Promise<void> {
    return new Promise((resolve) => {
      if (isUrgent) this.#queue.unshift(resolve);
      else this.#queue.push(resolve);
    });
  }

  #canPark(): boolean {
    if (!this.#allowsParking || this.#parkedCount >= maxParked) return false;
    return this.#hasSpareTime() && hasSpareMemory();
  }

  /** Whether this process's event loop had time to spare in the last complete window. */
  #hasSpareTime(): boolean {
    const { idle, active, utilization } = performance.eventLoopUtilization(this.#windowStart);
    if (idle + active >= utilizationWindowMs) {
      this.#windowStart = performance.eventLoopUtilization();
      this.#isSaturated = utilization > maxUtilization;
    }
    return !this.#isSaturated;
  }

  /** Passes a slot to the next run in the queue, if there is one. */
  #release(): void {
    const next = this.#queue.shift();
    if (next === undefined) this.#freeCount += 1;
    else next();
  }
}
