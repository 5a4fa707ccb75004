// One watch: a bounded queue of complete revisions between the WatchHub and a consumer. A synced
// watcher is offered each new revision. A watcher is unsynced if it started in the past or its
// queue overflowed. Whenever its queue is empty, the ReplayLoop then refills it from `position`,
// until it has caught up.
import assert from 'node:assert/strict';
import type { WatchBatch, WatchEvent, WatchQuery } from '../../kv.ts';
import type { PollableWatch } from '../../member-api.ts';
import { isSingleKey, toStringRange, type StringRange } from '../../backend/sorted-map.ts';
import type { KeyChange } from '../mvcc/recent-revisions.ts';
import type { HistoryPosition } from './history-page.ts';

export interface WatcherLimits {
  readonly maxQueueBatches: number;
  readonly maxQueueBytes: number;
}

export const defaultWatcherLimits: WatcherLimits = {
  maxQueueBatches: 1_000,
  maxQueueBytes: 8 * 2 ** 20,
};

/** Synced watchers share their events, but one that replays history may have its own copies. */
const maxReplayedBytes = 2 ** 20;

export interface StoreWatcherSource {
  /** The current revision. Synced watchers have been offered everything up to it. */
  readonly revision: number;
  /**
   * Fills the queue from history, now or later, until it is full or the watcher has caught up and
   * is synced.
   */
  replay(watcher: Watcher): void;
  /** Requests a progress notification for a watcher that has no events to deliver. */
  awaitProgress(watcher: Watcher): void;
  withPrevious(change: KeyChange): WatchEvent;
  /** Stops offering new revisions to a watcher whose queue overflowed. */
  unsync(watcher: Watcher): void;
  /** Offers a watcher nothing until the next `replay`. */
  suspend(watcher: Watcher): void;
  remove(watcher: Watcher): void;
}

/** A call to next() that is waiting for a batch. */
interface Pull {
  readonly resolve: (result: IteratorResult<WatchBatch, undefined>) => void;
  readonly reject: (error: Error) => void;
}

const finished: IteratorResult<WatchBatch, undefined> = { done: true, value: undefined };

export class Watcher implements AsyncIterableIterator<WatchBatch, undefined>, PollableWatch {
  readonly range: StringRange;
  readonly isSingleKey: boolean;
  readonly startRevision: number;
  readonly wantsProgress: boolean;
  isSynced = false;
  /** While unsynced, the first change that has not been offered. */
  position: HistoryPosition;
  /** The last revision delivered to the consumer. */
  reported: number;
  readonly #query: WatchQuery;
  readonly #limits: WatcherLimits;
  readonly #source: StoreWatcherSource;
  #queue: WatchBatch[] = [];
  #queueBytes = 0;
  #events: WatchEvent[] = [];
  #pull: Pull | undefined;
  #notify: (() => void) | undefined;
  #end: { readonly error: Error | undefined } | undefined;

