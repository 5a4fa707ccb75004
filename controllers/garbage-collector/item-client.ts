// Reads and writes objects for the garbage collector, in a version that is served at that moment. A
// 404 proves that an object is absent only if that version is still served after the response.
import assert from 'node:assert/strict';
import type { KubeObject } from '../../apiserver/apimachinery/kube-object.ts';
import type {
  DeleteOptions,
  LocalClient,
} from '../../apiserver/apimachinery/local-client-types.ts';
import { keyFor } from '../../apiserver/apimachinery/object-key.ts';
import type { StoredEntry } from '../../apiserver/storage/cache/entry.ts';
import { UnreadableValue } from '../../apiserver/storage/decryption-state.ts';
import { yieldBeforeItem } from '../../runtime/scheduler/yield.ts';
import {
  resourceKey,
  resourcesWithVerbs,
  type AggregatedClient,
} from '../framework/aggregated-apis.ts';
import {
  controllerClient,
  controllerUser,
  ignoreNotFoundOrConflict,
  objectRef,
  updateIfUnchanged,
  versionForWrites,
  type ObjectRef,
} from '../framework/client.ts';
import {
  absent,
  present,
  unknown,
  unreadableReason,
  UnknownStateError,
  type Lookup,
} from '../framework/lookup.ts';
import type { ControllerContext } from '../framework/types.ts';
import { isAggregated, resourceId, type AnyResource, type Item } from './item.ts';
import type { Resource } from '../../apiserver/kinds/resource.ts';

export const collectorServiceAccount = 'generic-garbage-collector';

/** Mutates an object, and returns false if it has changed nothing. */
type Change = (object: KubeObject) => boolean;

export class ItemClient {
  readonly #context: ControllerContext;
  readonly #local: LocalClient;
  readonly #aggregated: AggregatedClient | undefined;

  constructor(context: ControllerContext) {
    const { api, aggregatedApis, signal } = context;
    this.#context = context;
    this.#local = controllerClient(api, collectorServiceAccount, { keepsStoredFields: true });
    this.#aggregated = aggregatedApis?.client(controllerUser(collectorServiceAccount), signal);
  }

  get #remote(): AggregatedClient {
    assert(this.#aggregated !== undefined);
    return this.#aggregated;
  }

  /** Returns the object's entry if a watch cache has it. A miss proves nothing. */
  peek(item: Item): StoredEntry | undefined {
    const resource = this.#servedVersion(item);
    if (resource === undefined || isAggregated(resource)) return undefined;
    const cached = this.#context.api.lister(resource).getCached(keyFor(item.namespace, item.name));
    return cached.state === 'present' ? cached.value : undefined;
  }

  /** The result has only metadata, and reflects every write that was acknowledged before the call. */
  async get(item: Item): Promise<Lookup<KubeObject>> {
    const { namespace, name } = item;
    await yieldBeforeItem(this.peek(item)?.sizeBytes);
    try {
      const object = await this.#send(item, (resource) =>
        isAggregated(resource)
          ? this.#remote.get({ resource, namespace, name })
          : this.#readLocal(resource, item),
      );
      return object === undefined ? absent : present(object);
    } catch (error) {
      if (error instanceof UnknownStateError) return unknown(error.message);
      if (!(error instanceof UnreadableValue)) throw error;
      return unknown(unreadableReason(item.resource.kind, keyFor(namespace, name)));
    }
  }

  /** Unlike a GET, a lister needs no conversion webhook, and parses only the metadata. */
  async #readLocal(resource: Resource, { namespace, name }: Item): Promise<KubeObject | undefined> {
    const entry = await this.#context.api.lister(resource).get(keyFor(namespace, name));
    if (entry === undefined) return undefined;
    const { apiVersion, kind } = objectRef(resource, namespace, name);
    const metadata = { ...entry.metadata, resourceVersion: String(entry.revision) };
    return { apiVersion, kind, metadata };
  }

  /** It is not an error if the object is gone or a precondition fails. */
  async delete(item: Item, options: DeleteOptions): Promise<void> {
    const { namespace, name } = item;
    await this.#send<unknown>(item, (resource) =>
      isAggregated(resource)
        ? this.#remote.delete({ resource, namespace, name }, options)
        : this.#local.delete(this.#refForWrite(resource, item), options),
    );
  }

  /** Resolves only if the object has the change or is absent, because the caller relies on that. */
  async change(item: Item, change: Change): Promise<void> {
    const { namespace, name } = item;
    await yieldBeforeItem(this.peek(item)?.sizeBytes);
    const changed = await this.#send<KubeObject>(item, async (resource) => {
      if (!isAggregated(resource))
        return this.#local.change(this.#refForWrite(resource, item), change);
      const ref = { resource, namespace, name };
      const object = await this.#remote.get(ref);
      if (change(object)) await this.#remote.updateMetadata(ref, object);
      return object;
    });
    if (changed === undefined && (await this.get(item)).state !== 'absent')
      throw new Error(`the update of ${item.id} failed with 404 or 409`);
  }

  /**
   * `seen` is the state on which the change was decided.
   * @returns the resulting resourceVersion, if this server stores the object and it was unchanged.
   */
  changeIfUnchanged(item: Item, seen: KubeObject, change: Change): Promise<string | undefined> {
    const { namespace, name } = item;
    return this.#send(item, async (resource) => {
      if (!isAggregated(resource)) {
        const ref = this.#refForWrite(resource, item);
        return updateIfUnchanged(this.#local, ref, seen.metadata.resourceVersion, change);
      }
      if (change(seen)) await this.#remote.updateMetadata({ resource, namespace, name }, seen);
      return undefined;
    });
  }

  #refForWrite(resource: Resource, { namespace, name }: Item): ObjectRef {
    return objectRef(versionForWrites(this.#context.api, resource), namespace, name);
  }

  /**
   * After a 404 or 409, repeats the request if the resource has changed, and otherwise returns
   * undefined. The request must be idempotent.
   * @throws UnknownStateError if no version is served.
   */
  async #send<T>(
    item: Item,
    request: (resource: AnyResource) => Promise<T>,
  ): Promise<T | undefined> {
    for (;;) {
      const resource = this.#servedVersion(item);
      if (resource === undefined)
        throw new UnknownStateError(`no version of ${resourceId(item.resource)} is served`);
      const result = await ignoreNotFoundOrConflict(request(resource));
      if (result !== undefined || this.#servedVersion(item) === resource) return result;
    }
  }

  #servedVersion({ resource }: Item): AnyResource | undefined {
    const { api, aggregatedApis } = this.#context;
    const { group, version, plural } = resource;
    if (!isAggregated(resource))
      return (
        api.resources.find(group, version, plural) ?? api.resources.findPreferred(group, plural)
      );
    // The version in which the object was first seen may lack fields that it has gained since.
    return aggregatedApis && resourcesWithVerbs(aggregatedApis, ['get']).get(resourceKey(resource));
  }
}
