// The waiters of one key in a ConcurrencyLimiter. The queue rotates between the newest connection,
// the oldest, and one that was served before, so that a client with many connections starves no
// other client behind the same key. The waiters of one connection are served in FIFO order.

export interface QueueItem {
  readonly connection: string;
  readonly bytes: number;
}

const rotationOrder = ['newest', 'oldest', 'served'] as const;

export class FairQueue<Item extends QueueItem> {
  /** Connections that have not been served yet, in arrival order. */
  readonly #fresh = new Map<string, Set<Item>>();
  /** Connections that have been served before. The first is next. */
  readonly #served = new Map<string, Set<Item>>();
  #rotation = 0;
  size = 0;
  bytes = 0;

  has(item: Item): boolean {
    return this.#itemsOf(item.connection)?.has(item) === true;
  }

  add(item: Item, wasServed: boolean): void {
    const items = this.#itemsOf(item.connection);
    if (items) items.add(item);
    else (wasServed ? this.#served : this.#fresh).set(item.connection, new Set([item]));
    this.size += 1;
    this.bytes += item.bytes;
  }

  delete(item: Item): boolean {
    const items = this.#itemsOf(item.connection);
    if (items?.delete(item) !== true) return false;
    if (items.size === 0) this.#forget(item.connection);
    this.size -= 1;
    this.bytes -= item.bytes;
    return true;
  }

  /** Advances the rotation and returns the item to serve, which the caller must delete. */
  next(): Item | undefined {
    const phase = rotationOrder[this.#rotation++ % rotationOrder.length];
    const isFreshNext = this.#fresh.size > 0 && (phase !== 'served' || this.#served.size === 0);
    const from = isFreshNext ? this.#fresh : this.#served;
    const [entry] = isFreshNext && phase === 'newest' ? [...from].slice(-1) : from;
    if (entry === undefined) return undefined;
    const [connection, items] = entry;
    from.delete(connection);
    this.#served.set(connection, items);
    const [first] = items;
    return first;
  }

  /**
   * Returns the newest item of the connection with the most items. Ties go to the middle of the
   * list, which is furthest from being served.
   */
  nextToReject(): Item | undefined {
    const all = [...this.#served.values(), ...this.#fresh.values()];
    const middle = all.length >> 1;
    const longest = [...all.slice(middle), ...all.slice(0, middle)].reduce((most, items) =>
      items.size > most.size ? items : most,
    );
    return [...longest].at(-1);
  }

  #itemsOf(connection: string): Set<Item> | undefined {
    return this.#served.get(connection) ?? this.#fresh.get(connection);
  }

  #forget(connection: string): void {
    this.#served.delete(connection);
    this.#fresh.delete(connection);
  }
}
