// The outgoing link to one peer: a connection with a stream of Raft messages and other calls
// alongside it. Under backpressure, messages wait in a bounded queue and are sent in larger frames,
// small messages first. If the queue overflows, it is dropped and the peer is reported as
// unreachable. A broken or silent connection is replaced.
import type { Buffer } from 'node:buffer';
import type { ClientHttp2Stream } from 'node:http2';
import type { Clock } from '../../../runtime/time/clock.ts';
import { olderReleaseAdvice } from '../../recovery-advice.ts';
import type { MemberId, Message } from '../raft/message.ts';
import type { LogIdentity } from '../wal/record.ts';
import type { SnapshotMessage } from '../transport.ts';
import {
  PeerCallError,
  Connection,
  encodeGrpcFrame,
  unavailable,
  type PeerTls,
} from './connection.ts';
import { ForwardStream } from './forward-stream.ts';
import { encodeMessages, estimateMessageBytes } from './message-codec.ts';
import {
  maxFrameBytes,
  identityHeaders,
  isCompatiblePeer,
  isDataLossError,
  isHistoryConflictError,
  isRemovedError,
  leaderHeader,
  methods,
  startedHeader,
  urlsHeader,
} from './service.ts';
import { streamSnapshot } from './snapshot-call.ts';

export interface PeerLinkDeps {
  readonly self: LogIdentity;
  readonly to: MemberId;
  readonly urls: readonly string[];
  /** This member's peer URLs, which the peer needs in order to respond. */
  readonly ownUrls: readonly string[];
  readonly tls: PeerTls | undefined;
  readonly clock: Clock;
  readonly electionMs: number;
  readonly unreachable: (reason?: string) => void;
  readonly onRemoved: () => void;
  /** See TransportHandlers.isEmpty. The peer uses it to detect that this member lost its data. */
  readonly isEmpty: () => boolean;
  readonly isPeerStarted: () => boolean;
  readonly onDataLost: () => void;
  readonly historyId: () => string | undefined;
  readonly onHistoryConflict: () => void;
  readonly hasLeader: () => boolean;
}

const maxQueueBytes = 16 << 20;
const redialAfterMs = 100;

/** A connection and its Raft message stream. */
interface Session {
  readonly connection: Connection;
  readonly stream: ClientHttp2Stream;
  /** The history ID that this member announced when it opened the stream. */
  readonly historyId: string | undefined;
  /** When the peer accepted the stream. */
  activeSinceMs: number | undefined;
  isBlocked: boolean;
  /** Opened with the first forwarded batch. */
  forwards: ForwardStream | undefined;
}

export class PeerLink {
  readonly #deps: PeerLinkDeps;
  /** Selects the URL in use, modulo the number of URLs. */
  #urlIndex = 0;
  /** Undefined while waiting to redial. */
  #session: Session | undefined;
  #queue: Message[] = [];
  #queueBytes = 0;
  #cancelDial: () => void = () => undefined;
  /** Calls that are waiting for a response. */
  readonly #calls = new Set<Promise<unknown>>();
  #isClosed = false;

  constructor(deps: PeerLinkDeps) {
    this.#deps = deps;
    // Dial eagerly, because a newly elected leader needs to know how long each peer has been
    // connected.
    this.#dial();
  }

  get urls(): readonly string[] {
    return this.#deps.urls;
  }

  get activeSinceMs(): number | undefined {
    return this.#session?.activeSinceMs;
  }

