// Leader election for controllers. With embedded stores the Raft leader runs them; with a shared
// etcd, the holder of a lease does. A partitioned leader may briefly overlap with its successor,
// which is safe because controller writes are conditional transactions.
import { setMaxListeners } from 'node:events';
import type { Clock, MemberApi } from '../../../store/index.js';

export interface Leadership {
  readonly isLeader: boolean;
  /**
   * Subscribes to changes of `isLeader`; spurious calls are possible. Returns a function that
   * unsubscribes.
   */
  onChange(listener: () => void): () => void;
}

/** The leadership of a standalone server. */
export const alwaysLeading: Leadership = { isLeader: true, onChange: () => () => undefined };

/** Ties leadership to the Raft leader, so that the controllers' reads and writes are local. */
export const raftLeadership = (
  node: Pick<MemberApi, 'isLeader' | 'onLeaderChange'>,
): Leadership => ({
  get isLeader() {
    return node.isLeader;
  },
  onChange: (listener) =>
    node.onLeaderChange(() => {
      listener();
    }),
});

export interface LeaderTask {
  readonly leadership: Leadership;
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
