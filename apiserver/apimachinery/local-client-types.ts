// The public types of the in-process client and of `frontdesk/client`. Controllers, admission
// plugins, the console and library users share them. Options use the names of the Kubernetes API.
import type { TypeHint } from '../../schemas/built-in-types.js';
import type { KubeObject, ObjectMeta } from './kube-object.ts';

/** Identifies the objects of a kind in one namespace, or in all namespaces if none is set. */
export interface KindRef {
  readonly apiVersion: string;
  readonly kind: string;
  readonly namespace?: string | undefined;
}

/** Any value with an apiVersion, kind and metadata, including typed objects of other libraries. */
export interface ObjectLike {
  readonly apiVersion?: string | undefined;
  readonly kind?: string | undefined;
  readonly metadata?:
    | {
        readonly name?: string | undefined;
        readonly generateName?: string | undefined;
        readonly namespace?: string | undefined;
      }
    | undefined;
}

/** Identifies one object, by name or by the object itself. */
export type ObjectRef =
  | (KindRef & {
      readonly name: string;
      readonly uid?: string | undefined;
      readonly metadata?: never;
    })
  | ObjectLike;

/** An object as returned by the server. The result of a dry run has no resourceVersion. */
export type Stored<T> = T & {
  apiVersion: string;
  kind: string;
  metadata: ObjectMeta & {
    name: string;
    uid: string;
    resourceVersion: string;
    creationTimestamp: string;
  };
};

/** An object whose type is not given. The compiler accepts any use of its fields. */
/* oxlint-disable typescript/no-explicit-any -- Only library users receive this type. */
export interface UntypedObject {
  apiVersion: string;
  kind: string;
  metadata: ObjectMeta;
  spec?: any;
  status?: any;
  data?: any;
  [field: string]: any;
}
/* oxlint-enable typescript/no-explicit-any */

/** A list response, or one page of it. */
export interface ObjectList<T> {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: {
    readonly resourceVersion: string;
    /** The token for the next page. Pass it as `ListOptions.continue`. */
    readonly continue?: string;
    readonly remainingItemCount?: number;
  };
  readonly items: Stored<T>[];
}

/** A watch event. The object of a BOOKMARK carries only a resourceVersion. */
export interface WatchEvent<T> {
  readonly type: 'ADDED' | 'MODIFIED' | 'DELETED' | 'BOOKMARK';
  readonly object: Stored<T>;
}

/** Options accepted by every client method. */
export interface CallOptions {
  /** Cancels the call unless its write has started. The call rejects with the signal's reason. */
  readonly signal?: AbortSignal | undefined;
  /** Called with each warning that an HTTPS client would receive in a `Warning` header. */
  readonly onWarning?: ((text: string) => void) | undefined;
}

/** Options for reads. `resourceVersion` has the same meaning as in the Kubernetes API. */
export interface GetOptions extends CallOptions {
  readonly resourceVersion?: string | undefined;
}

/** Filters for list, watch and deleteCollection. */
export interface Selectors {
  /** A label selector, such as `app=web,tier!=db`. */
  readonly labelSelector?: string | undefined;
  /** A field selector, such as `status.phase=Running`. */
  readonly fieldSelector?: string | undefined;
}

/** Options for `LocalClient.list`. */
export interface ListOptions extends GetOptions, Selectors {
  /** Whether `resourceVersion` is an exact revision or a lower bound. */
  readonly resourceVersionMatch?: 'Exact' | 'NotOlderThan' | undefined;
  /** The maximum number of items per page. `metadata.continue` is set if more remain. */
  readonly limit?: number | undefined;
  /** The `metadata.continue` token of the previous page. */
  readonly continue?: string | undefined;
}

/** Options for `LocalClient.watch`. */
export interface WatchOptions extends GetOptions, Selectors {
  /** Requests periodic BOOKMARK events. */
  readonly allowWatchBookmarks?: boolean | undefined;
  /** The time after which the server ends the watch. */
  readonly timeoutSeconds?: number | undefined;
}

