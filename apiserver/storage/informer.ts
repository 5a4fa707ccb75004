// Notifies a controller of all objects of one kind, and then of each change, synchronously with the
// cache. If the cache is reset (the store watch failed or the CRD changed), the old and new
// contents are compared, so that no change or deletion is missed.
import type { StoredEntry } from './cache/entry.js';
import type { KnownEntries, WatchCache } from './cache/watch-cache.js';
import { sleep, type Clock } from '../../runtime/clock.js';
import { yieldBeforeItem } from '../../runtime/scheduler/yield.js';

/** A change to an object since the last notification. At least one of the states is set. */
export interface InformerEvent {
  readonly path: string;
  readonly before: StoredEntry | undefined;
  readonly after: StoredEntry | undefined;
}

export interface InformerOptions {
  /** Returns the kind's current cache, or undefined if the kind is no longer served. */
  readonly cache: () => WatchCache | undefined;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  readonly onChange: (change: InformerEvent) => void;
  /** Called when the cache is reset. Notifications then lag until it has been loaded again. */
  readonly onReset?: () => void;
  /** The cost of `onChange` relative to reading the object. Defaults to 1. */
  readonly costFactor?: number;
}

export interface Informer {
  /** Resolves when all initial objects have been delivered. */
  readonly synced: Promise<void>;
  /** Resolves when the signal aborts or the kind is no longer served. */
  readonly ended: Promise<void>;
}

const retryMs = 500;

export function startInformer(request: InformerOptions): Informer {
  let isSynced = (): void => undefined;
  const synced = new Promise<void>((resolve) => {
    isSynced = resolve;
  });
  const onSynced = (): void => {
    isSynced();
  };
  return { synced, ended: runInformer(request, onSynced).finally(isSynced) };
}

/** A value written directly to the store may be malformed, and must not block other objects. */
const ignoreErrors =
  (onChange: InformerOptions['onChange']): InformerOptions['onChange'] =>
  (change) => {
    try {
      onChange(change);
    } catch {
      // Skip the object.
    }
  };

async function runInformer(options: InformerOptions, onSynced: () => void): Promise<void> {
  const request = { ...options, onChange: ignoreErrors(options.onChange) };
  const { clock, signal } = request;
  let last: PreviousState = { known: new Map(), isComplete: true };
  while (!signal.aborted) {
    const cache = request.cache();
    if (cache === undefined) {
      for (const before of last.known.values()) notifyDeleted(request, before);
      return;
    }
    try {
      last = await listAndWatch(request, cache, last, onSynced);
    } catch {
      // The cache cannot be loaded, for example because the store has no leader.
      await sleep(clock, retryMs, signal);
    }
  }
}

/** The contents of a cache when it was reset. */
interface PreviousState {
  readonly known: KnownEntries;
  /** Whether all of it had been delivered. */
  readonly isComplete: boolean;
}

/** Lists and watches until the cache is reset. */
async function listAndWatch(
  request: InformerOptions,
  cache: WatchCache,
  last: PreviousState,
  onSynced: () => void,
): Promise<PreviousState> {
  const { signal, onChange } = request;
  const subscription = new Subscription();
  let held: KnownEntries = new Map();
  const end = (known: KnownEntries): void => {
    held = known;
    subscription.end();
    request.onReset?.();
  };
  const { entries, stop } = await cache.follow({ changed: onChange, lost: end });
  const leave = (): void => {
    stop();
    subscription.end();
  };
  if (signal.aborted) leave();
  else signal.addEventListener('abort', leave, { once: true });
  const isComplete = await resync(request, { cache, entries, last, subscription });
  if (isComplete) {
    onSynced();
    await subscription.ended;
  }
  signal.removeEventListener('abort', leave);
  return isComplete
    ? { known: held, isComplete }
    : { known: mergeKnown(last.known, held), isComplete };
}

/** Signals the end of a subscription. An AbortSignal would capture a stack trace for every kind. */
class Subscription {
  isOver = false;
  readonly ended: Promise<void>;
  #resolve: () => void = () => undefined;

  constructor() {
    this.ended = new Promise((resolve) => {
      this.#resolve = resolve;
    });
  }

  end(): void {
    this.isOver = true;
    this.#resolve();
  }
}

interface Comparison {
  readonly cache: WatchCache;
  readonly entries: readonly StoredEntry[];
  readonly last: PreviousState;
  readonly subscription: Subscription;
}

/**
 * Delivers the differences from the previous state incrementally. Concurrent changes are delivered
 * by the subscription. Returns false if it was interrupted.
 */
async function resync(
  request: InformerOptions,
  { cache, entries, last: { known, isComplete }, subscription }: Comparison,
): Promise<boolean> {
  const { costFactor = 1 } = request;
  for (const before of known.values()) {
    await yieldBeforeItem();
    if (subscription.isOver) return false;
    if (cache.at(before.path) === undefined) notifyDeleted(request, before);
  }
  for (const { path, sizeBytes } of entries) {
    await yieldBeforeItem(sizeBytes * costFactor);
    if (subscription.isOver) return false;
    const after = cache.at(path);
    const before = known.get(path);
    if (after === undefined || (isComplete && before?.revision === after.revision)) continue;
    const isRecreated = before !== undefined && uidOf(before) !== uidOf(after);
    if (isRecreated) notifyDeleted(request, before);
    request.onChange({ path, before: isRecreated ? undefined : before, after });
  }
  return !subscription.isOver;
}

function uidOf(entry: StoredEntry): string | undefined {
  try {
    return entry.parse().metadata.uid;
  } catch {
    return undefined;
  }
}

const notifyDeleted = ({ onChange }: InformerOptions, before: StoredEntry): void => {
  onChange({ path: before.path, before, after: undefined });
};

/** Merges the state before an interrupted resync with the cache's contents at the interruption. */
function mergeKnown(delivered: KnownEntries, held: KnownEntries): KnownEntries {
  const all = new Map<string, StoredEntry>();
  for (const known of [delivered, held])
    for (const entry of known.values()) all.set(entry.path, entry);
  return all;
}
