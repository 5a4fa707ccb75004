// The public types of `runController` and `runControllers`, and the checks of their options. The
// names and the behavior are those of controller-runtime.
import type {
  KindRef,
  ObjectRef,
  Selectors,
  Stored,
  UntypedObject,
} from '../../apiserver/apimachinery/local-client-types.ts';
import type { Clock } from '../../runtime/time/clock.ts';
import { UsageError } from '../../runtime/options/flag-parser.ts';
import {
  aClock,
  aFunction,
  aSignal,
  aString,
  checkOptionTypes,
  hasMethods,
  type OptionType,
} from '../../runtime/options/option-validation.ts';
import { defaultBackoff, type Backoff } from '../../runtime/concurrency/work-queue.ts';
import { kindTypes, type InformerEvent } from '../list-watch/informer.ts';
import type { Kind, Named, OptionallyTyped, Result, TypedCollection } from '../typed-client.ts';
import { aDuration, type LeaderElectionOptions } from './leader-election.ts';
import { isRecord } from '../../runtime/options/fields.ts';

/** The objects of a kind that a controller watches. `O` is the type of such an object. */
export interface WatchedKind<O = Stored<UntypedObject>> extends KindRef, Selectors {
  /** Returns false for a change that needs no reconciliation. The cache gets the change anyway. */
  filter?(event: InformerEvent<unknown, O>): boolean;
}

/** A kind whose objects the reconciled ones refer to. */
export interface MappedKind<O = Stored<UntypedObject>, C = Cache> extends WatchedKind<O> {
  /**
   * Returns the objects to reconcile. It is called for the old and the new state of a changed object.
   * A missing namespace is that of `object`. If it throws, all objects are reconciled.
   */
  map(object: O, context: { readonly cache: C }): Iterable<Named>;
}

/**
 * Reads the objects of `for`, `owns` and `watches`, and throws for any others. They belong to the
 * cache, so copy one before you change it. If a kind is watched with different selectors, a read
 * covers all of them, unless it names the selectors of one. A read may have narrower selectors.
 */
export interface Cache {
  get<T = UntypedObject>(ref: Kind<T> & Named & Selectors): Result<T> | undefined;
  get<T = UntypedObject>(ref: ObjectRef & Selectors): Stored<T> | undefined;
  /** Without a namespace, it covers all that are watched. */
  list<T = UntypedObject>(kind: TypedCollection<T>): Result<T>[];
  list<T = UntypedObject>(kind: KindRef & Selectors): Stored<T>[];
}

/** The cache of a running controller. `O` is the type of the objects of `for`. */
export interface IndexedCache<O = Stored<UntypedObject>> extends Cache {
  /** Returns the objects of `for` that have this value in one of the controller's `indexes`. */
  byIndex(index: string, value: string): O[];
}

/** The contents of an Event. */
export interface EventOptions {
  /** Default: `Normal`. */
  readonly type?: 'Normal' | 'Warning' | undefined;
  /** One word in CamelCase. */
  readonly reason: string;
  readonly message: string;
}

/**
 * The second argument of `reconcile`, and the argument of `onStarted`. A function that calls
 * `byIndex` declares it as `ControllerContext<IndexedCache<O>>`.
 */
export interface ControllerContext<C = Cache> {
  readonly cache: C;
  /** Reconciles an object of `for`, for example after a change outside the cluster. */
  readonly enqueue: (object: Named) => void;
  /** Writes an Event in the background. Repeats are counted, and the rate per object is limited. */
  readonly recordEvent: (
    object: {
      readonly apiVersion: string;
      readonly kind: string;
      readonly metadata: { readonly name: string; readonly uid: string };
    },
    event: EventOptions,
  ) => void;
  /** Aborts when the controller stops or loses its Lease. Pass it to each request. */
  readonly signal: AbortSignal;
}

/** The result of `reconcile`. */
export interface ReconcileResult {
  /** Reconciles the object again after this time, unless a change does so sooner. */
  readonly requeueAfterMs?: number | undefined;
}

// oxlint-disable-next-line typescript/no-invalid-void-type -- Most functions return nothing.
type OptionalResult = ReconcileResult | void;

/** The compiler infers `unknown` for a kind without a type. */
type ObjectOf<T> = unknown extends T ? Stored<UntypedObject> : Result<T>;

/** The options of one controller. The type arguments after the first are inferred. */
export interface ControllerDefinition<
  O = Stored<UntypedObject>,
  Owned extends readonly unknown[] = readonly unknown[],
  Watched extends readonly unknown[] = readonly unknown[],
  C = IndexedCache<O>,
