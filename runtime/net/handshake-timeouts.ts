// Drops clients that stall their TLS handshake.
//
// The `handshakeTimeout` of Node.js includes the server's own delay: the time in which a handshake
// is paused or the event loop is blocked. It would reset a client whose response is waiting to be
// read. Here, the time starts after the server has written, and ends only after it has read.
import type { Server, Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { setImmediate } from 'node:timers';
import type { Clock } from '../time/clock.ts';
import { tcpSocketOf } from './socket-internals.ts';

export const defaultHandshakeTimeoutMs = 10_000;

/** Has the code and message of Node.js's own timeout, which `tlsClientError` listeners expect. */
const timeoutError = (): Error =>
  Object.assign(new Error('TLS handshake timeout'), { code: 'ERR_TLS_HANDSHAKE_TIMEOUT' });

interface Handshake {
  /** How many bytes the server had written when the timer started. */
  bytesWritten: number;
  /** Whether the timer expired while the socket was paused. */
  isOverdue: boolean;
  cancelTimer?: () => void;
}

export class HandshakeTimeouts {
  readonly #clock: Clock;
  readonly #timeoutMs: number;
  readonly #isPaused: (socket: Socket) => boolean;
  /** The unfinished handshakes, by TCP socket. */
  readonly #handshakes = new WeakMap<Duplex, Handshake>();

  constructor(
    server: Server,
    clock: Clock,
    timeoutMs: number,
    isPaused: (socket: Socket) => boolean,
  ) {
    this.#clock = clock;
    this.#timeoutMs = timeoutMs;
    this.#isPaused = isPaused;
    server.on('secureConnection', (socket: Duplex) => {
      this.#remove(tcpSocketOf(socket) ?? socket);
    });
  }

  onStarted(socket: Socket): void {
    const handshake: Handshake = { bytesWritten: 0, isOverdue: false };
    this.#handshakes.set(socket, handshake);
    socket.once('close', () => {
      this.#remove(socket);
    });
    this.#afterNextRead(socket, () => {
      this.#startTimer(socket, handshake);
    });
  }

  onResumed(socket: Socket): void {
    const handshake = this.#handshakes.get(socket);
    if (handshake?.isOverdue !== true) return;
    // The caller may pause the socket again before it returns to the event loop.
    void Promise.resolve().then(() => {
      this.#onExpired(socket, handshake);
    });
  }

  #remove(socket: Duplex): void {
    this.#handshakes.get(socket)?.cancelTimer?.();
    this.#handshakes.delete(socket);
  }

  #startTimer(socket: Socket, handshake: Handshake): void {
    handshake.bytesWritten = socket.bytesWritten;
    handshake.cancelTimer = this.#clock.after(this.#timeoutMs, () => {
      this.#onExpired(socket, handshake);
    });
  }

  #onExpired(socket: Socket, handshake: Handshake): void {
    handshake.isOverdue = this.#isPaused(socket);
    if (handshake.isOverdue) return;
    this.#afterNextRead(socket, () => {
      // The server writes only in response to a complete message, and a handshake has at most three
      // round trips. A client that sends one byte at a time therefore gains no time.
      if (socket.bytesWritten > handshake.bytesWritten) {
        this.#startTimer(socket, handshake);
        return;
      }
      // The TLS socket reports the error, and needs the open socket to name the client's address.
      socket.emit('error', timeoutError());
      socket.destroy();
    });
  }

  /** Calls `action` once the event loop has polled its sockets, unless the handshake has ended. */
  #afterNextRead(socket: Socket, action: () => void): void {
    setImmediate(() => {
      if (this.#handshakes.has(socket) && !socket.destroyed) action();
    });
  }
}
