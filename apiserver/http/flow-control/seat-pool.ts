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
}

/** The pool's view of a priority level. */
export interface Holder {
  readonly limits: SeatLimits;
  seatsUsed: number;
  /** The number of queued requests. */
  waiting: number;
}

export class SeatPool {
  readonly #away: () => number;
  #total = 0;
  #holders: readonly Holder[] = [];
  /** Seats that are in use or reserved for a level that does not lend them. */
  #reserved = 0;

  /**
   * @param pendingExternalCalls counts the requests that wait for a webhook, whose seats count as
   * free
   */
  constructor(away: () => number = () => 0) {
    this.#away = away;
  }

  /** Replaces the total and the set of levels after a configuration change. */
  deal(total: number, holders: readonly Holder[]): void {
    this.#total = total;
    this.#holders = holders;
    this.#reserved = holders.reduce((sum, holder) => sum + reservedBy(holder), 0);
  }

  /** Takes seats for a level. Returns false if they are not available now. */
  take(holder: Holder, seats: number): boolean {
    if (!this.#mayTake(holder, seats)) return false;
    this.#change(holder, seats);
    return true;
  }

  give(holder: Holder, seats: number): void {
    this.#change(holder, -seats);
  }

  #mayTake(holder: Holder, seats: number): boolean {
    const { limits, seatsUsed } = holder;
    const used = seatsUsed + seats - this.#away();
    // A request that is wider than the level's limit may run if the level is otherwise idle.
    if (used <= limits.lower || seatsUsed === 0) return true;
    if (used > limits.upper) return false;
    const more = Math.max(seatsUsed + seats, limits.lower) - reservedBy(holder);
    if (this.#reserved + more - this.#away() > this.#total) return false;
    return (
      used <= limits.nominal || !this.#holders.some((other) => other !== holder && lacks(other))
    );
  }

  #change(holder: Holder, seats: number): void {
    this.#reserved -= reservedBy(holder);
    holder.seatsUsed += seats;
    this.#reserved += reservedBy(holder);
  }
}

const reservedBy = ({ limits, seatsUsed }: Holder): number => Math.max(seatsUsed, limits.lower);

const lacks = ({ limits, seatsUsed, waiting }: Holder): boolean =>
  waiting > 0 && seatsUsed < limits.nominal;
