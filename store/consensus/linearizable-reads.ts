// Makes linearizable reads wait until the local state includes every write acknowledged before they
// started. Reads from one event-loop iteration share a ReadIndex request. The Raft core resends it
// if a message is lost, so it is submitted again only if the core has dropped it, and a response
// counts however late it is. As in etcd, a leader change fails in-flight reads with
// 'leader-changed'. Reads that were dropped or not sent yet go to the new leader.
import { StoreError, type StoreErrorCode } from '../errors.ts';
import type { ReadState } from './raft/message.ts';

interface Waiter {
  readonly deadlineMs: number;
  readonly resolve: () => void;
  readonly reject: (error: StoreError) => void;
}

interface ReadIndexRequest {
  waiters: readonly Waiter[];
  /** True if the Raft core will not respond, for example because it knows no leader. */
  isDropped: boolean;
}

interface Confirmed {
  readonly index: number;
  readonly waiters: readonly Waiter[];
}

const maxWaiters = 100_000;

export class LinearizableReads {
  readonly #timeoutMs: number;
  #nextId = 1n;
  #count = 0;
  #servedCount = 0;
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

  /** The number of reads that have succeeded, or undefined if no read is waiting. */
  get progress(): number | undefined {
    return this.#count > 0 ? this.#servedCount : undefined;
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
  submit(requestRead: (id: bigint) => void): void {
    if (this.#queued.length === 0) return;
    const waiters = this.#queued;
    this.#queued = [];
    const id = this.#nextId++;
    this.#inflight.set(id, { waiters, isDropped: false });
    requestRead(id);
  }

  confirm({ id, index }: ReadState): void {
    const request = this.#inflight.get(id);
    // The request has timed out, or the leader has changed.
    if (!request) return;
    this.#inflight.delete(id);
    this.#confirmed.push({ index, waiters: request.waiters });
  }

  /** Records that the Raft core has dropped a request. The next tick queues its reads again. */
  drop(id: bigint): void {
    const request = this.#inflight.get(id);
    if (request) request.isDropped = true;
  }

  leaderChanged(): void {
    for (const { waiters, isDropped } of this.#inflight.values()) {
      if (isDropped) this.#queued.push(...waiters);
      else this.#reject(waiters, 'leader-changed');
    }
    this.#inflight.clear();
  }

  release(appliedIndex: number): void {
    if (this.#confirmed.length === 0) return;
    const ready = this.#confirmed.filter(({ index }) => index <= appliedIndex);
    if (ready.length === 0) return;
    this.#confirmed = this.#confirmed.filter(({ index }) => index > appliedIndex);
    for (const { waiters } of ready) {
      this.#count -= waiters.length;
      this.#servedCount += waiters.length;
      for (const waiter of waiters) waiter.resolve();
    }
  }

  /** Expires reads that are past their deadline and queues those of dropped requests again. */
  tick(nowMs: number): void {
    this.#queued = this.#expire(this.#queued, nowMs);
    for (const [id, request] of this.#inflight) {
      request.waiters = this.#expire(request.waiters, nowMs);
      if (request.isDropped) this.#queued.push(...request.waiters);
      if (request.isDropped || request.waiters.length === 0) this.#inflight.delete(id);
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
