// Handshakes: so many TLS handshakes begin in one turn of the event loop, the rest in the next ones. Each takes one to four
// milliseconds in which nothing else runs, and a thousand strangers may greet at once: Node would work on them all before any timer,
// heartbeats of the store's cluster among them. Addresses take turns, so that one with many connections keeps nobody out. Node
// takes in one new connection a turn: while more come, there are turns without handshakes, or the system's queue would run over
// and drop whoever is next.
import type { Server, Socket } from 'node:net';
import { setImmediate } from 'node:timers';
import type { Clock } from '../clock.js';
import { Greeters, networkOf } from './handshake-per-address-limit.js';

/** Up to 12 ms together: a write needs some turns. */
export const perTurnMax = 3;
/** Where nobody who waits may begin: so often it is looked again. */
export const lookAgainMs = 5;
/** Who had no turn by then has given up, mostly: a connection that is not read does not tell. */
export const lineMaxMs = 60_000;

/** No client says more before it is answered, and thousands may wait. */
export const firstWordsMax = 8 * 1024;

/** Also who has left: his handshake would be work for nobody, and others would wait for it. */
function cutOff(this: Socket): void {
  const { ended } = (this as unknown as { _readableState: { ended: boolean } })._readableState; // as: Node's own field
  if (ended || this.readableLength > firstWordsMax) this.destroy();
}

export class Handshakes {
  readonly #clock: Clock;
  readonly #silentMaxMs: number;
  /** Node's own listener, which puts TLS on a connection and begins. */
  readonly #begin: (socket: Socket) => void;
  readonly #greeters: Greeters;
  /** They have begun, and wait for another turn. */
  readonly #stopped = new WeakSet<Socket>();
  /** All that have not begun, with what stops their time. */
  readonly #waiting = new Map<Socket, () => void>();
  /**
   * Of whom the first bytes are there, by address; whose turn is next comes first. Those that were stopped have lines of their own: behind
   * hundreds that have not begun they would be given up before their next turn, and so would those, one after the other.
   */
  readonly #lines = new Map<string, Line>();
  #isScheduled = false;
  #looksAgain = false;
  /** Since the last turn. */
  #hasComeOne = false;
  /** Monotonic: when the last turn began some; undefined: it did not. */
  #begunAtMs: number | undefined;
  #restsUntilMs = 0;

  /** `server` has no connection yet. Who says nothing for `silentMaxMs` is cut off. */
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

  /** Those that have not begun. */
  close(): void {
    for (const socket of this.#waiting.keys()) socket.destroy();
  }

  /** What it says first is kept by the socket, and taken from there by TLS. */
  #await(socket: Socket): void {
    const address = networkOf(socket.remoteAddress);
    this.#cutAfter(socket, this.#silentMaxMs);
    // A client that leaves is no failure of ours.
    socket.on('error', () => socket.destroy());
    socket.once('close', () => {
      this.#leave(socket, address);
    });
    socket.once('readable', () => {
      // The end is readable, too.
      if (socket.readableLength === 0) socket.destroy();
      cutOff.call(socket);
      if (socket.destroyed) return;
      socket.on('readable', cutOff);
      this.#enter(socket, address);
    });
  }

  /** Dozens that say nothing more could show all their certificates at once, and stop everybody for ten seconds. */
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

  /** It begins, or has gone: what it has said would be kept for ever where its address has no room. */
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

  /** TLS does its work when this is over, so only the next turn knows how long it has taken. */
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

/** What TLS reads from. */
const handleOf = (socket: Socket): Handle | null | undefined =>
  (socket as { _handle?: Handle | null })._handle; // as: Node's own field
