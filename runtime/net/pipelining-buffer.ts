// Backlog: what a client has sent behind requests that are not answered yet. Node's parser takes all that is read from a connection,
// some 2,000 short requests at once, at 15 µs and 5 KB each, and as much again when the connection closes: a few hundred clients
// without credentials kept everybody waiting for seconds, and filled the memory. So it is given a few at a time here, and the
// rest stays as it was sent until they are answered.
import type { ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { perTurnMax, usualBytes, type Turnstile } from '../scheduler/request-gate.js';

/** Answers of one connection that are queued behind another. */
export interface Owed {
  readonly answers: Set<ServerResponse>;
  /** The one that was asked for last. */
  last?: ServerResponse;
  /** What the parser has not had yet of the body that came with it; Infinity: it does not say. */
  bodyBytesLeft: number;
}

/**
 * So many may there be before another request is parsed. One piece goes beyond it. The rest of one that has begun passes always: Node cuts
 * off who takes too long for it, and does not know that it is here.
 */
const owedMax = 8;
/** Requests that a piece may have. */
const pieceRequestsMax = 8;

/** So many pieces are passed on before others have their turn: a body may make them as short as four bytes. */
const piecesMax = 16;

/** So much is kept before the connection is read no further: until then it tells when the client leaves. */
const keptBytesMax = 64 * 1024;

/**
 * Each request's head ends so, and nothing else is in all that the parser takes for one (`GET / RTSP/1.1`). A body may have it, too: then
 * it only comes in more pieces.
 */
const headEnd = '\r\n\r\n';
/** No head is shorter, without its end: `GET / HTTP/1.1\r\nHost:` */
const headBytesMin = 21;

const nothing = Buffer.alloc(0);

/** What connections keep together. Beyond it whoever has kept something for longest is cut off: others wait for a moment only. */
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

/** Of all servers of the process. */
export const allKept = new AllKept(64 * 1024 * 1024);

export class Backlog {
  readonly #socket: Socket;
  readonly #owed: Owed;
  readonly #turnstile: Turnstile;
  readonly #all: AllKept;
  readonly #push: Socket['push'];
  #kept: Buffer = nothing;
  /** Some of it is about to be passed on, or is at this moment. */
  #isInLine = false;

  /** Nobody has read from `socket` yet. */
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
      // Not at once: who reads the connection may listen for longer, or not as long, and must have these bytes before the next.
      if (this.#kept.length > 0 && !this.#isInLine) process.nextTick(goOn);
    });
  }

  /** Something was answered, or taken. */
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
    // What comes in chunks has the end of a head, too.
    return bodyBytesLeft < Infinity ? Math.max(1, bodyBytesLeft) : endOfHeads(this.#kept, 1);
  }

  #take(chunk: Buffer | '' | null): boolean {
    // The client has gone: what it has sent is for nobody.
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
    // Before it is passed on: with less kept the socket reads again.
    this.#keep(end < kept.length ? kept.subarray(end) : nothing);
    return kept.subarray(0, end);
  }
}

/** A request, or a part of one. One in chunks has the same end as a head. */
function isUsual(bytes: Buffer): boolean {
  const end = bytes.indexOf(headEnd, endOfHeads(bytes, 1));
  return end < 0 || end + headEnd.length === bytes.length;
}

/**
 * Where the last of so many heads ends; without any, all of it. Half a head would make the parser wait for the rest, and Node cuts off
 * who lets it wait.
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
