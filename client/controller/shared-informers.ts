// The informers of a manager. Equal collections share one, so that there is one watch for them, and
// a read is never older than the event before it.
import type {
  KindRef,
  Selectors,
  Stored,
  UntypedObject,
} from '../../apiserver/apimachinery/local-client-types.ts';
import type { Client } from '../connect.ts';
import {
  startInformer,
  type Informer,
  type InformerEvent,
  type InformerOptions,
} from '../list-watch/informer.ts';
import { ObjectIndex } from './object-index.ts';

export type CachedObject = Stored<UntypedObject>;
export type Collection = KindRef & Selectors;
export type CacheEvent = InformerEvent<UntypedObject>;

/** `isRepeat` marks a deletion that the handler has already received. */
type Handler = (event: CacheEvent, isRepeat: boolean) => void;

export class SharedInformer {
  readonly collection: Collection;
  /** These run before any handler, so that a handler reads current indexes. They may not throw. */
  readonly indexers: ((event: CacheEvent) => void)[] = [];
  readonly handlers: Handler[] = [];
  /** True once an object with a namespace has been seen. */
  isNamespaced = false;
  readonly #byNamespace = new ObjectIndex(({ metadata }) => [metadata.namespace ?? '']);
  #informer: Informer<UntypedObject> | undefined;

  constructor({ apiVersion, kind, namespace, labelSelector, fieldSelector }: Collection) {
    this.collection = { apiVersion, kind, namespace, labelSelector, fieldSelector };
  }

  async start(
    client: Client,
    options: InformerOptions<UntypedObject>,
    onDeleted: (object: CachedObject) => void,
  ): Promise<void> {
    const spansNamespaces = !this.collection.namespace;
    const onEvent = (event: CacheEvent): void => {
      this.isNamespaced ||= Boolean(event.object.metadata.namespace);
      if (spansNamespaces && this.isNamespaced) this.#byNamespace.update(event);
      for (const indexer of this.indexers) indexer(event);
      for (const handler of this.handlers) handler(event, false);
      if (event.type === 'DELETED') onDeleted(event.object);
    };
    this.#informer = await startInformer(client, this.collection, { ...options, onEvent });
  }

  get(name: string, namespace?: string): CachedObject | undefined {
    return this.#informer?.get(name, namespace);
  }

  /** The namespace must be one that is watched. It is ignored for a cluster-scoped kind. */
  list(namespace?: string): CachedObject[] {
    if (namespace && this.isNamespaced && !this.collection.namespace)
      return this.#byNamespace.get(namespace);
    return this.#informer?.list() ?? [];
  }
}

export class SharedInformers {
  readonly #client: Client;
  readonly #options: InformerOptions<UntypedObject>;
  readonly #informers = new Map<string, SharedInformer>();
  /** By UID, the deletions of objects that another informer still holds. */
  readonly #partialDeletions = new Map<string, Map<SharedInformer, CachedObject>>();

  constructor(client: Client, options: InformerOptions<UntypedObject>) {
    this.#client = client;
    this.#options = options;
  }

  /** Returns the informer of a collection. Call it before `start`. */
  add(collection: Collection): SharedInformer {
    const key = collectionKeyOf(collection);
    const informer = this.#informers.get(key) ?? new SharedInformer(collection);
    this.#informers.set(key, informer);
    return informer;
  }

  /** Resolves when all caches are filled. */
  async start(): Promise<void> {
    for (const informer of this.#informers.values())
      await informer.start(this.#client, this.#options, (object) => {
        this.#trackDeletion(informer, object);
      });
  }

  ofKind({ apiVersion, kind }: KindRef): SharedInformer[] {
    return [...this.#informers.values()].filter(
      ({ collection }) => collection.apiVersion === apiVersion && collection.kind === kind,
    );
  }

  /**
   * A read returns an object until the last informer has dropped it. A reconciliation before then
   * misses the deletion, so the handlers that got it early get it again.
   */
  #trackDeletion(source: SharedInformer, object: CachedObject): void {
    const { name, namespace, uid } = object.metadata;
    const earlier = this.#partialDeletions.get(uid) ?? new Map<SharedInformer, CachedObject>();
    const isStillCached = this.ofKind(source.collection).some(
      (informer) => informer.get(name, namespace)?.metadata.uid === uid,
    );
    if (isStillCached) {
      this.#partialDeletions.set(uid, earlier.set(source, object));
      return;
    }
    this.#partialDeletions.delete(uid);
    for (const [{ handlers }, lastState] of earlier)
      for (const handler of handlers) handler({ type: 'DELETED', object: lastState }, true);
  }
}

/** An empty namespace or selector is the same as none. */
function collectionKeyOf(collection: Collection): string {
  const { apiVersion, kind, namespace = '', labelSelector = '', fieldSelector = '' } = collection;
  return JSON.stringify([apiVersion, kind, namespace, labelSelector, fieldSelector]);
}
