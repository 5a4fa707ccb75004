// A Transport decorator that reports membership changes, completed snapshot transfers and snapshots
// that could not be stored.
import type { MemberId } from '../consensus/raft/message.js';
import { SnapshotNotTaken } from '../consensus/snapshot/receiver.js';
import type { Transport } from '../consensus/transport.js';

export interface SnapshotNote {
  readonly type: 'snapshot-sent' | 'snapshot-received';
  readonly other: MemberId;
  readonly index: number;
  readonly bytes: number;
}

export interface FailedSnapshotNote {
  readonly type: 'snapshot-failed';
  readonly other: MemberId;
  readonly why: string;
}

export interface TransportObserver {
  noteMembers(): void;
  /**
   * Called with true when a snapshot starts to arrive, and with false once it is installed or
   * fails.
   */
  noteReceiving(isReceiving: boolean): void;
  noteSnapshot(snapshot: SnapshotNote | FailedSnapshotNote): void;
}

/** @param observer a getter, because the transport is created before its observer. */
export function observedTransport(
  transport: Transport,
  observer: () => TransportObserver | undefined,
): Transport {
  return {
    start: (self, handlers) =>
      transport.start(self, {
        ...handlers,
        async snapshot(message, chunks) {
          const counted = new CountedChunks(chunks);
          observer()?.noteReceiving(true);
          try {
            await handlers.snapshot(message, counted);
          } catch (error) {
            const why = error instanceof Error ? error.message : String(error);
            if (!(error instanceof SnapshotNotTaken))
              observer()?.noteSnapshot({ type: 'snapshot-failed', other: message.from, why });
            throw error;
          } finally {
            observer()?.noteReceiving(false);
          }
          const { index } = message.snapshot;
          const { bytes } = counted;
          observer()?.noteSnapshot({
            type: 'snapshot-received',
            other: message.from,
            index,
            bytes,
          });
        },
      }),
    async sendSnapshot(message, chunks) {
      const counted = new CountedChunks(chunks);
      await transport.sendSnapshot(message, counted);
      const { index } = message.snapshot;
      const { bytes } = counted;
      observer()?.noteSnapshot({ type: 'snapshot-sent', other: message.to, index, bytes });
    },
    setPeers(peers, removed) {
      transport.setPeers(peers, removed);
      observer()?.noteMembers();
    },
    send(messages) {
      transport.send(messages);
    },
    forward: (leader, payload, term) => transport.forward(leader, payload, term),
    keepsTerm: (member) => transport.keepsTerm(member),
    ask: (member, request, timeoutMs) => transport.ask(member, request, timeoutMs),
    askUrl: (url, request, timeoutMs) => transport.askUrl(url, request, timeoutMs),
    activeSince: (member) => transport.activeSince(member),
    stop: () => transport.stop(),
  };
}

class CountedChunks implements AsyncIterable<Uint8Array> {
  readonly #chunks: AsyncIterable<Uint8Array>;
  bytes = 0;

  constructor(chunks: AsyncIterable<Uint8Array>) {
    this.#chunks = chunks;
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Uint8Array> {
    for await (const chunk of this.#chunks) {
      this.bytes += chunk.length;
      yield chunk;
    }
  }
}
