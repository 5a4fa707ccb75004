// A linearizability checker. It searches for an order of the operations, each taking effect between
// its call and its return, in which a sequential model gives the same responses.
//
// This is the Wing and Gong algorithm with Lowe's cache, as in Porcupine: linearize an operation
// whose call precedes every pending return, and never revisit a (linearized set, state) pair. An
// operation without a response may take effect at any time after its call, or never.

export interface Operation<Request, Reply> {
  readonly request: Request;
  /** The response, or undefined if the outcome is unknown. */
  readonly answer: Reply | undefined;
  /** Unique logical timestamps. `returnedAt` is ignored for an operation without a response. */
  readonly calledAt: number;
  readonly returnedAt: number;
}

export interface SequentialModel<State, Request, Reply> {
  readonly initial: State;
  /**
   * Returns the next state, or undefined if the model does not give this response. Returns the same
   * object if nothing changed.
   */
  readonly step: (state: State, request: Request, answer: Reply | undefined) => State | undefined;
  readonly isEqual: (a: State, b: State) => boolean;
}

export type Verdict =
  | { readonly outcome: 'linearizable'; readonly looks: number }
  /**
   * `reached` holds the operation indices of the longest order found. `stuckAt` is the operation
   * that could not follow it.
   */
  | {
      readonly outcome: 'not-linearizable';
      readonly reached: readonly number[];
      readonly stuckAt: number;
      readonly looks: number;
    }
  /** The search exceeded its step limit. */
  | { readonly outcome: 'unknown'; readonly looks: number };

export function checkLinearizability<State, Request, Reply>(
  model: SequentialModel<State, Request, Reply>,
  operations: readonly Operation<Request, Reply>[],
  maxSteps = 500_000,
): Verdict {
  return new Search(model, operations).run(maxSteps);
}

/** A call or return event in a doubly linked list. Linearized operations are lifted out of it. */
interface EventNode {
  readonly operation: number;
  readonly isCall: boolean;
  previous: EventNode | undefined;
  next: EventNode | undefined;
}

interface StackFrame<State> {
  readonly call: EventNode;
  /** The state before the operation. */
  readonly state: State;
}

class Search<State, Request, Reply> {
  readonly #model: SequentialModel<State, Request, Reply>;
  readonly #operations: readonly Operation<Request, Reply>[];
  readonly #head: EventNode = {
    operation: -1,
    isCall: false,
    previous: undefined,
    next: undefined,
  };
  readonly #returns = new Map<number, EventNode>();
  readonly #stack: StackFrame<State>[] = [];
  readonly #seen = new SeenSet<State>();
  readonly #taken: BitSet;
  #state: State;
  /** Number of operations that have a response and are not linearized yet. */
  #openCount = 0;
  #reached: readonly number[] = [];
  #stuckAt = -1;

  constructor(
    model: SequentialModel<State, Request, Reply>,
    operations: readonly Operation<Request, Reply>[],
  ) {
    this.#model = model;
    this.#operations = operations;
    this.#state = model.initial;
    this.#taken = new BitSet(operations.length);
    this.#link();
  }

  run(maxSteps: number): Verdict {
    let looks = 0;
    let at = this.#head.next;
    while (this.#openCount > 0) {
      if (++looks > maxSteps) return { outcome: 'unknown', looks };
      if (at?.isCall) {
        at = this.#take(at) ? this.#head.next : at.next;
        continue;
      }
      // This is the return of an operation that had to come earlier, or the end of the list, so
      // backtrack.
      this.#recordLongest(at);
      const last = this.#stack.pop();
      if (!last) {
        const [reached, stuckAt] = [this.#reached, this.#stuckAt];
        return { outcome: 'not-linearizable', reached, stuckAt, looks };
      }
      this.#backtrack(last);
      at = last.call.next;
    }
    return { outcome: 'linearizable', looks };
  }

  #take(call: EventNode): boolean {
    const { request, answer } = this.#operations[call.operation]!;
    const next = this.#model.step(this.#state, request, answer);
    if (next === undefined) return false;
    // An operation with no response and no effect does not need to be linearized.
    if (answer === undefined && next === this.#state) return false;
    this.#taken.flip(call.operation);
    if (!this.#seen.add(this.#taken, next, this.#model.isEqual)) {
      this.#taken.flip(call.operation);
      return false;
    }
    this.#stack.push({ call, state: this.#state });
    this.#state = next;
    if (answer !== undefined) this.#openCount--;
    lift(call);
    const end = this.#returns.get(call.operation);
    if (end) lift(end);
    return true;
  }

  #backtrack({ call, state }: StackFrame<State>): void {
    const end = this.#returns.get(call.operation);
    if (end) unlift(end);
    unlift(call);
    this.#state = state;
    this.#taken.flip(call.operation);
    if (this.#operations[call.operation]!.answer !== undefined) this.#openCount++;
  }

  #recordLongest(at: EventNode | undefined): void {
    if (this.#stuckAt >= 0 && this.#stack.length <= this.#reached.length) return;
    this.#reached = this.#stack.map(({ call }) => call.operation);
    this.#stuckAt = at?.operation ?? -1;
  }

  #link(): void {
    const events: (EventNode & { readonly time: number })[] = [];
    this.#operations.forEach(({ answer, calledAt, returnedAt }, operation) => {
      const links = { previous: undefined, next: undefined };
      events.push({ operation, isCall: true, time: calledAt, ...links });
      if (answer === undefined) return;
      this.#openCount++;
      const end = { operation, isCall: false, time: returnedAt, ...links };
      events.push(end);
      this.#returns.set(operation, end);
    });
    events.sort((a, b) => a.time - b.time);
    let last = this.#head;
    for (const event of events) {
      last.next = event;
      event.previous = last;
      last = event;
    }
  }
}

function lift(event: EventNode): void {
  if (event.previous) event.previous.next = event.next;
  if (event.next) event.next.previous = event.previous;
}

/** Undoes lift(). Calls must be made in the reverse order of the lifts. */
function unlift(event: EventNode): void {
  if (event.previous) event.previous.next = event;
  if (event.next) event.next.previous = event;
}

class BitSet {
  readonly words: Uint32Array;
  /** Updated on every flip. Equal sets have equal hashes. */
  hash = 0;

  constructor(size: number) {
    this.words = new Uint32Array(Math.ceil(size / 32));
  }

  flip(bit: number): void {
    const word = bit >>> 5;
    this.words[word] = this.words[word]! ^ (1 << (bit & 31));
    this.hash ^= scramble(bit);
  }

  isEqual(words: Uint32Array): boolean {
    return this.words.every((word, at) => word === words[at]);
  }
}

/** Maps each bit index to a distinct 32-bit pattern, using the MurmurHash3 finalizer. */
function scramble(bit: number): number {
  let hash = (bit + 0x9e3779b9) | 0;
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35);
  return hash ^ (hash >>> 16);
}

class SeenSet<State> {
  readonly #byHash = new Map<number, { readonly words: Uint32Array; readonly state: State }[]>();

  /** Returns false if the pair was already present. */
  add(taken: BitSet, state: State, isEqual: (a: State, b: State) => boolean): boolean {
    const known = this.#byHash.get(taken.hash) ?? [];
    if (known.some((each) => taken.isEqual(each.words) && isEqual(each.state, state))) return false;
    known.push({ words: taken.words.slice(), state });
    this.#byHash.set(taken.hash, known);
    return true;
  }
}
