// A concurrency limiter that queues fairly by client. Addresses are served round-robin. Within an
// address it rotates between the newest connection, the oldest, and one that was served before. A
// heavy client therefore delays only itself, with one connection or many, and no waiter starves.
// When the queue is full, the heaviest client's waiters are rejected.

/** The number of recently served connections to remember. */
const maxRememberedConnections = 10_000;

/** Identifies the client of a request. */
export interface ClientId {
  readonly address: string;
  /** A connection ID that is unique across all addresses. */
  readonly connection: string;
}

interface Waiter {
  readonly admit: () => void;
  readonly reject: (error: Error) => void;
}

interface Connection {
  readonly id: string;
  /** In arrival order. */
  readonly waiting: Waiter[];
}

class AddressQueue {
  /** Connections that have not been served yet, in arrival order. */
  readonly #fresh: Connection[] = [];
  /** Connections that have been served before. The first is next. */
  readonly #served: Connection[] = [];
  #rotation = 0;
  count = 0;

  add(id: string, waiting: Waiter, wasServed: boolean): void {
    const existing = this.#all.find((connection) => connection.id === id);
    if (existing === undefined)
      (wasServed ? this.#served : this.#fresh).push({ id, waiting: [waiting] });
    else existing.waiting.push(waiting);
    this.count += 1;
  }

  /** Dequeues the next waiter and returns it with its connection ID. */
  take(): readonly [string, Waiter | undefined] {
    const next = this.#next();
    const first = next?.waiting.shift();
    if (next !== undefined && next.waiting.length > 0) this.#served.push(next);
    this.count -= 1;
    return [next?.id ?? '', first];
  }

  /**
   * Removes the last waiter of the connection with the longest queue. Ties go to the middle of the
   * list, which is furthest from being served.
   */
  drop(): Waiter | undefined {
    const all = this.#all;
    const middle = all.length >> 1;
    const longest = maxBy(
      [...all.slice(middle), ...all.slice(0, middle)],
      (one) => one.waiting.length,
    );
    const last = longest.waiting.pop();
    if (longest.waiting.length === 0) {
      const list = this.#fresh.includes(longest) ? this.#fresh : this.#served;
      list.splice(list.indexOf(longest), 1);
    }
    this.count -= 1;
    return last;
  }

  get #all(): readonly Connection[] {
    return [...this.#served, ...this.#fresh];
  }

  #next(): Connection | undefined {
    const phase = this.#rotation++ % 3;
    if (phase === 2 || this.#fresh.length === 0) return this.#served.shift() ?? this.#fresh.shift();
    return phase === 0 ? this.#fresh.pop() : this.#fresh.shift();
  }
}

export class FairLimiter {
  readonly #maxActive: number;
  readonly #maxWaiting: number;
  #active = 0;
  #waiting = 0;
  /** The first address is served next. */
  readonly #addresses = new Map<string, AddressQueue>();
  /** Recently served connections, least recent first. */
  readonly #recentlyServed = new Set<string>();

  constructor(maxActive: number, maxWaiting: number) {
    this.#maxActive = maxActive;
    this.#maxWaiting = maxWaiting;
  }

  /**
   * Acquires a slot, which must be released exactly once. Rejects if the queue overflows, which can
   * also happen while waiting.
   */
  async acquire({ address: name, connection }: ClientId): Promise<void> {
    if (this.#active < this.#maxActive) {
      this.#active += 1;
      this.#remember(connection);
      return;
    }
    await new Promise<void>((admit, reject) => {
      const address = this.#addresses.get(name) ?? new AddressQueue();
      this.#addresses.set(name, address);
      address.add(connection, { admit, reject }, this.#recentlyServed.has(connection));
      this.#waiting += 1;
      if (this.#waiting > this.#maxWaiting) this.#rejectOne();
    });
  }

  release(): void {
    const [next] = this.#addresses;
    if (next === undefined) {
      this.#active -= 1;
      return;
    }
    const [name, address] = next;
    const [connection, first] = address.take();
    this.#remember(connection);
    this.#waiting -= 1;
    this.#addresses.delete(name);
    if (address.count > 0) this.#addresses.set(name, address);
    first?.admit();
  }

  #remember(connection: string): void {
    this.#recentlyServed.delete(connection);
    this.#recentlyServed.add(connection);
    const [oldest = ''] = this.#recentlyServed;
    if (this.#recentlyServed.size > maxRememberedConnections) this.#recentlyServed.delete(oldest);
  }

  #rejectOne(): void {
    const [name, address] = maxBy([...this.#addresses], ([, { count }]) => count);
    const rejected = address.drop();
    this.#waiting -= 1;
    if (address.count === 0) this.#addresses.delete(name);
    rejected?.reject(new Error('too many requests are queued'));
  }
}

/** Returns the first item with the highest count. `all` must not be empty. */
const maxBy = <T>(all: readonly T[], countOf: (one: T) => number): T =>
  all.reduce((longest, one) => (countOf(one) > countOf(longest) ? one : longest));