/** Options for requests that create or modify an object. */
export interface WriteOptions extends CallOptions {
  /** Runs admission and validation without persisting the result. */
  readonly dryRun?: boolean | undefined;
  /** The field manager recorded in managedFields. Defaults to the client's name. */
  readonly fieldManager?: string | undefined;
  /** How unknown fields are handled. Defaults to `Strict`, but to `Warn` for a patch. */
  readonly fieldValidation?: 'Ignore' | 'Warn' | 'Strict' | undefined;
}

export interface SubresourceOptions {
  /** Addresses a subresource of the object, such as `status`, instead of the object itself. */
  readonly subresource?: string | undefined;
}

/** Options for `LocalClient.patch`. */
export interface PatchOptions extends WriteOptions {
  /** The patch type. Defaults to `json` for an array and to `merge` otherwise. */
  readonly type?: 'json' | 'merge' | 'strategic' | undefined;
}

/** Options for `LocalClient.apply`. */
export interface ApplyOptions extends WriteOptions {
  /** Takes ownership of fields that conflict with other managers. */
  readonly force?: boolean | undefined;
}

/** Options for `LocalClient.change`. */
export interface ChangeOptions extends WriteOptions, SubresourceOptions {}

/** Options for `LocalClient.delete` and `LocalClient.deleteCollection`. */
export interface DeleteOptions extends CallOptions {
  /** Runs admission without deleting anything. */
  readonly dryRun?: boolean | undefined;
  /** The grace period in seconds, for kinds with graceful deletion such as Pods. */
  readonly gracePeriodSeconds?: number | undefined;
  /** How the garbage collector treats the object's dependents. */
  readonly propagationPolicy?: 'Foreground' | 'Background' | 'Orphan' | undefined;
  /** Fails with 409 Conflict unless the object has this UID and resourceVersion. */
  readonly preconditions?:
    | { readonly uid?: string | undefined; readonly resourceVersion?: string | undefined }
    | undefined;
}

/** A client for one subresource of an object, such as `status`, `scale` or `eviction`. */
export interface Subresource<Default = KubeObject> {
  /** Reads the subresource. */
  get<T = Default>(options?: GetOptions): Promise<Stored<T>>;
  /** Posts to the subresource. For an Eviction or a Binding, the response is a Status. */
  create<T = Default>(
    body: ObjectLike | Partial<UntypedObject>,
    options?: WriteOptions,
  ): Promise<T>;
  /** Replaces the subresource. */
  update<T extends ObjectLike>(object: T, options?: WriteOptions): Promise<Stored<T>>;
  /** Patches the subresource. */
  patch<T = Default>(patch: object, options?: PatchOptions): Promise<Stored<T>>;
  /** Updates the subresource with server-side apply. */
  apply<T extends ObjectLike>(configuration: T, options?: ApplyOptions): Promise<Stored<T>>;
}

/**
 * A Kubernetes API client that acts as one user. It never mutates or retains its arguments, and the
 * caller owns the objects it returns. A request that the server rejects fails with an ApiError, as
 * does a call with an unknown option or a value of the wrong type. A
 * result has the type argument's type, the type of an argument such as a `CoreV1.Pod`, or else the
 * type `Default`. The default namespace is `default`, or that of the kubeconfig's context or the Pod.
 *
 * @example
 *   const ref = { apiVersion: 'v1', kind: 'ConfigMap', name: 'settings' };
 *   const configMap = await client.get(ref);
 */