> {
  /** The objects to reconcile. */
  readonly for: WatchedKind<O>;
  /**
   * A change to one of these objects reconciles the owners in its `ownerReferences`. The namespace
   * defaults to that of `for`, and `''` stands for all.
   */
  readonly owns?:
    | { readonly [I in keyof Owned]: OptionallyTyped<Owned[I]> & WatchedKind<ObjectOf<Owned[I]>> }
    | undefined;
  /**
   * A change to one of these objects reconciles the objects that its `map` returns. The namespace
   * defaults to that of `for`, and `''` stands for all.
   */
  readonly watches?:
    | {
        readonly [I in keyof Watched]: OptionallyTyped<Watched[I]> &
          MappedKind<ObjectOf<Watched[I]>, C>;
      }
    | undefined;
  /**
   * Gets a copy of the cached object, which can be older than the controller's last write. If it
   * throws, it is called again with backoff. It is not called for an object that is gone. If
   * its second parameter has a default value or is a rest parameter, it does not get the context.
   */
  readonly reconcile: (
    object: O,
    context: ControllerContext<C>,
  ) => Promise<OptionalResult> | OptionalResult;
  /** Each function returns the values under which `cache.byIndex` finds an object of `for`. */
  readonly indexes?: Readonly<Record<string, (object: O) => readonly string[]>> | undefined;
  /**
   * Called with the {@link keyOf} an object that was deleted or has left the selectors of `for`. If
   * it throws, it is called again with backoff. It misses what happens while no replica leads.
   */
  readonly onGone?:
    | ((key: string, context: ControllerContext<C> & { readonly lastState: O }) => unknown)
    | undefined;
  /** Called when the caches are filled. If it fails, all controllers end with its error. */
  readonly onStarted?: ((context: ControllerContext<C>) => unknown) | undefined;
  /** The source of the controller's Events. Default: such as `website-controller` for a Website. */
  readonly name?: string | undefined;
  /** How many different objects may be reconciled at a time. Default: 8. */
  readonly concurrency?: number | undefined;
  /** The delay before `reconcile` or `onGone` is called again after a failure. */
  readonly backoff?: Backoff | undefined;
  /** Receives each failure that does not end the controller. Default: it is printed to stderr. */
  readonly onError?: ((error: Error) => void) | undefined;
}

/** The options that the controllers of a process share. */
export interface ManagerOptions {
  /** Lets only one replica work at a time. The others start no informers until they lead. */
  readonly leaderElection?: LeaderElectionOptions | undefined;
  /**
   * Serves `/healthz` and `/readyz` on this port of all addresses. A replica is ready while it waits
   * for another's Lease, and when its caches are filled.
   */
  readonly healthPort?: number | undefined;
  /** Receives each failure that ends no controller. Default: it is printed to stderr. */
  readonly onError?: ((error: Error) => void) | undefined;
  /** Stops the controllers. */
  readonly signal?: AbortSignal | undefined;
  /** The clock for backoff, `requeueAfterMs` and the Lease, for tests. Default: the system clock. */
  readonly clock?: Clock | undefined;
}

/** The options of {@link runControllers}. */
export interface RunControllersOptions extends ManagerOptions {
  /** A controller with an `onError` of its own gets its failures there instead. */
  readonly controllers: readonly ControllerDefinition[];
}

/** The options of {@link runController}. The type arguments after the first are inferred. */
export interface RunControllerOptions<
  T,
  O = Stored<T>,
  Owned extends readonly unknown[] = readonly unknown[],
  Watched extends readonly unknown[] = readonly unknown[],
  C = Cache,
>
  extends ControllerDefinition<O, Owned, Watched, C>, ManagerOptions {}

/** The options of {@link runController}, with a `reconcile` that a test can call without a context. */
export interface ControllerOptions<T> extends Omit<RunControllerOptions<T>, 'reconcile'> {
  readonly reconcile: (object: Stored<T>) => Promise<OptionalResult> | OptionalResult;
}

/**
 * A `filter` that ignores changes to the status, labels and annotations. It passes each change to an
 * object that is being deleted, so that finalizers run, or that has no generation, such as a Secret.
 *
 * @example
 *   await runController(client, { for: { ...Website, filter: generationChanged }, reconcile });
 */
export function generationChanged({ object, previous }: InformerEvent<unknown>): boolean {
  const { generation, deletionTimestamp } = object.metadata;
  if (generation === undefined || deletionTimestamp !== undefined) return true;
  return generation !== previous?.metadata.generation;
}

const isKind = (value: unknown): boolean =>
  isRecord(value) && 'apiVersion' in value && 'kind' in value;

