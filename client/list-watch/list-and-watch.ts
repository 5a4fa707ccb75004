// The list-and-watch loop of informers, of the library's waits and of the waiting commands. It
// follows client-go's reflector, and "Efficient detection of changes" in Kubernetes API Concepts.
import { ApiError } from '../../apiserver/apimachinery/api-error.js';
import type {
  ListOptions,
  ObjectList,
  Selectors,
  Stored,
  WatchEvent,
  WatchOptions,
} from '../../apiserver/apimachinery/local-client-types.js';
import { forwardAbort } from '../../runtime/any-signal.js';
import { keepProcessAlive } from '../../runtime/keep-process-alive.js';
import { sleep, type Timer } from '../../runtime/timer.js';
import { withJitter } from '../jitter.js';

/** The objects of one kind. */
export interface WatchedCollection<T> {
  readonly list: (options: ListOptions) => Promise<Pick<ObjectList<T>, 'items' | 'metadata'>>;
  /** Ends without an error when the signal aborts. */
  readonly watch: (options: WatchOptions) => AsyncIterable<WatchEvent<T>>;
}

/** A list replaces all earlier state. After a failure, the loop tries again unless the caller exits. */
export type Update<T> =
  | { readonly type: 'LISTED'; readonly objects: readonly Stored<T>[] }
  | { readonly type: 'ADDED' | 'MODIFIED' | 'DELETED'; readonly object: Stored<T> }
  | { readonly type: 'FAILED'; readonly verb: 'list' | 'watch'; readonly error: unknown };

export interface ListAndWatchOptions {
  readonly selectors: Selectors;
  readonly timer: Timer;
  readonly signal: AbortSignal;
}

const pageSize = 500;
/** The API server's default limit for a request. */
const listTimeoutSeconds = 60;
/** This is shorter than client-go's ten minutes, because it limits how long a watch can stall. */
const maxWatchSeconds = 120;
/** A request counts as dead if the server has not ended it this long after its timeout. */
const graceSeconds = 15;

const minBackoffMs = 100;
const maxBackoffMs = 10_000;

/** Yields a list and then each later change, until the signal aborts. */
export async function* listAndWatch<T>(
  collection: WatchedCollection<T>,
  options: ListAndWatchOptions,
): AsyncGenerator<Update<T>> {
  const { timer, signal } = options;
  let next: { verb: 'list' } | { verb: 'watch'; resourceVersion: string } = { verb: 'list' };
  let backoffMs = minBackoffMs;
  const resetBackoff = (): void => {
    backoffMs = minBackoffMs;
  };
  do {
    let retryAfterMs = 0;
    // An attempt that lasts this long ends a series of failures, even if no object changes.
    const cancelReset = timer.after(maxBackoffMs, resetBackoff);
    try {
      if (next.verb === 'list') {
        const { objects, resourceVersion } = await listAll(collection, options);
        next = { verb: 'watch', resourceVersion };
        yield { type: 'LISTED', objects };
      }
      for await (const { type, object } of watchOnce(collection, next.resourceVersion, options)) {
        next.resourceVersion = object.metadata.resourceVersion;
        if (type === 'BOOKMARK') continue;
        resetBackoff();
        yield { type, object };
      }
    } catch (error) {
      if (signal.aborted && error === signal.reason) return;
      yield { type: 'FAILED', verb: next.verb, error };
      if (!canResumeAfter(error)) next = { verb: 'list' };
      if (error instanceof ApiError) retryAfterMs = (error.details?.retryAfterSeconds ?? 0) * 1000;
    } finally {
      cancelReset();
    }
    const delayMs = Math.max(retryAfterMs, withJitter(backoffMs));
    await keepProcessAlive(sleep(timer, delayMs, signal));
    backoffMs = Math.min(2 * backoffMs, maxBackoffMs);
  } while (!signal.aborted);
}

/** Returns the HTTP status of an ApiError or a ServerError. An error of the connection has none. */
export const statusCodeOf = (error: unknown): number | undefined =>
  error instanceof Error && 'code' in error && typeof error.code === 'number'
    ? error.code
    : undefined;

/**
 * A lost connection or a busy server says nothing about the resourceVersion. Any other response can:
 * it is too old (410), is newer than a restored store (504), or is followed by an event that the
 * server cannot convert (500).
 */
function canResumeAfter(error: unknown): boolean {
  const code = statusCodeOf(error);
  return code === undefined || [429, 502, 503].includes(code);
}

/** Reads all pages. It sets no resourceVersion, so the result is never older than an earlier one. */
async function listAll<T>(
  collection: WatchedCollection<T>,
  options: ListAndWatchOptions,
): Promise<{ objects: Stored<T>[]; resourceVersion: string }> {
  const readPage = (page: ListOptions): ReturnType<WatchedCollection<T>['list']> => {
    const { signal, release } = startDeadline(listTimeoutSeconds, options);
    return collection.list({ ...options.selectors, ...page, signal }).finally(release);
  };
  let page = await readPage({ limit: pageSize });
  const pages = [page.items];
  try {
    while (page.metadata.continue) {
      page = await readPage({ limit: pageSize, continue: page.metadata.continue });
      pages.push(page.items);
    }
    return { objects: pages.flat(), resourceVersion: page.metadata.resourceVersion };
  } catch (error) {
    if (statusCodeOf(error) !== 410) throw error;
    // The first page's revision was compacted meanwhile. That cannot happen to a single response.
    const { items, metadata } = await readPage({});
    return { objects: items, resourceVersion: metadata.resourceVersion };
  }
}

async function* watchOnce<T>(
  collection: WatchedCollection<T>,
  resourceVersion: string,
  options: ListAndWatchOptions,
): AsyncGenerator<WatchEvent<T>> {
  const timeoutSeconds = withJitter(maxWatchSeconds);
  const { signal, release } = startDeadline(timeoutSeconds, options);
  try {
    yield* collection.watch({
      ...options.selectors,
      resourceVersion,
      allowWatchBookmarks: true,
      timeoutSeconds,
      signal,
    });
    signal.throwIfAborted();
  } finally {
    release();
  }
}

export class DeadConnectionError extends Error {}

/**
 * Returns the signal of one request. HTTP/2 pings notice a dead connection sooner, but HTTP/1 has
 * none, and a proxy can answer them while it forwards nothing.
 */
function startDeadline(
  timeoutSeconds: number,
  { timer, signal }: ListAndWatchOptions,
): { signal: AbortSignal; release: () => void } {
  const request = new AbortController();
  const seconds = timeoutSeconds + graceSeconds;
  const cancel = timer.after(seconds * 1000, () => {
    request.abort(new DeadConnectionError(`the server did not end the request within ${seconds}s`));
  });
  const unlink = forwardAbort(signal, request);
  const release = (): void => {
    cancel();
    unlink();
  };
  return { signal: request.signal, release };
}
