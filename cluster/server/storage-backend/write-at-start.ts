// The writes that a server makes while it starts.
import type { ServerContext } from '../server-context.ts';
import { deferWhileAlarmed } from './defer-while-alarmed.ts';
import { retryUntilStoreAvailable } from './read-retry-store.ts';

/** Runs a step of the start that writes. It waits for a quorum, but not for the end of an alarm. */
export function writeAtStart(
  { clock, log, lifetime, starting }: ServerContext,
  task: string,
  write: () => Promise<void>,
): Promise<void> {
  const deferDeps = { clock, log, signal: lifetime.signal };
  return retryUntilStoreAvailable(() => deferWhileAlarmed(task, write, deferDeps), clock, starting);
}
