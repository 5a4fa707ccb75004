// The contract of a reconciler: a function from the observed objects and the time to writes, Events
// and a requeue time. A controller exports one as a plain object, and a registry starts it.
import type { ApiError } from '../../../apiserver/apimachinery/api-error.ts';
import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import type { UserInfo } from '../../../apiserver/apimachinery/user-info.ts';
import type { Event } from './events.ts';
import type { ClusterView } from './object-cache.ts';
import type { Kind, Objects, Observed } from '../../../apiserver/kinds/objects.ts';
import type { StoredEntry } from '../../../apiserver/storage/cache/entry.ts';
import type { InformerEvent } from '../../../apiserver/storage/informer.ts';
import type { Lister } from '../controller-api.ts';
import type { ListedKind } from '../listed-kinds.ts';
import type { Write } from './writes.ts';

export { normalEvent, warningEvent, type Event } from './events.ts';

export interface ReconcileContext<View = ClusterView> {
  /** Includes the results of all earlier writes for the same key. */
  readonly cluster: View;
  /** In milliseconds since the Unix epoch. For simulated controllers, it is the simulated time. */
  readonly nowMs: number;
  /** `nowMs` as an API timestamp, which has whole seconds. */
  readonly now: string;
}

export interface Result {
  /**
   * Adjacent writes with the same verb, kind and subresource run concurrently, in batches of 1, 2,
   * 4 and so on. Others run in order. A failure skips the remaining writes, and the key is retried
   * with backoff. Undefined items are ignored.
   */
  readonly writes?: readonly (Write | undefined)[] | undefined;
  /** Recorded if all writes succeed. */
  readonly events?: readonly Event[] | undefined;
  /** The time at which to reconcile again. It replaces the key's earlier timer. */
  readonly requeueAtMs?: number | undefined;
  /** Continues after the writes, with the error that stopped them, if any. */
  readonly andThen?: ((error: ApiError | undefined) => Result) | undefined;
}

/** The user, field manager and Event source of a reconciler's requests. */
export interface Identity {
  readonly user: UserInfo;
  readonly fieldManager: string;
  /** The `source` of Events. */
  readonly source: { readonly component: string; readonly host?: string };
}

/** The part of a reconciler that a Runner needs. `View` is its means of reading objects. */
export interface KeyReconciler<View> {
  /** A string names a ServiceAccount in kube-system, which is then also the source of Events. */
  readonly identity: string | Identity | ((key: string, cluster: View) => Identity);
  /** The source of Events, if it differs from the ServiceAccount's name. */
  readonly component?: string;
  readonly reconcile: (key: string, context: ReconcileContext<View>) => Result | Promise<Result>;
  /** The number of keys that are reconciled concurrently. Default: 32. */
  readonly concurrency?: number;
  /** Queued keys with a higher priority are reconciled first. Default: 0. */
  readonly priority?: (key: string, cluster: View) => number;
  /** Reconciles a key again at once, even after a pass that read many objects. */
  readonly isUnthrottled?: boolean;
}

/**
 * A reconciler that runs by default. It reads through listers, and its watches see unparsed entries,
 * so the objects that it does not reconcile cost neither CPU time nor memory.
 */
export interface ListerReconciler {
  /** Each object of this kind is reconciled at startup and whenever it changes. */
  readonly kind: ListedKind;
  readonly identity: Identity;
  /** Selects the objects to reconcile. It runs for each write, so it should parse little. */
  readonly filter?: (entry: StoredEntry) => boolean;
  /**
   * Maps a change of any kind to further keys that must be reconciled, or to `all` of them.
   * `selected` has the keys of the objects that pass the filter.
   */
  readonly watches?: Partial<
    Record<
      ListedKind,
      (change: InformerEvent, selected: ReadonlySet<string>) => readonly string[] | 'all'
    >
  >;
  /** Subscribes to an input that is not an object. Returns a function that unsubscribes. */
  readonly subscribe?: (enqueueAll: () => void) => () => void;
  readonly reconcile: (
    object: Listed,
    context: ReconcileContext<Listers>,
  ) => Result | Promise<Result>;
  /** The number of objects that are reconciled concurrently. Default: 1. */
  readonly concurrency?: number;
}

export type Listers = (kind: ListedKind) => Lister;

/** The current state of an object. It is shared, so it must not be mutated. */
export type Listed = KubeObject & Observed;

// Safe because a stored object has a name, a UID, a resourceVersion and a creationTimestamp.
export const readListed = (entry: StoredEntry): Listed => entry.read() as Listed;

/** A reconciler that runs with simulated nodes. It reads parsed objects, and is synchronous. */
interface SimulatedReconciler<K extends Kind> extends Omit<
  KeyReconciler<ClusterView>,
  'reconcile'
> {
  readonly kind: K;
  /** A change to an object of these kinds reconciles its controller. */
  readonly owns?: readonly Kind[];
  /** Further triggers. Their keys are `keyOf(object)` for objects of `kind`. */
  readonly watches?: readonly Watch[];
  /** Objects for which this returns false are not reconciled. */
  readonly filter?: (object: Objects[K]) => boolean;
  readonly reconcile: (object: Objects[K], context: ReconcileContext) => Result;
  /** Runs in place of `reconcile` if the object does not exist. */
  readonly reconcileMissing?: (
    ref: { readonly namespace: string | undefined; readonly name: string },
    context: ReconcileContext,
  ) => Result;
  /** Marks periodic upkeep. Its timers ignore advances of the clock and do not count as work. */
  readonly isHeartbeat?: boolean;
}

/** Without a type argument, this is the union of the reconcilers of all kinds. */
export type Reconciler<K extends Kind = Kind> = { [Each in K]: SimulatedReconciler<Each> }[K];

/** Maps a change to the keys that must be reconciled. At startup, each object counts as added. */
export interface Watch {
  readonly kind: Kind;
  readonly keys: (
    before: Observed | undefined,
    after: Observed | undefined,
    cluster: ClusterView,
  ) => Iterable<string>;
}

export function watchChanges<K extends Kind>(
  kind: K,
  keys: (
    before: Objects[K] | undefined,
    after: Objects[K] | undefined,
    cluster: ClusterView,
  ) => Iterable<string>,
): Watch {
  // Safe because the runner passes only objects of this kind.
  return { kind, keys: keys as Watch['keys'] };
}

/** Reconciles the keys that `keys` returns for the old state and for the new state of an object. */
export const watch = <K extends Kind>(
  kind: K,
  keys: (object: Objects[K], cluster: ClusterView) => Iterable<string>,
): Watch =>
  watchChanges(kind, (before, after, cluster) => [
    ...(before === undefined ? [] : keys(before, cluster)),
    ...(after === undefined ? [] : keys(after, cluster)),
  ]);
