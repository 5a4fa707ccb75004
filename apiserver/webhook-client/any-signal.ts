// Combines abort signals for the duration of one task. AbortSignal.any would leak 75 bytes per call
// on a signal that lives as long as the server, over millions of calls.
import { setMaxListeners } from 'node:events';

/** Runs `work` with a signal that aborts when any of `signals` does, with the same reason. */
export async function withEnds<T>(
  ends: readonly AbortSignal[],
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const over = new AbortController();
  const stops = ends.map((signal) => {
    const end = (): void => {
      over.abort(signal.reason);
    };
    // Many concurrent calls may listen to one signal, which is not a leak.
    setMaxListeners(0, signal);
    signal.addEventListener('abort', end, { once: true });
    if (signal.aborted) end();
    return () => {
      signal.removeEventListener('abort', end);
    };
  });
  try {
    return await work(over.signal);
  } finally {
    for (const stop of stops) stop();
  }
}
