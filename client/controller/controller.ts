// Calls the functions of one controller: `onStarted`, and `reconcile` or `onGone` for each queued key.
import { toJson } from '../../apiserver/apimachinery/json/json.ts';
import { keyOf } from '../../apiserver/apimachinery/object-key.ts';
import type { Clock } from '../../runtime/time/clock.ts';
import { UsageError } from '../../runtime/options/flag-parser.ts';
import { formatOptionValue } from '../../runtime/options/option-validation.ts';
import type { Client } from '../connect.ts';
import { inContext } from '../list-watch/errors.ts';
import { ControllerCache } from './controller-cache.ts';
import { ControllerEvents } from './controller-events.ts';
import { EventRouter } from './event-router.ts';
import type {
  ControllerContext,
  ControllerDefinition,
  IndexedCache,
  ReconcileResult,
} from './options.ts';
import { ReconcileQueue } from './reconcile-queue.ts';
import type { CachedObject, SharedInformer, SharedInformers } from './shared-informers.ts';

interface ControllerDeps {
  readonly client: Client;
  readonly clock: Clock;
  readonly informers: SharedInformers;
  /** Returns false if the Lease is lost. */
  readonly mayWork: () => boolean;
  readonly onError: (error: Error) => void;
  /** Aborts when no further call may start. */
  readonly signal: AbortSignal;
  /** Aborts when no further Event may be written. */
  readonly finished: AbortSignal;
}

type ReconcileReturn = ReturnType<ControllerDefinition['reconcile']>;

export class Controller {
  readonly #definition: ControllerDefinition;
  readonly #deps: ControllerDeps;
  readonly #objects: SharedInformer;
  readonly #events: ControllerEvents;
  readonly #queue: ReconcileQueue;
  readonly #context: ControllerContext<IndexedCache>;
  readonly #router: EventRouter;
  readonly #running = new Set<Promise<void>>();
  /** By key, the last states of the objects for which `onGone` has yet to succeed. */
  readonly #gone = new Map<string, CachedObject>();

  constructor(definition: ControllerDefinition, deps: ControllerDeps) {
    const { name = `${definition.for.kind.toLowerCase()}-controller` } = definition;
    const { concurrency, backoff } = definition;
    const { client, clock, informers, onError, signal, finished } = deps;
    const cache = new ControllerCache(definition, informers, onError);
    const work = (key: string): Promise<void> => this.#track(this.#process(key));
    const queue = new ReconcileQueue(work, { concurrency, backoff, clock, signal });
    this.#definition = definition;
    this.#deps = deps;
    this.#objects = cache.objects;
    this.#events = new ControllerEvents(name, { client, clock, onError, signal: finished });
    this.#queue = queue;
    this.#context = {
      cache: { get: cache.get, list: cache.list, byIndex: cache.byIndex },
      enqueue: (object) => {
        const key = this.#router.findKey(object);
        if (key !== undefined) queue.add(key);
      },
      recordEvent: this.#events.record,
      signal,
    };
    this.#router = new EventRouter(definition, {
      cache,
      context: this.#context,
      queue,
      onGone: this.#noteGone,
      onError,
    });
  }

  /** Call it when all caches are filled. It rejects if `onStarted` does. */
  async start(): Promise<void> {
    await this.#router.start();
    this.#deps.signal.throwIfAborted();
    this.#queue.start();
    await this.#track(this.#callOnStarted());
  }

  /** Resolves when the running calls have ended, and their Events are written. */
  async drain(): Promise<void> {
    await Promise.allSettled(this.#running);
    await this.#events.flush();
  }

  #track(work: Promise<void>): Promise<void> {
    const running = work.finally(() => this.#running.delete(running));
    this.#running.add(running);
    return running;
  }

  async #callOnStarted(): Promise<void> {
    const { signal, onError } = this.#deps;
    try {
      await this.#definition.onStarted?.(this.#context);
    } catch (error) {
      if (!signal.aborted) throw error;
      if (!this.#isCausedByStop(error)) onError(inContext('onStarted failed', error));
    }
  }

  readonly #noteGone = (lastState: CachedObject): void => {
    const key = keyOf(lastState);
    if (this.#definition.onGone !== undefined) this.#gone.set(key, lastState);
    // Without `onGone`, this only ends the object's timers.
    this.#queue.add(key);
  };

  async #process(key: string): Promise<void> {
    const lastState = this.#gone.get(key);
    if (lastState !== undefined) {
      // An object that matches the selectors again is not gone, but one that was replaced is.
      if (this.#find(key)?.metadata.uid !== lastState.metadata.uid)
        await this.#attempt('onGone failed for', key, () =>
          this.#definition.onGone?.(key, { ...this.#context, lastState: copyOf(lastState) }),
        );
      if (this.#gone.get(key) === lastState) this.#gone.delete(key);
    }
    const object = this.#find(key);
    if (object === undefined) return;
    await this.#attempt('cannot reconcile', key, async () => {
      const result = await this.#callReconcile(copyOf(object));
      if (result) this.#requeue(key, result);
    });
  }

  #find(key: string): CachedObject | undefined {
    const slash = key.indexOf('/');
    return this.#objects.get(key.slice(slash + 1), slash === -1 ? '' : key.slice(0, slash));
  }

  /** Calls the user's code if this replica may still work. A failure is reported and thrown again. */
  async #attempt(failure: string, key: string, call: () => unknown): Promise<void> {
    const { signal, mayWork, onError } = this.#deps;
    if (signal.aborted || !mayWork()) return;
    try {
      await call();
    } catch (error) {
      if (this.#isCausedByStop(error)) return;
      onError(inContext(`${failure} ${this.#definition.for.kind} ${key}`, error));
      throw error;
    }
  }

  /** In `reconcile(object, attempt = 0)`, the context must not replace the default value. */
  #callReconcile(object: CachedObject): ReconcileReturn {
    const definition = this.#definition;
    if (definition.reconcile.length !== 1) return definition.reconcile(object, this.#context);
    // Safe because the function requires only one argument.
    const reconcile = definition.reconcile as (object: CachedObject) => ReconcileReturn;
    return reconcile.call(definition, object);
  }

  #requeue(key: string, { requeueAfterMs: delayMs, ...others }: ReconcileResult): void {
    // Other fields are allowed, because a short function may return the result of its last write.
    const misspelled = Object.keys(others).find((name) => /^requeue/i.test(name));
    if (misspelled !== undefined) throw new UsageError(`return requeueAfterMs, not ${misspelled}`);
    if (delayMs === undefined) return;
    if (typeof delayMs !== 'number' || Number.isNaN(delayMs))
      throw new UsageError(`requeueAfterMs must be a number, not ${formatOptionValue(delayMs)}`);
    this.#queue.addAfter(key, Math.max(delayMs, 0));
  }

  /** A request or a timer that the signal has canceled is not a failure. */
  #isCausedByStop(error: unknown): boolean {
    const { signal } = this.#deps;
    const cause = error instanceof Error && error.name === 'AbortError' ? error.cause : error;
    return signal.aborted && [error, cause].includes(signal.reason);
  }
}

// Safe because a copy has the type of the original.
const copyOf = (object: CachedObject): CachedObject => toJson(object) as CachedObject;
