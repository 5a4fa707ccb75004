// Follows one object with a list and a watch, so that no intermediate state is missed. The waits of
// the library and those of the client commands both use it.
import type { Stored } from '../../apiserver/apimachinery/local-client-types.js';
import { systemClock } from '../../runtime/clock.js';
import {
  DeadConnectionError,
  listAndWatch,
  statusCodeOf,
  type WatchedCollection,
} from './list-and-watch.js';

/**
 * Yields the object's current state, even if the signal has aborted, and every later one until it
 * aborts. The state is undefined while the object does not exist. Unlike an informer, a wait fails
 * if the server is unavailable.
 */
export async function* watchStates<T>(
  { list, watch }: WatchedCollection<T>,
  name: string,
  signal: AbortSignal,
): AsyncGenerator<Stored<T> | undefined> {
  const selectors = { fieldSelector: `metadata.name=${name.replace(/[\\,=]/g, '\\$&')}` };
  // This list has one page, and does not take the signal.
  const collection = { list: () => list(selectors), watch };
  for await (const update of listAndWatch(collection, { selectors, clock: systemClock, signal })) {
    if (update.type === 'LISTED') yield update.objects[0];
    else if (update.type === 'DELETED') yield undefined;
    else if (update.type !== 'FAILED') yield update.object;
    else if (!isRetriable(update.error)) throw update.error;
  }
}

const isRetriable = (error: unknown): boolean =>
  statusCodeOf(error) === 410 || error instanceof DeadConnectionError;
