// Divides the server's concurrency limit among priority levels. A level can always use the seats
// that it does not lend. It can use idle seats up to its upper limit, but exceeds its nominal share
// only while no other level is waiting below its own. Lent seats therefore return as soon as a
// request of the borrower ends.

export interface SeatLimits {
  /** The level's share of all seats. */
  readonly nominal: number;
  /** The seats that the level never lends. */
  readonly lower: number;
  /** The nominal seats plus the most that the level may borrow. */
  readonly upper: number;
  /**
   * True if the level has a `borrowingLimitPercent`. Each of its requests then counts against
   * `upper`, even one that waits for another server or comes from an idle queue.
   */
  readonly isStrict?: boolean;
}

/** The pool's view of a priority level. */
export interface SeatHolder {
  readonly limits: SeatLimits;
  seatsUsed: number;
  /** The number of queued requests. */
  waiting: number;
}

export class SeatPool {
  readonly #pendingExternalCalls: () => number;
  #total = 0;
  #holders: readonly SeatHolder[] = [];
  /** Seats that are in use or reserved for a level that does not lend them. */
  #reserved = 0;

  /**
   * @param pendingExternalCalls counts the requests that wait for a webhook, whose seats count as
   * free
   */
  constructor(pendingExternalCalls: () => number = () => 0) {
    this.#pendingExternalCalls = pendingExternalCalls;
  }

  /** Replaces the total and the set of levels after a configuration change. */
  configure(total: number, holders: readonly SeatHolder[]): void {
    this.#total = total;
    this.#holders = holders;
    this.#reserved = holders.reduce((sum, holder) => sum + reservedBy(holder), 0);
  }

  /** Takes seats for a level. Returns false if they are not available now. */
  take(holder: SeatHolder, seats: number): boolean {
    if (!this.#mayTake(holder, seats)) return false;
    this.#addSeatsUsed(holder, seats);
    return true;
  }

  release(holder: SeatHolder, seats: number): void {
    this.#addSeatsUsed(holder, -seats);
  }

  #mayTake(holder: SeatHolder, seats: number): boolean {
    const { limits, seatsUsed } = holder;
    // A request that is wider than the level's limit may run if the level is otherwise idle.
    if (seatsUsed === 0) return true;
    if (limits.isStrict === true && seatsUsed + seats > limits.upper) return false;
    const used = seatsUsed + seats - this.#pendingExternalCalls();
    if (used <= limits.lower) return true;
    if (used > limits.upper) return false;
    // The level's first `lower` seats are already counted in `#reserved`.
    const additional = Math.max(seatsUsed + seats, limits.lower) - reservedBy(holder);
    if (this.#reserved + additional - this.#pendingExternalCalls() > this.#total) return false;
    return (
      used <= limits.nominal || !this.#holders.some((other) => other !== holder && isStarved(other))
    );
  }

  #addSeatsUsed(holder: SeatHolder, seats: number): void {
    this.#reserved -= reservedBy(holder);
    holder.seatsUsed += seats;
    this.#reserved += reservedBy(holder);
  }
}

const reservedBy = ({ limits, seatsUsed }: SeatHolder): number => Math.max(seatsUsed, limits.lower);

const isStarved = ({ limits, seatsUsed, waiting }: SeatHolder): boolean =>
  waiting > 0 && seatsUsed < limits.nominal;
