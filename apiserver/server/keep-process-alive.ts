// Keeps the process while a start waits for others.

import { clearInterval, setInterval } from 'node:timers';

/**
 * Node ends a process in which nothing is open and only such timers run as do not hold it: so it is between two tries to
 * reach an etcd.
 */
export async function stayFor<T>(work: Promise<T>): Promise<T> {
  // eslint-disable-next-line no-restricted-syntax -- not for its time: our clocks never hold a process
  const awake = setInterval(() => undefined, 60_000);
  try {
    return await work;
  } finally {
    clearInterval(awake);
  }
}