const controllerTypes: Readonly<Record<keyof ControllerDefinition, OptionType>> = {
  for: { description: '{ apiVersion, kind }', accepts: isKind },
  owns: {
    description: 'an array of { apiVersion, kind }',
    accepts: (value) => Array.isArray(value) && value.every(isKind),
  },
  watches: {
    description: 'an array of { apiVersion, kind, map }',
    accepts: (value) =>
      Array.isArray(value) && value.every((it) => isKind(it) && hasMethods(it, 'map')),
  },
  reconcile: aFunction,
  indexes: {
    description: 'an object of functions',
    accepts: (value) => isRecord(value) && Object.values(value).every(aFunction.accepts),
  },
  onGone: aFunction,
  onStarted: aFunction,
  name: aString,
  concurrency: {
    description: 'a positive integer',
    accepts: (value) => Number.isInteger(value) && Number(value) > 0,
  },
  backoff: { description: '{ initialDelayMs, maxDelayMs }', accepts: isRecord },
  onError: aFunction,
};

const managerTypes: Readonly<Record<keyof ManagerOptions, OptionType>> = {
  leaderElection: {
    description: '{ name }',
    accepts: (value) => isRecord(value) && 'name' in value,
  },
  healthPort: {
    description: 'a port from 1 to 65535',
    accepts: (value) => Number.isInteger(value) && Number(value) > 0 && Number(value) <= 65_535,
  },
  onError: aFunction,
  signal: aSignal,
  clock: aClock,
};

/** @throws UsageError for an option that is missing, unknown or of the wrong type. */
export function checkRunControllerOptions(options: Partial<ControllerDefinition>): void {
  checkOptionTypes(options, { ...controllerTypes, ...managerTypes });
  checkNestedOptions(options, 'runController(client, { for, reconcile })');
}

/** @throws UsageError for an option that is missing, unknown or of the wrong type. */
export function checkRunControllersOptions(options: Partial<RunControllersOptions>): void {
  const controllers: OptionType = {
    description: 'an array of { for, reconcile }',
    accepts: (value) => Array.isArray(value) && value.length > 0 && value.every(isRecord),
  };
  checkOptionTypes(options, { controllers, ...managerTypes });
  if (options.controllers === undefined)
    throw new UsageError('expected runControllers(client, { controllers })');
  for (const controller of options.controllers) checkControllerDefinition(controller);
  if (new Set(options.controllers).size < options.controllers.length)
    throw new UsageError('controllers has the same controller twice');
}

/** @throws UsageError for an option that is missing, unknown or of the wrong type. */
export function checkControllerDefinition(options: Partial<ControllerDefinition>): void {
  const shared = Object.keys(managerTypes).find(
    (name) => name in options && !(name in controllerTypes),
  );
  if (shared !== undefined)
    throw new UsageError(`${shared} applies to all controllers, so pass it to runControllers`);
  checkOptionTypes(options, controllerTypes);
  checkNestedOptions(options, 'a controller with { for, reconcile }');
}

function checkNestedOptions(options: Partial<ControllerDefinition>, usage: string): void {
  if (options.for === undefined || options.reconcile === undefined)
    throw new UsageError(`expected ${usage}`);
  const { owns = [], watches = [], backoff = {} } = options;
  const watchedTypes = { ...kindTypes, filter: aFunction };
  for (const kind of [options.for, ...owns]) checkOptionTypes(kind, watchedTypes);
  for (const kind of watches) checkOptionTypes(kind, { ...watchedTypes, map: aFunction });
  checkOptionTypes(backoff, { initialDelayMs: aDuration, maxDelayMs: aDuration });
  const { initialDelayMs = 0, maxDelayMs = defaultBackoff.maxDelayMs } = backoff;
  if (initialDelayMs > maxDelayMs)
    throw new UsageError(`backoff needs initialDelayMs <= maxDelayMs, which is ${maxDelayMs}`);
}

/** @throws UsageError if a callback that must be synchronous has returned a promise. */
export function checkNotAsync(result: unknown, name: string): void {
  if (!(result instanceof Promise)) return;
  // An unhandled rejection would end the process.
  result.catch(() => undefined);
  throw new UsageError(`${name} may not be async`);
}

const eventTypes: Readonly<Record<keyof EventOptions, OptionType>> = {
  type: {
    description: "'Normal' or 'Warning'",
    accepts: (value) => value === 'Normal' || value === 'Warning',
  },
  reason: aString,
  message: aString,
};

/** @throws UsageError unless the argument has the fields of an Event. */
export function checkEventOptions(event: unknown): void {
  if (typeof event !== 'object' || event === null || !('reason' in event && 'message' in event))
    throw new UsageError('expected recordEvent(object, { reason, message, type })');
  checkOptionTypes(event, eventTypes);
}
