// node:timers for a browser.

interface Timer {
  readonly id: ReturnType<typeof globalThis.setTimeout>;
  /** No timer keeps a page open, so this has nothing to do. */
  unref(): void;
}

const unref = (): void => undefined;

export const setTimeout = (task: () => void, delayMs: number): Timer => ({
  id: globalThis.setTimeout(task, delayMs),
  unref,
});

export const setInterval = (task: () => void, delayMs: number): Timer => ({
  id: globalThis.setInterval(task, delayMs),
  unref,
});

export function clearTimeout(timer: Timer | undefined): void {
  globalThis.clearTimeout(timer?.id);
}

export const clearInterval = clearTimeout;

// A message is the only task that a browser runs without a minimum delay.
const immediates: (() => void)[] = [];
const { port1, port2 } = new MessageChannel();
port1.onmessage = () => immediates.shift()?.();

export function setImmediate<Args extends unknown[]>(
  task: (...args: Args) => void,
  ...args: Args
): void {
  immediates.push(() => {
    task(...args);
  });
  port2.postMessage(undefined);
}
