// A member takes part in Raft before its API server is ready, and reports nothing until then. This
// shows it as running once a peer has received a message from it, so that its votes are drawn.
import type { ConsoleEvent, EventOfType, Time } from '../../events.ts';

interface Start {
  readonly from: Time;
  /** When the member became ready or went down again. */
  until: Time;
  /** Whether a peer has received a message from it. */
  isConnected: boolean;
}

/** Puts the derived event first. Timestamps have a precision of 0.25 µs. */
const stepMs = 0.001;

export class StartingMembers {
  readonly #lastStarts = new Map<string, Start>();

  /** Returns the events to draw in place of this one. */
  translate(event: ConsoleEvent): readonly ConsoleEvent[] {
    if (event.type === 'received') return this.#onReceived(event);
    if (event.type === 'state') this.#onState(event);
    return [event];
  }

  #onState({ member, state, at }: EventOfType<'state'>): void {
    const start = this.#lastStarts.get(member);
    if (start) start.until = Math.min(start.until, at);
    if (state !== 'starting') return;
    const next = { from: at, until: Infinity, isConnected: false };
    this.#lastStarts.set(member, next);
  }

  #onReceived(receipt: EventOfType<'received'>): readonly ConsoleEvent[] {
    const { from, at } = receipt;
    const start = this.#lastStarts.get(from);
    if (start === undefined || start.isConnected || at < start.from || at >= start.until)
      return [receipt];
    start.isConnected = true;
    return [{ type: 'state', member: from, state: 'running', at: at - stepMs }, receipt];
  }
}
