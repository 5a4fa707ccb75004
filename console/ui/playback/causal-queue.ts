// Releases the events of all members with each cause before its effects. Timestamps alone cannot do
// that: a busy member reports late, a killed one never reports its last events, and clocks differ.
//
// The events of one member are in order, and both ends report a message. So it is enough to release
// each `message` event before its `received` event (Lamport's "happened before"). Messages have no
// IDs, so the two are paired by their content.
import type { ConsoleEvent, EventOfType, Time } from '../../events.ts';
import { lastIndexAtMost } from '../state/monotonic-series.ts';

type Receipt = EventOfType<'received'>;

/** `isStandIn` is set if only the receiver has reported the message. */
export type OrderedMessage = EventOfType<'message'> & { readonly isStandIn?: true };
export type OrderedReceipt = Receipt & { readonly sent: OrderedMessage };
/** `isOverdue` is set if a later message of the member has been released already. */
export type OrderedState = EventOfType<'raft'> & { readonly isOverdue?: true };
export type OrderedEvent =
  | Exclude<ConsoleEvent, { type: 'message' | 'received' | 'raft' }>
  | OrderedState
  | OrderedMessage
  | OrderedReceipt;

/** The longest time for which the queue waits for a member's report. */
export const maxReportDelayMs = 3000;
/** A member reports nothing until it is ready. The queue waits this long once for each start. */
const maxStartMs = 10_000;
/** The largest difference between the clocks of two members that the queue corrects. */
const maxSkewMs = 50;
/** The number of different messages that wait for the other end's report. */
const maxUnpaired = 2000;

const toStandIn = ({ member, from, at, message }: Receipt): OrderedMessage => ({
  type: 'message',
  member: from,
  to: member,
  at,
  message,
  isDropped: false,
  isStandIn: true,
});

const contentOf = ({ member, to, message }: OrderedMessage): string =>
  JSON.stringify([member, to, message]);

const linkOf = ({ from, member }: Receipt): string => `${from} ${member}`;

/** The two ends report different heartbeats, so these are never paired. */
const isHeartbeat = ({ message }: OrderedMessage | Receipt): boolean =>
  message.type.startsWith('heartbeat');

/** Messages that only one end has reported so far, oldest first. */
class UnpairedMessages {
  readonly #byContent = new Map<string, OrderedMessage[]>();

  equalTo(message: OrderedMessage): OrderedMessage[] {
    return this.#byContent.get(contentOf(message)) ?? [];
  }

  add(message: OrderedMessage): void {
    const equal = [...this.equalTo(message).slice(-100), message];
    this.#byContent.delete(contentOf(message));
    this.#byContent.set(contentOf(message), equal);
    const [oldest = ''] = this.#byContent.keys();
    if (this.#byContent.size > maxUnpaired) this.#byContent.delete(oldest);
  }
}

export class CausalQueue {
  /** Sorted by time. */
  readonly #pending: ConsoleEvent[] = [];
  /** The time up to which each member's own reports have arrived. */
  readonly #reportedUntil = new Map<string, Time>();
  /** Each member's last start, and until when the queue waits for its first report. */
  readonly #starts = new Map<string, { readonly at: Time; waitsUntil?: Time }>();
  #learners: readonly string[] = [];
  /** The time up to which stand-ins have replaced each member's own reports. */
  readonly #replacedUntil = new Map<string, Time>();
  readonly #unreceived = new UnpairedMessages();
  readonly #standIns = new UnpairedMessages();
  /** The last held message of each link. Only that one is released, with a second receipt. */
  readonly #held = new Map<string, OrderedMessage>();

  /** The time of the next event, or undefined if the queue is empty. */
  get nextAt(): Time | undefined {
    return this.#pending[0]?.at;
  }

  add(event: ConsoleEvent): void {
    const { type, member, at } = event;
    this.#pending.splice(lastIndexAtMost(this.#pending, at, (each) => each.at) + 1, 0, event);
    // Other types of events can also come from the console's backend.
    if (type === 'status' || type === 'message' || type === 'received' || type === 'raft')
      this.#reportedUntil.set(member, Math.max(at, this.#reportedUntil.get(member) ?? 0));
  }

