// Limits how many TLS handshakes start per event loop iteration.
//
// A handshake blocks the event loop for 1 to 4 ms, and Node.js would process a burst of a thousand
// before any timer, including Raft heartbeats. Addresses are served round-robin, so that one cannot
// starve the others. Node.js accepts only one connection per iteration, so while connections keep
// arriving, some iterations start no handshake. Otherwise the listen backlog would overflow.
import type { Server, Socket } from 'node:net';
import { setImmediate } from 'node:timers';
import type { Clock } from '../time/clock.ts';
import { HandshakeLimiter } from './handshake-per-address-limit.ts';
import { defaultHandshakeTimeoutMs, HandshakeTimeouts } from './handshake-timeouts.ts';
import { networkOf } from './network-of.ts';
import { hasReceivedEnd, nativeHandleOf } from './socket-internals.ts';

/** Up to 12 ms in total. The limit is low because a store write takes several iterations. */
export const maxHandshakesPerIteration = 3;
/** The polling interval while every queued handshake is blocked by its per-address limit. */
export const retryIntervalMs = 5;
/**
 * By this time most clients have given up, which cannot be detected on a socket that is not read.
 */
export const queueTimeoutMs = 60_000;

/** Limits buffering per queued socket. No client sends more before the server's first response. */
export const maxClientHelloBytes = 8 * 1024;

/** Destroys a queued socket that sent too much, or whose client has left and needs no handshake. */
function destroyIfInvalid(this: Socket): void {
  if (hasReceivedEnd(this) || this.readableLength > maxClientHelloBytes) this.destroy();
}

export class HandshakeQueue {
  readonly #clock: Clock;
  readonly #idleTimeoutMs: number;
  /**
   * Calls Node.js's own connection listener, which wraps the socket in TLS and starts the
   * handshake.
   */
  readonly #startHandshake: (socket: Socket) => void;
  readonly #limiter: HandshakeLimiter;
  readonly #timeouts: HandshakeTimeouts;
  /** Handshakes that have started but are paused until they are scheduled again. */
  readonly #paused = new WeakSet<Socket>();
  /** Every waiting socket, with the function that cancels its timeout. */
  readonly #waiting = new Map<Socket, () => void>();
  /**
   * Sockets that have sent data, by address, in round-robin order. Paused handshakes have separate
   * queues. Behind hundreds of new ones, each would time out before it was resumed.
   */
  readonly #queues = new Map<string, AddressQueue>();
  #isScheduled = false;
  #isRetryScheduled = false;
  /** Whether a connection arrived since the last iteration. */
  #hasNewConnection = false;
  /**
   * The monotonic time at which the last iteration started handshakes, or undefined if it did not.
   */
  #batchStartedAtMs: number | undefined;
  #backoffUntilMs = 0;