  constructor(query: WatchQuery, start: number, limits: WatcherLimits, source: StoreWatcherSource) {
    this.#query = query;
    this.#limits = limits;
    this.#source = source;
    this.range = toStringRange(query.key, query.end);
    this.isSingleKey = isSingleKey(this.range);
    this.startRevision = start;
    this.wantsProgress = query.progress ?? false;
    this.position = { revision: start, sub: 0 };
    this.reported = start - 1;
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  get isWaiting(): boolean {
    return this.#pull !== undefined;
  }

  get hasCapacity(): boolean {
    const { maxQueueBatches, maxQueueBytes } = this.#limits;
    const maxBytes = this.isSynced ? maxQueueBytes : Math.min(maxQueueBytes, maxReplayedBytes);
    return this.#queue.length < maxQueueBatches && this.#queueBytes < maxBytes;
  }

  async next(): Promise<IteratorResult<WatchBatch, undefined>> {
    assert(!this.#pull, 'a watch is read by one consumer');
    const batch = this.take();
    if (batch) return { done: false, value: batch };
    return this.#end ? finished : this.#wait();
  }

  take(): WatchBatch | undefined {
    if (this.#queue.length === 0 && !this.isSynced && !this.#end) this.#source.replay(this);
    const batch = this.#queue.shift();
    if (batch) this.#onDequeued(batch);
    else if (this.#end?.error) throw this.#takeError(this.#end.error);
    return batch;
  }

  rewind(revision: number): void {
    this.#source.suspend(this);
    this.#queue = [];
    this.#queueBytes = 0;
    this.#events = [];
    this.position = { revision, sub: 0 };
    this.reported = revision - 1;
  }

  onReady(listener: () => void): void {
    this.#notify = listener;
  }

  /** Notifies the consumer that a snapshot may have added history to replay. */
  wake(): void {
    this.#notify?.();
  }

  get takenRevision(): number | undefined {
    return this.isSynced && this.#queue.length === 0 ? this.#source.revision : undefined;
  }

  return(): Promise<IteratorResult<WatchBatch, undefined>> {
    this.end(undefined);
    return Promise.resolve(finished);
  }

  /** Collects a change of the revision being published. Returns true for the first one. */
  offer(change: KeyChange, revision: number): boolean {
    if (revision < this.startRevision) return false;
    const { type } = change.event;
    if (type === 'put' ? this.#query.noPut : this.#query.noDelete) return false;
    this.#events.push(this.#query.prevKv ? this.#source.withPrevious(change) : change.event);
    return this.#events.length === 1;
  }

  /** Discards the changes collected for a revision that will not be delivered. */
  discardOffered(): void {
    this.position = { revision: this.position.revision, sub: 0 };
    this.#events = [];
  }

  /** Moves a replay forward, and delivers the revision that it leaves. */
  advanceTo(position: HistoryPosition): void {
    if (position.revision > this.position.revision) this.deliver(this.position.revision);
    this.position = position;
  }

  /** Delivers or queues the changes collected for `revision`, which is now complete. */
  deliver(revision: number): void {
    const events = this.#events;
    if (events.length === 0) return;
    this.#events = [];
    const batch = { revision, events };
    if (this.#pull) {
      const { resolve } = this.#pull;
      this.#pull = undefined;
      this.reported = revision;
      resolve({ done: false, value: batch });
    } else if (this.isSynced && !this.hasCapacity) {
      // The queue is full. The batch is dropped, and replayed from history when there is room.
      this.position = { revision, sub: 0 };
      this.#source.unsync(this);
    } else {
      this.#queueBytes += estimateBatchBytes(batch);
      if (this.#queue.push(batch) === 1) this.#notify?.();
    }
  }

  /** Sends a progress notification for `revision` if the consumer is waiting. */
  reportProgress(revision: number): void {
    if (!this.#pull || revision <= this.reported || revision < this.startRevision) return;
    const { resolve } = this.#pull;
    this.#pull = undefined;
    this.reported = revision;
    resolve({ done: false, value: { revision, events: [] } });
  }

  /** Ends the watch. Without an error it ends immediately; with one, after the queued events. */
  end(error: Error | undefined): void {
    if (this.#end) return;
    this.#end = { error };
    if (!error) {
      this.#queue = [];
      this.#queueBytes = 0;
      this.#events = [];
    }
    this.#source.remove(this);
    const pull = this.#pull;
    this.#pull = undefined;
    if (error) this.#notify?.();
    if (!pull) return;
    if (error) pull.reject(this.#takeError(error));
    else pull.resolve(finished);
  }

  #wait(): Promise<IteratorResult<WatchBatch, undefined>> {
    return new Promise((resolve, reject) => {
      this.#pull = { resolve, reject };
      if (this.wantsProgress) this.#source.awaitProgress(this);
    });
  }

  #onDequeued(batch: WatchBatch): void {
    this.reported = batch.revision;
    if (this.#queue.length === 0) this.#queueBytes = 0;
    else this.#queueBytes -= estimateBatchBytes(batch);
  }

  #takeError(error: Error): Error {
    this.#end = { error: undefined }; // The error is thrown once, and then the iteration ends.
    return error;
  }
}

function estimateBatchBytes({ events }: WatchBatch): number {
  let bytes = 0;
  for (const { kv, prevKv } of events) bytes += kv.value.length + (prevKv?.value.length ?? 0) + 200;
  return bytes;
}
