// Limits the open connections without locking out probes and administrators. A few spare connections
// are accepted beyond the limit. Each serves one request, and that request cannot be a watch.
import type { Server } from 'node:https';
import type { Socket } from 'node:net';
import { setImmediate } from 'node:timers';
import type { Clock } from '../../../runtime/clock.js';
import { descriptorUsageOf, isNearReserve } from '../../../runtime/file-descriptors.js';
import { isNearLimit } from '../../../runtime/near-limit.js';

export interface ConnectionLimits {
  readonly maxConnections: number;
  /**
   * The limit of HTTP/2 streams across all connections. Beyond it, watches are refused, and a few
   * more streams are left for other requests.
   */
  readonly maxStreams: number;
  /** While this returns true, connections close after their requests, as spare ones do. */
  readonly isOutOfMemory?: () => boolean;
  /** Called for each connection or stream that is close to a limit. */
  readonly onNear?: (limit: 'connections' | 'HTTP/2 streams' | 'open files', max: number) => void;
  /** Called for each connection or stream beyond a limit. */
  readonly onReached?: () => void;
}

const maxSpareConnections = 100;
/** This many connections hold too little memory to be worth closing. */
const minConnectionsToShed = 256;
/** A spare connection must send its request in this time, or idle ones would take all the spares. */
const spareIdleTimeoutMs = 3_000;

export class ConnectionLimit {
  readonly #limits: ConnectionLimits;
  readonly #clock: Clock;
  /** The value is false until the connection has sent a request. */
  readonly #spare = new Map<Socket, boolean>();
  #openCount = 0;

  constructor(server: Server, limits: ConnectionLimits, clock: Clock) {
    this.#limits = limits;
    this.#clock = clock;
    const { maxConnections, onReached } = limits;
    const spareCount = Math.min(maxSpareConnections, Math.floor(maxConnections / 10));
    server.maxConnections = maxConnections + spareCount;
    if (onReached) server.on('drop', onReached);
    const onClose = (): void => {
      this.#openCount--;
    };
    server.prependListener('secureConnection', (socket) => {
      // 'close' is emitted only once, and once() would keep a wrapper for each connection.
      socket.on('close', onClose);
      const isOverLimit = ++this.#openCount > maxConnections || isNearReserve(socket);
      if (isOverLimit || this.#isShedding()) this.#addSpare(socket);
      else this.#warnIfNear(socket);
    });
  }

  /** Returns true if the connection must close as soon as it has no request. */
  isSpare(socket: Socket): boolean {
    return this.#spare.has(socket) || this.#isShedding();
  }

  onRequest(socket: Socket): void {
    if (this.#spare.has(socket)) this.#spare.set(socket, true);
  }

  #isShedding(): boolean {
    return this.#openCount > minConnectionsToShed && this.#limits.isOutOfMemory?.() === true;
  }

  #addSpare(socket: Socket): void {
    this.#limits.onReached?.();
    this.#spare.set(socket, false);
    // The server's own limit does not apply if memory is what has run out.
    const timeoutMs = this.#spare.size > maxSpareConnections ? 0 : spareIdleTimeoutMs;
    const cancelTimer = this.#clock.after(timeoutMs, () => {
      // A request that has arrived is read first, because the server itself may have been busy.
      setImmediate(() => {
        if (this.#spare.get(socket) === false) socket.destroy();
      });
    });
    socket.once('close', () => {
      cancelTimer();
      this.#spare.delete(socket);
    });
  }

  #warnIfNear(socket: Socket): void {
    const { maxConnections, onNear } = this.#limits;
    const files = descriptorUsageOf(socket);
    if (isNearLimit(this.#openCount, maxConnections)) onNear?.('connections', maxConnections);
    if (isNearLimit(files.used, files.max)) onNear?.('open files', files.max);
  }
}
