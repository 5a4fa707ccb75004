// Outbox: what leaves this member. A snapshot message of the core becomes a stream of the tables' rows, as they are on disk
// now, which is at or after the point the core asked for.
import type { StateMachine } from '../state/state-machine.js';
import { readApplied } from '../state/state.js';
import type { MemberId, Message } from './raft/message.js';
import type { Raft } from './raft/raft.js';
import type { Clock } from '../../runtime/clock.js';
import type { Applier } from './applier.js';
import type { LogKeeper } from './wal-retention.js';
import { SnapshotRetries } from './snapshot/retries.js';
import { snapshotChunks } from './snapshot/stream.js';
import type { ForwardOutcome, SnapshotMessage, Transport } from './transport.js';

export interface OutboxParts {
  readonly transport: Transport;
  readonly machine: StateMachine;
  readonly applier: Applier;
  readonly logKeeper: LogKeeper;
  readonly clock: Clock;
  readonly chunkBytes: number;
  readonly driver: () => { tell(act: (raft: Raft) => void): void };
  readonly fatal: (error: unknown) => void;
}

/** After its snapshot a member gets the entries behind it; the log keeps them this long for it. */
const catchUpMs = 10_000;

export class Outbox {
  readonly #parts: OutboxParts;
  readonly #retries = new SnapshotRetries();

  constructor(parts: OutboxParts) {
    this.#parts = parts;
  }

  send(messages: readonly Message[]): void {
    if (messages.length === 0) return;
    const { transport } = this.#parts;
    if (messages.every((message) => message.type !== 'snapshot')) {
      transport.send(messages);
      return;
    }
    transport.send(messages.filter((message) => message.type !== 'snapshot'));
    for (const message of messages) if (message.type === 'snapshot') this.#sendSnapshot(message);
  }

  forward(leader: MemberId, payload: Uint8Array, term: number): Promise<ForwardOutcome> {
    return this.#parts.transport.forward(leader, payload, term);
  }

  keepsTerm(member: MemberId): boolean {
    return this.#parts.transport.keepsTerm(member);
  }

  #sendSnapshot(message: SnapshotMessage): void {
    const { machine, applier, logKeeper, transport, chunkBytes, clock, fatal } = this.#parts;
    const view = machine.view();
    const { index, term } = readApplied(view);
    const snapshot = { index, term, membership: applier.membershipAt(index) };
    const release = logKeeper.hold(index);
    transport
      .sendSnapshot({ ...message, snapshot }, snapshotChunks(view, chunkBytes))
      .then(
        () => {
          clock.after(catchUpMs, release);
          this.#retries.arrived(message.to);
          this.#report(message.to);
        },
        () => {
          release();
          clock.after(this.#retries.failed(message.to), () => {
            this.#report(message.to);
          });
        },
      )
      .finally(() => {
        view.close();
      })
      .catch(fatal);
  }

  #report(to: MemberId): void {
    this.#parts.driver().tell((raft) => {
      raft.reportSnapshot(to);
    });
  }
}
