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

interface ReadIndexRequest {
  readonly waiters: readonly Waiter[];
  /** When to retry. A request that the Raft core dropped also waits until then. */
  readonly retryAtMs: number;
}

interface Confirmed {
  readonly index: number;
  readonly waiters: readonly Waiter[];
}

const retryIntervalMs = 500;
const maxWaiters = 100_000;

export class LinearizableReads {
  readonly #timeoutMs: number;
  #nextId = 1n;
  #count = 0;
  #queued: Waiter[] = [];
  readonly #inflight = new Map<bigint, ReadIndexRequest>();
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
    if (this.#count >= maxWaiters) return Promise.reject(new StoreError('too-many-requests'));
    this.#count++;
    return new Promise((resolve, reject) => {
      this.#queued.push({ deadlineMs: nowMs + this.#timeoutMs, resolve, reject });
    });
  }

  /** Submits all new reads to the Raft core as one ReadIndex request. */
  submit(nowMs: number, requestRead: (id: bigint) => void): void {
    if (this.#queued.length === 0) return;
    const waiters = this.#queued;
    this.#queued = [];
    const id = this.#nextId++;
    this.#inflight.set(id, { waiters, retryAtMs: nowMs + retryIntervalMs });
    requestRead(id);
  }

  confirm({ id, index }: ReadState): void {
    const request = this.#inflight.get(id);
    // The request has been retried under another ID.
    if (!request) return;
    this.#inflight.delete(id);
    this.#confirmed.push({ index, waiters: request.waiters });
  }

  leaderChanged(): void {
    for (const { waiters } of this.#inflight.values()) this.#reject(waiters, 'leader-changed');
    this.#inflight.clear();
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
    this.#queued = this.#expire(this.#queued, nowMs);
    for (const [id, request] of this.#inflight) {
      if (request.retryAtMs > nowMs) continue;
      this.#inflight.delete(id);
      this.#queued.push(...this.#expire(request.waiters, nowMs));
    }
    if (this.#confirmed.length === 0) return;
    this.#confirmed = this.#confirmed.map(({ index, waiters }) => ({
      index,
      waiters: this.#expire(waiters, nowMs),
    }));
  }

  close(): void {
    this.#isClosed = true;
    const waiting = [...this.#inflight.values(), ...this.#confirmed, { waiters: this.#queued }];
    this.#inflight.clear();
    this.#confirmed = [];
    this.#queued = [];
    for (const { waiters } of waiting) this.#reject(waiters, 'stopped');
  }

  #expire(waiters: readonly Waiter[], nowMs: number): Waiter[] {
    const expired = waiters.filter(({ deadlineMs }) => deadlineMs <= nowMs);
    if (expired.length === 0) return [...waiters];
    this.#reject(expired, 'timeout');
    return waiters.filter(({ deadlineMs }) => deadlineMs > nowMs);
  }

  #reject(waiters: readonly Waiter[], code: StoreErrorCode): void {
    this.#count -= waiters.length;
    for (const waiter of waiters) waiter.reject(new StoreError(code));
  }
}
