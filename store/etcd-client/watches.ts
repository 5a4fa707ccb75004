// All watches of a client and the streams that carry them. When a stream fails, its watches resume
// on a new one, at another endpoint if necessary. A watch ends only when its consumer stops, its
// permission is denied, or its history is lost to a compaction or a restore.
import type { Clock } from '../../runtime/time/clock.ts';
import { StoreError } from '../errors.ts';
import { methodType } from '../etcd-server/codec.ts';
import {
  prefixEnd,
  unbounded,
  type KeyRange,
  type Revision,
  type WatchBatch,
  type WatchQuery,
} from '../kv.ts';
import { revisionOf } from './responses.ts';
import type { RetryingClient } from './retrying-client.ts';
import type { Endpoint } from './endpoint.ts';
import type { Failure } from './error-mapping.ts';
import { RemoteWatch, type WatchOwner } from './remote-watch.ts';
import { isTokenRejected, WatchStream, type StreamOwner } from './watch-stream.ts';

const rangeMethod = methodType('etcdserverpb.KV/Range');
const putMethod = methodType('etcdserverpb.KV/Put');
const allKeys: KeyRange = { key: unbounded, end: unbounded };
const retryMs = { min: 50, max: 1_000 };
/** Events usually arrive within this time, which makes a progress request unnecessary. */
const progressDelayMs = 5;
const progressRetryMs = 100;

export class Watches implements WatchOwner, StreamOwner {
  readonly #client: RetryingClient;
  readonly #clock: Clock;
  readonly #streams = new Set<WatchStream>();
  readonly #all = new Set<RemoteWatch>();
  /** Watches without a start revision that the server has not created yet. */
  readonly #starting = new Map<RemoteWatch, () => void>();
  #whenStarted: Promise<unknown> | undefined;
  #unassigned = new Set<RemoteWatch>();
  #failures = 0;
  #cancelRetry: (() => void) | undefined;
  /** The highest revision that etcd has reported. */
  #seen: Revision = 0;
  #cancelProgressTimer: (() => void) | undefined;
  readonly #prefix: string | undefined;
  #coverage = allKeys;
  /** The revision that the last write of the progress key reached, or Infinity during a write. */
  #progressWrittenAt: Revision = 0;

  constructor(client: RetryingClient, clock: Clock, prefix?: string) {
    this.#prefix = prefix;
    this.#client = client;
    this.#clock = clock;
  }

