// FairLane: so many at a time. The others wait by whence they come, and addresses take turns. Of the connections of one address it is
// now the newest, now the oldest and now one that had turns before: whoever sends much, by one connection or by many, waits behind
// his own, and nobody for ever. When too many wait it is his that go.

/** Connections that are known to have had a turn. */
const rememberedMax = 10_000;

/** Whence something comes. */
export interface Sender {
  readonly address: string;
  /** No other has the same, at whatever address. */
  readonly connection: string;
}

interface Waiting {
  readonly go: () => void;
  readonly refuse: (why: Error) => void;
}

interface Connection {
  readonly id: string;
  /** In the order in which they came. */
  readonly waiting: Waiting[];
}

class Address {
  /** In the order in which they came; none of them had a turn. */
  readonly #fresh: Connection[] = [];
  /** Those that had; the next one first. */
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

  /** One of them, and of which connection it is. */
  take(): readonly [string, Waiting | undefined] {
    const next = this.#next();
    const first = next?.waiting.shift();
    if (next !== undefined && next.waiting.length > 0) this.#served.push(next);
    this.count -= 1;
    return [next?.id ?? '', first];
  }

  /** The last one of the connection that has most. Of several that is one in the middle: it is furthest from its turn. */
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
  /** The first is served next. */
  readonly #addresses = new Map<string, Address>();
  /** Connections, the one that had its last turn first. */
  readonly #hadTurn = new Set<string>();

  constructor(insideMax: number, waitingMax: number) {
    this.#insideMax = insideMax;
    this.#waitingMax = waitingMax;
  }

  /** Who has entered leaves once. Rejects when too many wait, also while waiting. */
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
    refused?.refuse(new Error('too many wait'));
  }
}

/** Of several the first; there is one. */
const mostOf = <T>(all: readonly T[], countOf: (one: T) => number): T =>
  all.reduce((most, one) => (countOf(one) > countOf(most) ? one : most));
