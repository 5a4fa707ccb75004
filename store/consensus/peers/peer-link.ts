// PeerLink: the way to one other member: a connection, a stream of Raft messages on it, and calls beside it. What the
// stream has no room for waits in a bounded queue and leaves in bigger frames, small messages first; what the queue has no
// room for is lost, and the core is told. A connection that broke or fell silent is given up, and a new one dialled.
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
  /** Of this member, for the other's answers. */
  readonly ownUrls: readonly string[];
  readonly tls: PeerTls | undefined;
  readonly clock: Clock;
  /** See ConnectionParts. */
  readonly patienceMs: number;
  readonly unreachable: () => void;
  readonly removed: () => void;
  readonly isEmpty: () => boolean;
  readonly lostData: () => void;
}

const queueBytesMax = 16 << 20;
const redialAfterMs = 100;

/** A connection and the stream of messages on it. */
interface Line {
  readonly connection: Connection;
  readonly stream: ClientHttp2Stream;
  /** When the other side first answered. */
  activeSinceMs: number | undefined;
  /** What the other side understands (service.ts). */
  version: number;
  isBlocked: boolean;
}

export class PeerLink {
  readonly #parts: PeerLinkParts;
  /** Of the URLs, the one in use. */
  #urlAt = 0;
  /** Undefined: between two tries. */
  #line: Line | undefined;
  #queue: Message[] = [];
  #queueBytes = 0;
  #cancelDial: () => void = () => undefined;
  /** Calls without an answer yet. */
  readonly #calls = new Set<Promise<unknown>>();
  #isClosed = false;

  constructor(parts: PeerLinkParts) {
    this.#parts = parts;
    // Before there is anything to say: who has just been elected must know for how long it has reached whom.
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

  /** Of what the other side has announced; 0: nothing, or it is not connected. */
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
   * Says nothing more, and resolves when it has heard the answers to what was asked. A leader that is asked to be removed, or to have other
   * URLs, is left because of that very question.
   */
  async retire(): Promise<void> {
    this.#isClosed = true;
    this.#cancelDial();
    this.#dropQueue();
    await Promise.allSettled(this.#calls);
    this.close();
  }

  /** Waits for nobody. */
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
    // The other side answers at once with its headers: only then does anything arrive. A refusal has its status in them.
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
    // Raft does not mind the order, and an election does not wait behind megabytes of entries.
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
      // Nobody is there, or by now somebody else.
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
