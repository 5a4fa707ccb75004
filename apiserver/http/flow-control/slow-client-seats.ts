// Tracks requests that hold seats while waiting for their client to send a body or read a response.
// A client can stall for a minute at the cost of only a connection. When other requests are queued,
// stalled requests of the client that holds the most seats this way are evicted.
import { fairnessKey } from '../../apimachinery/user-info.ts';
import { SlotArray } from '../filters/slot-array.ts';
import type { Ticket } from './priority-level.ts';

/**
 * Nearly all bodies and responses are transferred within this time. Queued requests retry eviction
 * at the same interval.
 */
export const slowClientThresholdMs = 1_000;

interface ClientWait {
  readonly ticket: Ticket;
  readonly sinceMs: number;
  readonly evict: () => void;
  /** Negative once the wait has ended or the request was evicted. */
  slot: number;
}

export class SlowClientSeats {
  readonly #waits = new SlotArray<ClientWait>();

  /**
   * Registers a wait. `evict` must end the request and release its seats. Returns a function to
   * call when the wait ends.
   */
  add(ticket: Ticket, nowMs: number, evict: () => void): () => void {
    const wait = { ticket, sinceMs: nowMs, evict, slot: 0 };
    wait.slot = this.#waits.add(wait);
    return () => {
      this.#remove(wait);
    };
  }

  #remove(wait: ClientWait): void {
    if (wait.slot >= 0) this.#waits.delete(wait.slot);
    wait.slot = -1;
  }

  /**
   * Evicts stalled requests to free seats for `waiting`. Does nothing unless another client holds
   * more stalled seats than the waiting client would hold. Also does nothing unless `waiting` is
   * first in its queue, because the requests ahead of it will pass their seats on.
   */
  evictFor(waiting: Ticket, nowMs: number): void {
    if (waiting.state !== 'waiting' || waiting.queue?.waiting[0] !== waiting) return;
    const stalled = this.#stalledByClient(waiting, nowMs);
    if (stalled.size === 0) return;
    const waitingClientKey = fairnessKey(waiting.request.user);
    let maxSeats = waiting.seats + totalSeats(stalled.get(waitingClientKey) ?? []);
    let victims: readonly ClientWait[] = [];
    for (const [clientKey, waits] of stalled) {
      const seats = totalSeats(waits);
      if (clientKey === waitingClientKey || seats <= maxSeats) continue;
      maxSeats = seats;
      victims = waits;
    }
    let freed = 0;
    for (const wait of victims) {
      if (freed >= waiting.seats) return;
      freed += wait.ticket.seats;
      this.#remove(wait);
      wait.evict();
    }
  }

  /**
   * Groups stalled requests by client. Each client's oldest is exempt, so that a client on a slow
   * link can still complete requests one at a time under any load.
   */
  #stalledByClient(waiting: Ticket, nowMs: number): ReadonlyMap<string, readonly ClientWait[]> {
    const stalled = new Map<string, ClientWait[]>();
    const stalledWaits = this.#waits
      .items()
      .filter(
        ({ ticket, sinceMs }) =>
          nowMs - sinceMs >= slowClientThresholdMs && holdsUsableSeats(ticket, waiting),
      )
      .sort((a, b) => a.sinceMs - b.sinceMs);
    for (const wait of stalledWaits) {
      const clientKey = fairnessKey(wait.ticket.request.user);
      const clientWaits = stalled.get(clientKey);
      if (clientWaits === undefined) stalled.set(clientKey, []);
      else clientWaits.push(wait);
    }
    return stalled;
  }
}

const totalSeats = (waits: readonly ClientWait[]): number =>
  waits.reduce((sum, { ticket }) => sum + ticket.seats, 0);

/**
 * Returns true if the request holds seats of the waiting request's level, or of a level that has
 * used up its nominal share.
 */
const holdsUsableSeats = ({ level, state, bypassesPool }: Ticket, waiting: Ticket): boolean =>
  state === 'running' &&
  !level.isExempt &&
  !bypassesPool &&
  (level === waiting.level || !level.isBelowNominal);
