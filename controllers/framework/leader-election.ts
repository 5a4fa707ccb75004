// Leader election for controllers. With embedded stores the Raft leader runs them; with a shared
// etcd, the holder of a lease does. A partitioned leader may briefly overlap with its successor,
// which is safe because controller writes are fenced.
import { setMaxListeners } from 'node:events';
import {
  barrierTxn,
  leaderTermKey,
  StoreError,
  type KeyValueStore,
  type MemberApi,
} from '../../store/index.ts';
import { sleep, type Clock } from '../../runtime/time/clock.ts';
import type { Fence } from '../../apiserver/storage/fence.ts';

export interface Leadership {
  readonly isLeader: boolean;
  /**
   * Subscribes to changes of `isLeader`; spurious calls are possible. Returns a function that
   * unsubscribes.
   */
  onChange(listener: () => void): () => void;
  /** Returns the fence of the current term. Call it only while `isLeader` is true. */
  fence(): Fence;
}

/** The leadership of a standalone server. */
export const alwaysLeading: Leadership = {
  isLeader: true,
  onChange: () => () => undefined,
  fence: () => (store, txn) => store.txn(txn),
};

/** Ties leadership to the Raft leader, so that the controllers' reads and writes are local. */
export const raftLeadership = (
  node: Pick<MemberApi, 'isLeader' | 'onLeaderChange' | 'header'>,
  clock: Clock,
): Leadership => ({
  get isLeader() {
    return node.isLeader;
  },
  onChange: (listener) =>
    node.onLeaderChange(() => {
      listener();
    }),
  fence: () => raftFence(node.header().raftTerm, clock),
});

const barrierRetryMs = 50;

/** Terms never decrease along the log, so it is enough that only this term's leader appends. */
const raftFence =
  (term: number, clock: Clock): Fence =>
  async (store, txn) => {
    try {
      return await store.txn({ ...txn, [leaderTermKey]: term });
    } catch (error) {
      // A write that timed out may still be in the log. A retry would not see it, so the failure
      // is reported only after a later entry is applied or the term has ended.
      if (isTimeout(error)) await writeBarrier(store, term, clock);
      throw error;
    }
  };

/** Resolves when a barrier has been applied, the term has ended or the store has stopped. */
async function writeBarrier(
  store: Pick<KeyValueStore, 'txn'>,
  term: number,
  clock: Clock,
): Promise<void> {
  for (;;) {
    try {
      await store.txn({ ...barrierTxn, [leaderTermKey]: term });
      return;
    } catch (error) {
      const isOverloaded = error instanceof StoreError && error.code === 'too-many-requests';
      if (!isOverloaded && !isTimeout(error)) return;
      // An overloaded store rejects a write at once, so an immediate retry would block the loop.
      if (isOverloaded) await sleep(clock, barrierRetryMs);
    }
  }
}

export const isTimeout = (error: unknown): boolean =>
  error instanceof StoreError && error.code === 'timeout';

export interface LeaderTask {
  readonly leadership: Omit<Leadership, 'fence'>;
  readonly clock: Clock;
  /** Stops the task permanently. */
  readonly signal: AbortSignal;
  /** Starts the task for one term, and resolves once it runs. It must stop when `term` aborts. */
  readonly start: (term: AbortSignal) => Promise<void>;
  /** Called when `start` fails. It is then retried. */
  readonly onError: (error: unknown) => void;
}

const retryMs = 1000;

/**
 * Runs a task from scratch in each leadership term. If this server leads now, resolves once the
 * first attempt to start it has finished.
 */
export function runWhileLeader({
  leadership,
  clock,
  signal,
  start,
  onError,
}: LeaderTask): Promise<void> {
  let term: AbortController | undefined;
  let cancelRetry = (): void => undefined;
  const end = (): void => {
    cancelRetry();
    term?.abort();
    term = undefined;
  };
  const begin = async (): Promise<void> => {
    if (signal.aborted || term !== undefined || !leadership.isLeader) return;
    const thisTerm = new AbortController();
    // The informer of every watched resource adds a listener.
    setMaxListeners(0, thisTerm.signal);
    term = thisTerm;
    try {
      await start(thisTerm.signal);
    } catch (error) {
      if (thisTerm.signal.aborted) return;
      end();
      onError(error);
      cancelRetry = clock.after(retryMs, () => void begin());
    }
  };
  const stopListening = leadership.onChange(() => {
    if (leadership.isLeader) void begin();
    else end();
  });
  signal.addEventListener(
    'abort',
    () => {
      stopListening();
      end();
    },
    { once: true },
  );
  return begin();
}

/** Calls `stop` when `term` aborts, or immediately if it already has. */
export function stopOnAbort(term: AbortSignal, stop: () => void): void {
  if (term.aborted) stop();
  else term.addEventListener('abort', stop, { once: true });
}
