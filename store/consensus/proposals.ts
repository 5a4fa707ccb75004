// Batches commands into log entries and tracks them until they are applied. Commands that arrive
// during a WAL write share the next entry (group commit). Callers wait for the apply result, not
// only for the commit.
//
// A command stays queued until a leader is known. Once its batch may be in a log, it is resent only
// if it is provably lost. A batch is accepted in one specific term or not at all, and terms never
// decrease along the log, so a batch that has not appeared before an entry of a later term never
// will. Otherwise, the caller gets a timeout and the outcome is unknown.
import type { Clock } from '../../runtime/time/clock.ts';
import { StoreError, type StoreErrorCode } from '../errors.ts';
import { abortSignalKey, requestIdKey } from '../kv.ts';
import type { FaultInjector } from '../fault-injection.ts';
import type { Tracer } from '../trace.ts';
import type { Command, CommandResult } from '../state/state-machine.ts';
import {
  decodeBatchId,
  decodeCommands,
  encodeBatch,
  encodeCommand,
  isCommitUrgent,
} from './command.ts';
import type { ForwardOutcome } from './transport.ts';
import { scheduler, type Defer } from '../../runtime/scheduler/scheduler.ts';

export interface ProposalLimits {
  /** The maximum size of an encoded request (etcd's --max-request-bytes). */
  readonly maxRequestBytes: number;
  readonly maxBatchBytes: number;
  readonly maxBatchCommands: number;
  /** Limits the requests waiting to be applied. Further ones fail with 'too-many-requests'. */
  readonly maxPending: number;
  /** Limits the total size of pending requests. A single request is always accepted. */
  readonly maxPendingBytes: number;
  /** Limits the batches in flight to the leader. Other commands wait and form larger batches. */
  readonly maxInflightForwards: number;
  readonly timeoutMs: number;
}

interface Waiter {
  readonly command: Command;
  readonly bytes: Uint8Array;
  readonly deadlineMs: number;
  /** If set, the command may only be proposed by this member as the leader of that term. */
  readonly term: number | undefined;
  /** The request ID, for tracing. */
  readonly request: string | undefined;
  readonly resolve: (result: CommandResult) => void;
  readonly reject: (error: StoreError) => void;
}

interface Batch {
  readonly waiters: readonly Waiter[];
  readonly deadlineMs: number;
  /** The value of #leaderEpoch when the batch was submitted. */
  readonly leaderEpoch: number;
  /** The only term in which the batch can appear in the log, or Infinity if that is unknown. */
  readonly term: number;
}

/** A batch times out as a whole, so its commands' deadlines may differ by at most this much. */
const maxDeadlineSpreadMs = 500;

/** A 'reset' command carries the store's entire initial contents. */
const maxResetBytes = 32 << 20;
const noBytes = new Uint8Array(0);

const isAborted = ({ command }: Waiter): boolean =>
  'txn' in command && command.txn[abortSignalKey]?.aborted === true;

interface ProposalDeps {
  /**
   * True if peers or a restart will read the log. Otherwise a 'reset' command is passed to the
   * state machine without being encoded, and has no size limit.
   */
  readonly isLogRead?: boolean;
  readonly defer?: Defer;
  readonly faultInjector?: FaultInjector | undefined;
}

export class Proposals {
  readonly #limits: ProposalLimits;
  readonly #clock: Clock;
  readonly #nonce: number;
  readonly #trace: Tracer;
  readonly #isLogRead: boolean;
  readonly #defer: Defer;
  readonly #faults: FaultInjector | undefined;
  #sequence = 0;
  #queue: Waiter[] = [];
  readonly #proposed = new Map<number, Batch>();
  #pending = 0;
  #pendingBytes = 0;
  #forwards = 0;
  #appliedTerm = 0;
  /** Counts the leader changes that this member has seen. */
  #leaderEpoch = 0;
  #closed: StoreError | undefined;

  constructor(
    limits: ProposalLimits,
    clock: Clock,
    random: () => number,
    trace: Tracer = {},
    { isLogRead = true, defer = scheduler.defer, faultInjector }: ProposalDeps = {},
  ) {
    this.#limits = limits;
    this.#clock = faultInjector?.requestClock ?? clock;
    this.#faults = faultInjector;
    this.#nonce = random();
    this.#trace = trace;
    this.#isLogRead = isLogRead;
    this.#defer = defer;
  }

