// Keeps a cache of the objects of one kind, and reports each change to it.
import type {
  KindRef,
  Selectors,
  Stored,
  UntypedObject,
} from '../../apiserver/apimachinery/local-client-types.ts';
import { keyOf } from '../../apiserver/apimachinery/object-key.ts';
import { checkNoMoreArguments } from '../../apiserver/object-client/check-arguments.ts';
import { assertKindRef } from '../../apiserver/object-client/target.ts';
import { forwardAbort } from '../../runtime/concurrency/forward-abort.ts';
import { UsageError } from '../../runtime/options/flag-parser.ts';
import { keepProcessAlive } from '../../runtime/process/keep-process-alive.ts';
import {
  aFunction,
  aSignal,
  aString,
  aClock,
  checkOptionTypes,
  hasMethods,
  type OptionType,
} from '../../runtime/options/option-validation.ts';
import { systemClock, type Clock } from '../../runtime/time/clock.ts';
import { forEachInSlices, yieldIfSliceEnded } from '../../runtime/scheduler/time-slice.ts';
import type { Client } from '../connect.ts';
import type { Result, TypedCollection } from '../typed-client.ts';
import { inContext, printError } from './errors.ts';
import {
  listAndWatch,
  statusCodeOf,
  type Update,
  type WatchedCollection,
} from './list-and-watch.ts';

/**
 * A change to an informer's cache. The object of a deletion is the last state that is known. Here and
 * below, `O` differs from its default only for a typed kind.
 */
export type InformerEvent<T, O = Stored<T>> =
  | { readonly type: 'ADDED' | 'DELETED'; readonly object: O; readonly previous?: never }
  | { readonly type: 'MODIFIED'; readonly object: O; readonly previous: O };

/** The options of {@link startInformer}. */
export interface InformerOptions<T, O = Stored<T>> extends Selectors {
  /**
   * Called after each change to the cache, starting with ADDED for each object that exists. A
   * promise that it returns is not awaited.
   */
  readonly onEvent?:
    | ((event: InformerEvent<T, O>, informer: Informer<T, O>) => unknown)
    | undefined;
  /** Receives each failure of a request or of `onEvent`. Default: it is printed to stderr. */
  readonly onError?: ((error: Error) => void) | undefined;
  /** Stops the informer. */
  readonly signal?: AbortSignal | undefined;
  /** The clock for backoff and timeouts, for tests. Default: the system clock. */
  readonly clock?: Clock | undefined;
}

/** A running informer. Its objects belong to the cache, so copy one before you change it. */
export interface Informer<T, O = Stored<T>> {
  /**
   * Returns a cached object. The namespace defaults to that of the informer, or else to `default`.
   * It is ignored for a cluster-scoped kind.
   */
  get(name: string, namespace?: string): O | undefined;
  /** Returns all cached objects, in no particular order. */
  list(): O[];
  /** Ends the watch. No callback is called afterward. */
  stop(): void;
}

const selectorTypes = { labelSelector: aString, fieldSelector: aString };
export const kindTypes: Readonly<Record<string, OptionType>> = {
  apiVersion: aString,
  kind: aString,
  namespace: aString,
  ...selectorTypes,
};
const optionTypes = {
  ...selectorTypes,
  onEvent: aFunction,
  onError: aFunction,
  signal: aSignal,
  clock: aClock,
};

/** The status codes with which the first list fails permanently, and the advice for each. */
const startFailures = new Map<number | undefined, string>([
  [400, ''],
  [401, '; the server does not accept the credentials'],
  [403, '; an informer needs the verbs list and watch'],
  [404, '; check both, and for a custom resource, apply its CRD first'],
  [405, ''],
]);

/**
 * Lists and watches a kind, and resolves when its cache is filled. It tries again after each error,
 * with backoff, and keeps the process alive until it is stopped. If the server is down at the start,
 * it waits for it.
 *
 * @throws ApiError if the first list is invalid (400), not authenticated (401), not allowed (403),
 *   or for a kind that is not served (404).
 * @throws The signal's reason if it aborts before the cache is filled.
 * @example
 *   const pods = await startInformer(client, { apiVersion: 'v1', kind: 'Pod' }, {
 *     onEvent: ({ type, object }) => console.log(type, object.metadata.name),
 *   });
 *   console.log(pods.list().length);
 *   pods.stop();
 */
export function startInformer<T = UntypedObject>(
  client: Client,
  kind: TypedCollection<T>,
  options?: InformerOptions<T, Result<T>>,
): Promise<Informer<T, Result<T>>>;
export function startInformer<T = UntypedObject>(
  client: Client,
  kind: KindRef & Selectors,
  options?: InformerOptions<T>,
): Promise<Informer<T>>;
export async function startInformer<T>(
  client: Client,
  kind: KindRef & Selectors,
  options: InformerOptions<T> = {},
): Promise<Informer<T>> {
  if (!hasMethods(client, 'list', 'watch'))
    throw new UsageError('the first argument must be a client, such as that of await connect()');
  assertKindRef(kind);
  checkOptionTypes(kind, kindTypes);
  if (typeof options !== 'object')
    throw new UsageError('the third argument must be an object of options, such as { onEvent }');
  if ('namespace' in options)
    throw new UsageError('the namespace belongs to the kind: { apiVersion, kind, namespace }');
  checkOptionTypes(options, optionTypes);
  const informer = new CachingInformer(kind, options);
  await informer.start({
    list: (listOptions) => client.list<T>(kind, listOptions),
    watch: (watchOptions) => client.watch<T>(kind, watchOptions),
  });
  return informer;
}

