// Converts the reports of a member's Raft observer into console events, at a rate that a viewer can
// use.
import type { RaftReport } from '../store/index.ts';
import type { RaftEvent } from './events.ts';

/** Under load, further reports are left out. A catch-up among five members needs far fewer. */
const maxReportsPerSecond = 300;

export class RaftRecorder {
  readonly #nameOf: (member: bigint) => string;
  readonly #emit: (event: RaftEvent, atMs: number) => void;
  /** The second of the last reported heartbeat to each member. */
  readonly #heartbeatSeconds = new Map<bigint, number>();
  #second = 0;
  #count = 0;
  /** The last state that was left out. It is made up for with the next second's first report. */
  #skippedState: RaftReport | undefined;

  constructor(nameOf: (member: bigint) => string, emit: (event: RaftEvent, atMs: number) => void) {
    this.#nameOf = nameOf;
    this.#emit = emit;
  }

  readonly onReport = (report: RaftReport): void => {
    const second = Math.floor(report.atMs / 1000);
    this.flush(report.atMs);
    if (report.type === 'sent' && report.message.type === 'heartbeat') {
      if (this.#heartbeatSeconds.get(report.to) === second) return;
      this.#heartbeatSeconds.set(report.to, second);
    }
    if (++this.#count <= maxReportsPerSecond) this.#emit(this.#toEvent(report), report.atMs);
    else if (report.type === 'state') this.#skippedState = report;
    if (this.#count === maxReportsPerSecond + 1)
      this.#emit({ type: 'messages-omitted' }, report.atMs);
  };

  /** Starts the count of a new second, if one has begun. */
  flush(nowMs: number): void {
    const second = Math.floor(nowMs / 1000);
    if (second === this.#second) return;
    this.#second = second;
    this.#count = 0;
    if (this.#skippedState) this.#emit(this.#toEvent(this.#skippedState), nowMs);
    this.#skippedState = undefined;
  }

  #toEvent(report: RaftReport): RaftEvent {
    switch (report.type) {
      case 'sent': {
        const { to, message, isDropped } = report;
        return { type: 'message', to: this.#nameOf(to), message, isDropped };
      }
      case 'received': {
        const { from, message, outcome } = report;
        return { type: 'received', from: this.#nameOf(from), message, outcome };
      }
      case 'state': {
        const [vote, leader] = [report.state.vote, report.state.leader].map((member) =>
          member === undefined ? undefined : this.#nameOf(member),
        );
        const progress = report.state.progress.map(({ member, next, match }) => ({
          member: this.#nameOf(member),
          next,
          match,
        }));
        return { type: 'raft', state: { ...report.state, vote, leader, progress } };
      }
    }
  }
}
