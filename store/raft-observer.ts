// Reports a member's Raft messages and the changes of its Raft state, in the order in which they
// happen. The console draws its Raft view from these reports.
import type { Clock } from '../runtime/time/clock.ts';
import type { MemberId, Message } from './consensus/raft/message.ts';
import type { MessageFields, RaftState, Verdict } from './consensus/raft/report.ts';

/** `atMs` is on the monotonic clock. */
export type RaftReport = { readonly atMs: number } & (
  | {
      readonly type: 'sent';
      readonly to: MemberId;
      readonly message: MessageFields;
      /** True if an injected fault kept the message from leaving. */
      readonly isDropped: boolean;
    }
  | {
      readonly type: 'received';
      readonly from: MemberId;
      readonly message: MessageFields;
      /** An injected fault can drop or hold the message before Raft sees it. */
      readonly outcome: Verdict | 'dropped' | 'held';
    }
  | { readonly type: 'state'; readonly state: RaftState<MemberId> }
);

/** The member's Raft core, which exists only after its transport. */
export interface ObservedRaft {
  describe(): RaftState<MemberId>;
  judge(message: Message): Verdict;
}

/** Enough for several elections and a catch-up among seven members. */
const maxBacklog = 500;

const isHeartbeat = ({ type }: MessageFields): boolean => type.startsWith('heartbeat');

export class RaftObserver {
  raft: ObservedRaft | undefined;
  readonly #clock: Clock;
  #onReport: ((report: RaftReport) => void) | undefined;
  /** A member takes part in Raft before it is ready, and only then gets a listener. */
  readonly #backlog: RaftReport[] = [];
  #state: RaftState<MemberId> | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * Sets the only listener, which first gets the reports of the last `maxAgeMs` that no listener has
   * seen, and then the current state. Returns a function that removes it.
   */
  listen(onReport: (report: RaftReport) => void, maxAgeMs: number): () => void {
    const sinceMs = this.#clock.monotonic() - maxAgeMs;
    for (const report of this.#backlog.splice(0)) if (report.atMs > sinceMs) onReport(report);
    this.#onReport = onReport;
    this.#state = undefined;
    this.checkState();
    return () => {
      this.#onReport = undefined;
    };
  }

  /** Reports the state if it has changed. */
  checkState(): void {
    const state = this.raft?.describe();
    if (state === undefined || (this.#state && isSameState(state, this.#state))) return;
    this.#state = state;
    this.#report({ type: 'state', state, atMs: this.#clock.monotonic() });
  }

  onSent(to: MemberId, message: MessageFields, isDropped: boolean): void {
    // The state that explains a message is reported before it.
    this.checkState();
    if (message.type === 'heartbeat-reply') return;
    if (message.type === 'heartbeat' && this.#onReport === undefined) return;
    this.#report({ type: 'sent', to, message, isDropped, atMs: this.#clock.monotonic() });
  }

  /** Must be called before Raft steps the message. */
  onReceived(
    from: MemberId,
    message: MessageFields,
    outcome: (RaftReport & { type: 'received' })['outcome'],
  ): void {
    this.checkState();
    if (isHeartbeat(message) && (outcome !== 'accepted' || !this.#isNews(from, message))) return;
    this.#report({ type: 'received', from, message, outcome, atMs: this.#clock.monotonic() });
  }

  /** A heartbeat or its reply is reported only if it tells the member of a new term or leader. */
  #isNews(from: MemberId, { type, term }: MessageFields): boolean {
    return term !== this.#state?.term || (type === 'heartbeat' && from !== this.#state.leader);
  }

  #report(report: RaftReport): void {
    if (this.#onReport) this.#onReport(report);
    else if (this.#backlog.push(report) > maxBacklog) this.#backlog.shift();
  }
}

/** Logs that end with the same index and term are identical (Log Matching, Raft §5.3). */
const isSameState = (one: RaftState<MemberId>, other: RaftState<MemberId>): boolean =>
  (['role', 'term', 'vote', 'leader', 'commit'] as const).every((key) => one[key] === other[key]) &&
  one.log.at(-1)?.last === other.log.at(-1)?.last &&
  one.log.at(-1)?.term === other.log.at(-1)?.term &&
  one.progress.every(
    ({ next, match }, n) => next === other.progress[n]?.next && match === other.progress[n].match,
  );
