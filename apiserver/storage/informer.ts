// Notifies a controller of all objects of one kind, and then of each change, synchronously with the
// cache. If the cache is reset (the store watch failed or the CRD changed), the old and new
// contents are compared, so that no change or deletion is missed.
import type { StoredEntry } from './cache/entry.ts';
import type { KnownEntries, WatchCache } from './cache/watch-cache.ts';
import { sleep, type Clock } from '../../runtime/time/clock.ts';
import { yieldBeforeItem } from '../../runtime/scheduler/yield.ts';
import { UnreadableValue } from './decryption-state.ts';

/** A change to an object since the last notification. At least one of the states is set. */
export interface InformerEvent {
  readonly path: string;
  readonly before: StoredEntry | undefined;
  readonly after: StoredEntry | undefined;
}

export interface InformerHandlers {
  readonly signal: AbortSignal;
  readonly onChange: (change: InformerEvent) => void;
  /** Called when the cache is reset. Notifications then lag until it has been loaded again. */
  readonly onReset?: () => void;
  /** Called after each list, and when an unreadable object has been replaced or deleted. */
  readonly onKnown?: () => void;
}

export interface InformerOptions extends InformerHandlers {
  /** Returns the kind's current cache, or undefined if the kind is no longer served. */
  readonly cache: () => WatchCache | undefined;
  readonly clock: Clock;
  /** The cost of `onChange` relative to reading the object. Defaults to 1. */
  readonly costFactor?: number;
}

export interface Informer {
  /** Resolves when all initial objects have been delivered. */
  readonly synced: Promise<void>;
  /** Resolves when the signal aborts or the kind is no longer served. */
  readonly ended: Promise<void>;
  /** False until a list has been delivered, and again from a reset of the cache to the next list. */
  readonly isSynced: boolean;
  /**
   * Returns the objects that exist, but that `onChange` could not decrypt or decode. They are
   * delivered again after the encryption keys have been reloaded.
   */
  unreadablePaths(): Iterable<string>;
}

const retryMs = 500;

interface InformerContext extends InformerOptions {
  isSynced: boolean;
  /** Maps the path of each unreadable object to its last delivered state, if there was one. */
  readonly unreadable: Map<string, StoredEntry | undefined>;
}

export function startInformer(options: InformerOptions): Informer {
  const { promise: synced, resolve: onSynced }: PromiseWithResolvers<void> =
    Promise.withResolvers();
  const context: InformerContext = { ...options, isSynced: false, unreadable: new Map() };
  return {
    synced,
    ended: runInformer(context, onSynced).finally(onSynced),
    get isSynced() {
      return context.isSynced;
    },
    unreadablePaths: () => context.unreadable.keys(),
  };
}

/** An object that cannot be read must not block the others. */
function deliver(context: InformerContext, change: InformerEvent): void {
  const { unreadable, onChange } = context;
  const { path, after } = change;
  const wasUnreadable = unreadable.has(path);
  const before = wasUnreadable ? unreadable.get(path) : change.before;
  try {
    if (!wasUnreadable) {
      onChange(change);
      return;
    }
    unreadable.delete(path);
    if (before !== undefined || after !== undefined) onChange({ path, before, after });
    if (context.isSynced) context.onKnown?.();
  } catch (error) {
    if (error instanceof UnreadableValue && after !== undefined) unreadable.set(path, before);
    context.cache()?.reportFailure(error);
  }
}

async function runInformer(context: InformerContext, onSynced: () => void): Promise<void> {
  const { clock, signal } = context;
  let previous: PreviousState = { known: new Map(), isComplete: true };
  while (!signal.aborted) {
    const cache = context.cache();
    if (cache === undefined) {
      for (const before of previous.known.values()) notifyDeleted(context, before);
      return;
    }
    try {
      previous = await listAndWatch(context, cache, previous, onSynced);
    } catch (error) {
      // The cache cannot be loaded, for example because the store has no leader.
      cache.reportFailure(error);
      await sleep(clock, retryMs, signal);
    }
  }
}

