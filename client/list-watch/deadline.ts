// Limits the time of one request. HTTP/2 pings notice a dead connection too, but HTTP/1 has none,
// and a proxy can answer them while it forwards nothing.
import { forwardAbort } from '../../runtime/concurrency/forward-abort.ts';
import type { Timer } from '../../runtime/time/timer.ts';

export class DeadConnectionError extends Error {
  /** A request that is aborted with an error of this name makes the transport replace its connections. */
  override readonly name = 'TimeoutError';
}

interface DeadlineDeps {
  readonly clock: Timer;
  readonly signal?: AbortSignal | undefined;
}

/** Returns the signal of one request. Call `release` when the request has ended. */
export function startDeadline(
  seconds: number,
  { clock, signal }: DeadlineDeps,
): { signal: AbortSignal; release: () => void } {
  const request = new AbortController();
  const cancel = clock.after(seconds * 1000, () => {
    request.abort(new DeadConnectionError(`the server did not end the request within ${seconds}s`));
  });
  const unlink = signal && forwardAbort(signal, request);
  const release = (): void => {
    cancel();
    unlink?.();
  };
  return { signal: request.signal, release };
}

export function withDeadline<T>(
  seconds: number,
  deps: DeadlineDeps,
  request: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const { signal, release } = startDeadline(seconds, deps);
  return request(signal).finally(release);
}