  /**
   * Queues a command and resolves with its apply result.
   * @throws StoreError 'request-too-large', 'too-many-requests' or 'stopped'; 'not-leader', only if
   * `term` is set; 'timeout' or 'timeout-leader-lost', after which it may still be applied.
   */
  add(command: Command, term?: number): Promise<CommandResult> {
    if (this.#closed) return Promise.reject(this.#closed);
    const isReset = command.type === 'reset';
    const isUnencoded = isReset && !this.#isLogRead;
    const bytes = isUnencoded ? noBytes : encodeCommand(command);
    const { maxRequestBytes } = this.#limits;
    if (bytes.length > (isReset ? maxResetBytes : maxRequestBytes)) {
      return Promise.reject(new StoreError('request-too-large'));
    }
    const { maxPending, maxPendingBytes } = this.#limits;
    const isFull = this.#pendingBytes + bytes.length > maxPendingBytes && this.#pending > 0;
    if (isFull || this.#pending >= maxPending) {
      return Promise.reject(new StoreError('too-many-requests'));
    }
    this.#pending++;
    this.#pendingBytes += bytes.length;
    // An unencoded command exists only in its waiter, so the waiter must never time out.
    const deadlineMs = isUnencoded ? Infinity : this.#clock.monotonic() + this.#limits.timeoutMs;
    const request = 'txn' in command ? command.txn[requestIdKey] : undefined;
    if (request !== undefined) {
      this.#trace.mark?.('proposed', { id: request, command: command.type });
    }
    return new Promise((resolve, reject) => {
      this.#queue.push({ command, bytes, deadlineMs, term, request, resolve, reject });
    });
  }

  /** On the leader, passes the queue to `propose` in batches. They stay queued on 'not-leader'. */
  drain(
    term: number,
    propose: (payload: Uint8Array, isUrgent: boolean) => 'accepted' | 'not-leader' | 'backlog-full',
  ): void {
    this.#rejectOtherTerms(term);
    this.#submitBatches(({ sequence, payload, waiters }) => {
      const outcome = propose(
        payload,
        waiters.some(({ command }) => isCommitUrgent(command)),
      );
      if (outcome === 'accepted') this.#track(sequence, waiters, term);
      else if (outcome === 'backlog-full') this.#reject(waiters, 'too-many-requests');
      return outcome !== 'not-leader';
    });
  }

  /**
   * On a follower, forwards the queue to the leader. Calls `wake` when more can be forwarded.
   * @param term the only term in which the leader accepts the batches.
   */
  forwardQueued(
    term: number,
    forward: (payload: Uint8Array) => Promise<ForwardOutcome>,
    wake: () => void,
  ): void {
    this.#rejectOtherTerms(undefined);
    this.#submitBatches(({ sequence, payload, waiters }) => {
      if (this.#forwards >= this.#limits.maxInflightForwards) return false;
      this.#forwards++;
      this.#track(sequence, waiters, term);
      const leaderEpoch = this.#leaderEpoch;
      const finish = (outcome: ForwardOutcome | undefined): void => {
        // The count is reset on a leader change, because calls to a dead leader can hang.
        if (leaderEpoch === this.#leaderEpoch) this.#forwards--;
        if (outcome !== undefined) this.#onForwardOutcome(sequence, outcome);
        if (this.#queue.length > 0 && outcome === 'accepted') wake();
      };
      forward(payload).then(finish, () => {
        finish(undefined);
      });
      return true;
    });
  }

  /** The result tells whether the commands that are pending now have been applied or rejected. */
  trackPending(): () => boolean {
    const list = (): readonly Waiter[] => [
      ...this.#queue,
      ...this.#proposed.values().flatMap(({ waiters }) => waiters),
    ];
    const earlier = new Set(list());
    return () => !list().some((waiter) => earlier.has(waiter));
  }

  leaderChanged(): void {
    this.#leaderEpoch++;
    this.#forwards = 0;
  }

  /**
   * Called after an entry of `term` is applied. Batches submitted in an earlier term that have not
   * appeared are lost, so they are queued again for the new leader.
   */
  onTermApplied(term: number): void {
    if (term <= this.#appliedTerm) return;
    this.#appliedTerm = term;
    const lost: Waiter[] = [];
    for (const [sequence, batch] of this.#proposed) {
      if (batch.term >= term) continue;
      this.#proposed.delete(sequence);
      for (const waiter of batch.waiters) lost.push(waiter);
    }
    if (lost.length > 0) this.#queue = [...lost, ...this.#queue];
  }

  /**
   * Called when a snapshot replaced entries. They may have included pending batches, which
   * therefore must not be resent.
   */
  onSnapshotInstalled(): void {
    for (const [sequence, batch] of this.#proposed)
      this.#proposed.set(sequence, { ...batch, term: Infinity });
  }

  /** Rejects the commands whose deadline has passed. */
  tick(): void {
    const nowMs = this.#clock.monotonic();
    this.#rejectQueued(({ deadlineMs }) => deadlineMs <= nowMs, 'timeout');
    for (const [sequence, { waiters, deadlineMs, leaderEpoch }] of this.#proposed) {
      if (deadlineMs > nowMs) continue;
      this.#proposed.delete(sequence);
      this.#reject(waiters, leaderEpoch === this.#leaderEpoch ? 'timeout' : 'timeout-leader-lost');
    }
  }

  /** Returns an entry's commands, reusing the original objects if this process proposed it. */
  getCommands(data: Uint8Array): readonly Command[] {
    const batch = this.#findOwnBatch(data);
    return batch ? batch.waiters.map((waiter) => waiter.command) : decodeCommands(data);
  }

  /** Returns the request IDs of an entry that this process proposed, for tracing. */
  getRequestIds(data: Uint8Array): readonly string[] {
    const requests = this.#findOwnBatch(data)?.waiters.map(({ request }) => request) ?? [];
    return requests.filter((request) => request !== undefined);
  }

  /**
   * Resolves or rejects the waiters of an applied entry. That happens in a later task, so that
   * watchers can read all of the entry's events before any writer continues. This is the first step
   * of "Events before the response" in apiserver/README.md.
   */
  settle(data: Uint8Array, results: readonly CommandResult[]): void {
    const batch = this.#findOwnBatch(data);
    if (!batch) return;
    this.#proposed.delete(decodeBatchId(data).sequence);
    this.#releasePending(batch.waiters);
    batch.waiters.forEach((waiter, at) => {
      this.#markApplied(waiter, results[at]);
    });
    this.#defer(() => {
      batch.waiters.forEach(({ resolve, reject }, at) => {
        const result = results[at];
        if (result === undefined) reject(new StoreError('stopped'));
        else if (result.type === 'error') reject(result.error);
        else resolve(result);
      });
    });
  }

  close(): void {
    this.#closed = new StoreError('stopped');
    this.#reject(this.#queue, 'stopped');
    this.#queue = [];
    for (const { waiters } of this.#proposed.values()) this.#reject(waiters, 'stopped');
    this.#proposed.clear();
  }

  #markApplied({ request }: Waiter, result: CommandResult | undefined): void {
    if (request === undefined || result === undefined || result.type === 'error') return;
    const { revision } = result.type === 'txn' ? result.result : result;
    this.#trace.mark?.('applied', { id: request, revision });
  }

  #findOwnBatch(data: Uint8Array): Batch | undefined {
    const id = decodeBatchId(data);
    return id.nonce === this.#nonce ? this.#proposed.get(id.sequence) : undefined;
  }

  /** Calls `submit` with successive batches until it returns false. That batch stays queued. */
  #submitBatches(
    submit: (batch: {
      readonly sequence: number;
      readonly payload: Uint8Array;
      readonly waiters: readonly Waiter[];
    }) => boolean,
  ): void {
    this.#rejectQueued(isAborted, 'no-leader');
    let from = 0;
    while (from < this.#queue.length) {
      const waiters = this.#nextBatch(from);
      if (waiters.length === 0) break;
      const sequence = this.#sequence++ >>> 0;
      const payload = encodeBatch(
        { nonce: this.#nonce, sequence },
        waiters.map((waiter) => waiter.bytes),
      );
      if (!submit({ sequence, payload, waiters })) break;
      from += waiters.length;
    }
    if (from > 0) this.#queue = this.#queue.slice(from);
  }

  #nextBatch(from: number): Waiter[] {
    const waiters: Waiter[] = [];
    let bytes = 0;
    for (let at = from; at < this.#queue.length; at++) {
      const waiter = this.#queue[at];
      if (!waiter || waiters.length >= this.#limits.maxBatchCommands) break;
      if (this.#faults?.holdIfQueued(waiter.request) === true) break;
      const spreadMs = waiter.deadlineMs - (waiters[0] ?? waiter).deadlineMs;
      if (Math.abs(spreadMs) > maxDeadlineSpreadMs) break;
      bytes += waiter.bytes.length;
      if (bytes > this.#limits.maxBatchBytes && waiters.length > 0) break;
      waiters.push(waiter);
    }
    return waiters;
  }

  #track(sequence: number, waiters: readonly Waiter[], term: number): void {
    const deadlineMs = Math.min(...waiters.map((waiter) => waiter.deadlineMs));
    this.#proposed.set(sequence, { waiters, deadlineMs, leaderEpoch: this.#leaderEpoch, term });
  }

  /** Handles the leader's response. An accepted batch, like one with no response, stays pending. */
  #onForwardOutcome(sequence: number, outcome: ForwardOutcome): void {
    const batch = this.#proposed.get(sequence);
    if (!batch || outcome === 'accepted') return;
    this.#proposed.delete(sequence);
    if (outcome === 'backlog-full') this.#reject(batch.waiters, 'too-many-requests');
    // The batch is not in any log, so put it at the front of the queue for the next leader.
    else this.#queue = [...batch.waiters, ...this.#queue];
  }

  #rejectOtherTerms(term: number | undefined): void {
    this.#rejectQueued((waiter) => waiter.term !== undefined && waiter.term !== term, 'not-leader');
  }

  #rejectQueued(matches: (waiter: Waiter) => boolean, code: StoreErrorCode): void {
    if (!this.#queue.some(matches)) return;
    const rejected = this.#queue.filter(matches);
    this.#queue = this.#queue.filter((waiter) => !matches(waiter));
    this.#reject(rejected, code);
  }

  #reject(waiters: readonly Waiter[], code: StoreErrorCode): void {
    this.#releasePending(waiters);
    for (const waiter of waiters) waiter.reject(new StoreError(code));
  }

  #releasePending(waiters: readonly Waiter[]): void {
    this.#pending -= waiters.length;
    for (const { bytes } of waiters) this.#pendingBytes -= bytes.length;
  }
}
