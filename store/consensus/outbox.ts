// Sends Raft messages to peers. For a snapshot message, it streams the backend as it is on disk
// now, which is at or after the index that the Raft core requested.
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

/** After a snapshot is sent, the entries that follow it are retained this long for the follower. */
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
