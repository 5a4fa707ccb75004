// Arrivals: requests that have seats, and wait for their clients: for the rest of a body, or until a piece of the answer is taken. A client
// may take a minute for either, and needs no more for it than a connection. So where somebody waits for seats those of before are given up,
// of whoever keeps most of them in that way.
import { askerOf } from '../../apimachinery/user-info.js';
import { Slots } from '../filters/slot-array.js';
import type { Ticket } from './priority-level.js';

/** Nearly all bodies are there by then, and nearly all answers. Who waits looks for room again as often. */
export const arrivingMs = 1_000;

interface Arrival {
  readonly ticket: Ticket;
  readonly sinceMs: number;
  readonly giveUp: () => void;
  /** Below 0: it is there, or given up. */
  slot: number;
}

export class Arrivals {
  readonly #open = new Slots<Arrival>();

  /** `giveUp`: the request ends, and leaves its seats. Returns what is to be called when it waits no more. */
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
   * Nothing happens where nobody keeps more seats so than `waiting` would have with its own, nor while it is behind others in its queue: they
   * leave it their seats.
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

  /** By who asks. The oldest of each is left out: who has a bad line gets one after the other through, however busy the server is. */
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

/** Seats of its own level, or such as another has borrowed. */
const mayHelp = ({ level, state, isBeside }: Ticket, waiting: Ticket): boolean =>
  state === 'running' &&
  !level.isExempt &&
  !isBeside &&
  (level === waiting.level || !level.hasLess);
