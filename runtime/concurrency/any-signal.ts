// Combines abort signals for the duration of one task. AbortSignal.any would leak 75 bytes per call
// on a signal that lives as long as the server, over millions of calls.
import { setMaxListeners } from 'node:events';

/** Runs `work` with a signal that aborts when any of `signals` does, with the same reason. */
export async function withAnySignal<T>(
  signals: readonly AbortSignal[],
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const combined = new AbortController();
  const cleanups = signals.map((signal) => forwardAbort(signal, combined));
  try {
    return await work(combined.signal);
  } finally {
    for (const cleanup of cleanups) cleanup();
  }
}

/** Aborts `target` when `signal` aborts, with the same reason, until the result is called. */
export function forwardAbort(signal: AbortSignal, target: AbortController): () => void {
  const onAbort = (): void => {
    target.abort(signal.reason);
  };
  // Many concurrent calls may listen to one signal, which is not a leak.
  setMaxListeners(0, signal);
  signal.addEventListener('abort', onAbort, { once: true });
  if (signal.aborted) onAbort();
  return () => {
    signal.removeEventListener('abort', onAbort);
  };
}
