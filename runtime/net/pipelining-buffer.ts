// Buffers pipelined HTTP/1 requests and feeds them to the parser a few at a time.
//
// Node.js parses everything that it reads: about 2,000 short requests at once, at 15 µs and 5 KB
// each, and as much again when the connection closes. A few hundred unauthenticated clients could
// block the event loop for seconds and exhaust memory. Here, the excess stays unparsed until
// earlier requests have their responses.
import type { ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { perTurnMax, usualBytes, type Turnstile } from '../scheduler/request-gate.js';

/** The responses of one connection that are queued behind the active one. */
export interface Owed {
  readonly answers: Set<ServerResponse>;
  /** The response to the most recent request. */
  last?: ServerResponse;
  /** Bytes of that request's body that are not parsed yet, or Infinity if its length is unknown. */
  bodyBytesLeft: number;
}

/**
 * No new request is parsed while this many responses are queued, though one slice may overshoot. A
 * request that has started is always completed, because Node.js would otherwise time it out.
 */
const owedMax = 8;
/** The maximum number of requests in one slice. */
const pieceRequestsMax = 8;

/**
 * Limits the slices passed before yielding, because a body can make them as short as four bytes.
 */
const piecesMax = 16;

/** Reading pauses at this size. Below it, reading continues so that a disconnect is noticed. */
const keptBytesMax = 64 * 1024;

/**
 * The only sequence common to all that the parser accepts as a request (even `GET / RTSP/1.1`). A
 * body that contains it is merely split into more slices.
 */
const headEnd = '\r\n\r\n';
/** The length of the shortest header block without its terminator: `GET / HTTP/1.1\r\nHost:`. */
const headBytesMin = 21;

const nothing = Buffer.alloc(0);

/**
 * Limits the total bytes buffered across connections. Above the limit, the connection that has been
 * buffering longest is destroyed, because well-behaved clients buffer only briefly.
 */
export class AllKept {
  readonly #bytesMax: number;
  readonly #bySocket = new Map<Socket, number>();
  #bytes = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  set(socket: Socket, bytes: number): void {
    this.#bytes += bytes - (this.#bySocket.get(socket) ?? 0);
    if (bytes > 0) this.#bySocket.set(socket, bytes);
    else this.#bySocket.delete(socket);
    if (this.#bytes <= this.#bytesMax) return;
    const [first] = this.#bySocket.keys();
    if (first === undefined) return;
    this.set(first, 0);
    first.destroy();
  }
}

/** The budget shared by all servers in the process. */
export const allKept = new AllKept(64 * 1024 * 1024);

export class Backlog {
  readonly #socket: Socket;
  readonly #owed: Owed;
  readonly #turnstile: Turnstile;
  readonly #all: AllKept;
  readonly #push: Socket['push'];
  #kept: Buffer = nothing;
  /** Whether a flush is scheduled or running. */
  #isInLine = false;

  /** `socket` must not have been read from yet. */
  constructor(socket: Socket, owed: Owed, turnstile: Turnstile, all: AllKept) {
    this.#socket = socket;
    this.#owed = owed;
    this.#turnstile = turnstile;
    this.#all = all;
    this.#push = socket.push.bind(socket);
    const read = socket._read.bind(socket);
    socket.push = (chunk: Buffer | '' | null) => this.#take(chunk);
    socket._read = (size) => {
      if (this.#kept.length < keptBytesMax) read(size);
    };
    socket.once('close', () => {
      this.#keep(nothing);
    });
    const goOn = (): void => {
      this.goOn();
    };
    socket.on('data', () => {
      // Deferred, so that every 'data' listener receives this chunk before the next one.
      if (this.#kept.length > 0 && !this.#isInLine) process.nextTick(goOn);
    });
  }

  /** Schedules a flush if possible. Called when a response finishes or data is consumed. */
  goOn(): void {
    if (this.#kept.length === 0 || this.#isInLine || !this.#mayPass) return;
    this.#isInLine = true;
    this.#turnstile.enter(this.#socket, (usualBytes * perTurnMax) / pieceRequestsMax, () => {
      for (let count = 0; count < piecesMax && this.#kept.length > 0 && this.#mayPass; count++)
        this.#push(this.#nextPiece());
      this.#isInLine = false;
      this.goOn();
    });
  }

  get #mayPass(): boolean {
    const { answers, last } = this.#owed;
    const mayBegin = answers.size < owedMax || last?.req.complete === false;
    return mayBegin && this.#socket.readableLength === 0;
  }

  get #pieceEnd(): number {
    const { answers, bodyBytesLeft } = this.#owed;
    if (answers.size < owedMax) return endOfHeads(this.#kept, pieceRequestsMax);
    // A chunked body ends with the same sequence as a header block.
    return bodyBytesLeft < Infinity ? Math.max(1, bodyBytesLeft) : endOfHeads(this.#kept, 1);
  }

  #take(chunk: Buffer | '' | null): boolean {
    // The client disconnected, so its buffered requests are discarded.
    if (chunk === null) this.#keep(nothing);
    if (chunk === null || chunk === '') return this.#push(chunk);
    const isFirst = this.#kept.length === 0;
    if (isFirst && this.#owed.answers.size === 0 && isUsual(chunk)) return this.#push(chunk);
    this.#keep(isFirst ? chunk : Buffer.concat([this.#kept, chunk]));
    this.goOn();
    return this.#kept.length < keptBytesMax;
  }

  #keep(bytes: Buffer): void {
    if (bytes.length !== this.#kept.length) this.#all.set(this.#socket, bytes.length);
    this.#kept = bytes;
  }

  #nextPiece(): Buffer {
    const kept = this.#kept;
    const end = this.#pieceEnd;
    // Shrink the buffer before the slice is pushed, so that the socket resumes reading.
    this.#keep(end < kept.length ? kept.subarray(end) : nothing);
    return kept.subarray(0, end);
  }
}

/** Whether the bytes hold at most one request. A chunked body may end with a second terminator. */
function isUsual(bytes: Buffer): boolean {
  const end = bytes.indexOf(headEnd, endOfHeads(bytes, 1));
  return end < 0 || end + headEnd.length === bytes.length;
}

/**
 * Returns the offset after up to `maxCount` header blocks, or the length if there is none.
 * Splitting inside a header block would leave the parser waiting until the header timeout.
 */
function endOfHeads(bytes: Buffer, heads: number): number {
  let end = 0;
  for (let count = 0; count < heads; count++) {
    const next = bytes.indexOf(headEnd, count === 0 ? 0 : end + headBytesMin);
    if (next < 0) break;
    end = next + headEnd.length;
  }
  return end === 0 ? bytes.length : end;
}
