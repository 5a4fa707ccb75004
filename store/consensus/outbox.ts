// Sends Raft messages to peers. For a snapshot message, it streams the backend as it is on disk
// now, which is at or after the index that the Raft core requested.
import type { StateMachine } from '../state/state-machine.ts';
import { readApplied } from '../state/state.ts';
import type { MemberId, Message } from './raft/message.ts';
import type { Raft } from './raft/raft.ts';
import type { Clock } from '../../runtime/time/clock.ts';
import type { Applier } from './applier.ts';
import { scaleToElection } from './limits.ts';
import type { WalRetention } from './wal-retention.ts';
import { SnapshotRetries } from './snapshot/retries.ts';
import { snapshotChunks } from './snapshot/stream.ts';
import type { ForwardOutcome, SnapshotMessage, Transport } from './transport.ts';

export interface OutboxDeps {
  readonly transport: Transport;
  readonly machine: StateMachine;
  readonly applier: Applier;
  readonly walRetention: WalRetention;
  readonly clock: Clock;
  readonly chunkBytes: number;
  readonly electionMs: number;
  readonly driver: () => { withRaft(action: (raft: Raft) => void): void };
  readonly fatal: (error: unknown) => void;
}

/** After a snapshot is sent, the entries that follow it are retained this long for the follower. */
const catchUpMs = 10_000;

export class Outbox {
  readonly #deps: OutboxDeps;
  readonly #retries = new SnapshotRetries();

  constructor(deps: OutboxDeps) {
    this.#deps = deps;
  }

  send(messages: readonly Message[]): void {
    if (messages.length === 0) return;
    const { transport } = this.#deps;
    if (messages.every((message) => message.type !== 'snapshot')) {
      transport.send(messages);
      return;
    }
    transport.send(messages.filter((message) => message.type !== 'snapshot'));
    for (const message of messages) if (message.type === 'snapshot') this.#sendSnapshot(message);
  }

  forward(leader: MemberId, payload: Uint8Array, term: number): Promise<ForwardOutcome> {
    return this.#deps.transport.forward(leader, payload, term);
  }

  #sendSnapshot(message: SnapshotMessage): void {
    const { machine, applier, walRetention, transport, chunkBytes, clock, fatal } = this.#deps;
    const view = machine.view();
    const { index, term } = readApplied(view);
    const snapshot = { index, term, membership: applier.membershipAt(index) };
    const release = walRetention.hold(index);
    transport
      .sendSnapshot({ ...message, snapshot }, snapshotChunks(view, chunkBytes))
      .then(
        () => {
          clock.after(scaleToElection(catchUpMs, this.#deps.electionMs), release);
          this.#retries.succeeded(message.to);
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
    this.#deps.driver().withRaft((raft) => {
      raft.reportSnapshot(to);
    });
  }
}
