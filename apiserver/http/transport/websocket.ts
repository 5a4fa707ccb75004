// Watches over WebSocket (RFC 6455), which fabric8's Java client tries first. Each event is one
// message. The filter chain sees an ordinary response, and errors are sent as plain HTTP.
import { createHash } from 'node:crypto';
import { STATUS_CODES, type IncomingMessage, type OutgoingHttpHeaders } from 'node:http';
import type { Socket } from 'node:net';
import { Writable } from 'node:stream';
import type { HttpResponse } from './types.js';

/**
 * Returns the Sec-WebSocket-Accept value, or undefined if the request is not an acceptable
 * WebSocket watch.
 */
export function webSocketAcceptKey({
  method,
  url = '',
  headers,
}: IncomingMessage): string | undefined {
  const key = headers['sec-websocket-key'];
  const isWatch = /[?&]watch=(1|true)(&|$)/i.test(url) || /\/watch\//.test(url);
  const isUpgrade = headers.upgrade?.toLowerCase() === 'websocket' && method === 'GET';
  if (!isUpgrade || !isWatch || key === undefined || !isSameOrigin(headers)) return undefined;
  return createHash('sha1').update(`${key}258EAFA5-E914-47DA-95CA-C5AB0DC85B11`).digest('base64');
}

/**
 * Prevents cross-site WebSocket hijacking. Browsers let any page open a WebSocket with the user's
 * client certificate, so other origins get a plain HTTP response that they cannot read. An http://
 * origin is not trusted, because a network attacker could forge it.
 */
const isSameOrigin = ({ origin, host = '' }: IncomingMessage['headers']): boolean =>
  origin === undefined || origin === `https://${host}`;

const opcodes = { continuation: 0, text: 1, close: 8, ping: 9, pong: 10 } as const;
const finBit = 0x80;
const normalClosure = Uint8Array.of(0x03, 0xe8);

export class WebSocketResponse extends Writable implements HttpResponse {
  readonly socket: Socket;
  readonly #acceptKey: string;
  readonly #protocol: string | undefined;
  headersSent = false;
  #isUpgraded = false;
  /** True in the middle of a long event, which is sent as several frames of one message. */
  #isInEvent = false;

