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

/** Returns a function that runs a task without the minimum delay of a timer. */
function createTaskQueue(): (task: () => void) => void {
  // A message is slower, because Firefox passes it through another process.
  if ('scheduler' in globalThis) return (task) => void scheduler.postTask(task).catch(reportError);
  const tasks: (() => void)[] = [];
  const { port1, port2 } = new MessageChannel();
  port1.onmessage = () => tasks.shift()?.();
  return (task) => {
    tasks.push(task);
    port2.postMessage(undefined);
  };
}

const enqueue = createTaskQueue();

export function setImmediate<Args extends unknown[]>(
  task: (...args: Args) => void,
  ...args: Args
): void {
  enqueue(() => {
    task(...args);
  });
}
