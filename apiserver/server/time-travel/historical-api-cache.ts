// An LRU cache of API handlers for past revisions. Each is built on first use over a
// FixedRevisionStore. Objects are read from the store on each request; only CRDs and the discovery
// and OpenAPI documents stay in memory.
import { badRequest, gone, tooManyRequests, type ApiError } from '../../apimachinery/api-error.js';
import { isMaster } from '../../apimachinery/user-info.js';
import { guarded } from '../../storage/store-errors.js';
import type { Call, Handler, Reply } from '../../http/request-context.js';
import { StoreError, type Clock, type KeyValueStore } from '../../../store/index.js';
import { PinnedStore } from './fixed-revision-store.js';

const keptMax = 3;
/** Includes evicted entries that still have requests in flight. */
const inMemoryMax = 6;
/** The maximum number of entries that are being built concurrently. */
const openingMax = 2;
const keptUnusedMs = 5 * 60_000;
/**
 * After building an entry, wait this multiple of the build time before building another. A build
 * takes half a second with 100 CRDs, and any client can request one.
 */
const restTimes = 4;

export interface PastParts {
  readonly store: KeyValueStore;
  readonly clock: Clock;
  /** The lifetime of the server. */
  readonly lifetime: { readonly signal: AbortSignal };
  /** Builds an API handler over the store. It runs until `signal` aborts. */
  readonly open: (store: KeyValueStore, signal: AbortSignal) => Promise<Handler>;
}

interface Moment {
  readonly revision: number;
  readonly handler: Promise<Handler>;
  readonly stop: AbortController;
  /** The number of requests in flight, including watches. */
  calls: number;
  /** Cancels the idle timeout. */
  cancelEnd: () => void;
}

export class Past {
  readonly #parts: PastParts;
  /** Indexed by revision, with the most recently used entry last. */
  readonly #kept = new Map<number, Moment>();
  readonly #inMemory = new Set<Moment>();
  #opening = 0;
  /** The end of the cooldown, from which administrators are exempt. */
  #restsUntilMs = -Infinity;

  constructor(parts: PastParts) {
    this.#parts = parts;
  }

  async handle(call: Call, revision: number): Promise<Reply> {
    await this.#find(revision);
    const moment = this.#at(revision, call);
    this.#enter(moment, call);
    const handler = await moment.handler;
    return handler(call);
  }

  /** Throws an API error if the revision is compacted or in the future. */
  async #find(revision: number): Promise<void> {
    const { store } = this.#parts;
    try {
      await store.range({ key: Uint8Array.of(0), countOnly: true, revision });
    } catch (error) {
      this.#forget(revision);
      const code = error instanceof StoreError ? error.code : undefined;
      if (code !== 'compacted' && code !== 'future-revision') throw error;
      const status = await guarded(store.status());
      throw code === 'compacted'
        ? gone(
            `revision ${revision} has been compacted: the oldest available revision is ${status.compactRevision}`,
          )
        : badRequest(
            `revision ${revision} is in the future: the current revision is ${status.revision}`,
          );
    }
  }

  #at(revision: number, call: Call): Moment {
    const moment = this.#kept.get(revision) ?? this.#open(revision, call);
    this.#kept.delete(revision);
    this.#kept.set(revision, moment);
    return moment;
  }

  #enter(moment: Moment, call: Call): void {
    moment.calls++;
    moment.cancelEnd();
    call.onFinish(() => {
      moment.calls--;
      if (moment.calls > 0) return;
      if (this.#kept.get(moment.revision) !== moment) this.#inMemory.delete(moment);
      else
        moment.cancelEnd = this.#parts.clock.after(keptUnusedMs, () => {
          this.#forget(moment.revision);
        });
    });
  }

  #open(revision: number, { user }: Call): Moment {
    const { store, clock, lifetime, open } = this.#parts;
    const beganMs = clock.monotonic();
    const mayBegin = beganMs >= this.#restsUntilMs || isMaster(user);
    if (this.#opening >= openingMax || !mayBegin) throw tooMany();
    this.#makeRoom();
    const stop = new AbortController();
    const signal = AbortSignal.any([lifetime.signal, stop.signal]);
    this.#opening++;
    const handler = open(new PinnedStore(store, revision), signal).finally(() => {
      this.#opening--;
      const nowMs = clock.monotonic();
      this.#restsUntilMs = nowMs + restTimes * (nowMs - beganMs);
    });
    // The waiting request receives the error, and the next request tries again.
    handler.catch(() => {
      this.#forget(revision);
    });
    const moment = { revision, handler, stop, calls: 0, cancelEnd: () => undefined };
    this.#inMemory.add(moment);
    return moment;
  }

  /** Evicts the least recently used entry, preferring one that is idle. */
  #makeRoom(): void {
    if (this.#kept.size >= keptMax) {
      const moments = [...this.#kept.values()];
      const [oldest] = moments;
      const leaving = moments.find(({ calls }) => calls === 0) ?? oldest;
      if (leaving) this.#forget(leaving.revision);
    }
    if (this.#inMemory.size >= inMemoryMax) throw tooMany();
  }

  /** Evicts an entry and ends its watches. */
  #forget(revision: number): void {
    const moment = this.#kept.get(revision);
    if (moment === undefined) return;
    this.#kept.delete(revision);
    if (moment.calls === 0) this.#inMemory.delete(moment);
    moment.cancelEnd();
    moment.stop.abort();
  }
}

const tooMany = (): ApiError =>
  tooManyRequests('too many historical revisions are being opened, please try again later', 1);
