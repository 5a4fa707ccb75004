// Converts the objects of a write between the requested version and the stored bytes. The codec
// does that alone, unless the resource has a conversion webhook.
import type { MaybePromise } from '../../runtime/concurrency/maybe-promise.ts';
import {
  largeObjectBytes,
  yieldIfOverBudget,
  yieldToEventLoop,
} from '../../runtime/scheduler/yield.ts';
import type { KeyValue, KeyValueStore, RangeResult } from '../../store/index.ts';
import { isMarkedLarge } from '../apimachinery/json/large-value-marker.ts';
import { apiVersionOf, type KubeObject } from '../apimachinery/kube-object.ts';
import { fairnessKey, type UserInfo } from '../apimachinery/user-info.ts';
import { hasOmittedDefaults } from '../schema/structural/coerce-stored.ts';
import { codecFor } from './cache/watch-cache-manager.ts';
import type { Codec } from './codec.ts';
import { withStorageKey } from './decryption-state.ts';
import { encodeKey } from './keys.ts';
import type { StoredObject, StoredResource } from './storage-types.ts';
import { toApiError } from './store-errors.ts';

export interface CurrentState {
  /** Undefined if the object does not exist. */
  readonly current: StoredObject | undefined;
  /** The store's revision at the time of the read. */
  readonly storeRevision: number;
}

/** In each method, `user` is the client whose share of the conversion webhook is used. */
export class StorageVersion {
  /** If true, the stored bytes can be in another version, and a response cannot reuse them. */
  readonly usesWebhook: boolean;
  readonly #resource: StoredResource;
  readonly #codec: Codec;
  readonly #isStorageVersion: boolean;

  constructor(resource: StoredResource, servedCodec: Codec) {
    const { converter } = resource;
    this.usesWebhook = converter !== undefined;
    this.#resource = resource;
    this.#isStorageVersion = servedCodec.form.apiVersion === servedCodec.form.storedApiVersion;
    this.#codec = converter === undefined ? servedCodec : codecFor(converter.stored);
  }

  encode(object: KubeObject, user: UserInfo | undefined): MaybePromise<Uint8Array> {
    const { converter } = this.#resource;
    if (converter === undefined) return this.#codec.encode(object);
    return this.#convert(object, converter.stored, user).then((stored) =>
      this.#codec.encode(stored),
    );
  }

  decode(
    key: string,
    { value, modRevision: revision }: Pick<KeyValue, 'value' | 'modRevision'>,
    user: UserInfo | undefined,
  ): MaybePromise<StoredObject> {
    let object: KubeObject;
    try {
      object = this.#codec.decode(value, revision);
    } catch (error) {
      throw withStorageKey(error, key);
    }
    // The new object of an update gets all defaults, so the old one needs them too. Otherwise they
    // would count as a change, for example of an immutable field.
    const hasLargeDefaults = hasOmittedDefaults(object);
    // The stored size limits the defaults that are added, so Infinity adds all of them.
    if (hasLargeDefaults) object = this.#codec.decode(value, revision, Infinity);
    const sizeBytes = hasLargeDefaults ? Infinity : value.length;
    // A write in another version may not store them, and would then never be a no-op.
    const mustStoreDefaults = hasLargeDefaults && this.#isStorageVersion;
    if (!this.usesWebhook) return { object, revision, value, sizeBytes, mustStoreDefaults };
    return this.#convert(object, this.#resource, user).then((converted) => ({
      object: converted,
      revision,
      value,
      mustStoreDefaults,
      // A conversion webhook may return a much larger object.
      sizeBytes: isMarkedLarge(converted) ? Infinity : sizeBytes,
    }));
  }

  /** Like `decode`, but a large object gets an event-loop iteration of its own. */
  async decodeWithinBudget(
    key: string,
    kv: Pick<KeyValue, 'value' | 'modRevision'>,
    user: UserInfo | undefined,
  ): Promise<StoredObject> {
    const isLarge = kv.value.length > largeObjectBytes;
    const yielded = isLarge ? yieldToEventLoop() : yieldIfOverBudget(kv.value.length);
    if (yielded !== undefined) await yielded;
    const decoded = this.decode(key, kv, user);
    const current = decoded instanceof Promise ? await decoded : decoded;
    if (isLarge) await yieldToEventLoop();
    return current;
  }

  async read(store: KeyValueStore, key: string, user: UserInfo | undefined): Promise<CurrentState> {
    let result: RangeResult;
    try {
      result = await store.range({ key: encodeKey(key) });
    } catch (error) {
      throw toApiError(error);
    }
    const kv = result.kvs[0];
    const current = kv && (await this.decodeWithinBudget(key, kv, user));
    return { current, storeRevision: result.revision };
  }

  async #convert(
    object: KubeObject,
    { group, version }: Pick<StoredResource, 'group' | 'version'>,
    user: UserInfo | undefined,
  ): Promise<KubeObject> {
    const options = user && { fairnessKey: fairnessKey(user) };
    const apiVersion = apiVersionOf(group, version);
    const converted = await this.#resource.converter?.convert([object], apiVersion, options);
    return converted?.[0] ?? object;
  }
}
