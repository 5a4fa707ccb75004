// Limits the open connections without locking out probes and administrators. A few spare connections
// are accepted beyond the limit. Each serves one request, and that request cannot be a watch.
import type { Server } from 'node:https';
import type { Socket } from 'node:net';
import { setImmediate } from 'node:timers';
import type { Clock } from '../../../runtime/time/clock.ts';
import { descriptorUsageOf, isNearReserve } from '../../../runtime/process/file-descriptors.ts';
import { isNearLimit } from '../../../runtime/metrics/near-limit.ts';
import type { Memory } from '../../../runtime/memory/memory.ts';

export type LimitName = 'connections' | 'HTTP/2 streams' | 'open files' | 'memory';

export interface ConnectionLimits {
  readonly maxConnections: number;
  /**
   * The limit of HTTP/2 streams across all connections. Beyond it, watches are refused, and a few
   * more streams are left for other requests.
   */
  readonly maxStreams: number;
  /** Returns the number of streams that do not count toward `maxStreams`. */
  readonly countExemptStreams?: () => number;
  /** While this returns true, new connections are spare, and others close after their requests. */
  readonly isOutOfMemory?: () => boolean;
  /** Called for each connection or stream that is close to a limit. */
  readonly onNear?: (limit: LimitName, max: number) => void;
  /** Called for each connection or stream beyond a limit. */
  readonly onReached?: (limit: LimitName) => void;
}

const maxSpareConnections = 100;
/** This many connections hold too little memory to be worth closing. */
const minConnectionsToShed = 256;
/** A spare connection must send its request in this time, or idle ones would take all the spares. */
const spareIdleTimeoutMs = 3_000;

export class ConnectionLimit {
  readonly #limits: ConnectionLimits;
  readonly #clock: Clock;
  readonly #spare = new Set<Socket>();
  /** The spare connections that have not sent a request yet, oldest first. */
  readonly #unused = new Set<Socket>();
  #openCount = 0;

  constructor(server: Server, limits: ConnectionLimits, clock: Clock, memory: Memory) {
    this.#limits = limits;
    this.#clock = clock;
    const { maxConnections, onReached } = limits;
    const spareCount = Math.min(maxSpareConnections, Math.floor(maxConnections / 10));
    server.maxConnections = maxConnections + spareCount;
    server.on('drop', () => onReached?.('connections'));
    const onClose = (): void => {
      this.#openCount--;
      memory.connectionCount--;
    };
    server.prependListener('secureConnection', (socket) => {
      // 'close' is emitted only once, and once() would keep a wrapper for each connection.
      socket.on('close', onClose);
      this.#openCount++;
      memory.connectionCount++;
      const exceeded = this.#findExceededLimit(socket);
      if (exceeded === undefined) this.#warnIfNear(socket);
      else this.#addSpare(socket, exceeded);
    });
  }

  isSpare(socket: Socket): boolean {
    return this.#spare.has(socket);
  }

  /** Returns true if the connection must close as soon as it has no request. */
  closesWhenIdle(socket: Socket): boolean {
    return this.#spare.has(socket) || this.#isShedding();
  }

  onRequest(socket: Socket): void {
    this.#unused.delete(socket);
  }

  #findExceededLimit(socket: Socket): LimitName | undefined {
    if (this.#openCount > this.#limits.maxConnections) return 'connections';
    if (isNearReserve(socket)) return 'open files';
    return this.#isShedding() ? 'memory' : undefined;
  }

  #isShedding(): boolean {
    return this.#openCount > minConnectionsToShed && this.#limits.isOutOfMemory?.() === true;
  }

  #addSpare(socket: Socket, exceeded: LimitName): void {
    this.#limits.onReached?.(exceeded);
    this.#spare.add(socket);
    this.#unused.add(socket);
    const cancelTimer = this.#clock.after(spareIdleTimeoutMs, () => {
      this.#closeIfUnused(socket);
    });
    socket.once('close', () => {
      cancelTimer();
      this.#spare.delete(socket);
      this.#unused.delete(socket);
    });
    // If memory is what has run out, the server itself drops no connection.
    const excess = this.#spare.size - maxSpareConnections;
    for (const oldest of [...this.#unused].slice(0, Math.max(0, excess)))
      this.#closeIfUnused(oldest);
  }

  /** A request that has arrived is read first, because the server itself may have been busy. */
  #closeIfUnused(socket: Socket): void {
    setImmediate(() => {
      if (this.#unused.has(socket)) socket.destroy();
    });
  }

  #warnIfNear(socket: Socket): void {
    const { maxConnections, onNear } = this.#limits;
    const files = descriptorUsageOf(socket);
    if (isNearLimit(this.#openCount, maxConnections)) onNear?.('connections', maxConnections);
    if (isNearLimit(files.used, files.max)) onNear?.('open files', files.max);
  }
}
