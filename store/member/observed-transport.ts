// A Transport decorator that reports membership changes, failed connections, completed snapshot
// transfers and snapshots that could not be stored.
import { errorMessage } from '../../runtime/text/error-message.ts';
import type { MemberId } from '../consensus/raft/message.ts';
import { SnapshotRejectedError } from '../consensus/snapshot/receiver.ts';
import type { Transport } from '../consensus/transport.ts';
import type { ClusterEvent, ClusterIdentity } from './cluster-events.ts';

export interface SnapshotTransfer {
  readonly type: 'snapshot-sent' | 'snapshot-received';
  readonly other: MemberId;
  readonly index: number;
  readonly bytes: number;
}

export interface FailedSnapshotTransfer {
  readonly type: 'snapshot-failed';
  readonly other: MemberId;
  readonly reason: string;
}

export interface TransportObserver {
  onMembersChanged(): void;
  onConnectionFailed(member: MemberId, reason: string): void;
  /**
   * Called with true when a snapshot starts to arrive, and with false once it is installed or
   * fails.
   */
  onReceiving(isReceiving: boolean): void;
  onSnapshot(snapshot: SnapshotTransfer | FailedSnapshotTransfer): void;
}

/** A snapshot's progress is reported each time that this much more has arrived. */
const progressStepBytes = 50e6;

/**
 * @param observer a getter, because the transport is created before its observer.
 * @param onProgress is also called during a repair, when there is no observer yet.
 */
export function observedTransport(
  transport: Transport,
  observer: () => TransportObserver | undefined,
  onProgress?: (event: ClusterEvent, self: ClusterIdentity) => void,
): Transport {
  return {
    checksHistory: transport.checksHistory === true,
    start: (self, handlers) =>
      transport.start(self, {
        ...handlers,
        unreachable(member, reason) {
          if (reason !== undefined) observer()?.onConnectionFailed(member, reason);
          handlers.unreachable(member);
        },
        async snapshot(message, chunks) {
          const counted = new CountedChunks(chunks, (bytes) =>
            onProgress?.({ type: 'receiving-snapshot', bytes }, self),
          );
          observer()?.onReceiving(true);
          try {
            await handlers.snapshot(message, counted);
          } catch (error) {
            const reason = errorMessage(error);
            if (!(error instanceof SnapshotRejectedError))
              observer()?.onSnapshot({ type: 'snapshot-failed', other: message.from, reason });
            throw error;
          } finally {
            observer()?.onReceiving(false);
          }
          const transfer = {
            other: message.from,
            index: message.snapshot.index,
            bytes: counted.bytes,
          };
          observer()?.onSnapshot({ type: 'snapshot-received', ...transfer });
        },
      }),
    async sendSnapshot(message, chunks) {
      const counted = new CountedChunks(chunks);
      await transport.sendSnapshot(message, counted);
      const transfer = { other: message.to, index: message.snapshot.index, bytes: counted.bytes };
      observer()?.onSnapshot({ type: 'snapshot-sent', ...transfer });
    },
    setPeers(peers, removed) {
      transport.setPeers(peers, removed);
      observer()?.onMembersChanged();
    },
    send(messages) {
      transport.send(messages);
    },
    forward: (leader, payload, term) => transport.forward(leader, payload, term),
    request: (member, request, timeoutMs) => transport.request(member, request, timeoutMs),
    requestUrl: (url, request, timeoutMs) => transport.requestUrl(url, request, timeoutMs),
    activeSince: (member) => transport.activeSince(member),
    stop: () => transport.stop(),
  };
}

class CountedChunks implements AsyncIterable<Uint8Array> {
  readonly #chunks: AsyncIterable<Uint8Array>;
  readonly #onProgress: ((bytes: number) => void) | undefined;
  bytes = 0;

  constructor(chunks: AsyncIterable<Uint8Array>, onProgress?: (bytes: number) => void) {
    this.#onProgress = onProgress;
    this.#chunks = chunks;
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Uint8Array> {
    for await (const chunk of this.#chunks) {
      this.bytes += chunk.length;
      const hasPassedStep = this.bytes % progressStepBytes < chunk.length;
      if (hasPassedStep) this.#onProgress?.(this.bytes);
      yield chunk;
    }
  }
}