  /**
   * `server` must have no connections yet. A client is dropped if it is silent for `idleTimeoutMs`
   * after it connects, or does not respond within `handshakeTimeoutMs` during the handshake.
   */
  constructor(
    server: Server,
    clock: Clock,
    idleTimeoutMs: number,
    handshakeTimeoutMs = defaultHandshakeTimeoutMs,
  ) {
    this.#clock = clock;
    this.#idleTimeoutMs = idleTimeoutMs;
    const onCapacity = (): void => {
      if (this.#queues.size > 0) this.#schedule();
    };
    this.#limiter = new HandshakeLimiter(server, clock, onCapacity, (socket) => {
      this.#pause(socket);
    });
    const isPaused = (socket: Socket): boolean => this.#paused.has(socket);
    this.#timeouts = new HandshakeTimeouts(server, clock, handshakeTimeoutMs, isPaused);
    const listeners = server.listeners('connection');
    server.removeAllListeners('connection');
    this.#startHandshake = (socket) => {
      for (const listener of listeners) listener.call(server, socket);
      this.#timeouts.onStarted(socket);
    };
    server.on('connection', (socket: Socket) => {
      this.#hasNewConnection = true;
      this.#awaitFirstBytes(socket);
    });
  }

  get waiting(): number {
    return this.#waiting.size;
  }

  /** Destroys all waiting sockets. */
  close(): void {
    for (const socket of this.#waiting.keys()) socket.destroy();
  }

  /**
   * Queues the socket once its first bytes arrive. They stay buffered for the TLS layer to read.
   */
  #awaitFirstBytes(socket: Socket): void {
    const address = networkOf(socket.remoteAddress);
    this.#setTimeout(socket, this.#idleTimeoutMs, () => {
      // If the event loop was blocked, the first bytes may have arrived and not been read yet.
      setImmediate(() => {
        if (socket.bytesRead === 0) socket.destroy();
      });
    });
    // A client disconnect is not a server error, and 'close' follows.
    socket.on('error', () => undefined);
    socket.once('close', () => {
      this.#dequeue(socket, address);
    });
    socket.once('readable', () => {
      // EOF also triggers 'readable'.
      if (socket.readableLength === 0) socket.destroy();
      destroyIfInvalid.call(socket);
      if (socket.destroyed) return;
      socket.on('readable', destroyIfInvalid);
      this.#enqueue(socket, address);
    });
  }

  /**
   * Pauses a slow handshake. Otherwise dozens of stalled clients could all send their certificates
   * at once and block the event loop for ten seconds.
   */
  #pause(socket: Socket): void {
    if (socket.destroyed) return;
    nativeHandleOf(socket)?.readStop?.();
    this.#paused.add(socket);
    this.#enqueue(socket, networkOf(socket.remoteAddress));
  }

  #resume(socket: Socket): void {
    this.#paused.delete(socket);
    nativeHandleOf(socket)?.readStart?.();
    this.#timeouts.onResumed(socket);
  }

  #setTimeout(socket: Socket, ms: number, onTimeout: () => void): void {
    this.#waiting.get(socket)?.();
    this.#waiting.set(socket, this.#clock.after(ms, onTimeout));
  }

  #enqueue(socket: Socket, address: string): void {
    this.#setTimeout(socket, queueTimeoutMs, () => socket.destroy());
    const key = this.#keyOf(socket, address);
    const queue = this.#queues.get(key);
    if (queue === undefined) this.#queues.set(key, { address, sockets: new Set([socket]) });
    else queue.sockets.add(socket);
    this.#schedule();
  }

  /**
   * Dequeues a socket that starts or closes. Otherwise a blocked address would retain its buffers.
   */
  #dequeue(socket: Socket, address: string): void {
    this.#waiting.get(socket)?.();
    this.#waiting.delete(socket);
    const key = this.#keyOf(socket, address);
    const sockets = this.#queues.get(key)?.sockets;
    if (sockets?.delete(socket) === true && sockets.size === 0) this.#queues.delete(key);
  }

  #keyOf(socket: Socket, address: string): string {
    return this.#paused.has(socket) ? `${address} again` : address;
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    setImmediate(() => {
      this.#isScheduled = false;
      this.#runBatch();
    });
  }

  /**
   * Starts the next batch. TLS does its work after this returns, so the next call measures its
   * duration.
   */
  #runBatch(): void {
    const nowMs = this.#clock.monotonic();
    // While connections keep arriving, pause for as long as the last batch took, to accept them.
    if (this.#batchStartedAtMs !== undefined)
      this.#backoffUntilMs = 2 * nowMs - this.#batchStartedAtMs;
    this.#batchStartedAtMs = undefined;
    const isBackingOff = this.#hasNewConnection && nowMs < this.#backoffUntilMs;
    this.#hasNewConnection = false;
    let isBlocked = false;
    for (
      let started = 0;
      !isBackingOff && !isBlocked && started < maxHandshakesPerIteration;
      started++
    ) {
      const socket = this.#next();
      isBlocked = socket === undefined;
      if (socket === undefined || socket.destroyed) continue;
      this.#batchStartedAtMs = nowMs;
      this.#limiter.add(socket);
      socket.off('readable', destroyIfInvalid);
      if (this.#paused.has(socket)) this.#resume(socket);
      else this.#startHandshake(socket);
    }
    if (this.#batchStartedAtMs !== undefined || (this.#queues.size > 0 && !isBlocked))
      this.#schedule();
    else if (this.#queues.size > 0) this.#scheduleRetry();
  }

  #scheduleRetry(): void {
    if (this.#isRetryScheduled) return;
    this.#isRetryScheduled = true;
    this.#clock.after(retryIntervalMs, () => {
      this.#isRetryScheduled = false;
      this.#schedule();
    });
  }

  #next(): Socket | undefined {
    for (const [key, queue] of this.#queues) {
      if (!this.#limiter.hasCapacity(queue.address)) continue;
      const [socket] = queue.sockets;
      if (socket !== undefined) this.#dequeue(socket, queue.address);
      this.#queues.delete(key);
      if (queue.sockets.size > 0) this.#queues.set(key, queue);
      return socket;
    }
    return undefined;
  }
}

interface AddressQueue {
  readonly address: string;
  readonly sockets: Set<Socket>;
}
