// Buffers pipelined HTTP/1 requests and feeds them to the parser a few at a time.
//
// Node.js parses everything that it reads: about 2,000 short requests at once, at 15 µs and 5 KB
// each, and as much again when the connection closes. A few hundred unauthenticated clients could
// block the event loop for seconds and exhaust memory. Here, the excess stays unparsed until
// earlier requests have their responses.
//
// This replaces `push` and `_read` on the socket, because no public API acts before the parser.
// `maxRequestsPerSocket` limits the lifetime total of a connection and not its depth, and Node.js
// parses the rest of a read even after a request handler has destroyed the socket.
import type { ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { setImmediate } from 'node:timers';
import {
  maxRequestsPerIteration,
  typicalRequestBytes,
  type RequestGate,
} from '../scheduler/request-gate.js';

/** The responses of one connection that are queued behind the active one. */
export interface QueuedResponses {
  readonly responses: Set<ServerResponse>;
  /** The response to the most recent request. */
  last?: ServerResponse;
  /** Bytes of that request's body that are not parsed yet, or Infinity if its length is unknown. */
  bodyBytesLeft: number;
}

/**
 * No new request is parsed while this many responses are queued, though one slice may overshoot. A
 * request that has started is always completed, because Node.js would otherwise time it out.
 */
const maxQueuedResponses = 8;
/** The maximum number of requests in one slice. */
const maxRequestsPerSlice = 8;

/**
 * Limits the slices passed before yielding, because a body can make them as short as four bytes.
 */
const maxSlicesPerFlush = 16;

/** Reading pauses at this size. Below it, reading continues so that a disconnect is noticed. */
const maxBufferedBytes = 64 * 1024;

/**
 * The only sequence common to all that the parser accepts as a request (even `GET / RTSP/1.1`). A
 * body that contains it is merely split into more slices.
 */
const headerTerminator = '\r\n\r\n';
/** The length of the shortest header block without its terminator: `GET / HTTP/1.1\r\nHost:`. */
const minHeaderBytes = 21;

const emptyBuffer = Buffer.alloc(0);

/**
 * Limits the total bytes buffered across connections. Above the limit, the connection that has been
 * buffering longest is destroyed, because well-behaved clients buffer only briefly.
 */
export class BufferBudget {
  readonly #maxBytes: number;
  readonly #bySocket = new Map<Socket, number>();
  #bytes = 0;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  set(socket: Socket, bytes: number): void {
    this.#bytes += bytes - (this.#bySocket.get(socket) ?? 0);
    if (bytes > 0) this.#bySocket.set(socket, bytes);
    else this.#bySocket.delete(socket);
    if (this.#bytes <= this.#maxBytes) return;
    const [first] = this.#bySocket.keys();
    if (first === undefined) return;
    this.set(first, 0);
    first.destroy();
  }
}

/** The budget shared by all servers in the process. */
export const sharedBufferBudget = new BufferBudget(64 * 1024 * 1024);

export class PipeliningBuffer {
  readonly #socket: Socket;
  readonly #queued: QueuedResponses;
  readonly #gate: RequestGate;
  readonly #budget: BufferBudget;
  readonly #push: Socket['push'];
  #buffered: Buffer = emptyBuffer;
  /** Whether a flush is scheduled or running. */
  #isFlushPending = false;

  /** `socket` must not have been read from yet. */
  constructor(socket: Socket, queued: QueuedResponses, gate: RequestGate, budget: BufferBudget) {
    this.#socket = socket;
    this.#queued = queued;
    this.#gate = gate;
    this.#budget = budget;
    this.#push = socket.push.bind(socket);
    const read = socket._read.bind(socket);
    socket.push = (chunk: Buffer | '' | null) => this.#onChunk(chunk);
    socket._read = (size) => {
      if (this.#buffered.length < maxBufferedBytes) read(size);
    };
    socket.once('close', () => {
      this.#setBuffered(emptyBuffer);
    });
    const scheduleFlush = (): void => {
      this.scheduleFlush();
    };
    socket.on('data', () => {
      // Deferred, so that every 'data' listener receives this chunk before the next one.
      if (this.#buffered.length > 0 && !this.#isFlushPending)
        void Promise.resolve().then(scheduleFlush);
    });
  }

  /** Schedules a flush if possible. Called when a response finishes or data is consumed. */
  scheduleFlush(): void {
    if (this.#buffered.length === 0 || this.#isFlushPending || !this.#canFlush) return;
    this.#isFlushPending = true;
    this.#gate.enter(
      this.#socket,
      (typicalRequestBytes * maxRequestsPerIteration) / maxRequestsPerSlice,
      () => {
        for (
          let count = 0;
          count < maxSlicesPerFlush && this.#buffered.length > 0 && this.#canFlush;
          count++
        )
          this.#push(this.#nextSlice());
        this.#isFlushPending = false;
        this.scheduleFlush();
      },
    );
  }

  get #canFlush(): boolean {
    const { responses, last } = this.#queued;
    const mayBegin = responses.size < maxQueuedResponses || last?.req.complete === false;
    return mayBegin && this.#socket.readableLength === 0;
  }

  get #sliceEnd(): number {
    const { responses, bodyBytesLeft } = this.#queued;
    if (responses.size < maxQueuedResponses)
      return endOfHeaderBlocks(this.#buffered, maxRequestsPerSlice);
    // A chunked body ends with the same sequence as a header block.
    return bodyBytesLeft < Infinity
      ? Math.max(1, bodyBytesLeft)
      : endOfHeaderBlocks(this.#buffered, 1);
  }

  #onChunk(chunk: Buffer | '' | null): boolean {
    if (chunk === null) {
      // The client disconnected, so its buffered requests are discarded.
      this.#setBuffered(emptyBuffer);
      // Node.js closes the connection at EOF. A client that half-closes after its request gets a
      // response only if the RequestGate has started the request by then.
      setImmediate(this.#push, null);
      return false;
    }
    if (chunk === '') return this.#push(chunk);
    const isFirst = this.#buffered.length === 0;
    if (isFirst && this.#queued.responses.size === 0 && isSingleRequest(chunk))
      return this.#push(chunk);
    this.#setBuffered(isFirst ? chunk : Buffer.concat([this.#buffered, chunk]));
    this.scheduleFlush();
    return this.#buffered.length < maxBufferedBytes;
  }

  #setBuffered(bytes: Buffer): void {
    if (bytes.length !== this.#buffered.length) this.#budget.set(this.#socket, bytes.length);
    this.#buffered = bytes;
  }

  #nextSlice(): Buffer {
    const buffered = this.#buffered;
    const end = this.#sliceEnd;
    // Shrink the buffer before the slice is pushed, so that the socket resumes reading.
    this.#setBuffered(end < buffered.length ? buffered.subarray(end) : emptyBuffer);
    return buffered.subarray(0, end);
  }
}

/** Whether the bytes hold at most one request. A chunked body may end with a second terminator. */
function isSingleRequest(bytes: Buffer): boolean {
  const end = bytes.indexOf(headerTerminator, endOfHeaderBlocks(bytes, 1));
  return end < 0 || end + headerTerminator.length === bytes.length;
}

/**
 * Returns the offset after up to `maxCount` header blocks, or the length if there is none.
 * Splitting inside a header block would leave the parser waiting until the header timeout.
 */
function endOfHeaderBlocks(bytes: Buffer, maxCount: number): number {
  let end = 0;
  for (let count = 0; count < maxCount; count++) {
    const next = bytes.indexOf(headerTerminator, count === 0 ? 0 : end + minHeaderBytes);
    if (next < 0) break;
    end = next + headerTerminator.length;
  }
  return end === 0 ? bytes.length : end;
}
