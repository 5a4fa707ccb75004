// Watches and logs over WebSocket, which fabric8's Java client tries first. Each event is one
// message. The filter chain sees an ordinary response. The handshake completes only when that
// response is a successful stream, so errors are sent as plain HTTP. Other upgrade requests get
// this response too, and take over its socket on success.
import { STATUS_CODES, type IncomingMessage, type OutgoingHttpHeaders } from 'node:http';
import type { Socket } from 'node:net';
import { Writable } from 'node:stream';
import { WebSocketServer, type WebSocket } from 'ws';
import { offeredProtocols } from '../../auth/authentication/websocket-token.ts';
import type { HttpResponse, UpgradeRequest } from './types.ts';

/** A log is sent in binary messages, unless the client selects this subprotocol. */
const base64Protocol = 'base64.binary.k8s.io';
const contentTypes = { watch: 'application/json', log: 'text/plain' };

const handshakes = new WebSocketServer({
  noServer: true,
  clientTracking: false,
  // A watch client has nothing to send, so its messages are discarded.
  maxPayload: 4096,
  // Automatic pongs would accumulate without bound for a client that is not reading.
  autoPong: false,
  // A browser that offers subprotocols fails the connection unless one is selected.
  handleProtocols: (offered) => {
    const { others } = offeredProtocols([...offered].join());
    const logProtocol = others.find((name) => name === 'binary.k8s.io' || name === base64Protocol);
    return logProtocol ?? others[0] ?? false;
  },
});

const normalClosure = 1000;
const endOfLine = 0x0a;

type Done = (error?: Error | null) => void;

export class WebSocketResponse extends Writable implements HttpResponse {
  readonly socket: Socket;
  readonly upgrade: UpgradeRequest;
  headersSent = false;
  readonly #content: keyof typeof contentTypes;
  #webSocket: WebSocket | undefined;

  /** `head` holds any bytes received after the request. */
  constructor(request: IncomingMessage, head: Buffer, content: keyof typeof contentTypes) {
    super();
    this.#content = content;
    this.socket = request.socket;
    this.upgrade = { request, head };
    // A write fails if the client has just disconnected, which only ends this response.
    this.on('error', () => undefined);
    this.socket.on('end', () => this.end());
    // ws ends the socket after the client's close frame, or after an invalid handshake or frame.
    this.socket.on('finish', () => this.end());
    this.socket.on('close', () => this.destroy());
  }

  writeHead(code: number, headers: OutgoingHttpHeaders): void {
    this.headersSent = true;
    if (code === 200 && String(headers['Content-Type']).startsWith(contentTypes[this.#content])) {
      this.#upgrade();
      return;
    }
    const lines = Object.entries({ ...headers, Connection: 'close' }).flatMap(([name, value]) =>
      [value].flat().map((item) => `${name}: ${item}\r\n`),
    );
    this.socket.resume();
    this.socket.write(`HTTP/1.1 ${code} ${STATUS_CODES[code]}\r\n${lines.join('')}\r\n`);
  }

  #upgrade(): void {
    handshakes.handleUpgrade(this.upgrade.request, this.socket, this.upgrade.head, (webSocket) => {
      this.#webSocket = webSocket;
      webSocket.on('error', () => undefined); // ws closes the connection itself.
      webSocket.on('ping', (payload) => {
        if (!this.socket.writableNeedDrain) webSocket.pong(payload);
      });
    });
  }

  flushHeaders(): void {
    // `writeHead` has already sent the headers.
  }

  override _write(bytes: Buffer, _: string, done: Done): void {
    if (this.socket.writableEnded || bytes.length === 0) done();
    else if (this.#webSocket === undefined) this.socket.write(bytes, done);
    else if (this.#content === 'watch') this.#sendEvents(this.#webSocket, bytes, done);
    else if (this.#webSocket.protocol === base64Protocol)
      this.#webSocket.send(bytes.toString('base64'), done);
    else this.#webSocket.send(bytes, done);
  }

  /** Sends one message per line. A line that continues in the next write is sent in fragments. */
  #sendEvents(webSocket: WebSocket, bytes: Buffer, done: Done): void {
    this.socket.cork();
    for (let start = 0; start < bytes.length;) {
      const end = bytes.indexOf(endOfLine, start) + 1 || bytes.length;
      const options = { binary: false, fin: bytes[end - 1] === endOfLine };
      webSocket.send(bytes.subarray(start, end), options, end === bytes.length ? done : undefined);
      start = end;
    }
    this.socket.uncork();
  }

  override _final(done: Done): void {
    this.#webSocket?.close(normalClosure);
    this.socket.end(done);
  }

  override _destroy(error: Error | null, done: Done): void {
    this.socket.destroy();
    done(error);
  }
}
