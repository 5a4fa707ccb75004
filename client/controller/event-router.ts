// Decides which objects a change reconciles, as controller-runtime's For, Owns and Watches do.
import { parseApiVersion } from '../../apiserver/apimachinery/kube-object.ts';
import { keyOf } from '../../apiserver/apimachinery/object-key.ts';
import { UsageError } from '../../runtime/options/flag-parser.ts';
import { formatOptionValue } from '../../runtime/options/option-validation.ts';
import { forEachInSlices } from '../../runtime/scheduler/time-slice.ts';
import { inContext } from '../list-watch/errors.ts';
import type { Named } from '../typed-client.ts';
import type { ControllerCache } from './controller-cache.ts';
import {
  checkNotAsync,
  type ControllerContext,
  type ControllerDefinition,
  type IndexedCache,
  type WatchedKind,
} from './options.ts';
import type { ReconcileQueue } from './reconcile-queue.ts';
import type { CachedObject, CacheEvent, SharedInformer } from './shared-informers.ts';

/** A watched kind, and the objects that a change to one of its objects reconciles. */
interface Source {
  readonly kind: WatchedKind;
  readonly informer: SharedInformer;
  readonly map: (object: CachedObject) => Iterable<Named>;
}

interface EventRouterDeps {
  readonly cache: ControllerCache;
  readonly context: ControllerContext<IndexedCache>;
  readonly queue: ReconcileQueue;
  /** Receives each object that has left the informer of `for`, whatever the filter says. */
  readonly onGone: (lastState: CachedObject) => void;
  readonly onError: (error: Error) => void;
}

export class EventRouter {
  readonly #deps: EventRouterDeps;
  readonly #own: Source;
  readonly #related: readonly Source[];

  constructor(definition: ControllerDefinition, deps: EventRouterDeps) {
    const { for: kind, owns = [], watches = [] } = definition;
    const { cache, context } = deps;
    const toSource = (related: WatchedKind, map: Source['map']): Source => {
      const inNamespace = { namespace: kind.namespace, ...related };
      return { kind: inNamespace, informer: cache.watch(inNamespace), map };
    };
    this.#deps = deps;
    this.#own = { kind, informer: cache.objects, map: (object) => [object] };
    this.#related = [
      ...owns.map((owned) => toSource(owned, (object) => this.#ownersOf(object))),
      ...watches.map((watched) => toSource(watched, (object) => watched.map(object, context))),
    ];
  }

  /** Follows the changes from now on, and adds the existing objects to the backlog. */
  async start(): Promise<void> {
    const { queue, onGone, context } = this.#deps;
    for (const source of [this.#own, ...this.#related])
      source.informer.handlers.push((event, isRepeat) => {
        if (source === this.#own && event.type === 'DELETED' && !isRepeat) onGone(event.object);
        this.#route(source, event, queue.add);
      });

    const addExisting = (source: Source, add: (key: string) => void): Promise<void> =>
      forEachInSlices(source.informer.list(), (object) => {
        if (!context.signal.aborted) this.#route(source, { type: 'ADDED', object }, add);
      });
    let skippedCount = this.#own.informer.list().length;
    await addExisting(this.#own, (key) => {
      skippedCount -= 1;
      queue.addToBacklog(key);
    });
    // The related objects matter only if they lead to an object that the filter has skipped.
    if (skippedCount === 0 || this.#own.kind.filter === undefined) return;
    for (const source of this.#related) await addExisting(source, queue.addToBacklog);
  }

  /** Returns the key of an object of `for`, or undefined if it is not cached. */
  findKey(target: Named, defaultNamespace?: string): string | undefined {
    // A key such as `shop/web` is a likely mistake, and `in` would throw for it.
    const hasMetadata = typeof target === 'object' && 'metadata' in target;
    const { name, namespace = defaultNamespace } = hasMetadata ? target.metadata : target;
    if (typeof name !== 'string')
      throw new UsageError(
        `expected an object or { name, namespace }, not ${formatOptionValue(target)}`,
      );
    const { informer } = this.#own;
    this.#deps.cache.checkNamespace(informer, name, namespace);
    const object = informer.get(name, namespace);
    return object && keyOf(object);
  }

  #route({ kind, map }: Source, event: CacheEvent, add: (key: string) => void): void {
    const { object, previous } = event;
    try {
      if (kind.filter !== undefined && !checkFilterResult(kind.filter(event))) return;
      // The old state counts too, because the change may have removed an owner or a reference.
      for (const state of previous === undefined ? [object] : [object, previous])
        for (const target of checkMapResult(map(state))) {
          const key = this.findKey(target, state.metadata.namespace);
          if (key !== undefined) add(key);
        }
    } catch (error) {
      const { onError, queue } = this.#deps;
      onError(inContext(`filter or map failed for ${kind.kind} ${keyOf(object)}`, error));
      // The change would otherwise be lost.
      for (const each of this.#own.informer.list()) queue.addToBacklog(keyOf(each));
    }
  }

  /**
   * A reference can name any version of its owner's group. One that leads to no cached object is
   * ignored, such as that of a cluster-scoped object to a namespaced owner.
   */
  #ownersOf({ metadata }: CachedObject): Named[] {
    const { kind: ownerKind, informer } = this.#own;
    const { group } = parseApiVersion(ownerKind.apiVersion);
    return (metadata.ownerReferences ?? [])
      .filter(
        ({ apiVersion, kind }) =>
          kind === ownerKind.kind && parseApiVersion(apiVersion).group === group,
      )
      .flatMap(({ name }) => informer.get(name, metadata.namespace) ?? []);
  }
}

function checkFilterResult(result: unknown): boolean {
  checkNotAsync(result, 'filter');
  return Boolean(result);
}

function checkMapResult(result: Iterable<Named>): Iterable<Named> {
  checkNotAsync(result, 'map');
  if (Symbol.iterator in Object(result)) return result;
  throw new UsageError(`map must return an array, not ${formatOptionValue(result)}`);
}
