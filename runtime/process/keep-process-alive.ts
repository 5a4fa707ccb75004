// Keeps the process alive while a promise is pending.

import { clearInterval, setInterval } from 'node:timers';

/**
 * Node.js exits when only unreferenced timers remain, for example between two attempts to connect
 * to etcd.
 */
export async function keepProcessAlive<T>(work: Promise<T>): Promise<T> {
  // oxlint-disable-next-line frontdesk/deterministic -- the timers of a Clock are unreferenced
  const timer = setInterval(() => undefined, 60_000);
  try {
    return await work;
  } finally {
    clearInterval(timer);
  }
}
