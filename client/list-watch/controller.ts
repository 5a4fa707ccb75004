// Connects informers to a work queue, as controller-runtime's For and Owns do.
import { once } from 'node:events';
import { toJson } from '../../apiserver/apimachinery/json/json.js';
import { parseApiVersion } from '../../apiserver/apimachinery/kube-object.js';
import type {
  KindRef,
  Selectors,
  Stored,
  UntypedObject,
} from '../../apiserver/apimachinery/local-client-types.js';
import { forwardAbort } from '../../runtime/any-signal.js';
import { UsageError } from '../../runtime/flag-parser.js';
import {
  aFunction,
  aSignal,
  aClock,
  checkOptionTypes,
  formatOptionValue,
  type OptionType,
} from '../../runtime/option-validation.js';
import { systemClock, type Clock } from '../../runtime/clock.js';
import { WorkQueue } from '../../runtime/work-queue.js';
import type { Client } from '../connect.js';
import { inContext, printError } from './errors.js';
import { keyOf, startInformer, type Informer, type InformerEvent } from './informer.js';

/** The objects of a kind that a controller watches. */
export interface WatchedKind extends KindRef, Selectors {}

/** What `reconcile` may return. */
export interface ReconcileResult {
  /** Reconciles the object again after this time, unless a change does so sooner. */
  readonly requeueAfterMs?: number | undefined;
}

// eslint-disable-next-line @typescript-eslint/no-invalid-void-type -- Most functions return nothing.
type OptionalResult = ReconcileResult | void;

/** The options of {@link runController}. */
export interface ControllerOptions<T> {
  /** The objects to reconcile. */
  readonly for: WatchedKind;
  /**
   * A change to one of these objects reconciles the owners in its `ownerReferences`. The namespace
   * defaults to that of `for`.
   */
  readonly owns?: readonly WatchedKind[] | undefined;
  /**
   * Gets a copy of the cached object, which can be older than the controller's last write. If it
   * throws, it is called again with backoff. It is not called for an object that is gone.
   */
  readonly reconcile: (object: Stored<T>) => Promise<OptionalResult> | OptionalResult;
  /** How many different objects may be reconciled at a time. Default: 8. */
  readonly concurrency?: number | undefined;
  /** Receives each failure of an informer or of `reconcile`. Default: it is printed to stderr. */
  readonly onError?: ((error: Error) => void) | undefined;
  /** Stops the controller. */
  readonly signal?: AbortSignal | undefined;
  /** The clock for backoff and `requeueAfterMs`, for tests. Default: the system clock. */
  readonly clock?: Clock | undefined;
}

const isKind = (value: unknown): boolean =>
  typeof value === 'object' && value !== null && 'apiVersion' in value && 'kind' in value;

const optionTypes: Readonly<Record<keyof ControllerOptions<unknown>, OptionType>> = {
  for: { description: '{ apiVersion, kind }', accepts: isKind },
  owns: {
    description: 'an array of { apiVersion, kind }',
    accepts: (value) => Array.isArray(value) && value.every(isKind),
  },
  reconcile: aFunction,
  concurrency: {
    description: 'a positive integer',
    accepts: (value) => Number.isInteger(value) && Number(value) > 0,
  },
  onError: aFunction,
  signal: aSignal,
  clock: aClock,
};

/**
 * Calls `reconcile` for each object at the start, and after each change to it or to an object that
 * it owns. Two calls for one object never overlap. It resolves after the signal has aborted, when
 * the running calls have ended.
 *
 * @throws ApiError if an informer cannot start. See {@link startInformer}.
 * @example
 *   await runController(client, {
 *     for: { apiVersion: 'example.com/v1', kind: 'Website' },
 *     owns: [{ apiVersion: 'v1', kind: 'ConfigMap' }],
 *     reconcile: async (website) => {
 *       await client.apply(configMapOf(website), { force: true });
 *     },
 *     signal,
 *   });
 */
export async function runController<T = UntypedObject>(
  client: Client,
  options: ControllerOptions<T>,
): Promise<void> {
  const given: Partial<ControllerOptions<T>> = { ...options };
  checkOptionTypes(given, optionTypes);
  if (given.for === undefined || given.reconcile === undefined)
    throw new UsageError('expected runController(client, { for, reconcile })');
  await new Controller(client, options).run();
}

class Controller<T> {
  readonly #client: Client;
  readonly #options: ControllerOptions<T>;
  readonly #clock: Clock;
  /** Aborts at the caller's signal, or with the error that ends the controller. */
  readonly #stopping = new AbortController();
  readonly #queue: WorkQueue<Stored<T>>;
  readonly #running = new Set<Promise<void>>();
  /** Cancels the timer of an object's `requeueAfterMs`. */
  readonly #requeueTimers = new Map<string, () => void>();
  /** The objects to reconcile. It is set when the caches of all informers are filled. */
  #cache: Informer<T> | undefined;

