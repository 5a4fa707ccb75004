// Notifies a controller of all objects of one kind, and then of each change, synchronously with the
// cache. If the cache is reset (the store watch failed or the CRD changed), the old and new
// contents are compared, so that no change or deletion is missed.
import type { StoredEntry } from './cache/entry.js';
import type { KnownEntries, WatchCache } from './cache/watch-cache.js';
import { Slices } from '../../runtime/scheduler/work-budget.js';
import { pause, type Clock } from '../../store/index.js';

/** A change to an object since the last notification. At least one of the states is set. */
export interface Told {
  readonly path: string;
  readonly before: StoredEntry | undefined;
  readonly after: StoredEntry | undefined;
}

export interface Informed {
  /** Returns the kind's current cache, or undefined if the kind is no longer served. */
  readonly cache: () => WatchCache | undefined;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  readonly tell: (change: Told) => void;
  /** The cost of `onChange` relative to reading the object. Defaults to 1. */
  readonly effort?: number;
}

export interface Informer {
  /** Resolves when all initial objects have been delivered. */
  readonly synced: Promise<void>;
  /** Resolves when the signal aborts or the kind is no longer served. */
  readonly ended: Promise<void>;
}

const retryMs = 500;

export function inform(request: Informed): Informer {
  let isSynced = (): void => undefined;
  const synced = new Promise<void>((resolve) => {
    isSynced = resolve;
  });
  const toldAll = (): void => {
    isSynced();
  };
  return { synced, ended: follow(request, toldAll).finally(isSynced) };
}

/** A value written directly to the store may be malformed, and must not block other objects. */
const unlessUnfit =
  (tell: Informed['tell']): Informed['tell'] =>
  (change) => {
    try {
      tell(change);
    } catch {
      // Skip the object.
    }
  };

async function follow(asked: Informed, toldAll: () => void): Promise<void> {
  const request = { ...asked, tell: unlessUnfit(asked.tell) };
  const { clock, signal } = request;
  let last: Last = { known: new Map(), isWhole: true };
  while (!signal.aborted) {
    const cache = request.cache();
    if (cache === undefined) {
      for (const before of last.known.values()) tellGone(request, before);
      return;
    }
    try {
      last = await followOnce(request, cache, last, toldAll);
    } catch {
      // The cache cannot be loaded, for example because the store has no leader.
      await pause(clock, retryMs, signal);
    }
  }
}

/** The contents of a cache when it was reset. */
interface Last {
  readonly known: KnownEntries;
  /** Whether all of it had been delivered. */
  readonly isWhole: boolean;
}

/** Lists and watches until the cache is reset. */
async function followOnce(
  request: Informed,
  cache: WatchCache,
  last: Last,
  toldAll: () => void,
): Promise<Last> {
  const { signal, tell } = request;
  const following = new Following();
  let held: KnownEntries = new Map();
  const end = (known: KnownEntries): void => {
    held = known;
    following.end();
  };
  const { entries, stop } = await cache.follow({ changed: tell, lost: end });
  const leave = (): void => {
    stop();
    following.end();
  };
  if (signal.aborted) leave();
  else signal.addEventListener('abort', leave, { once: true });
  const isWhole = await compare(request, { cache, entries, last, following });
  if (isWhole) {
    toldAll();
    await following.ended;
  }
  signal.removeEventListener('abort', leave);
  return isWhole ? { known: held, isWhole } : { known: joined(last.known, held), isWhole };
}

/** Signals the end of a subscription. An AbortSignal would capture a stack trace for every kind. */
class Following {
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
  readonly last: Last;
  readonly following: Following;
}

/**
 * Delivers the differences from the previous state incrementally. Concurrent changes are delivered
 * by the subscription. Returns false if it was interrupted.
 */
async function compare(
  request: Informed,
  { cache, entries, last: { known, isWhole }, following }: Comparison,
): Promise<boolean> {
  const slices = new Slices();
  const { effort = 1 } = request;
  for (const before of known.values()) {
    await slices.step();
    if (following.isOver) return false;
    if (cache.at(before.path) === undefined) tellGone(request, before);
  }
  for (const { path, sizeBytes } of entries) {
    await slices.step(sizeBytes * effort);
    if (following.isOver) return false;
    const after = cache.at(path);
    const before = known.get(path);
    if (after === undefined || (isWhole && before?.revision === after.revision)) continue;
    const isAnother = before !== undefined && uidOf(before) !== uidOf(after);
    if (isAnother) tellGone(request, before);
    request.tell({ path, before: isAnother ? undefined : before, after });
  }
  return !following.isOver;
}

function uidOf(entry: StoredEntry): string | undefined {
  try {
    return entry.parse().metadata.uid;
  } catch {
    return undefined;
  }
}

const tellGone = ({ tell }: Informed, before: StoredEntry): void => {
  tell({ path: before.path, before, after: undefined });
};

/** Merges the state before an interrupted resync with the cache's contents at the interruption. */
function joined(told: KnownEntries, held: KnownEntries): KnownEntries {
  const all = new Map<string, StoredEntry>();
  for (const known of [told, held]) for (const entry of known.values()) all.set(entry.path, entry);
  return all;
}