class CachingInformer<T> implements Informer<T> {
  readonly #kind: KindRef;
  readonly #options: InformerOptions<T>;
  readonly #stopping = new AbortController();
  #objects = new Map<string, Stored<T>>();

  constructor(kind: KindRef, options: InformerOptions<T>) {
    this.#kind = kind;
    this.#options = options;
  }

  readonly get = (
    name: string,
    namespace = this.#kind.namespace || 'default',
  ): Stored<T> | undefined => {
    // A ref in place of either string would look like an object that does not exist.
    if (typeof name !== 'string' || typeof namespace !== 'string')
      throw new UsageError('expected informer.get(name, namespace), with strings');
    return this.#objects.get(`${namespace}/${name}`) ?? this.#objects.get(name);
  };

  readonly list = (...extra: unknown[]): Stored<T>[] => {
    checkNoMoreArguments('informer.list()', extra);
    return [...this.#objects.values()];
  };

  readonly stop = (): void => {
    this.#stopping.abort();
  };

  /** Resolves after the first list, and leaves the loop running. */
  async start(collection: WatchedCollection<T>): Promise<void> {
    const { labelSelector, fieldSelector, clock = systemClock } = this.#options;
    const { signal } = this.#stopping;
    const unlink = this.#options.signal && forwardAbort(this.#options.signal, this.#stopping);
    const selectors = { labelSelector, fieldSelector };
    const updates = listAndWatch(collection, { selectors, clock, signal });
    try {
      await keepProcessAlive(this.#fillCache(updates));
    } catch (error) {
      unlink?.();
      await updates.return(undefined);
      throw error;
    }
    // This rejects only if `onError` throws, which then ends the process as an unhandled rejection.
    void keepProcessAlive(this.#follow(updates)).finally(unlink);
  }

  async #fillCache(updates: AsyncGenerator<Update<T>>): Promise<void> {
    for (;;) {
      const next = await updates.next();
      if (next.done === true) throw this.#stopping.signal.reason;
      const update = next.value;
      if (update.type === 'FAILED') {
        const advice = startFailures.get(statusCodeOf(update.error));
        if (advice !== undefined)
          throw inContext(`cannot list ${this.#kind.kind}`, update.error, advice);
      }
      if (update.type === 'LISTED') return this.#replace(update.objects);
      this.#apply(update);
    }
  }

  async #follow(updates: AsyncGenerator<Update<T>>): Promise<void> {
    for await (const update of updates) {
      // The events of one network read would otherwise be handled without a break.
      await yieldIfSliceEnded();
      if (this.#stopping.signal.aborted) return;
      if (update.type === 'LISTED') await this.#replace(update.objects);
      else this.#apply(update);
    }
  }

  #apply(update: Exclude<Update<T>, { type: 'LISTED' }>): void {
    if (update.type === 'FAILED') {
      this.#report(`cannot ${update.verb} ${this.#kind.kind}, and will try again`, update.error);
    } else if (update.type === 'DELETED') {
      const { object } = update;
      if (this.#objects.delete(keyOf(object))) this.#emit({ type: 'DELETED', object });
    } else {
      const key = keyOf(update.object);
      const previous = this.#objects.get(key);
      this.#objects.set(key, update.object);
      this.#emitDifference(previous, update.object);
    }
  }

  /** Reports what happened while no watch was open. Readers see the whole new list at once. */
  async #replace(objects: readonly Stored<T>[]): Promise<void> {
    const before = this.#objects;
    const after = new Map<string, Stored<T>>();
    await forEachInSlices(objects, (object) => after.set(keyOf(object), object));
    this.#objects = after;
    await forEachInSlices(before, ([key, object]) => {
      if (!after.has(key)) this.#emit({ type: 'DELETED', object });
    });
    await forEachInSlices(after, ([key, object]) => {
      this.#emitDifference(before.get(key), object);
    });
  }

  #emitDifference(previous: Stored<T> | undefined, object: Stored<T>): void {
    if (previous === undefined) {
      this.#emit({ type: 'ADDED', object });
    } else if (previous.metadata.uid !== object.metadata.uid) {
      this.#emit({ type: 'DELETED', object: previous });
      this.#emit({ type: 'ADDED', object });
    } else if (previous.metadata.resourceVersion !== object.metadata.resourceVersion) {
      this.#emit({ type: 'MODIFIED', object, previous });
    }
  }

  #emit(event: InformerEvent<T>): void {
    if (this.#stopping.signal.aborted) return;
    const report = (error: unknown): void => {
      this.#report(`onEvent failed for ${this.#kind.kind} ${keyOf(event.object)}`, error);
    };
    try {
      const result = this.#options.onEvent?.(event, this);
      if (result instanceof Promise) result.catch(report);
    } catch (error) {
      report(error);
    }
  }

  #report(context: string, error: unknown): void {
    const { onError = printError } = this.#options;
    if (!this.#stopping.signal.aborted) onError(inContext(context, error));
  }
}