  constructor(client: Client, options: ControllerOptions<T>) {
    this.#client = client;
    this.#options = options;
    this.#clock = options.clock ?? systemClock;
    // `#reconcile` reports each failure, so the queue need not report repeated ones.
    const context = { clock: this.#clock, signal: this.#stopping.signal, report: () => undefined };
    const work = (object: Stored<T>): Promise<void> => {
      const running = this.#reconcile(object).finally(() => this.#running.delete(running));
      this.#running.add(running);
      return running;
    };
    this.#queue = new WorkQueue(work, context, options.concurrency);
  }

  async run(): Promise<void> {
    const { signal } = this.#options;
    const stopped = once(this.#stopping.signal, 'abort');
    const unlink = signal && forwardAbort(signal, this.#stopping);
    this.#start().catch((error: unknown) => {
      this.#stopping.abort(error);
    });
    await stopped;
    unlink?.();
    await Promise.allSettled(this.#running);
    for (const cancel of this.#requeueTimers.values()) cancel();
    const reason: unknown = this.#stopping.signal.reason;
    if (reason !== signal?.reason) throw reason;
  }

  /**
   * Work starts only after every list, because an owned object that is created and deleted before
   * its kind is listed would cause no event.
   */
  async #start(): Promise<void> {
    const { for: kind, owns = [] } = this.#options;
    const cache = await this.#watch<T>(kind, ({ object }) => {
      this.#enqueue(object);
    });
    for (const owned of owns) {
      await this.#watch({ namespace: kind.namespace, ...owned }, ({ object, previous }) => {
        this.#enqueueOwners(object);
        // The change may have removed an owner.
        if (previous !== undefined) this.#enqueueOwners(previous);
      });
    }
    this.#cache = cache;
    for (const object of cache.list()) this.#enqueue(object);
  }

  #watch<Watched>(
    kind: WatchedKind,
    onEvent: (event: InformerEvent<Watched>) => void,
  ): Promise<Informer<Watched>> {
    return startInformer(this.#client, kind, {
      onEvent,
      onError: this.#report,
      signal: this.#stopping.signal,
      clock: this.#clock,
    });
  }

  #enqueue(object: Stored<T>): void {
    if (this.#cache !== undefined) this.#queue.add(keyOf(object), object);
  }

  /** A reference can name any version of its owner's group. */
  #enqueueOwners({ metadata }: Stored<unknown>): void {
    const ownerKind = this.#options.for;
    const { group } = parseApiVersion(ownerKind.apiVersion);
    for (const { apiVersion, kind, name } of metadata.ownerReferences ?? []) {
      if (kind !== ownerKind.kind || parseApiVersion(apiVersion).group !== group) continue;
      const owner = this.#cache?.get(name, metadata.namespace);
      if (owner !== undefined) this.#enqueue(owner);
    }
  }

  /** @param queued Only identifies the object, which may have changed since it was queued. */
  async #reconcile(queued: Stored<T>): Promise<void> {
    const key = keyOf(queued);
    this.#requeueTimers.get(key)?.();
    this.#requeueTimers.delete(key);
    const object = this.#cache?.get(queued.metadata.name, queued.metadata.namespace);
    if (object === undefined) return;
    try {
      // Safe because a copy has the type of the original.
      const result = await this.#options.reconcile(toJson(object) as unknown as Stored<T>);
      if (result) this.#requeue(object, result);
    } catch (error) {
      // A request that the caller's signal has canceled is not a failure.
      const { aborted } = this.#stopping.signal;
      if (aborted && error === this.#stopping.signal.reason) return;
      this.#report(inContext(`cannot reconcile ${object.kind} ${key}`, error));
      throw error;
    }
  }

  #requeue(object: Stored<T>, { requeueAfterMs: delayMs, ...others }: ReconcileResult): void {
    // Other fields are allowed, because a short function may return the result of its last write.
    const misspelled = Object.keys(others).find((name) => /^requeue/i.test(name));
    if (misspelled !== undefined) throw new UsageError(`return requeueAfterMs, not ${misspelled}`);
    if (delayMs === undefined) return;
    if (typeof delayMs !== 'number' || Number.isNaN(delayMs))
      throw new UsageError(`requeueAfterMs must be a number, not ${formatOptionValue(delayMs)}`);
    const cancel = this.#clock.after(Math.max(delayMs, 0), () => {
      this.#enqueue(object);
    });
    this.#requeueTimers.set(keyOf(object), cancel);
  }

  /** If `onError` throws, the controller ends with that error. */
  readonly #report = (error: Error): void => {
    const { onError = printError } = this.#options;
    try {
      onError(error);
    } catch (thrown) {
      this.#stopping.abort(thrown);
    }
  };
}
