// Proposals: commands on their way into the log. What arrives while the disk is busy shares the next
// entry (group commit); each caller waits for the result of the apply, never only for the commit.
// A command stays in the queue until a leader is known. Once its batch may be in somebody's log it is sent again only when it
// is certain that it is lost: a batch is taken in one term or not at all, and terms only grow along the log, so whoever has
// applied an entry of a later term and not met the batch never will. Else its caller hears after the deadline that nobody knows.
import type { Clock } from '../../runtime/clock.js';
import { StoreError, type StoreErrorCode } from '../errors.js';
import { doneFor } from '../kv.js';
import type { Obstacles } from '../fault-injection.js';
import type { Tracer } from '../trace.js';
import type { Command, CommandResult } from '../state/state-machine.js';
import { decodeBatchId, decodeCommands, encodeBatch, encodeCommand } from './command.js';
import type { ForwardOutcome } from './transport.js';

export interface ProposalLimits {
  /** One request, encoded (etcd --max-request-bytes). */
  readonly requestBytesMax: number;
  readonly batchBytesMax: number;
  readonly batchCommandsMax: number;
  /** Requests waiting for their apply; the next one is refused with 'too-many-requests'. */
  readonly pendingMax: number;
  /** As pendingMax, for the bytes of all that wait. One request is always taken. */
  readonly pendingBytesMax: number;
  /** Batches on their way to the leader at once; the rest waits and so makes bigger ones. */
  readonly forwardsMax: number;
  readonly timeoutMs: number;
}

interface Waiter {
  readonly command: Command;
  readonly bytes: Uint8Array;
  readonly deadlineMs: number;
  /** To be proposed by this member as the leader of that term, or not at all. */
  readonly term: number | undefined;
  /** For the trace: on whose behalf. */
  readonly request: string | undefined;
  readonly resolve: (result: CommandResult) => void;
  readonly reject: (error: StoreError) => void;
}

interface Batch {
  readonly waiters: readonly Waiter[];
  readonly deadlineMs: number;
  /** Of #leaderships when it was handed over. */
  readonly leadership: number;
  /** Of its entry, if there is one; Infinity: nobody knows. */
  readonly term: number;
}

/** Those of one batch time out together: who has waited long for a leader shares none with who has just come. */
const waitSpreadMaxMs = 500;

/** A 'reset' brings all that a store begins with. */
const resetBytesMax = 32 << 20;
const noBytes = new Uint8Array(0);

interface ProposalParts {
  /** By others, or by this member when it starts again. Else a command of any size is handed on as it is. */
  readonly isLogRead?: boolean;
  readonly obstacles?: Obstacles | undefined;
}

export class Proposals {
  readonly #limits: ProposalLimits;
  readonly #clock: Clock;
  readonly #nonce: number;
  readonly #trace: Tracer;
  readonly #isLogRead: boolean;
  readonly #obstacles: Obstacles | undefined;
  #sequence = 0;
  #queue: Waiter[] = [];
  readonly #proposed = new Map<number, Batch>();
  #pending = 0;
  #pendingBytes = 0;
  #forwards = 0;
  #reachedTerm = 0;
  /** Counts the changes of leader this member has seen. */
  #leaderships = 0;
  #closed: StoreError | undefined;

  constructor(
    limits: ProposalLimits,
    clock: Clock,
    random: () => number,
    trace: Tracer = {},
    { isLogRead = true, obstacles }: ProposalParts = {},
  ) {
    this.#limits = limits;
    this.#clock = obstacles?.patience ?? clock;
    this.#obstacles = obstacles;
    this.#nonce = random();
    this.#trace = trace;
    this.#isLogRead = isLogRead;
  }

  get pending(): number {
    return this.#pending;
  }

