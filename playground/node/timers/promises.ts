// node:timers/promises for a browser.
import * as timers from '../timers.ts';

export const setImmediate = (): Promise<void> =>
  new Promise((resolve) => {
    timers.setImmediate(resolve);
  });

export function setTimeout(
  delayMs: number,
  _value?: undefined,
  { signal }: { readonly signal?: AbortSignal } = {},
): Promise<void> {
  return new Promise((resolve, reject) => {
    signal?.throwIfAborted();
    const onAbort = (): void => {
      timers.clearTimeout(timer);
      reject(new DOMException('The operation was aborted', 'AbortError'));
    };
    const timer = timers.setTimeout(() => {
      signal?.removeEventListener('abort', onAbort);
      resolve();
    }, delayMs);
    signal?.addEventListener('abort', onAbort);
  });
}
