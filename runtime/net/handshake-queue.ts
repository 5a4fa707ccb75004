// Limits how many TLS handshakes start per event loop iteration.
//
// A handshake blocks the event loop for 1 to 4 ms, and Node.js would process a burst of a thousand
// before any timer, including Raft heartbeats. Addresses are served round-robin, so that one cannot
// starve the others. Node.js accepts only one connection per iteration, so while connections keep
// arriving, some iterations start no handshake. Otherwise the listen backlog would overflow.
import type { Server, Socket } from 'node:net';
import { setImmediate } from 'node:timers';
import type { Clock } from '../clock.js';
import { Greeters, networkOf } from './handshake-per-address-limit.js';

/** Up to 12 ms in total. The limit is low because a store write takes several iterations. */
export const perTurnMax = 3;
/** The polling interval while every queued handshake is blocked by its per-address limit. */
export const lookAgainMs = 5;
/**
 * By this time most clients have given up, which cannot be detected on a socket that is not read.
 */
export const lineMaxMs = 60_000;

/** Limits buffering per queued socket. No client sends more before the server's first response. */
export const firstWordsMax = 8 * 1024;

/** Destroys a queued socket that sent too much, or whose client has left and needs no handshake. */
function cutOff(this: Socket): void {
  // Safe because every Readable has this internal field.
  const { ended } = (this as unknown as { _readableState: { ended: boolean } })._readableState;
  if (ended || this.readableLength > firstWordsMax) this.destroy();
}

export class Handshakes {
  readonly #clock: Clock;
  readonly #silentMaxMs: number;
  /**
   * Calls Node.js's own connection listener, which wraps the socket in TLS and starts the
   * handshake.
   */
  readonly #begin: (socket: Socket) => void;
  readonly #greeters: Greeters;
  /** Handshakes that have started but are paused until they are scheduled again. */
  readonly #stopped = new WeakSet<Socket>();
  /** Every waiting socket, with the function that cancels its timeout. */
  readonly #waiting = new Map<Socket, () => void>();
  /**
   * Sockets that have sent data, by address, in round-robin order. Paused handshakes have separate
   * queues. Behind hundreds of new ones, each would time out before it was resumed.
   */
  readonly #lines = new Map<string, Line>();
  #isScheduled = false;
  #looksAgain = false;
  /** Whether a connection arrived since the last iteration. */
  #hasComeOne = false;
  /**
   * The monotonic time at which the last iteration started handshakes, or undefined if it did not.
   */
  #begunAtMs: number | undefined;
  #restsUntilMs = 0;

  /**
   * `server` must have no connections yet. A client that is silent for `idleTimeoutMs` is dropped.
   */
  constructor(server: Server, clock: Clock, silentMaxMs: number) {
    this.#clock = clock;
    this.#silentMaxMs = silentMaxMs;
    const onRoom = (): void => {
      if (this.#lines.size > 0) this.#schedule();
    };
    this.#greeters = new Greeters(server, clock, onRoom, (socket) => {
      this.#stop(socket);
    });
    const listeners = server.listeners('connection');
    server.removeAllListeners('connection');
    this.#begin = (socket) => {
      for (const listener of listeners) listener.call(server, socket);
    };
    server.on('connection', (socket: Socket) => {
      this.#hasComeOne = true;
      this.#await(socket);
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
  #await(socket: Socket): void {
    const address = networkOf(socket.remoteAddress);
    this.#cutAfter(socket, this.#silentMaxMs);
    // A client disconnect is not a server error.
    socket.on('error', () => socket.destroy());
    socket.once('close', () => {
      this.#leave(socket, address);
    });
    socket.once('readable', () => {
      // EOF also triggers 'readable'.
      if (socket.readableLength === 0) socket.destroy();
      cutOff.call(socket);
      if (socket.destroyed) return;
      socket.on('readable', cutOff);
      this.#enter(socket, address);
    });
  }

  /**
   * Pauses a slow handshake. Otherwise dozens of stalled clients could all send their certificates
   * at once and block the event loop for ten seconds.
   */
  #stop(socket: Socket): void {
    if (socket.destroyed) return;
    handleOf(socket)?.readStop?.();
    this.#stopped.add(socket);
    this.#enter(socket, networkOf(socket.remoteAddress));
  }

  #cutAfter(socket: Socket, ms: number): void {
    this.#waiting.get(socket)?.();
    const cancel = this.#clock.after(ms, () => socket.destroy());
    this.#waiting.set(socket, cancel);
  }

  #enter(socket: Socket, address: string): void {
    this.#cutAfter(socket, lineMaxMs);
    const key = this.#keyOf(socket, address);
    const line = this.#lines.get(key);
    if (line === undefined) this.#lines.set(key, { address, sockets: new Set([socket]) });
    else line.sockets.add(socket);
    this.#schedule();
  }

  /**
   * Dequeues a socket that starts or closes. Otherwise a blocked address would retain its buffers.
   */
  #leave(socket: Socket, address: string): void {
    this.#waiting.get(socket)?.();
    this.#waiting.delete(socket);
    const key = this.#keyOf(socket, address);
    const sockets = this.#lines.get(key)?.sockets;
    if (sockets?.delete(socket) === true && sockets.size === 0) this.#lines.delete(key);
  }

  #keyOf(socket: Socket, address: string): string {
    return this.#stopped.has(socket) ? `${address} again` : address;
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    setImmediate(() => {
      this.#isScheduled = false;
      this.#turn();
    });
  }

  /**
   * Starts the next batch. TLS does its work after this returns, so the next call measures its
   * duration.
   */
  #turn(): void {
    const nowMs = this.#clock.monotonic();
    if (this.#begunAtMs !== undefined) this.#restsUntilMs = 2 * nowMs - this.#begunAtMs;
    this.#begunAtMs = undefined;
    const rests = this.#hasComeOne && nowMs < this.#restsUntilMs;
    this.#hasComeOne = false;
    let isBlocked = false;
    for (let begun = 0; !rests && !isBlocked && begun < perTurnMax; begun++) {
      const socket = this.#next();
      isBlocked = socket === undefined;
      if (socket === undefined || socket.destroyed) continue;
      this.#begunAtMs = nowMs;
      this.#greeters.add(socket);
      socket.off('readable', cutOff);
      if (this.#stopped.delete(socket)) handleOf(socket)?.readStart?.();
      else this.#begin(socket);
    }
    if (this.#begunAtMs !== undefined || (this.#lines.size > 0 && !isBlocked)) this.#schedule();
    else if (this.#lines.size > 0) this.#lookAgain();
  }

  #lookAgain(): void {
    if (this.#looksAgain) return;
    this.#looksAgain = true;
    this.#clock.after(lookAgainMs, () => {
      this.#looksAgain = false;
      this.#schedule();
    });
  }

  #next(): Socket | undefined {
    for (const [key, line] of this.#lines) {
      if (!this.#greeters.hasRoom(line.address)) continue;
      const [socket] = line.sockets;
      if (socket !== undefined) this.#leave(socket, line.address);
      this.#lines.delete(key);
      if (line.sockets.size > 0) this.#lines.set(key, line);
      return socket;
    }
    return undefined;
  }
}

interface Line {
  readonly address: string;
  readonly sockets: Set<Socket>;
}

interface Handle {
  readStart?(): void;
  readStop?(): void;
}

/** Returns the native handle that TLS reads from. */
const handleOf = (socket: Socket): Handle | null | undefined =>
  // Safe because this internal field is treated as optional.
  (socket as { _handle?: Handle | null })._handle;