  open(query: WatchQuery, signal: AbortSignal): AsyncIterable<WatchBatch> {
    const watch = new RemoteWatch(query, signal, this);
    if (this.#client.closed.aborted) watch.fail(new StoreError('stopped'));
    // Some etcd versions would treat a negative revision as the start of history.
    else if (watch.next < 0) watch.fail(new StoreError('compacted'));
    else if (!signal.aborted) {
      this.#all.add(watch);
      if (watch.next === 0) this.#trackStart(watch);
      this.#assignToStream(watch);
    }
    return watch.batches();
  }

  /** Resolves when every open watch will see later writes. Undefined if they already will. */
  get whenStarted(): Promise<unknown> | undefined {
    return this.#whenStarted;
  }

  get seen(): Revision {
    return this.#seen;
  }

  /** Checks a linearizable response against `seen` as it was before the request was sent. */
  checkLinearizable(revision: Revision, seenBefore: Revision): void {
    // If `seen` has dropped since, another response has already revealed the restore.
    if (revision < seenBefore && seenBefore <= this.#seen) this.diverged();
  }

  /** Records a response's revision, which watches that need progress must then reach. */
  noteRevision(revision: Revision): void {
    if (revision <= this.#seen) return;
    this.#seen = revision;
    this.#scheduleProgressRequest(progressDelayMs);
  }

  created(watch: RemoteWatch, revision: Revision): void {
    const known = Math.max(this.#seen, watch.delivered);
    this.#failures = 0;
    this.#markStarted(watch);
    this.#seen = Math.max(this.#seen, revision);
    if (watch.wantsProgress && watch.next <= this.#seen)
      this.#scheduleProgressRequest(progressDelayMs);
    if (revision < known) void this.#checkForRestore(watch, known);
  }

  /** Ends all watches as compacted, which makes their consumers read the current state again. */
  diverged(): void {
    this.#seen = 0;
    this.#progressWrittenAt = 0;
    const cause = new Error('etcd was restored from a snapshot');
    for (const watch of [...this.#all]) watch.fail(new StoreError('compacted', { cause }));
  }

  get coverage(): KeyRange {
    return this.#coverage;
  }

  narrowCoverage(denied: KeyRange): boolean {
    if (denied !== allKeys || this.#prefix === undefined) return false;
    const key = Buffer.from(this.#prefix);
    this.#coverage = { key, end: prefixEnd(key) };
    return true;
  }

  release(watch: RemoteWatch): void {
    this.#unassigned.delete(watch);
    if (watch.isOver) {
      this.#all.delete(watch);
      this.#markStarted(watch);
    }
    for (const stream of this.#streams) {
      if (!stream.remove(watch)) continue;
      this.#closeIfSpare(stream);
      return;
    }
  }

  resume(watch: RemoteWatch, wasRefused: boolean): void {
    // The retry backs off, because the server may cancel the watch again.
    if (wasRefused) this.#failures += 1;
    this.#markStarted(watch);
    this.#unassigned.add(watch);
    this.#retrySoon();
  }

  failed(stream: WatchStream, failure: Failure, watches: readonly RemoteWatch[]): void {
    this.#streams.delete(stream);
    const { code } = failure.error;
    if (isTokenRejected(code)) this.#client.token?.invalidate();
    else if (!failure.isTransient && !resumableCodes.includes(code)) {
      for (const watch of watches) watch.fail(failure.error);
      return;
    }
    this.#client.endpoints.markFailed(stream.endpoint);
    this.#failures += 1;
    for (const watch of watches) {
      // Writes that wait for the watch to start must not block on an unreachable etcd.
      this.#markStarted(watch);
      this.#unassigned.add(watch);
    }
    if (watches.length > 0) this.#retrySoon();
  }

  /**
   * Resumes the watches of other endpoints on the current one. Only that one is probed, so a stream
   * to another member could hang unnoticed.
   */
  moveTo(current: Endpoint): void {
    for (const stream of [...this.#streams]) {
      if (stream.endpoint === current) continue;
      this.#streams.delete(stream);
      for (const watch of stream.detachAll()) this.#assignToStream(watch);
    }
  }

  close(): void {
    this.#cancelRetry?.();
    this.#cancelProgressTimer?.();
    for (const watch of [...this.#all]) watch.fail(new StoreError('stopped'));
    for (const stream of this.#streams) stream.close();
    this.#streams.clear();
  }

  /** A member behind `known` may only be lagging. A linearizable read tells for certain. */
  async #checkForRestore(watch: RemoteWatch, known: Revision): Promise<void> {
    const request = { key: watch.query.key, count_only: true };
    const response = await this.#client.call(rangeMethod, request, 'reads').catch(() => undefined);
    if (!this.#all.has(watch)) return;
    if (response === undefined) {
      await this.#client.pause(retryMs.max);
      void this.#checkForRestore(watch, known);
    } else if (revisionOf(response) < known) this.diverged();
  }

  /**
   * On an etcd without reliable progress responses, a user limited to a prefix cannot observe the
   * revisions of other keys. A write inside the prefix produces an event that is later than those.
   */
  async #writeProgressKey(): Promise<void> {
    const seenBefore = this.#seen;
    this.#progressWrittenAt = Infinity;
    const request = { key: Buffer.from(`${this.#prefix ?? ''}.watches/progress`) };
    const response = await this.#client.call(putMethod, request, 'writes').catch(() => undefined);
    if (response !== undefined) this.checkLinearizable(revisionOf(response), seenBefore);
    this.#progressWrittenAt = response === undefined ? 0 : revisionOf(response);
    // A later revision may have been reported during the write. A failed write is retried.
    if (this.#progressWrittenAt < this.#seen && !this.#client.closed.aborted)
      this.#scheduleProgressRequest(response === undefined ? retryMs.max : progressDelayMs);
  }

  /** Makes writes wait until the server has created the watch, which would otherwise miss them. */
  #trackStart(watch: RemoteWatch): void {
    const whenStarted = new Promise<void>((resolve) => {
      this.#starting.set(watch, resolve);
    });
    const all = Promise.all([this.#whenStarted, whenStarted]);
    this.#whenStarted = all;
    void all.then(() => {
      if (this.#whenStarted === all) this.#whenStarted = undefined;
    });
  }

  #markStarted(watch: RemoteWatch): void {
    this.#starting.get(watch)?.();
    this.#starting.delete(watch);
  }

  #assignToStream(watch: RemoteWatch): void {
    const isProgress = watch.wantsProgress;
    for (const stream of this.#streams) {
      if (stream.isProgress !== isProgress || !stream.hasCapacity) continue;
      stream.add(watch);
      return;
    }
    const { current } = this.#client.endpoints;
    const stream = new WatchStream(this.#client, current, isProgress, this);
    this.#streams.add(stream);
    stream.add(watch);
  }

  /** One empty stream of each type is kept for the next watch. */
  #closeIfSpare(stream: WatchStream): void {
    if (!stream.isEmpty) return;
    const others = [...this.#streams].filter(
      (other) => other !== stream && other.isProgress === stream.isProgress && other.hasCapacity,
    );
    if (others.length === 0 && stream.hasCapacity) return;
    this.#streams.delete(stream);
    stream.close();
  }

  #retrySoon(): void {
    if (this.#cancelRetry || this.#client.closed.aborted) return;
    const delayMs = Math.min(retryMs.max, retryMs.min * 2 ** this.#failures);
    this.#cancelRetry = this.#clock.after(this.#failures === 0 ? 0 : delayMs, () => {
      this.#cancelRetry = undefined;
      const unassigned = [...this.#unassigned];
      this.#unassigned.clear();
      for (const watch of unassigned) if (!watch.isOver) this.#assignToStream(watch);
    });
  }

  #scheduleProgressRequest(delayMs: number): void {
    if (this.#cancelProgressTimer) return;
    this.#cancelProgressTimer = this.#clock.after(delayMs, () => {
      this.#cancelProgressTimer = undefined;
      let needsRetry = false;
      for (const stream of this.#streams)
        needsRetry = stream.requestProgress(this.#seen) || needsRetry;
      if (needsRetry) this.#scheduleProgressRequest(progressRetryMs);
      // Only a watch that is limited to a prefix needs a write to observe progress.
      if (this.#coverage === allKeys || this.#progressWrittenAt >= this.#seen) return;
      if ([...this.#streams].some((stream) => stream.needsEvent(this.#seen)))
        void this.#writeProgressKey();
    });
  }
}

/** These errors end a stream, but its watches can resume on another. */
const resumableCodes: readonly string[] = ['watch-overflow', 'too-many-requests'];
