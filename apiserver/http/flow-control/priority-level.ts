// One APF priority level, scheduled by start-time fair queueing. A request that finds no free seat
// waits in one of its flow's queues. Each queue has a virtual clock that advances by the seat time
// it uses and starts no earlier than that of the last queue served; the lowest clock goes next. A
// one-seat request from a queue with nothing executing may bypass the seat pool.
import type { FlowCounters } from './counters.ts';
import type { RequestDigest, FlowSchema } from './flow-schema.ts';
import type { PriorityLevelConfig, QueuingConfig } from './configuration.ts';
import type { SeatHolder, SeatLimits, SeatPool } from './seat-pool.ts';

export interface Flow {
  readonly schema: FlowSchema;
  readonly distinguisher: string;
  /** The indexes of the flow's queues in the level. */
  readonly hand: readonly number[];
  readonly counts: FlowCounters;
}

export interface Queue {
  readonly index: number;
  readonly waiting: Ticket[];
  running: number;
  seatsUsed: number;
  /** The sum of the start times of the executing requests, weighted by their seats. */
  weightedStartMs: number;
  /** The virtual start time of the next request, in seat-milliseconds. */
  virtualTimeMs: number;
}

/** The state of one request in a priority level. */
export interface Ticket {
  readonly level: PriorityLevel;
  readonly flow: Flow;
  readonly seats: number;
  readonly request: RequestDigest;
  /** Undefined if the level has no queues. */
  readonly queue: Queue | undefined;
  /** The arrival time. All times in this file are monotonic. */
  readonly arrivedMs: number;
  /** 'over' means that the request has finished, left its queue or been rejected. */
  state: 'waiting' | 'running' | 'over';
  startedMs: number;
  /** True if the request executes without taking a seat from the pool. */
  bypassesPool: boolean;
  /** The request's index in the controller's list of tickets. */
  slot: number;
  /** Called when a queued request is dispatched. */
  wake: (() => void) | undefined;
}

/** The execution time that is assumed for a request until it finishes. */
const assumedDurationMs = 3;

export class PriorityLevel implements SeatHolder {
  readonly name: string;
  readonly isExempt: boolean;
  readonly #pool: SeatPool;
  uid: string | undefined;
  limits: SeatLimits = { nominal: 0, lower: 0, upper: 0 };
  shape: QueuingConfig = { queues: 0, handSize: 0, maxQueueLength: 0 };
  /** True if the level's configuration was deleted and it only drains its remaining requests. */
  isQuiescing = false;
  seatsUsed = 0;
  waiting = 0;
  running = 0;
  /** The number of executing requests that bypassed the seat pool. */
  #bypassCount = 0;
  #virtualTimeMs = 0;
  /** Queues by index. They are created lazily, because a level may be configured with millions. */
  #queues = new Map<number, Queue>();
  /** Unused queues are deleted when there are this many queues. */
  #pruneThreshold = 1000;
  readonly #nonEmptyQueues = new Set<Queue>();

  constructor(name: string, isExempt: boolean, pool: SeatPool) {
    this.name = name;
    this.isExempt = isExempt;
    this.#pool = pool;
  }