  /**
   * Errors: 'request-too-large', 'too-many-requests', 'stopped', 'timeout' and 'timeout-leader-lost' (it may still be
   * applied), 'not-leader' (only with `term`: see Waiter).
   */
  add(command: Command, term?: number): Promise<CommandResult> {
    if (this.#closed) return Promise.reject(this.#closed);
    const isReset = command.type === 'reset';
    const isHandedOn = isReset && !this.#isLogRead;
    const bytes = isHandedOn ? noBytes : encodeCommand(command);
    const { requestBytesMax } = this.#limits;
    if (bytes.length > (isReset ? resetBytesMax : requestBytesMax)) {
      return Promise.reject(new StoreError('request-too-large'));
    }
    const { pendingMax, pendingBytesMax } = this.#limits;
    const isFull = this.#pendingBytes + bytes.length > pendingBytesMax && this.#pending > 0;
    if (isFull || this.#pending >= pendingMax) {
      return Promise.reject(new StoreError('too-many-requests'));
    }
    this.#pending++;
    this.#pendingBytes += bytes.length;
    // Its entry says nothing without the one who waits for it.
    const deadlineMs = isHandedOn ? Infinity : this.#clock.monotonic() + this.#limits.timeoutMs;
    const request = command.type === 'txn' ? command.txn[doneFor] : undefined;
    if (request !== undefined) {
      this.#trace.mark?.('proposed', { id: request, command: command.type });
    }
    return new Promise((resolve, reject) => {
      this.#queue.push({ command, bytes, deadlineMs, term, request, resolve, reject });
    });
  }

  /** This member leads: hands the queue to `propose`, in entries of bounded size. What is 'not-leader' stays. */
  drain(
    term: number,
    propose: (payload: Uint8Array) => 'accepted' | 'not-leader' | 'backlog-full',
  ): void {
    this.#rejectOtherTerms(term);
    this.#handOver(({ sequence, payload, waiters }) => {
      const outcome = propose(payload);
      if (outcome === 'accepted') this.#track(sequence, waiters, term);
      else if (outcome === 'backlog-full') this.#reject(waiters, 'too-many-requests');
      return outcome !== 'not-leader';
    });
  }

  /**
   * Another member leads. `forward` may take its time; `wake` is called when there is reason to drain again.
   * @param term in which the leader takes what it is given, or not at all; Infinity: in any
   */
  drainTo(
    term: number,
    forward: (payload: Uint8Array) => Promise<ForwardOutcome>,
    wake: () => void,
  ): void {
    this.#rejectOtherTerms(undefined);
    this.#handOver(({ sequence, payload, waiters }) => {
      if (this.#forwards >= this.#limits.forwardsMax) return false;
      this.#forwards++;
      this.#track(sequence, waiters, term);
      const leadership = this.#leaderships;
      const finish = (outcome: ForwardOutcome | undefined): void => {
        // The next leader's start from nothing: a dead one may hold on to its own for long.
        if (leadership === this.#leaderships) this.#forwards--;
        if (outcome !== undefined) this.#forwarded(sequence, outcome);
        if (this.#queue.length > 0 && outcome === 'accepted') wake();
      };
      forward(payload).then(finish, () => {
        finish(undefined);
      });
      return true;
    });
  }

  leaderChanged(): void {
    this.#leaderships++;
    this.#forwards = 0;
  }

  /** An entry of `term` was applied: what went out in an earlier term and was not met is lost, and goes to the next leader. */
  reachedTerm(term: number): void {
    if (term <= this.#reachedTerm) return;
    this.#reachedTerm = term;
    const lost: Waiter[] = [];
    for (const [sequence, batch] of this.#proposed) {
      if (batch.term >= term) continue;
      this.#proposed.delete(sequence);
      for (const waiter of batch.waiters) lost.push(waiter);
    }
    if (lost.length > 0) this.#queue = [...lost, ...this.#queue];
  }

  /** A snapshot took the place of entries: what is under way may have been among them. */
  skipped(): void {
    for (const [sequence, batch] of this.#proposed)
      this.#proposed.set(sequence, { ...batch, term: Infinity });
  }

  /** Time passed: rejects what waited too long. */
  tick(): void {
    const nowMs = this.#clock.monotonic();
    if (this.#queue.some(({ deadlineMs }) => deadlineMs <= nowMs)) {
      const late = this.#queue.filter(({ deadlineMs }) => deadlineMs <= nowMs);
      this.#queue = this.#queue.filter(({ deadlineMs }) => deadlineMs > nowMs);
      this.#reject(late, 'timeout');
    }
    for (const [sequence, { waiters, deadlineMs, leadership }] of this.#proposed) {
      if (deadlineMs > nowMs) continue;
      this.#proposed.delete(sequence);
      this.#reject(waiters, leadership === this.#leaderships ? 'timeout' : 'timeout-leader-lost');
    }
  }

  /** The commands of an entry: our own objects when we proposed it, else decoded. */
  commandsOf(data: Uint8Array): readonly Command[] {
    const batch = this.#own(data);
    return batch ? batch.waiters.map((waiter) => waiter.command) : decodeCommands(data);
  }

  /** Of an entry, for the trace. */
  requestsOf(data: Uint8Array): readonly string[] {
    const requests = this.#own(data)?.waiters.map(({ request }) => request) ?? [];
    return requests.filter((request) => request !== undefined);
  }

  /** The entry was applied. */
  settle(data: Uint8Array, results: readonly CommandResult[]): void {
    const batch = this.#own(data);
    if (!batch) return;
    this.#proposed.delete(decodeBatchId(data).sequence);
    this.#settled(batch.waiters);
    batch.waiters.forEach((waiter, at) => {
      const result = results[at];
      if (result === undefined) waiter.reject(new StoreError('stopped'));
      else if (result.type === 'error') waiter.reject(result.error);
      else {
        this.#markApplied(waiter, result);
        waiter.resolve(result);
      }
    });
  }

  close(): void {
    this.#closed = new StoreError('stopped');
    this.#reject(this.#queue, 'stopped');
    this.#queue = [];
    for (const { waiters } of this.#proposed.values()) this.#reject(waiters, 'stopped');
    this.#proposed.clear();
  }

  #markApplied({ request }: Waiter, result: Exclude<CommandResult, { type: 'error' }>): void {
    if (request === undefined) return;
    const { revision } = result.type === 'txn' ? result.result : result;
    this.#trace.mark?.('applied', { id: request, revision });
  }

  #own(data: Uint8Array): Batch | undefined {
    const id = decodeBatchId(data);
    return id.nonce === this.#nonce ? this.#proposed.get(id.sequence) : undefined;
  }

  /** Calls `take` with one batch after the other until it gives false; that batch stays in the queue. */
  #handOver(
    take: (batch: {
      readonly sequence: number;
      readonly payload: Uint8Array;
      readonly waiters: readonly Waiter[];
    }) => boolean,
  ): void {
    let from = 0;
    while (from < this.#queue.length) {
      const waiters = this.#cut(from);
      if (waiters.length === 0) break;
      const sequence = this.#sequence++ >>> 0;
      const payload = encodeBatch(
        { nonce: this.#nonce, sequence },
        waiters.map((waiter) => waiter.bytes),
      );
      if (!take({ sequence, payload, waiters })) break;
      from += waiters.length;
    }
    if (from > 0) this.#queue = this.#queue.slice(from);
  }

  #cut(from: number): Waiter[] {
    const waiters: Waiter[] = [];
    let bytes = 0;
    for (let at = from; at < this.#queue.length; at++) {
      const waiter = this.#queue[at];
      if (!waiter || waiters.length >= this.#limits.batchCommandsMax) break;
      if (this.#obstacles?.staysQueued(waiter.request) === true) break;
      const spreadMs = waiter.deadlineMs - (waiters[0] ?? waiter).deadlineMs;
      if (Math.abs(spreadMs) > waitSpreadMaxMs) break;
      bytes += waiter.bytes.length;
      if (bytes > this.#limits.batchBytesMax && waiters.length > 0) break;
      waiters.push(waiter);
    }
    return waiters;
  }

  #track(sequence: number, waiters: readonly Waiter[], term: number): void {
    const deadlineMs = Math.min(...waiters.map((waiter) => waiter.deadlineMs));
    this.#proposed.set(sequence, { waiters, deadlineMs, leadership: this.#leaderships, term });
  }

  /** 'accepted' waits for the apply, as does a batch of which nothing was heard. */
  #forwarded(sequence: number, outcome: ForwardOutcome): void {
    const batch = this.#proposed.get(sequence);
    if (!batch || outcome === 'accepted') return;
    this.#proposed.delete(sequence);
    if (outcome === 'backlog-full') this.#reject(batch.waiters, 'too-many-requests');
    // In nobody's log: first in line for the next leader.
    else this.#queue = [...batch.waiters, ...this.#queue];
  }

  #rejectOtherTerms(term: number | undefined): void {
    const isOutdated = (waiter: Waiter): boolean =>
      waiter.term !== undefined && waiter.term !== term;
    if (!this.#queue.some(isOutdated)) return;
    const outdated = this.#queue.filter(isOutdated);
    this.#queue = this.#queue.filter((waiter) => !isOutdated(waiter));
    this.#reject(outdated, 'not-leader');
  }

  #reject(waiters: readonly Waiter[], code: StoreErrorCode): void {
    this.#settled(waiters);
    for (const waiter of waiters) waiter.reject(new StoreError(code));
  }

  #settled(waiters: readonly Waiter[]): void {
    this.#pending -= waiters.length;
    for (const { bytes } of waiters) this.#pendingBytes -= bytes.length;
  }
}
