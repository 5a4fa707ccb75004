// Starts requests in batches, after an event loop iteration has read its sockets. That takes a third
// less CPU time than starting each one as it arrives, because the same code runs back to back and
// more writes share a commit. A batch has a limit, so that timers such as Raft heartbeats still run
// during a burst.
//
// Connections are served round-robin, so that one with a thousand requests does not delay the
// others. A request with large headers counts as several, because responses echo the requested
// names. Half of each iteration is reserved for short requests.

import { setImmediate } from 'node:timers';

/** The default batch size. This many typical API requests take about 10 ms. */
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
  readonly #batchSize: number;
  #isScheduled = false;

  constructor(batchSize = maxRequestsPerIteration) {
    this.#batchSize = batchSize;
  }

  /**
   * Runs `begin` in a later batch, preserving the order within a connection. `bytes` is the size of
   * the request's headers.
   */
  enter(connection: object, bytes: number, begin: () => void): void {
    const queue = this.#short.get(connection) ?? this.#long.get(connection);
    if (queue === undefined) this.#enqueue(connection, [{ bytes, begin }]);
    else queue.push({ bytes, begin });
    this.#schedule();
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    setImmediate(() => {
      this.#isScheduled = false;
      try {
        this.#runBatch();
      } finally {
        if (this.#short.size + this.#long.size > 0) this.#schedule();
      }
    });
  }

  /** Puts a connection at the back of the round-robin order. */
  #enqueue(connection: object, queue: QueuedRequest[]): void {
    const [first] = queue;
    if (first === undefined) return;
    (first.bytes > maxShortRequestBytes ? this.#long : this.#short).set(connection, queue);
  }

  #runBatch(): void {
    for (let started = 0; started < this.#batchSize;) {
      // The first half of a batch prefers short requests, and the second half long ones.
      const takesShort =
        started < this.#batchSize / 2 ? this.#short.size > 0 : this.#long.size === 0;
      const queues = takesShort ? this.#short : this.#long;
      const [next] = queues;
      if (next === undefined) return;
      const [connection, queue] = next;
      const first = queue.shift();
      queues.delete(connection);
      this.#enqueue(connection, queue);
      started += Math.max(1, (first?.bytes ?? 0) / typicalRequestBytes);
      first?.begin();
    }
  }
}
