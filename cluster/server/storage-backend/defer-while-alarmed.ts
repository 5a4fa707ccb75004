// A server must start on a full store, because its operator frees space through the API. The same
// holds under the CORRUPT alarm, which the operator clears through the etcd API.
import { isStoreFull } from '../../../apiserver/storage/store-errors.ts';
import { sleep, type Clock } from '../../../runtime/time/clock.ts';
import { StoreError } from '../../../store/index.ts';
import type { Log } from '../logger.ts';

const retryMs = 5_000;

/** Runs an idempotent write. If an alarm rejects it, this resolves and retries in the background. */
export async function deferWhileAlarmed(
  task: string,
  write: () => Promise<void>,
  {
    clock,
    signal,
    log,
  }: { readonly clock: Clock; readonly signal: AbortSignal; readonly log: Log },
): Promise<void> {
  const retry = async (error: unknown): Promise<void> => {
    if (!signal.aborted) log('background task failed', { task }, error);
    await sleep(clock, retryMs, signal);
    if (!signal.aborted) write().catch(retry);
  };
  try {
    await write();
  } catch (error) {
    if (!isAlarmError(error)) throw error;
    void retry(error);
  }
}

export const isAlarmError = (error: unknown): boolean =>
  isStoreFull(error) || isCorruptAlarm(error);

function isCorruptAlarm(error: unknown): boolean {
  const found = error instanceof Error ? (error.cause ?? error) : error;
  return found instanceof StoreError && found.code === 'corrupt';
}