  /**
   * `protocol` is one of the subprotocols that the client offered. `early` holds any bytes received
   * after the request.
   */
  constructor(socket: Socket, acceptKey: string, protocol: string | undefined, early: Uint8Array) {
    super();
    this.socket = socket;
    this.#acceptKey = acceptKey;
    this.#protocol = protocol;
    const incoming = new ClientFrameParser();
    const take = (bytes: Uint8Array): void => {
      const { ping, isClosing } = incoming.take(bytes);
      // Send no pong before the HTTP response, or to a client that is not reading.
      if (ping && this.#isUpgraded && !socket.writableNeedDrain && !this.writableEnded)
        socket.write(frame(opcodes.pong, ping));
      if (isClosing) this.end();
    };
    // A write fails if the client has just disconnected, which only ends this response.
    this.on('error', () => undefined);
    take(early);
    socket.on('data', take);
    socket.on('end', () => this.end());
    socket.on('error', () => undefined); // A 'close' event follows.
    socket.on('close', () => this.destroy());
  }

  writeHead(code: number, headers: OutgoingHttpHeaders): void {
    const isJson = String(headers['Content-Type']).startsWith('application/json');
    this.#isUpgraded = code === 200 && isJson;
    this.headersSent = true;
    const responseHeaders = this.#isUpgraded
      ? {
          Upgrade: 'websocket',
          Connection: 'Upgrade',
          'Sec-WebSocket-Accept': this.#acceptKey,
          // A browser that offers subprotocols fails the connection unless one is selected.
          'Sec-WebSocket-Protocol': this.#protocol,
        }
      : { ...headers, Connection: 'close' };
    const status = this.#isUpgraded ? 101 : code;
    const lines = Object.entries(responseHeaders).flatMap(([name, value]) =>
      [value ?? []].flat().map((each) => `${name}: ${each}\r\n`),
    );
    this.socket.write(`HTTP/1.1 ${status} ${STATUS_CODES[status]}\r\n${lines.join('')}\r\n`);
  }

  flushHeaders(): void {
    // `writeHead` has already sent the headers.
  }

  override _write(bytes: Buffer, _: string, done: (error?: Error | null) => void): void {
    if (!this.#isUpgraded) {
      this.socket.write(bytes, done);
      return;
    }
    const frames = splitLines(bytes).flatMap((line) => [this.#frameHeaderFor(line), line]);
    this.socket.write(Buffer.concat(frames), done);
  }

  #frameHeaderFor(line: Buffer): Buffer {
    const opcode = this.#isInEvent ? opcodes.continuation : opcodes.text;
    this.#isInEvent = line.at(-1) !== endOfLine;
    return frameHeader(this.#isInEvent ? opcode : finBit | opcode, line.length);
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

/** Splits bytes into lines, one per event. The last line may continue in the next write. */
function splitLines(bytes: Buffer): Buffer[] {
  const lines: Buffer[] = [];
  for (let start = 0; start < bytes.length;) {
    const end = bytes.indexOf(endOfLine, start) + 1 || bytes.length;
    lines.push(bytes.subarray(start, end));
    start = end;
  }
  return lines;
}

const frame = (opcode: number, payload: Uint8Array): Buffer =>
  Buffer.concat([frameHeader(finBit | opcode, payload.length), payload]);

/**
 * Builds a frame header. `first` holds the FIN bit and the opcode. Server frames are not masked.
 */
function frameHeader(first: number, length: number): Buffer {
  if (length < 126) return Buffer.of(first, length);
  if (length < 0x10000) return Buffer.of(first, 126, length >> 8, length & 0xff);
  const long = Buffer.of(first, 127, 0, 0, 0, 0, 0, 0, 0, 0);
  long.writeUInt32BE(length, 6);
  return long;
}

interface ControlFrames {
  /** The payload of the last ping. RFC 6455 allows replying to only the most recent one. */
  readonly ping: Uint8Array | undefined;
  readonly isClosing: boolean;
}

/**
 * Parses a watch client's frames. Data frames are discarded, and at most 125 bytes of a control
 * frame are buffered.
 */
class ClientFrameParser {
  #buffered = Buffer.alloc(0);
  #bytesToSkip = 0;

  take(bytes: Uint8Array): ControlFrames {
    const buffered = Buffer.concat([this.#buffered, bytes]);
    let offset = this.#bytesToSkip;
    let pingOffset = -1;
    let isClosing = false;
    for (
      let end = endOfFrame(buffered, offset);
      end !== undefined;
      end = endOfFrame(buffered, offset)
    ) {
      const opcode = buffered.readUInt8(offset) & 0x0f;
      if (opcode === opcodes.ping) pingOffset = offset;
      isClosing ||= opcode === opcodes.close;
      offset = end;
    }
    this.#bytesToSkip = Math.max(0, offset - buffered.length);
    this.#buffered = buffered.subarray(offset);
    return { ping: pingOffset < 0 ? undefined : shortPayload(buffered, pingOffset), isClosing };
  }
}

/**
 * Returns the end of the frame at `offset`, or undefined if its header, or the payload of a control
 * frame, is incomplete.
 */
function endOfFrame(buffered: Buffer, offset: number): number | undefined {
  if (buffered.length < offset + 2) return undefined;
  const short = buffered.readUInt8(offset + 1) & 0x7f;
  const start = offset + (short === 127 ? 14 : short === 126 ? 8 : 6);
  const isControl = (buffered.readUInt8(offset) & 0x0f) >= opcodes.close;
  if (buffered.length < start + (isControl ? short : 0)) return undefined;
  if (short < 126) return start + short;
  return (
    start + (short === 126 ? buffered.readUInt16BE(offset + 2) : buffered.readUIntBE(offset + 4, 6))
  );
}

/** Returns the unmasked payload of a control frame. */
function shortPayload(buffered: Buffer, offset: number): Uint8Array {
  const start = offset + 6;
  const length = buffered.readUInt8(offset + 1) & 0x7f;
  const mask = buffered.subarray(offset + 2, start);
  return buffered.subarray(start, start + length).map((byte, i) => byte ^ (mask[i % 4] ?? 0));
}
