// An LRU cache of API handlers for past revisions. Each is built on first use over a
// FixedRevisionStore. Objects are read from the store on each request; only CRDs and the discovery
// and OpenAPI documents stay in memory.
import {
  badRequest,
  gone,
  tooManyRequests,
  type ApiError,
} from '../../../apiserver/apimachinery/api-error.ts';
import { isMaster } from '../../../apiserver/apimachinery/user-info.ts';
import { mapStoreErrors } from '../../../apiserver/storage/store-errors.ts';
import type { RequestContext, Handler, Reply } from '../../../apiserver/http/request-context.ts';
import { StoreError, type KeyValueStore } from '../../../store/index.ts';
import type { Clock } from '../../../runtime/time/clock.ts';
import { FixedRevisionStore } from './fixed-revision-store.ts';
import { setMaxListeners } from 'node:events';
import { serveCrds } from '../../../apiserver/crd/crd-serving.ts';
import type { Config } from '../../flags/config.ts';
import type { ApiDeps } from '../../../apiserver/api-deps.ts';
import { createApi, type AccessControl } from '../create-api.ts';
import type { ServerContext } from '../server-context.ts';

const maxCached = 3;
/** Includes evicted entries that still have requests in flight. */
const maxInMemory = 6;
/** The maximum number of entries that are being built concurrently. */
const maxOpening = 2;
const idleTimeoutMs = 5 * 60_000;
/**
 * After building an entry, wait this multiple of the build time before building another. A build
 * takes half a second with 100 CRDs, and any client can request one.
 */
const cooldownFactor = 4;

export interface HistoricalApiCacheDeps {
  readonly store: KeyValueStore;
  readonly clock: Clock;
  readonly lifetime: { readonly signal: AbortSignal };
  /** Builds an API handler over the store. It runs until `signal` aborts. */
  readonly open: (store: KeyValueStore, signal: AbortSignal) => Promise<Handler>;
}

interface CachedApi {
  readonly revision: number;
  readonly handler: Promise<Handler>;
  readonly stop: AbortController;
  /** The number of requests in flight, including watches. */
  requestsInFlight: number;
  cancelIdleTimeout: () => void;
}

export class HistoricalApiCache {
  readonly #deps: HistoricalApiCacheDeps;
  /** Indexed by revision, with the most recently used entry last. */
  readonly #cached = new Map<number, CachedApi>();
  readonly #inMemory = new Set<CachedApi>();
  #openingCount = 0;
  /** The end of the cooldown, from which administrators are exempt. */
  #cooldownEndMs = -Infinity;

  constructor(deps: HistoricalApiCacheDeps) {
    this.#deps = deps;
  }

  async handle(context: RequestContext, revision: number): Promise<Reply> {
    await this.#checkRevision(revision);
    const entry = this.#getOrOpen(revision, context);
    this.#trackRequest(entry, context);
    const handler = await entry.handler;
    return handler(context);
  }

  /** Throws an API error if the revision is compacted or in the future. */
  async #checkRevision(revision: number): Promise<void> {
    const { store } = this.#deps;
    try {
      // The key does not matter: any read fails if the revision is not available.
      await store.range({ key: Uint8Array.of(0), countOnly: true, revision });
    } catch (error) {
      this.#evict(revision);
      const code = error instanceof StoreError ? error.code : undefined;
      if (code !== 'compacted' && code !== 'future-revision') throw error;
      const status = await mapStoreErrors(store.status());
      throw code === 'compacted'
        ? gone(
            `revision ${revision} has been compacted: the oldest available revision is ${status.compactRevision}`,
          )
        : badRequest(
            `revision ${revision} is in the future: the current revision is ${status.revision}`,
          );
    }
  }

  #getOrOpen(revision: number, context: RequestContext): CachedApi {
    const entry = this.#cached.get(revision) ?? this.#open(revision, context);
    this.#cached.delete(revision);
    this.#cached.set(revision, entry);
    return entry;
  }

  #trackRequest(entry: CachedApi, context: RequestContext): void {
    entry.requestsInFlight++;
    entry.cancelIdleTimeout();
    context.onFinish(() => {
      entry.requestsInFlight--;
      if (entry.requestsInFlight > 0) return;
      if (this.#cached.get(entry.revision) !== entry) this.#inMemory.delete(entry);
      else
        entry.cancelIdleTimeout = this.#deps.clock.after(idleTimeoutMs, () => {
          this.#evict(entry.revision);
        });
    });
  }

  #open(revision: number, { user }: RequestContext): CachedApi {
    const { store, clock, lifetime, open } = this.#deps;
    const startedMs = clock.monotonic();
    const mayStart = startedMs >= this.#cooldownEndMs || isMaster(user);
    if (this.#openingCount >= maxOpening || !mayStart) throw tooManyRevisionsError();
    this.#evictIfFull();
    const stop = new AbortController();
    const signal = AbortSignal.any([lifetime.signal, stop.signal]);
    this.#openingCount++;
    const handler = open(new FixedRevisionStore(store, revision), signal).finally(() => {
      this.#openingCount--;
      const nowMs = clock.monotonic();
      this.#cooldownEndMs = nowMs + cooldownFactor * (nowMs - startedMs);
    });
    // The waiting request receives the error, and the next request tries again.
    handler.catch(() => {
      this.#evict(revision);
    });
    const entry = {
      revision,
      handler,
      stop,
      requestsInFlight: 0,
      cancelIdleTimeout: () => undefined,
    };
    this.#inMemory.add(entry);
    return entry;
  }

  /** Evicts the least recently used entry, preferring one that is idle. */
  #evictIfFull(): void {
    if (this.#cached.size >= maxCached) {
      const entries = [...this.#cached.values()];
      const [oldest] = entries;
      const victim = entries.find(({ requestsInFlight }) => requestsInFlight === 0) ?? oldest;
      if (victim) this.#evict(victim.revision);
    }
    if (this.#inMemory.size >= maxInMemory) throw tooManyRevisionsError();
  }

  /** Evicts an entry and ends its watches. */
  #evict(revision: number): void {
    const entry = this.#cached.get(revision);
    if (entry === undefined) return;
    this.#cached.delete(revision);
    if (entry.requestsInFlight === 0) this.#inMemory.delete(entry);
    entry.cancelIdleTimeout();
    entry.stop.abort();
  }
}

const tooManyRevisionsError = (): ApiError =>
  tooManyRequests('too many historical revisions are being opened, please try again later', 1);

/** Builds the API over a store at a fixed revision, with the CRDs that existed at that revision. */
export async function openHistoricalApi(
  config: Config,
  context: ServerContext,
  access: AccessControl,
  store: KeyValueStore,
  signal: AbortSignal,
): Promise<ApiDeps> {
  // Every watched resource adds a listener.
  setMaxListeners(0, signal);
  // Configuration warnings were already logged at startup.
  const deps = createApi(config, { ...context, store, log: () => undefined }, access);
  await deps.caches.start(signal);
  await serveCrds(deps, signal);
  return deps;
}
