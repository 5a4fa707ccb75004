// A concurrency limiter that queues fairly by client. Addresses are served round-robin. Within an
// address it rotates between the newest connection, the oldest, and one that was served before. A
// heavy client therefore delays only itself, with one connection or many, and no waiter starves.
// When the queue is full, the heaviest client's waiters are rejected.

/** The number of recently served connections to remember. */
const rememberedMax = 10_000;

/** Identifies the client of a request. */
export interface Sender {
  readonly address: string;
  /** A connection ID that is unique across all addresses. */
  readonly connection: string;
}

interface Waiting {
  readonly go: () => void;
  readonly refuse: (why: Error) => void;
}

interface Connection {
  readonly id: string;
  /** In arrival order. */
  readonly waiting: Waiting[];
}

class Address {
  /** Connections that have not been served yet, in arrival order. */
  readonly #fresh: Connection[] = [];
  /** Connections that have been served before. The first is next. */
  readonly #served: Connection[] = [];
  #turns = 0;
  count = 0;

  add(id: string, waiting: Waiting, hadTurn: boolean): void {
    const known = this.#all.find((connection) => connection.id === id);
    if (known === undefined)
      (hadTurn ? this.#served : this.#fresh).push({ id, waiting: [waiting] });
    else known.waiting.push(waiting);
    this.count += 1;
  }

  /** Dequeues the next waiter and returns it with its connection ID. */
  take(): readonly [string, Waiting | undefined] {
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
  drop(): Waiting | undefined {
    const all = this.#all;
    const middle = all.length >> 1;
    const most = mostOf(
      [...all.slice(middle), ...all.slice(0, middle)],
      (one) => one.waiting.length,
    );
    const last = most.waiting.pop();
    if (most.waiting.length === 0) {
      const list = this.#fresh.includes(most) ? this.#fresh : this.#served;
      list.splice(list.indexOf(most), 1);
    }
    this.count -= 1;
    return last;
  }

  get #all(): readonly Connection[] {
    return [...this.#served, ...this.#fresh];
  }

  #next(): Connection | undefined {
    const turn = this.#turns++ % 3;
    if (turn === 2 || this.#fresh.length === 0) return this.#served.shift() ?? this.#fresh.shift();
    return turn === 0 ? this.#fresh.pop() : this.#fresh.shift();
  }
}

export class FairLane {
  readonly #insideMax: number;
  readonly #waitingMax: number;
  #inside = 0;
  #waiting = 0;
  /** The first address is served next. */
  readonly #addresses = new Map<string, Address>();
  /** Recently served connections, least recent first. */
  readonly #hadTurn = new Set<string>();

  constructor(insideMax: number, waitingMax: number) {
    this.#insideMax = insideMax;
    this.#waitingMax = waitingMax;
  }

  /**
   * Acquires a slot, which must be released exactly once. Rejects if the queue overflows, which can
   * also happen while waiting.
   */
  async enter({ address: name, connection }: Sender): Promise<void> {
    if (this.#inside < this.#insideMax) {
      this.#inside += 1;
      this.#remember(connection);
      return;
    }
    await new Promise<void>((go, refuse) => {
      const address = this.#addresses.get(name) ?? new Address();
      this.#addresses.set(name, address);
      address.add(connection, { go, refuse }, this.#hadTurn.has(connection));
      this.#waiting += 1;
      if (this.#waiting > this.#waitingMax) this.#refuseOne();
    });
  }

  leave(): void {
    const [next] = this.#addresses;
    if (next === undefined) {
      this.#inside -= 1;
      return;
    }
    const [name, address] = next;
    const [connection, first] = address.take();
    this.#remember(connection);
    this.#waiting -= 1;
    this.#addresses.delete(name);
    if (address.count > 0) this.#addresses.set(name, address);
    first?.go();
  }

  #remember(connection: string): void {
    this.#hadTurn.delete(connection);
    this.#hadTurn.add(connection);
    const [oldest = ''] = this.#hadTurn;
    if (this.#hadTurn.size > rememberedMax) this.#hadTurn.delete(oldest);
  }

  #refuseOne(): void {
    const [name, address] = mostOf([...this.#addresses], ([, { count }]) => count);
    const refused = address.drop();
    this.#waiting -= 1;
    if (address.count === 0) this.#addresses.delete(name);
    refused?.refuse(new Error('too many requests are queued'));
  }
}

/** Returns the first item with the highest count. `all` must not be empty. */
const mostOf = <T>(all: readonly T[], countOf: (one: T) => number): T =>
  all.reduce((most, one) => (countOf(one) > countOf(most) ? one : most));
