// Watches over WebSocket (RFC 6455), which fabric8's Java client asks for first: each event is a message. The pipeline sees a
// response like any other; whoever is refused is told so in HTTP.
import { createHash } from 'node:crypto';
import { STATUS_CODES, type IncomingMessage, type OutgoingHttpHeaders } from 'node:http';
import type { Socket } from 'node:net';
import { Writable } from 'node:stream';
import type { HttpResponse } from './types.js';

/** What the client's key is answered with; undefined: it asks for something else. */
export function webSocketAnswer({
  method,
  url = '',
  headers,
}: IncomingMessage): string | undefined {
  const key = headers['sec-websocket-key'];
  const isWatch = /[?&]watch=(1|true)(&|$)/i.test(url) || /\/watch\//.test(url);
  const isAsked = headers.upgrade?.toLowerCase() === 'websocket' && method === 'GET';
  if (!isAsked || !isWatch || key === undefined || !isOwnOrigin(headers)) return undefined;
  return createHash('sha1').update(`${key}258EAFA5-E914-47DA-95CA-C5AB0DC85B11`).digest('base64');
}

/**
 * Browsers let any page open a WebSocket, and would show it our certificate's user: other pages get an answer they cannot read.
 * Over http:// anybody on the way could make a page of our name.
 */
const isOwnOrigin = ({ origin, host = '' }: IncomingMessage['headers']): boolean =>
  origin === undefined || origin === `https://${host}`;

const opcodes = { continuation: 0, text: 1, close: 8, ping: 9, pong: 10 } as const;
const isLast = 0x80;
const normalClosure = Uint8Array.of(0x03, 0xe8);

export class WebSocketResponse extends Writable implements HttpResponse {
  readonly socket: Socket;
  readonly #answer: string;
  readonly #protocol: string | undefined;
  headersSent = false;
  #isUpgraded = false;
  /** A long event comes in pieces, each a frame of one message. */
  #isInEvent = false;

