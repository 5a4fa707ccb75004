// The outgoing link to one peer: a connection with a stream of Raft messages and other calls
// alongside it. Under backpressure, messages wait in a bounded queue and are sent in larger frames,
// small messages first. If the queue overflows, it is dropped and the peer is reported as
// unreachable. A broken or silent connection is replaced.
import type { Buffer } from 'node:buffer';
import type { ClientHttp2Stream } from 'node:http2';
import type { Clock } from '../../../runtime/clock.js';
import type { MemberId, Message } from '../raft/message.js';
import type { LogIdentity } from '../wal/record.js';
import type { SnapshotMessage } from '../transport.js';
import { CallFailure, Connection, frameOf, unavailable, type PeerTls } from './connection.js';
import { encodeMessages, sizeOf } from './message-codec.js';
import {
  announcedIn,
  frameBytesMax,
  headersOf,
  isLoss,
  isRemoval,
  methods,
  urlsHeader,
} from './service.js';
import { streamSnapshot } from './snapshot-call.js';

export interface PeerLinkParts {
  readonly self: LogIdentity;
  readonly to: MemberId;
  readonly urls: readonly string[];
  /** This member's peer URLs, which the peer needs in order to respond. */
  readonly ownUrls: readonly string[];
  readonly tls: PeerTls | undefined;
  readonly clock: Clock;
  /** See ConnectionOptions. */
  readonly patienceMs: number;
  readonly unreachable: () => void;
  readonly removed: () => void;
  readonly isEmpty: () => boolean;
  readonly lostData: () => void;
}

const queueBytesMax = 16 << 20;
const redialAfterMs = 100;

/** A connection and its Raft message stream. */
interface Line {
  readonly connection: Connection;
  readonly stream: ClientHttp2Stream;
  /** When the peer accepted the stream. */
  activeSinceMs: number | undefined;
  /** The protocol version that the peer announced. See service.ts. */
  version: number;
  isBlocked: boolean;
}

export class PeerLink {
  readonly #parts: PeerLinkParts;
  /** Selects the URL in use, modulo the number of URLs. */
  #urlAt = 0;
  /** Undefined while waiting to redial. */
  #line: Line | undefined;
  #queue: Message[] = [];
  #queueBytes = 0;
  #cancelDial: () => void = () => undefined;
  /** Calls that are waiting for a response. */
  readonly #calls = new Set<Promise<unknown>>();
  #isClosed = false;

  constructor(parts: PeerLinkParts) {
    this.#parts = parts;
    // Dial eagerly, because a newly elected leader needs to know how long each peer has been
    // connected.
    this.#dial();
  }

  get urls(): readonly string[] {
    return this.#parts.urls;
  }

  get activeSinceMs(): number | undefined {
    return this.#line?.activeSinceMs;
  }

  send(messages: readonly Message[]): void {
    if (this.#isClosed) return;
    if (!this.#line) {
      this.#parts.unreachable();
      return;
    }
    for (const message of messages) {
      this.#queue.push(message);
      this.#queueBytes += sizeOf(message);
    }
    this.#flush(this.#line);
    if (this.#queueBytes > queueBytesMax) {
      this.#dropQueue();
      this.#parts.unreachable();
    }
  }

  /** The peer's protocol version, or 0 if it announced none or is not connected. */
  get version(): number {
    return this.#line?.version ?? 0;
  }

  call(
    { path }: { readonly path: string },
    request: Uint8Array,
    timeoutMs: number,
    headers: Readonly<Record<string, string>> = {},
  ): Promise<Buffer> {
    const { self, to, isEmpty } = this.#parts;
    if (!this.#line) return Promise.reject(new CallFailure(unavailable, 'not connected'));
    const all = { ...headersOf(self, to, isEmpty()), ...headers };
    const answer = this.#line.connection.ask(path, all, request, timeoutMs);
    this.#calls.add(answer);
    const forget = (): void => {
      this.#calls.delete(answer);
    };
    answer.then(forget, forget);
    return answer;
  }

  async sendSnapshot(message: SnapshotMessage, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const { self, to, isEmpty, clock } = this.#parts;
    if (!this.#line) throw new CallFailure(unavailable, 'not connected');
    const headers = headersOf(self, to, isEmpty());
    const call = this.#line.connection.open(methods.snapshot.path, headers);
    await streamSnapshot(call, message, chunks, clock);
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
    this.#line?.connection.destroy();
  }

  #dial(): void {
    const { self, to, isEmpty, urls, ownUrls, tls, clock, patienceMs } = this.#parts;
    const url = urls[this.#urlAt % Math.max(1, urls.length)] ?? 'http://invalid:1';
    const connection = new Connection({ url, tls, clock, patienceMs });
    const { stream, answer } = connection.open(methods.messages.path, {
      ...headersOf(self, to, isEmpty()),
      ...urlsHeader(ownUrls),
    });
    const line: Line = {
      connection,
      stream,
      activeSinceMs: undefined,
      version: 0,
      isBlocked: false,
    };
    this.#line = line;
    // The peer sends its headers as soon as it accepts the stream. A rejection has a status in
    // them.
    stream.on('response', (headers) => {
      if (headers['grpc-status'] !== undefined) return;
      line.activeSinceMs = clock.monotonic();
      line.version = announcedIn(headers);
    });
    stream.on('drain', () => {
      line.isBlocked = false;
      if (this.#line === line) this.#flush(line);
    });
    answer.then(
      () => {
        this.#lost(line, undefined);
      },
      (error: unknown) => {
        this.#lost(line, error);
      },
    );
  }

  #flush(line: Line): void {
    if (this.#queue.length === 0 || line.isBlocked) return;
    const isSmall = (message: Message): boolean => message.type !== 'append';
    // Raft tolerates reordering, and an election must not wait behind megabytes of entries.
    const messages =
      this.#queue.length === 1
        ? this.#queue
        : [...this.#queue.filter(isSmall), ...this.#queue.filter((one) => !isSmall(one))];
    let at = 0;
    while (at < messages.length && !line.isBlocked) {
      const end = frameEnd(messages, at);
      line.isBlocked = !line.stream.write(frameOf(encodeMessages(messages.slice(at, end))));
      at = end;
    }
    this.#queue = messages.slice(at);
    this.#queueBytes = this.#queue.reduce((bytes, message) => bytes + sizeOf(message), 0);
  }

  #lost(line: Line, error: unknown): void {
    if (this.#line !== line) return;
    this.#line = undefined;
    line.connection.destroy();
    this.#dropQueue();
    if (this.#isClosed) return;
    if (error instanceof CallFailure) {
      if (isRemoval(error)) this.#parts.removed();
      if (isLoss(error)) this.#parts.lostData();
      // The URL is unreachable or now belongs to another member, so try the next one.
      this.#urlAt++;
    }
    this.#cancelDial = this.#parts.clock.after(redialAfterMs, () => {
      this.#dial();
    });
    this.#parts.unreachable();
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
    bytes += message ? sizeOf(message) : 0;
    if (bytes > frameBytesMax && end > from) break;
  }
  return end;
}