  /** Removes the events up to this time, but stops at one whose cause may still be reported. */
  takeUpTo(until: Time): OrderedEvent[] {
    const events: OrderedEvent[] = [];
    let count = 0;
    for (; (this.#pending[count]?.at ?? Infinity) <= until; count++) {
      const position = this.#findFirstCause(count);
      const event = this.#pending[position];
      if (event === undefined) break;
      if (event.type === 'received' && this.#awaitsSender(event, until)) break;
      if (position > count) this.#pending.splice(count, 0, ...this.#pending.splice(position, 1));
      events.push(...this.#release(event));
    }
    this.#pending.splice(0, count);
    return events;
  }

  /**
   * Returns the position of the event to release next. That is `start`, unless a difference between
   * clocks has put a receipt before its message. The sender's events then come first.
   */
  #findFirstCause(start: number): number {
    const visited = new Set<number>();
    let position = start;
    while (!visited.has(position)) {
      visited.add(position);
      const event = this.#pending[position];
      if (event?.type !== 'received' || this.#hasKnownCause(event)) break;
      const end = lastIndexAtMost(this.#pending, event.at + maxSkewMs, ({ at }) => at) + 1;
      const nearby = this.#pending.slice(start, end);
      const content = contentOf(toStandIn(event));
      if (!nearby.some((each) => each.type === 'message' && contentOf(each) === content)) break;
      position = start + nearby.findIndex(({ member }) => member === event.from);
    }
    return position;
  }

  /** Returns the held message whose release the receipt reports, if it does. */
  #findReleased(receipt: Receipt): OrderedMessage | undefined {
    const held = this.#held.get(linkOf(receipt));
    if (held === undefined || receipt.outcome === 'held') return undefined;
    return contentOf(held) === contentOf(toStandIn(receipt)) ? held : undefined;
  }

  /** An older equal message may have been lost, and this receipt may belong to its repetition. */
  #hasKnownCause(receipt: Receipt): boolean {
    if (this.#findReleased(receipt)) return true;
    const sent = this.#unreceived.equalTo(toStandIn(receipt)).at(-1);
    if (sent === undefined) return false;
    return receipt.at - sent.at < maxSkewMs || receipt.message.type.endsWith('-reply');
  }

  #awaitsSender(receipt: Receipt, now: Time): boolean {
    if (this.#hasKnownCause(receipt)) return false;
    const reportedUntil = this.#reportedUntil.get(receipt.from);
    const start = this.#starts.get(receipt.from);
    if (start !== undefined && (reportedUntil ?? 0) < start.at) {
      // A learner becomes ready only after its promotion, so no report is on its way.
      start.waitsUntil ??= receipt.at + (this.#learners.includes(receipt.from) ? 0 : maxStartMs);
      return now < start.waitsUntil;
    }
    // A member that has never reported runs without a console.
    const isBehind = (reportedUntil ?? Infinity) < receipt.at + maxSkewMs;
    return isBehind && now - receipt.at < maxReportDelayMs;
  }

  /** Pairs a receipt with its message, or with a stand-in if that was not reported in time. */
  #pair(receipt: Receipt): OrderedEvent[] {
    const released = this.#findReleased(receipt);
    if (released) this.#held.delete(linkOf(receipt));
    const standIn = toStandIn(receipt);
    const sent = released ?? this.#unreceived.equalTo(standIn).pop() ?? standIn;
    if (receipt.outcome === 'held') this.#held.set(linkOf(receipt), sent);
    if (sent !== standIn) return [{ ...receipt, sent }];
    if (this.#isOverdue(receipt)) return [];
    if (!isHeartbeat(receipt)) this.#standIns.add(standIn);
    if ((this.#reportedUntil.get(receipt.from) ?? 0) < receipt.at)
      this.#replacedUntil.set(receipt.from, receipt.at + maxSkewMs);
    return [standIn, { ...receipt, sent }];
  }

  /** Returns true if the event would be drawn below one of its effects. */
  #isOverdue({ member, at }: ConsoleEvent): boolean {
    return at <= (this.#replacedUntil.get(member) ?? 0);
  }

  /** Returns the events to draw. */
  #release(event: ConsoleEvent): OrderedEvent[] {
    if (event.type === 'state' && event.state === 'starting')
      this.#starts.set(event.member, { at: event.at });
    if (event.type === 'membership')
      this.#learners = event.members.filter(({ isLearner }) => isLearner).map(({ name }) => name);
    if (event.type === 'received') return this.#pair(event);
    if (event.type === 'raft' && this.#isOverdue(event)) return [{ ...event, isOverdue: true }];
    if (event.type !== 'message') return [event];
    if (event.isDropped || isHeartbeat(event)) return this.#isOverdue(event) ? [] : [event];
    const standIns = this.#standIns.equalTo(event);
    const drawn = standIns.findIndex(({ at }) => event.at < at + maxSkewMs);
    if (drawn >= 0) {
      standIns.splice(drawn, 1);
      return [];
    }
    if (this.#isOverdue(event)) return [];
    this.#unreceived.add(event);
    return [event];
  }
}