  /** `protocol`: of those that the client offers. `early`: what it has sent behind its request. */
  constructor(socket: Socket, answer: string, protocol: string | undefined, early: Uint8Array) {
    super();
    this.socket = socket;
    this.#answer = answer;
    this.#protocol = protocol;
    const incoming = new ClientFrames();
    const take = (bytes: Uint8Array): void => {
      const { ping, isClosing } = incoming.take(bytes);
      // Before the head it would be the answer; who does not read gets no more of them.
      if (ping && this.#isUpgraded && !socket.writableNeedDrain && !this.writableEnded)
        socket.write(frame(opcodes.pong, ping));
      if (isClosing) this.end();
    };
    // A write fails when the client has just left: that ends the response, and nothing else.
    this.on('error', () => undefined);
    take(early);
    socket.on('data', take);
    socket.on('end', () => this.end());
    socket.on('error', () => undefined); // 'close' follows
    socket.on('close', () => this.destroy());
  }

  writeHead(code: number, headers: OutgoingHttpHeaders): void {
    const isJson = String(headers['Content-Type']).startsWith('application/json');
    this.#isUpgraded = code === 200 && isJson;
    this.headersSent = true;
    const own = this.#isUpgraded
      ? {
          ...{ Upgrade: 'websocket', Connection: 'Upgrade' },
          'Sec-WebSocket-Accept': this.#answer,
          // A browser that offers some gives up without an answer to it.
          'Sec-WebSocket-Protocol': this.#protocol,
        }
      : { ...headers, Connection: 'close' };
    const status = this.#isUpgraded ? 101 : code;
    const lines = Object.entries(own).flatMap(([name, value]) =>
      [value ?? []].flat().map((each) => `${name}: ${each}\r\n`),
    );
    this.socket.write(`HTTP/1.1 ${status} ${STATUS_CODES[status]}\r\n${lines.join('')}\r\n`);
  }

  flushHeaders(): void {
    // They have left with the head.
  }

  override _write(bytes: Buffer, _: string, done: (error?: Error | null) => void): void {
    if (!this.#isUpgraded) {
      this.socket.write(bytes, done);
      return;
    }
    const frames = linesOf(bytes).flatMap((line) => [this.#headOf(line), line]);
    this.socket.write(Buffer.concat(frames), done);
  }

  #headOf(line: Buffer): Buffer {
    const opcode = this.#isInEvent ? opcodes.continuation : opcodes.text;
    this.#isInEvent = line.at(-1) !== endOfLine;
    return head(this.#isInEvent ? opcode : isLast | opcode, line.length);
  }

  override _final(done: (error?: Error | null) => void): void {
    if (this.#isUpgraded) this.socket.write(frame(opcodes.close, normalClosure));
    this.socket.end(done);
  }

  override _destroy(error: Error | null, done: (error?: Error | null) => void): void {
    this.socket.destroy();
    done(error);
  }
}

const endOfLine = 0x0a;

/** Events are lines: there may be several of them in one piece, and the last may go on in the next. */
function linesOf(bytes: Buffer): Buffer[] {
  const lines: Buffer[] = [];
  for (let start = 0; start < bytes.length;) {
    const end = bytes.indexOf(endOfLine, start) + 1 || bytes.length;
    lines.push(bytes.subarray(start, end));
    start = end;
  }
  return lines;
}

const frame = (opcode: number, payload: Uint8Array): Buffer =>
  Buffer.concat([head(isLast | opcode, payload.length), payload]);

/** `first`: the opcode, and whether its message ends here. A server does not mask. */
function head(first: number, length: number): Buffer {
  if (length < 126) return Buffer.of(first, length);
  if (length < 0x10000) return Buffer.of(first, 126, length >> 8, length & 0xff);
  const long = Buffer.of(first, 127, 0, 0, 0, 0, 0, 0, 0, 0);
  long.writeUInt32BE(length, 6);
  return long;
}

interface Heard {
  /** What the last one said: RFC 6455 leaves it to us to answer no other of those that come at once. */
  readonly ping: Uint8Array | undefined;
  readonly isClosing: boolean;
}

/** What somebody says who is to listen: of messages nothing is kept, of frames that control the connection at most 125 bytes. */
class ClientFrames {
  #held = Buffer.alloc(0);
  #passedOver = 0;

  take(bytes: Uint8Array): Heard {
    const held = Buffer.concat([this.#held, bytes]);
    let at = this.#passedOver;
    let pingAt = -1;
    let isClosing = false;
    for (let end = endOfFrame(held, at); end !== undefined; end = endOfFrame(held, at)) {
      const opcode = held.readUInt8(at) & 0x0f;
      if (opcode === opcodes.ping) pingAt = at;
      isClosing ||= opcode === opcodes.close;
      at = end;
    }
    this.#passedOver = Math.max(0, at - held.length);
    this.#held = held.subarray(at);
    return { ping: pingAt < 0 ? undefined : shortPayload(held, pingAt), isClosing };
  }
}

/** Of the frame at `at`. Undefined: its head is not all there, or what it says, if it controls the connection. */
function endOfFrame(held: Buffer, at: number): number | undefined {
  if (held.length < at + 2) return undefined;
  const short = held.readUInt8(at + 1) & 0x7f;
  const start = at + (short === 127 ? 14 : short === 126 ? 8 : 6);
  const isControl = (held.readUInt8(at) & 0x0f) >= opcodes.close;
  if (held.length < start + (isControl ? short : 0)) return undefined;
  if (short < 126) return start + short;
  return start + (short === 126 ? held.readUInt16BE(at + 2) : held.readUIntBE(at + 4, 6));
}

/** Without its mask. */
function shortPayload(held: Buffer, at: number): Uint8Array {
  const start = at + 6;
  const length = held.readUInt8(at + 1) & 0x7f;
  const mask = held.subarray(at + 2, start);
  return held.subarray(start, start + length).map((byte, i) => byte ^ (mask[i % 4] ?? 0));
}
