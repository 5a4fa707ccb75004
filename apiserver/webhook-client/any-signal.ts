// Work that ends with any of several signals. AbortSignal.any would leave something of each call with a signal that lives as long as the
// server: 75 bytes, millions of times.
import { setMaxListeners } from 'node:events';

/** The signal of `work` aborts with the first of `ends`, and for its reason. */
export async function withEnds<T>(
  ends: readonly AbortSignal[],
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const over = new AbortController();
  const stops = ends.map((signal) => {
    const end = (): void => {
      over.abort(signal.reason);
    };
    // Many calls may end with the same; that is no leak.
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
