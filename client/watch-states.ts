// Follows one object with a list and a watch, so that no intermediate state is missed. The waits of
// the library and those of the client commands both use it.

/** The collection that holds the object. */
export interface WatchedCollection<T> {
  readonly list: (options: { fieldSelector: string }) => Promise<{
    readonly items: readonly T[];
    readonly metadata: { readonly resourceVersion: string };
  }>;
  /** Ends without an error when the signal aborts. */
  readonly watch: (options: {
    fieldSelector: string;
    resourceVersion: string;
    signal: AbortSignal;
  }) => AsyncIterable<{ readonly type: string; readonly object: T }>;
}

/**
 * Yields the object's current state, and every later one until the signal aborts. The state is
 * undefined while the object does not exist.
 */
export async function* watchStates<T>(
  collection: WatchedCollection<T>,
  name: string,
  signal: AbortSignal,
): AsyncGenerator<T | undefined> {
  const fieldSelector = `metadata.name=${name.replace(/[\\,=]/g, '\\$&')}`;
  do {
    const { items, metadata } = await collection.list({ fieldSelector });
    yield items[0];
    const options = { fieldSelector, resourceVersion: metadata.resourceVersion, signal };
    try {
      for await (const { type, object } of collection.watch(options))
        yield type === 'DELETED' ? undefined : object;
    } catch (error) {
      // On 410 Gone, list again and restart the watch.
      if (!(error instanceof Error && 'code' in error && error.code === 410)) throw error;
    }
  } while (!signal.aborted);
}
