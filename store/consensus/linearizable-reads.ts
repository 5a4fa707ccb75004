// Makes linearizable reads wait until the local state includes every write acknowledged before they
// started. Reads from one event-loop iteration share a ReadIndex request, which is retried with a
// new ID every 500 ms. As in etcd, a leader change fails in-flight reads with 'leader-changed'.
// Reads that were not sent yet go to the new leader.
import { StoreError, type StoreErrorCode } from '../errors.js';
import type { ReadState } from './raft/message.js';

interface Waiter {
  readonly deadlineMs: number;
  readonly resolve: () => void;
  readonly reject: (error: StoreError) => void;
}

interface Question {
  readonly waiters: readonly Waiter[];
  /** When to retry. A request that the Raft core dropped also waits until then. */
  readonly againMs: number;
}

interface Confirmed {
  readonly index: number;
  readonly waiters: readonly Waiter[];
}

const againAfterMs = 500;
const waitersMax = 100_000;

export class Reads {
  readonly #timeoutMs: number;
  #nextId = 1n;
  #count = 0;
  #new: Waiter[] = [];
  readonly #asked = new Map<bigint, Question>();
  #confirmed: Confirmed[] = [];
  #isClosed = false;

  constructor(timeoutMs: number) {
    this.#timeoutMs = timeoutMs;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** @throws StoreError 'timeout', 'leader-changed', 'too-many-requests' or 'stopped'. */
  add(nowMs: number): Promise<void> {
    if (this.#isClosed) return Promise.reject(new StoreError('stopped'));
    if (this.#count >= waitersMax) return Promise.reject(new StoreError('too-many-requests'));
    this.#count++;
    return new Promise((resolve, reject) => {
      this.#new.push({ deadlineMs: nowMs + this.#timeoutMs, resolve, reject });
    });
  }

  /** Submits all new reads to the Raft core as one ReadIndex request. */
  ask(nowMs: number, requestRead: (id: bigint) => void): void {
    if (this.#new.length === 0) return;
    const waiters = this.#new;
    this.#new = [];
    const id = this.#nextId++;
    this.#asked.set(id, { waiters, againMs: nowMs + againAfterMs });
    requestRead(id);
  }

  confirm({ id, index }: ReadState): void {
    const question = this.#asked.get(id);
    // The request has been retried under another ID.
    if (!question) return;
    this.#asked.delete(id);
    this.#confirmed.push({ index, waiters: question.waiters });
  }

  leaderChanged(): void {
    for (const { waiters } of this.#asked.values()) this.#reject(waiters, 'leader-changed');
    this.#asked.clear();
  }

  release(appliedIndex: number): void {
    if (this.#confirmed.length === 0) return;
    const ready = this.#confirmed.filter(({ index }) => index <= appliedIndex);
    if (ready.length === 0) return;
    this.#confirmed = this.#confirmed.filter(({ index }) => index > appliedIndex);
    for (const { waiters } of ready) {
      this.#count -= waiters.length;
      for (const waiter of waiters) waiter.resolve();
    }
  }

  /** Expires reads that are past their deadline and requeues requests that are due for a retry. */
  tick(nowMs: number): void {
    this.#new = this.#expire(this.#new, nowMs);
    for (const [id, question] of this.#asked) {
      if (question.againMs > nowMs) continue;
      this.#asked.delete(id);
      this.#new.push(...this.#expire(question.waiters, nowMs));
    }
    if (this.#confirmed.length === 0) return;
    this.#confirmed = this.#confirmed.map(({ index, waiters }) => ({
      index,
      waiters: this.#expire(waiters, nowMs),
    }));
  }

  close(): void {
    this.#isClosed = true;
    const waiting = [...this.#asked.values(), ...this.#confirmed, { waiters: this.#new }];
    this.#asked.clear();
    this.#confirmed = [];
    this.#new = [];
    for (const { waiters } of waiting) this.#reject(waiters, 'stopped');
  }

  #expire(waiters: readonly Waiter[], nowMs: number): Waiter[] {
    const late = waiters.filter(({ deadlineMs }) => deadlineMs <= nowMs);
    if (late.length === 0) return [...waiters];
    this.#reject(late, 'timeout');
    return waiters.filter(({ deadlineMs }) => deadlineMs > nowMs);
  }

  #reject(waiters: readonly Waiter[], code: StoreErrorCode): void {
    this.#count -= waiters.length;
    for (const waiter of waiters) waiter.reject(new StoreError(code));
  }
}