export interface LocalClient<Default = KubeObject> {
  /**
   * Reads one object.
   *
   * @throws ApiError 404 if the object does not exist.
   * @example
   *   const pod = await client.get({ apiVersion: 'v1', kind: 'Pod', name: 'web' });
   */
  get<T = Default>(
    ref: ObjectRef | TypeHint<T>,
    options?: GetOptions & SubresourceOptions,
  ): Promise<Stored<T>>;
  /**
   * Lists the objects of a kind, or one page of them if `limit` is set.
   *
   * @throws ApiError 404 if the kind is not served, or 410 if a continue token has expired.
   * @example
   *   const pods = { apiVersion: 'v1', kind: 'Pod' };
   *   const { items } = await client.list(pods, { labelSelector: 'app=web' });
   */
  list<T = Default>(kind: KindRef, options?: ListOptions): Promise<ObjectList<T>>;
  /**
   * Watches for changes. Without a resourceVersion, existing objects are sent first as ADDED. The
   * watch starts when iteration starts. It ends when the signal aborts, the loop exits, or the
   * server can no longer continue it; in that case, list and watch again.
   *
   * @throws ApiError 410 if the resourceVersion is too old.
   * @example
   *   for await (const { type, object } of client.watch({ apiVersion: 'v1', kind: 'Pod' }))
   *     console.log(type, object.metadata.name);
   */
  watch<T = Default>(kind: KindRef, options?: WatchOptions): AsyncIterable<WatchEvent<T>>;
  /**
   * Creates an object.
   *
   * @throws ApiError 409 if the object already exists, or 422 if it is invalid.
   * @example
   *   await client.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'demo' } });
   */
  create<T extends ObjectLike>(object: T, options?: WriteOptions): Promise<Stored<T>>;
  /**
   * Replaces an object.
   *
   * @throws ApiError 409 if the object's resourceVersion is set and is no longer current.
   * @example
   *   await client.update({ ...configMap, data: { mode: 'fast' } });
   */
  update<T extends ObjectLike>(
    object: T,
    options?: WriteOptions & SubresourceOptions,
  ): Promise<Stored<T>>;
  /**
   * Patches an object with a JSON patch, a merge patch or a strategic merge patch.
   *
   * @throws ApiError 404 if the object does not exist, or 422 if the result is invalid.
   * @example
   *   await client.patch(ref, { metadata: { labels: { tier: 'web' } } });
   */
  patch<T = Default>(
    ref: ObjectRef | TypeHint<T>,
    patch: object,
    options?: PatchOptions & SubresourceOptions,
  ): Promise<Stored<T>>;
  /**
   * Reads an object, calls `change` to mutate it and writes it back, retrying on conflict. `change`
   * may be async, and may return a replacement object, or false to skip the write.
   *
   * @throws ApiError 404 if the object does not exist.
   * @example
   *   await client.change(ref, (object) => {
   *     object.metadata.labels = { tier: 'web' };
   *   });
   */
  change<T = Default>(
    ref: ObjectRef | TypeHint<T>,
    change: (object: Stored<T>) => unknown,
    options?: ChangeOptions,
  ): Promise<Stored<T>>;
  /**
   * Creates or updates an object with server-side apply.
   *
   * @throws ApiError 409 if a field conflicts with another manager and `force` is not set.
   * @example
   *   const namespace = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'demo' } };
   *   await client.apply(namespace, { fieldManager: 'setup' });
   */
  apply<T extends ObjectLike>(
    configuration: T,
    options?: ApplyOptions & SubresourceOptions,
  ): Promise<Stored<T>>;
  /**
   * Deletes an object. A `uid` beside the `name`, as in an OwnerReference, is a precondition.
   *
   * @returns the object if finalizers or a grace period delay its removal, otherwise undefined.
   * @throws ApiError 404 if the object does not exist, or 409 if a precondition fails.
   * @example
   *   await client.delete({ apiVersion: 'v1', kind: 'ConfigMap', name: 'settings' });
   */
  delete<T = Default>(
    ref: ObjectRef | TypeHint<T>,
    options?: DeleteOptions,
  ): Promise<Stored<T> | undefined>;
  /** Deletes the objects that match the selectors and returns them. */
  deleteCollection<T = Default>(
    kind: KindRef,
    options?: DeleteOptions & Selectors,
  ): Promise<ObjectList<T>>;
  /**
   * Returns a client for a subresource of an object.
   *
   * @example
   *   await client.subresource(deployment, 'scale').patch({ spec: { replicas: 3 } });
   */
  subresource(ref: ObjectRef, name: string): Subresource<Default>;
}
