// Links a signal to a controller that the caller can also abort, or unlink before the signal aborts.
import { setMaxListeners } from 'node:events';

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