  send(messages: readonly Message[]): void {
    if (this.#isClosed) return;
    if (!this.#session) {
      this.#deps.unreachable();
      return;
    }
    for (const message of messages) {
      this.#queue.push(message);
      this.#queueBytes += estimateMessageBytes(message);
    }
    this.#flush(this.#session);
    if (this.#queueBytes > maxQueueBytes) {
      this.#dropQueue();
      this.#deps.unreachable();
    }
  }

  /** Sends a PeerRequest. */
  ask(request: Uint8Array, timeoutMs: number): Promise<Buffer> {
    const { self, to, isEmpty, historyId } = this.#deps;
    if (!this.#session) return Promise.reject(new PeerCallError(unavailable, 'not connected'));
    const headers = identityHeaders(self, to, isEmpty(), historyId());
    return this.#track(
      this.#session.connection.unaryCall(methods.ask.path, headers, request, timeoutMs),
    );
  }

  forward(payload: Uint8Array, term: number): Promise<Buffer> {
    const { self, to, isEmpty } = this.#deps;
    const session = this.#session;
    if (!session) return Promise.reject(new PeerCallError(unavailable, 'not connected'));
    // A batch is forwarded only beside an accepted message stream, so it need not repeat the history ID.
    if (!session.forwards || session.forwards.isEnded)
      session.forwards = new ForwardStream(
        session.connection,
        identityHeaders(self, to, isEmpty()),
      );
    return this.#track(session.forwards.forward(payload, term));
  }

  async sendSnapshot(message: SnapshotMessage, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    if (!this.#session) throw new PeerCallError(unavailable, 'not connected');
    const call = this.#session.connection.open(methods.snapshot.path, this.#streamHeaders());
    await streamSnapshot(call, message, chunks, this.#deps.clock);
  }

  /** Replaces the message stream if the history ID has changed. Pending calls are not affected. */
  announceHistory(): void {
    const previous = this.#session;
    if (!previous?.connection.isUsable || previous.historyId === this.#deps.historyId()) return;
    previous.stream.end();
    this.#flush(this.#openStream(previous.connection, previous));
  }

  /**
   * Stops sending and closes the link once the pending calls have finished. A call that asks the
   * leader to remove itself or change its URLs retires the very link that carries it.
   */
  async retire(): Promise<void> {
    this.#isClosed = true;
    this.#cancelDial();
    this.#dropQueue();
    await Promise.allSettled(this.#calls);
    this.close();
  }

  /** Closes the link without waiting for pending calls. */
  close(): void {
    this.#isClosed = true;
    this.#cancelDial();
    this.#session?.connection.destroy();
  }

  #track(response: Promise<Buffer>): Promise<Buffer> {
    this.#calls.add(response);
    const forget = (): void => {
      this.#calls.delete(response);
    };
    response.then(forget, forget);
    return response;
  }

  #dial(): void {
    const { urls, tls, clock, electionMs } = this.#deps;
    const url = urls[this.#urlIndex % Math.max(1, urls.length)] ?? 'http://invalid:1';
    this.#openStream(new Connection({ url, tls, clock, electionMs }));
  }

  #openStream(connection: Connection, previous?: Session): Session {
    const { ownUrls, clock } = this.#deps;
    const historyId = this.#deps.historyId();
    const { stream, response } = connection.open(methods.messages.path, {
      ...this.#streamHeaders(),
      ...urlsHeader(ownUrls),
      ...(this.#deps.hasLeader() && leaderHeader),
    });
    const session: Session = {
      connection,
      stream,
      historyId,
      activeSinceMs: previous?.activeSinceMs,
      isBlocked: false,
      forwards: previous?.forwards,
    };
    this.#session = session;
    // The peer sends its headers as soon as it accepts the stream. A rejection has a status in
    // them.
    stream.on('response', (headers) => {
      if (headers['grpc-status'] !== undefined) return;
      if (isCompatiblePeer(headers)) session.activeSinceMs ??= clock.monotonic();
      else this.#onDisconnect(session, new PeerCallError(unavailable, `it ${olderReleaseAdvice}`));
    });
    stream.on('drain', () => {
      session.isBlocked = false;
      if (this.#session === session) this.#flush(session);
    });
    response.then(
      () => {
        this.#onDisconnect(session, undefined);
      },
      (error: unknown) => {
        this.#onDisconnect(session, error);
      },
    );
    return session;
  }

  #streamHeaders(): Readonly<Record<string, string>> {
    const { self, to, isEmpty, historyId, isPeerStarted } = this.#deps;
    return {
      ...identityHeaders(self, to, isEmpty(), historyId()),
      ...(isPeerStarted() && startedHeader),
    };
  }

  #flush(session: Session): void {
    if (this.#queue.length === 0 || session.isBlocked) return;
    const isSmall = (message: Message): boolean => message.type !== 'append';
    // Raft tolerates reordering, and an election must not wait behind megabytes of entries.
    const messages =
      this.#queue.length === 1
        ? this.#queue
        : [...this.#queue.filter(isSmall), ...this.#queue.filter((one) => !isSmall(one))];
    let at = 0;
    while (at < messages.length && !session.isBlocked) {
      const end = frameEnd(messages, at);
      session.isBlocked = !session.stream.write(
        encodeGrpcFrame(encodeMessages(messages.slice(at, end))),
      );
      at = end;
    }
    this.#queue = messages.slice(at);
    this.#queueBytes = this.#queue.reduce(
      (bytes, message) => bytes + estimateMessageBytes(message),
      0,
    );
  }

  #onDisconnect(session: Session, error: unknown): void {
    if (this.#session !== session) return;
    this.#session = undefined;
    session.connection.destroy();
    this.#dropQueue();
    if (this.#isClosed) return;
    if (error instanceof PeerCallError) {
      if (isRemovedError(error)) this.#deps.onRemoved();
      if (isDataLossError(error)) this.#deps.onDataLost();
      if (isHistoryConflictError(error)) this.#deps.onHistoryConflict();
      // The URL is unreachable or now belongs to another member, so try the next one.
      this.#urlIndex++;
    }
    this.#cancelDial = this.#deps.clock.after(redialAfterMs, () => {
      this.#dial();
    });
    this.#deps.unreachable(error instanceof PeerCallError ? error.message : undefined);
  }

  #dropQueue(): void {
    this.#queue = [];
    this.#queueBytes = 0;
  }
}

function frameEnd(messages: readonly Message[], from: number): number {
  let bytes = 0;
  let end = from;
  for (; end < messages.length; end++) {
    const message = messages[end];
    bytes += message ? estimateMessageBytes(message) : 0;
    if (bytes > maxFrameBytes && end > from) break;
  }
  return end;
}
