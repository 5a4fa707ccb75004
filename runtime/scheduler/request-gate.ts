// Starts requests in batches, one per event loop iteration. Only a request to an idle server starts
// at once. The others wait until the iteration's sockets have been read and then start together,
// which takes a quarter less CPU time because the same code runs back to back. A batch has a limit,
// so that timers such as Raft heartbeats still run during a burst.
//
// Connections are served round-robin, so that one with a thousand requests does not delay the
// others. A request with large headers counts as several, because responses echo the requested
// names. Half of each iteration is reserved for short requests.

import { setImmediate } from 'node:timers';

/** This many typical requests take about 10 ms. */
export const maxRequestsPerIteration = 64;
export const typicalRequestBytes = 2 * 1024;

/** Ordinary requests have smaller headers than this. */
const maxShortRequestBytes = 2 * typicalRequestBytes;

interface QueuedRequest {
  readonly bytes: number;
  readonly begin: () => void;
}

export class RequestGate {
  /** Queues by connection, in round-robin order, split by the size of each one's next request. */
  readonly #short = new Map<object, QueuedRequest[]>();
  readonly #long = new Map<object, QueuedRequest[]>();
  #started = 0;

  /**
   * Runs `begin` now or in a later batch, preserving the order within a connection. `bytes` is
   * the size of the request's headers.
   */
  enter(connection: object, bytes: number, begin: () => void): void {
    if (this.#started === 0) {
      this.#start(bytes, begin);
      return;
    }
    const queue = this.#short.get(connection) ?? this.#long.get(connection);
    if (queue === undefined) this.#enqueue(connection, [{ bytes, begin }]);
    else queue.push({ bytes, begin });
  }

  #start(bytes: number, begin: () => void): void {
    if (this.#started === 0) {
      setImmediate(() => {
        this.#runBatch();
      });
    }
    this.#started += Math.max(1, bytes / typicalRequestBytes);
    begin();
  }

  /** Puts a connection at the back of the round-robin order. */
  #enqueue(connection: object, queue: QueuedRequest[]): void {
    const [first] = queue;
    if (first === undefined) return;
    (first.bytes > maxShortRequestBytes ? this.#long : this.#short).set(connection, queue);
  }

  #runBatch(): void {
    this.#started = 0;
    while (this.#started < maxRequestsPerIteration) {
      const takesShort =
        this.#started < maxRequestsPerIteration / 2 ? this.#short.size > 0 : this.#long.size === 0;
      const queues = takesShort ? this.#short : this.#long;
      const [next] = queues;
      if (next === undefined) return;
      const [connection, queue] = next;
      const first = queue.shift();
      queues.delete(connection);
      this.#enqueue(connection, queue);
      if (first !== undefined) this.#start(first.bytes, first.begin);
    }
  }
}