/** The contents of a cache when it was reset. */
interface PreviousState {
  known: KnownEntries;
  /** Whether all of it had been delivered. */
  readonly isComplete: boolean;
}

/** Lists and watches until the cache is reset. */
async function listAndWatch(
  context: InformerContext,
  cache: WatchCache,
  previous: PreviousState,
  onSynced: () => void,
): Promise<PreviousState> {
  const { signal } = context;
  const subscription = new Subscription();
  let atReset: KnownEntries = new Map();
  const end = (known: KnownEntries): void => {
    atReset = known;
    context.isSynced = false;
    subscription.end();
    context.onReset?.();
  };
  const changed = (change: InformerEvent): void => {
    deliver(context, change);
  };
  const { entries, stop } = await cache.follow({ changed, lost: end });
  const unsubscribe = (): void => {
    stop();
    context.isSynced = false;
    subscription.end();
  };
  if (signal.aborted) unsubscribe();
  else signal.addEventListener('abort', unsubscribe, { once: true });
  const isComplete = await resync(context, { cache, entries, previous, subscription });
  if (isComplete && !subscription.hasEnded) {
    // This call lasts as long as the cache, and would keep these objects in memory after a deletion.
    entries.length = 0;
    previous.known = new Map();
    context.isSynced = true;
    onSynced();
    context.onKnown?.();
    await subscription.ended;
  }
  signal.removeEventListener('abort', unsubscribe);
  return isComplete
    ? { known: atReset, isComplete }
    : { known: mergeKnown(previous.known, atReset), isComplete };
}

/** Signals the end of a subscription. An AbortSignal would capture a stack trace for every kind. */
class Subscription {
  hasEnded = false;
  readonly #ended: PromiseWithResolvers<void> = Promise.withResolvers();
  readonly ended = this.#ended.promise;

  end(): void {
    this.hasEnded = true;
    this.#ended.resolve();
  }
}

interface ResyncContext {
  readonly cache: WatchCache;
  readonly entries: readonly StoredEntry[];
  readonly previous: PreviousState;
  readonly subscription: Subscription;
}

/**
 * Delivers the differences from the previous state incrementally. Concurrent changes are delivered
 * by the subscription. Returns false if it was interrupted.
 */
async function resync(
  context: InformerContext,
  { cache, entries, previous: { known, isComplete }, subscription }: ResyncContext,
): Promise<boolean> {
  const { costFactor = 1 } = context;
  for (const before of known.values()) {
    await yieldBeforeItem();
    if (subscription.hasEnded) return false;
    if (cache.at(before.path) === undefined) notifyDeleted(context, before);
  }
  for (const { path, sizeBytes } of entries) {
    await yieldBeforeItem(sizeBytes * costFactor);
    if (subscription.hasEnded) return false;
    const after = cache.at(path);
    const before = known.get(path);
    // After an interrupted resync, `known` can hold objects that were never delivered.
    const wasDelivered = isComplete && !context.unreadable.has(path);
    if (after === undefined || (wasDelivered && before?.revision === after.revision)) continue;
    const isRecreated = before !== undefined && uidOf(before) !== uidOf(after);
    if (isRecreated) notifyDeleted(context, before);
    deliver(context, { path, before: isRecreated ? undefined : before, after });
  }
  return !subscription.hasEnded;
}

function uidOf(entry: StoredEntry): string | undefined {
  try {
    return entry.parse().metadata.uid;
  } catch {
    return undefined;
  }
}

const notifyDeleted = (context: InformerContext, before: StoredEntry): void => {
  deliver(context, { path: before.path, before, after: undefined });
};

/** Merges the state before an interrupted resync with the cache's contents at the interruption. */
function mergeKnown(delivered: KnownEntries, atReset: KnownEntries): KnownEntries {
  const all = new Map<string, StoredEntry>();
  for (const known of [delivered, atReset])
    for (const entry of known.values()) all.set(entry.path, entry);
  return all;
}
