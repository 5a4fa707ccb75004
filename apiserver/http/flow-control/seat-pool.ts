// SeatPool: how many requests may be worked on at a time, dealt among the priority levels. A level always gets the seats that it does
// not lend, and whatever nobody needs up to what it may borrow; more than its nominal share only while no other level waits for
// its own. So what was lent is back as soon as a request of the borrower ends.

export interface SeatLimits {
  /** Its share of all seats. */
  readonly nominal: number;
  /** What it does not lend. */
  readonly lower: number;
  /** With all that it may borrow. */
  readonly upper: number;
}

/** A priority level, as far as the others are concerned. */
export interface Holder {
  readonly limits: SeatLimits;
  seatsUsed: number;
  /** Requests that have no seat yet. */
  waiting: number;
}

export class SeatPool {
  readonly #away: () => number;
  #total = 0;
  #holders: readonly Holder[] = [];
  /** Used, or kept for a level that does not lend them. */
  #reserved = 0;

  /** @param away requests that have seats, but wait for somebody else: theirs are free meanwhile */
  constructor(away: () => number = () => 0) {
    this.#away = away;
  }

  /** Limits may have changed, holders may have come and gone. */
  deal(total: number, holders: readonly Holder[]): void {
    this.#total = total;
    this.#holders = holders;
    this.#reserved = holders.reduce((sum, holder) => sum + reservedBy(holder), 0);
  }

  /** False: there are none for this level now. */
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
    // What is wider than the level has it for itself.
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
