// Turns the Raft messages that a member sends into console events, and leaves out those that repeat
// what an earlier one said.
import type { SentMessage } from '../store/index.js';
import type { RaftMessage } from './events.js';

/** One heartbeat to each follower is reported in this time. */
const heartbeatIntervalMs = 1000;
/** Under load, further messages are not reported. */
const maxMessagesPerSecond = 100;

export class MessageSampler {
  /** The second of the last reported heartbeat to each member. */
  readonly #heartbeatSeconds = new Map<string, number>();
  /** The content of the last reported message of each kind to each member. */
  readonly #lastContents = new Map<string, string>();
  #second = 0;
  #count = 0;

  /** Returns the message in the console's terms, if it should be reported. */
  sample(sent: Omit<SentMessage, 'to'>, to: string, nowMs: number): RaftMessage | undefined {
    const { type: kind, term, index, isRefusal } = sent;
    const second = Math.floor(nowMs / heartbeatIntervalMs);
    if (kind === 'heartbeat') {
      if (this.#heartbeatSeconds.get(to) === second) return undefined;
      this.#heartbeatSeconds.set(to, second);
    } else if (kind === 'append-reply' || kind === 'commit') {
      // A leader repeats the commit index while it waits, and followers acknowledge that each time.
      const content = [term, index, isRefusal].join();
      if (content === this.#lastContents.get(kind + to)) return undefined;
      this.#lastContents.set(kind + to, content);
    }
    this.#count = second === this.#second ? this.#count + 1 : 1;
    this.#second = second;
    return this.#count > maxMessagesPerSecond ? undefined : { kind, to, term, index, isRefusal };
  }
}
