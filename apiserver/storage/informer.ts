// Informer: tells a controller of every object of one kind: first all there are, then each change in the step in which the
// cache learns of it. When the cache loses its place (the store's watch broke, the kind's row was replaced), what it held is
// compared with what there is now, so that nothing is missed, deletions included. It gives up only with its signal.
import type { StoredEntry } from './cache/entry.js';
import type { KnownEntries, WatchCache } from './cache/watch-cache.js';
import { Slices } from '../../runtime/scheduler/work-budget.js';
import { pause, type Clock } from '../../store/index.js';

/** What has become of an object since it was last told; at least one of the two is there. */
export interface Told {
  readonly path: string;
  readonly before: StoredEntry | undefined;
  readonly after: StoredEntry | undefined;
}

export interface Informed {
  /** The kind's cache now; undefined: the kind is served no more. */
  readonly cache: () => WatchCache | undefined;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  readonly tell: (change: Told) => void;
  /** What `tell` does with an object, in times the work of looking at it; absent: 1. */
  readonly effort?: number;
}

export interface Informer {
  /** Resolves when all there was at the start has been told. */
  readonly synced: Promise<void>;
  /** Resolves when the signal has aborted, or the kind is served no more. */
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

/** What somebody wrote past the API may be no object, or none its controller can take: all others go on. */
const unlessUnfit =
  (tell: Informed['tell']): Informed['tell'] =>
  (change) => {
    try {
      tell(change);
    } catch {
      // Nobody can control this one.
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
      // The cache cannot be loaded now: the store has no leader, or a moment's trouble.
      await pause(clock, retryMs, signal);
    }
  }
}

/** What a cache held when it lost its place. */
interface Last {
  readonly known: KnownEntries;
  /** All of it had been told. */
  readonly isWhole: boolean;
}

/** From one list to the loss of the cache's place. */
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

/** Until the cache loses its place. An AbortSignal would make an error with its stack each time, and every kind has one of these. */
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

/** Tells what differs from the last time, in slices; changes that come meanwhile tell themselves. False: not to the end. */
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

/** What was told before a comparison that did not get to its end, and what the cache held then. */
function joined(told: KnownEntries, held: KnownEntries): KnownEntries {
  const all = new Map<string, StoredEntry>();
  for (const known of [told, held]) for (const entry of known.values()) all.set(entry.path, entry);
  return all;
}
