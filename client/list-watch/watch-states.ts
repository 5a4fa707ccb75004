// Follows one object with a list and a watch, so that no intermediate state is missed. The waits of
// the library and those of the client commands both use it.
import type { Stored } from '../../apiserver/apimachinery/local-client-types.ts';
import { systemClock } from '../../runtime/time/clock.ts';
import { DeadConnectionError } from './deadline.ts';
import { isOutage, listAndWatch, statusCodeOf, type WatchedCollection } from './list-and-watch.ts';
import { escapeFieldValue } from '../../apiserver/apimachinery/selectors/escape-field-value.ts';

/**
 * Yields the object's current state, even if the signal has aborted, and every later one until it
 * aborts. The state is undefined while the object does not exist.
 *
 * @param onRetry Receives each outage of the server after the first list. Without it, the wait fails.
 */
export async function* watchStates<T>(
  { list, watch }: WatchedCollection<T>,
  name: string,
  signal: AbortSignal,
  onRetry?: (error: unknown) => void,
): AsyncGenerator<Stored<T> | undefined> {
  const selectors = { fieldSelector: `metadata.name=${escapeFieldValue(name)}` };
  let hasListed = false;
  const collection: WatchedCollection<T> = {
    // A list has one page, and the first does not take the signal.
    list: (options) => list(hasListed ? { ...selectors, signal: options.signal } : selectors),
    watch,
  };
  for await (const update of listAndWatch(collection, { selectors, clock: systemClock, signal })) {
    if (update.type === 'LISTED') {
      hasListed = true;
      yield update.objects[0];
    } else if (update.type !== 'FAILED') {
      yield update.type === 'DELETED' ? undefined : update.object;
    } else if (!isRoutine(update.error)) {
      if (onRetry === undefined || !hasListed || !isOutage(update.error)) throw update.error;
      onRetry(update.error);
    }
  }
}

const isRoutine = (error: unknown): boolean =>
  statusCodeOf(error) === 410 || error instanceof DeadConnectionError;
