// The list-and-watch loop of informers, of the library's waits and of the waiting commands. It
// follows client-go's reflector, and "Efficient detection of changes" in Kubernetes API Concepts.
import { ApiError } from '../../apiserver/apimachinery/api-error.ts';
import type {
  ListOptions,
  ObjectList,
  Selectors,
  Stored,
  WatchEvent,
  WatchOptions,
} from '../../apiserver/apimachinery/local-client-types.ts';
import { keepProcessAlive } from '../../runtime/process/keep-process-alive.ts';
import { sleep, type Clock } from '../../runtime/time/clock.ts';
import { withJitter } from '../jitter.ts';
import { startDeadline, withDeadline } from './deadline.ts';

type Page<T> = Pick<ObjectList<T>, 'items' | 'metadata'>;

/** The objects of one kind. */
export interface WatchedCollection<T> {
  readonly list: (options: ListOptions) => Promise<Page<T>>;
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
  readonly clock: Clock;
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
/** A watch that ends normally after this time is renewed at once. A shorter one could be a hot loop. */
const minHealthyWatchMs = 500;

/** How the next attempt starts. `verify` comes before a watch if the server may have restarted. */
type Start =
  | { readonly with: 'list' }
  | { readonly with: 'watch' | 'verify'; resourceVersion: string };

/** Yields a list and then each later change, until the signal aborts. */
export async function* listAndWatch<T>(
  collection: WatchedCollection<T>,
  options: ListAndWatchOptions,
): AsyncGenerator<Update<T>> {
  const { clock, signal } = options;
  let start: Start = { with: 'list' };
  let backoffMs = minBackoffMs;
  do {
    let retryAfterMs = 0;
    const startedMs = clock.monotonic();
    try {
      if (start.with === 'verify')
        await assertNotRestored(collection, start.resourceVersion, options);
      if (start.with === 'list') {
        const { objects, resourceVersion } = await listAll(collection, options);
        start = { with: 'watch', resourceVersion };
        yield { type: 'LISTED', objects };
      }
      for await (const { type, object } of watchOnce(collection, start.resourceVersion, options)) {
        start.resourceVersion = object.metadata.resourceVersion;
        if (type === 'BOOKMARK') continue;
        backoffMs = minBackoffMs;
        yield { type, object };
      }
      start = { with: 'watch', resourceVersion: start.resourceVersion };
      if (clock.monotonic() - startedMs >= minHealthyWatchMs) {
        backoffMs = minBackoffMs;
        continue;
      }
    } catch (error) {
      if (signal.aborted && error === signal.reason) return;
      yield { type: 'FAILED', verb: start.with === 'list' ? 'list' : 'watch', error };
      start = startAfter(error, start);
      // A long attempt ends a series of failures, even if no object has changed.
      if (clock.monotonic() - startedMs > maxBackoffMs) backoffMs = minBackoffMs;
      if (error instanceof ApiError) retryAfterMs = (error.details?.retryAfterSeconds ?? 0) * 1000;
    }
    await keepProcessAlive(sleep(clock, Math.max(retryAfterMs, withJitter(backoffMs)), signal));
    backoffMs = Math.min(2 * backoffMs, maxBackoffMs);
  } while (!signal.aborted);
}

/** Returns the HTTP status of an ApiError or a ServerError. An error of the connection has none. */
export const statusCodeOf = (error: unknown): number | undefined =>
  error instanceof Error && 'code' in error && typeof error.code === 'number'
    ? error.code
    : undefined;

/** Returns whether the same request may succeed later. */
export function isOutage(error: unknown): boolean {
  const code = statusCodeOf(error);
  return code === undefined || code === 429 || code >= 500;
}

/**
 * A lost connection or a busy server says nothing about the resourceVersion. Any other response can,
 * for example if it is too old (410), or is followed by an event that cannot be converted (500).
 */
function startAfter(error: unknown, failed: Start): Start {
  const code = statusCodeOf(error);
  if (failed.with === 'list' || code === 429) return failed;
  const isUnavailable = code === undefined || code === 502 || code === 503;
  return isUnavailable ? { ...failed, with: 'verify' } : { with: 'list' };
}

/** A store that was restored to an earlier revision accepts a watch from a later one, and stays silent. */
async function assertNotRestored<T>(
  collection: WatchedCollection<T>,
  resourceVersion: string,
  options: ListAndWatchOptions,
): Promise<void> {
  const current = (await readPage(collection, { limit: 1 }, options)).metadata.resourceVersion;
  // The comparison is false for an extension server whose resourceVersions are not numbers.
  if (Number(current) < Number(resourceVersion))
    throw new ApiError(
      410,
      'Expired',
      `the server went back from resourceVersion ${resourceVersion} to ${current}`,
    );
}

function readPage<T>(
  collection: WatchedCollection<T>,
  page: ListOptions,
  options: ListAndWatchOptions,
): Promise<Page<T>> {
  return withDeadline(listTimeoutSeconds + graceSeconds, options, (signal) =>
    collection.list({ ...options.selectors, ...page, signal }),
  );
}

/** Reads all pages. It sets no resourceVersion, so the result is never older than an earlier one. */
async function listAll<T>(
  collection: WatchedCollection<T>,
  options: ListAndWatchOptions,
): Promise<{ objects: Stored<T>[]; resourceVersion: string }> {
  let page = await readPage(collection, { limit: pageSize }, options);
  const pages = [page.items];
  try {
    while (page.metadata.continue) {
      page = await readPage(
        collection,
        { limit: pageSize, continue: page.metadata.continue },
        options,
      );
      pages.push(page.items);
    }
    return { objects: pages.flat(), resourceVersion: page.metadata.resourceVersion };
  } catch (error) {
    if (statusCodeOf(error) !== 410) throw error;
    // The first page's revision was compacted meanwhile. That cannot happen to a single response.
    const { items, metadata } = await readPage(collection, {}, options);
    return { objects: items, resourceVersion: metadata.resourceVersion };
  }
}

async function* watchOnce<T>(
  collection: WatchedCollection<T>,
  resourceVersion: string,
  options: ListAndWatchOptions,
): AsyncGenerator<WatchEvent<T>> {
  const timeoutSeconds = withJitter(maxWatchSeconds);
  const { signal, release } = startDeadline(timeoutSeconds + graceSeconds, options);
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