  /** The queues that have been created so far. */
  get queues(): readonly Queue[] {
    return [...this.#queues.values()];
  }

  get isIdle(): boolean {
    return this.waiting === 0 && this.running === 0;
  }

  get isBelowNominal(): boolean {
    return this.seatsUsed < this.limits.nominal;
  }

  /** Applies a new configuration. Requests that are already queued stay in their old queues. */
  applyConfig({ uid, limits, shape }: PriorityLevelConfig): void {
    if (shape.queues !== this.shape.queues) this.#queues = new Map();
    this.uid = uid;
    this.limits = limits;
    this.shape = shape;
  }

  /** Lets existing requests finish and makes all of the level's seats lendable. */
  quiesce(): void {
    this.isQuiescing = true;
    this.limits = { ...this.limits, lower: 0 };
  }

  /** Returns a ticket in the state 'running', 'waiting', or 'over' if the request is rejected. */
  enter(flow: Flow, seats: number, request: RequestDigest, nowMs: number): Ticket {
    const queue = this.#chooseQueue(flow);
    const ticket: Ticket = {
      level: this,
      flow,
      seats,
      request,
      queue,
      arrivedMs: nowMs,
      startedMs: nowMs,
      state: 'waiting',
      bypassesPool: false,
      slot: 0,
      wake: undefined,
    };
    if (this.#tryStart(ticket)) this.#start(ticket, nowMs);
    else if (queue === undefined) this.#reject(ticket, 'concurrency-limit');
    else if (queue.waiting.length >= this.shape.maxQueueLength) this.#reject(ticket, 'queue-full');
    else {
      queue.waiting.push(ticket);
      this.#nonEmptyQueues.add(queue);
      this.waiting++;
      flow.counts.waiting++;
      flow.counts.seatsWaiting += seats;
    }
    return ticket;
  }

  /**
   * Removes a request that has finished, timed out or been cancelled. `extraMs` is additional seat
   * time to charge to its queue.
   */
  leave(ticket: Ticket, nowMs: number, reason: 'time-out' | 'cancelled', extraMs = 0): void {
    const { state, queue, seats, flow } = ticket;
    ticket.state = 'over';
    if (state === 'running') {
      this.running--;
      if (ticket.bypassesPool) this.#bypassCount--;
      else if (!this.isExempt) this.#pool.release(this, seats);
      flow.counts.end(seats, nowMs - ticket.startedMs);
      if (queue === undefined) return;
      queue.running--;
      queue.seatsUsed -= seats;
      queue.weightedStartMs -= ticket.startedMs * seats;
      // Replace the assumed duration, which `#start` charged, with the actual one.
      queue.virtualTimeMs += (nowMs - ticket.startedMs - assumedDurationMs) * seats + extraMs;
      const [next] = queue.waiting;
      if (next !== undefined && this.#tryBypass(next)) this.#startQueued(next, nowMs);
    } else if (state === 'waiting') {
      this.#dequeue(ticket);
      flow.counts.reject(reason, nowMs - ticket.arrivedMs);
    }
  }

  /** Starts queued requests for as long as seats are available. */
  dispatch(nowMs: number): void {
    while (this.waiting > 0) {
      const next = this.#nextTicket(nowMs);
      if (next === undefined || !this.#pool.take(this, next.seats)) return;
      this.#startQueued(next, nowMs);
    }
  }

  /** Dequeues a request, starts it and wakes its caller. */
  #startQueued(ticket: Ticket, nowMs: number): void {
    this.#dequeue(ticket);
    this.#start(ticket, nowMs);
    ticket.wake?.();
  }

  #tryStart(ticket: Ticket): boolean {
    if (this.isExempt) return true;
    if (this.waiting === 0 && this.#pool.take(this, ticket.seats)) return true;
    return ticket.queue?.waiting.length === 0 && this.#tryBypass(ticket);
  }

  /**
   * Lets an idle queue run one small request without a seat, so that a light client does not wait
   * for the slow requests of others. At most `nominal` requests do so at a time.
   */
  #tryBypass(ticket: Ticket): boolean {
    const { queue, seats } = ticket;
    if (queue === undefined || queue.running > 0 || seats > 1) return false;
    if (this.limits.isStrict === true || this.#bypassCount >= this.limits.nominal) return false;
    this.#bypassCount++;
    ticket.bypassesPool = true;
    return true;
  }

  #start(ticket: Ticket, nowMs: number): void {
    const { queue, seats, flow } = ticket;
    ticket.state = 'running';
    ticket.startedMs = nowMs;
    this.running++;
    flow.counts.begin(seats, nowMs - ticket.arrivedMs);
    if (queue === undefined) return;
    this.#virtualTimeMs = Math.max(this.#virtualTimeMs, queue.virtualTimeMs);
    queue.virtualTimeMs = this.#virtualTimeMs + assumedDurationMs * seats;
    queue.running++;
    queue.seatsUsed += seats;
    queue.weightedStartMs += nowMs * seats;
  }

  #reject(ticket: Ticket, reason: 'queue-full' | 'concurrency-limit'): void {
    ticket.state = 'over';
    ticket.flow.counts.reject(reason, 0);
  }

  #dequeue(ticket: Ticket): void {
    const { queue, flow, seats } = ticket;
    if (queue === undefined) return;
    queue.waiting.splice(queue.waiting.indexOf(ticket), 1);
    if (queue.waiting.length === 0) this.#nonEmptyQueues.delete(queue);
    this.waiting--;
    flow.counts.waiting--;
    flow.counts.seatsWaiting -= seats;
  }

  #nextTicket(nowMs: number): Ticket | undefined {
    let earliest: Queue | undefined;
    for (const queue of this.#nonEmptyQueues)
      if (earliest === undefined || virtualTimeAt(queue, nowMs) < virtualTimeAt(earliest, nowMs))
        earliest = queue;
    return earliest?.waiting[0];
  }

  #createQueue(index: number): Queue {
    if (this.#queues.size >= this.#pruneThreshold) {
      for (const [queueIndex, queue] of this.#queues)
        if (isUnused(queue)) this.#queues.delete(queueIndex);
      this.#pruneThreshold = Math.max(1000, this.#queues.size * 2);
    }
    const queue = {
      index,
      waiting: [],
      running: 0,
      seatsUsed: 0,
      weightedStartMs: 0,
      virtualTimeMs: 0,
    };
    this.#queues.set(index, queue);
    return queue;
  }

  /** Returns the least loaded queue in the flow's hand. */
  #chooseQueue({ hand }: Flow): Queue | undefined {
    let emptiest: Queue | undefined;
    for (const index of hand) {
      const queue = this.#queues.get(index) ?? this.#createQueue(index);
      if (isUnused(queue)) return queue;
      if (emptiest === undefined || isEmptier(queue, emptiest)) emptiest = queue;
    }
    return emptiest;
  }
}

/**
 * Returns a queue's virtual time including the elapsed time of its executing requests, some of
 * which run for a minute.
 */
const virtualTimeAt = (
  { virtualTimeMs, seatsUsed, weightedStartMs }: Queue,
  nowMs: number,
): number => virtualTimeMs + Math.max(0, (nowMs - assumedDurationMs) * seatsUsed - weightedStartMs);

const isUnused = ({ running, waiting }: Queue): boolean => running + waiting.length === 0;

const isEmptier = (a: Queue, b: Queue): boolean =>
  a.waiting.length === b.waiting.length
    ? a.seatsUsed < b.seatsUsed
    : a.waiting.length < b.waiting.length;
