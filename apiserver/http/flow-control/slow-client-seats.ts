// Tracks requests that hold seats while waiting for their client to send a body or read a response.
// A client can stall for a minute at the cost of only a connection. When other requests are queued,
// stalled requests of the client that holds the most seats this way are evicted.
import { askerOf } from '../../apimachinery/user-info.js';
import { Slots } from '../filters/slot-array.js';
import type { Ticket } from './priority-level.js';

/**
 * Nearly all bodies and responses are transferred within this time. Queued requests retry eviction
 * at the same interval.
 */
export const arrivingMs = 1_000;

interface Arrival {
  readonly ticket: Ticket;
  readonly sinceMs: number;
  readonly giveUp: () => void;
  /** Negative once the wait has ended or the request was evicted. */
  slot: number;
}

export class Arrivals {
  readonly #open = new Slots<Arrival>();

  /**
   * Registers a wait. `evict` must end the request and release its seats. Returns a function to
   * call when the wait ends.
   */
  add(ticket: Ticket, nowMs: number, giveUp: () => void): () => void {
    const arrival = { ticket, sinceMs: nowMs, giveUp, slot: 0 };
    arrival.slot = this.#open.add(arrival);
    return () => {
      this.#forget(arrival);
    };
  }

  #forget(arrival: Arrival): void {
    if (arrival.slot >= 0) this.#open.delete(arrival.slot);
    arrival.slot = -1;
  }

  /**
   * Evicts stalled requests to free seats for `waiting`. Does nothing unless another client holds
   * more stalled seats than the waiting client would hold. Also does nothing unless `waiting` is
   * first in its queue, because the requests ahead of it will pass their seats on.
   */
  makeRoomFor(waiting: Ticket, nowMs: number): void {
    if (waiting.state !== 'waiting' || waiting.queue?.waiting[0] !== waiting) return;
    const late = this.#lateFor(waiting, nowMs);
    if (late.size === 0) return;
    const own = askerOf(waiting.asked.user);
    let most = waiting.seats + seatsOf(late.get(own) ?? []);
    let greediest: readonly Arrival[] = [];
    for (const [asker, arrivals] of late) {
      const seats = seatsOf(arrivals);
      if (asker === own || seats <= most) continue;
      most = seats;
      greediest = arrivals;
    }
    let freed = 0;
    for (const arrival of greediest) {
      if (freed >= waiting.seats) return;
      freed += arrival.ticket.seats;
      this.#forget(arrival);
      arrival.giveUp();
    }
  }

  /**
   * Groups stalled requests by client. Each client's oldest is exempt, so that a client on a slow
   * link can still complete requests one at a time under any load.
   */
  #lateFor(waiting: Ticket, nowMs: number): ReadonlyMap<string, readonly Arrival[]> {
    const late = new Map<string, Arrival[]>();
    const found = this.#open
      .items()
      .filter(({ ticket, sinceMs }) => nowMs - sinceMs >= arrivingMs && mayHelp(ticket, waiting))
      .sort((a, b) => a.sinceMs - b.sinceMs);
    for (const arrival of found) {
      const asker = askerOf(arrival.ticket.asked.user);
      const others = late.get(asker);
      if (others === undefined) late.set(asker, []);
      else others.push(arrival);
    }
    return late;
  }
}

const seatsOf = (arrivals: readonly Arrival[]): number =>
  arrivals.reduce((sum, { ticket }) => sum + ticket.seats, 0);

/**
 * Returns true if the request holds seats of the waiting request's level, or of a level that has
 * used up its nominal share.
 */
const mayHelp = ({ level, state, isBeside }: Ticket, waiting: Ticket): boolean =>
  state === 'running' &&
  !level.isExempt &&
  !isBeside &&
  (level === waiting.level || !level.hasLess);
