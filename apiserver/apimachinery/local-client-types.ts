// LocalClient: the Kubernetes API as one user, without a socket. What it is given is never changed or kept, what it
// returns is the caller's own; every refusal is an ApiError, as the same request would get over HTTPS. Controllers,
// admission, the page and the tests of library users share it. Options have the API's own names.
import type { KubeObject, ObjectMeta } from './kube-object.js';

/** Objects of a kind: in one namespace or, without one, in all of them. */
export interface KindRef {
  readonly apiVersion: string;
  readonly kind: string;
  readonly namespace?: string | undefined;
}

/** An object, or whatever says its apiVersion, kind and metadata: typed objects of other libraries fit. */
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

/** One object, by its name or by itself. Without a namespace it is looked for in `default`, as kubectl does. */
export type ObjectRef =
  (KindRef & { readonly name: string; readonly metadata?: never }) | ObjectLike;

/** An object as the server has it. A dry run's has no resourceVersion. */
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

export interface ObjectList<T> {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: {
    readonly resourceVersion: string;
    /** Asks for the next page. */
    readonly continue?: string;
    readonly remainingItemCount?: number;
  };
  readonly items: Stored<T>[];
}

export interface WatchEvent<T> {
  readonly type: 'ADDED' | 'MODIFIED' | 'DELETED' | 'BOOKMARK';
  readonly object: Stored<T>;
}

export interface CallOptions {
  /** Gives up what is not being written yet: the call rejects with the signal's reason. */
  readonly signal?: AbortSignal | undefined;
  /** Gets what comes in `Warning` headers over HTTPS. */
  readonly onWarning?: ((text: string) => void) | undefined;
}

export interface GetOptions extends CallOptions {
  readonly resourceVersion?: string | undefined;
}

export interface Selectors {
  /** `app=web,tier!=db` */
  readonly labelSelector?: string | undefined;
  /** `status.phase=Running` */
  readonly fieldSelector?: string | undefined;
}

export interface ListOptions extends GetOptions, Selectors {
  readonly resourceVersionMatch?: 'Exact' | 'NotOlderThan' | undefined;
  /** Items of a page; the list's metadata.continue asks for the next. */
  readonly limit?: number | undefined;
  readonly continue?: string | undefined;
}

export interface WatchOptions extends GetOptions, Selectors {
  readonly allowWatchBookmarks?: boolean | undefined;
}

export interface WriteOptions extends CallOptions {
  /** Does everything but write. */
  readonly dryRun?: boolean | undefined;
  /** Who owns the fields that are set; otherwise the client's own name. */
  readonly fieldManager?: string | undefined;
  /** What becomes of unknown fields. They are warned of unless this says otherwise. */
  readonly fieldValidation?: 'Ignore' | 'Warn' | 'Strict' | undefined;
}

export interface SubresourceOptions {
  /** Addresses a subresource of the object, such as `status`, instead of the object itself. */
  readonly subresource?: string | undefined;
}

export interface PatchOptions extends WriteOptions {
  /** A list is a JSON patch, everything else a merge patch unless this says otherwise. */
  readonly type?: 'json' | 'merge' | 'strategic' | undefined;
}

export interface ApplyOptions extends WriteOptions {
  /** Takes fields from other managers. */
  readonly force?: boolean | undefined;
}

export interface ChangeOptions extends WriteOptions, SubresourceOptions {}

export interface DeleteOptions extends CallOptions {
  readonly dryRun?: boolean | undefined;
  readonly gracePeriodSeconds?: number | undefined;
  readonly propagationPolicy?: 'Foreground' | 'Background' | 'Orphan' | undefined;
  /** Only this very object, not a newer one of the same name. */
  readonly preconditions?:
    | { readonly uid?: string | undefined; readonly resourceVersion?: string | undefined }
    | undefined;
}

/** /status, /scale, /eviction, ... of one object. */
export interface Subresource {
  get<T = KubeObject>(options?: GetOptions): Promise<Stored<T>>;
  /** An Eviction or Binding: the answer is a Status. */
  create<T = KubeObject>(body: ObjectLike, options?: WriteOptions): Promise<T>;
  update<T extends ObjectLike>(object: T, options?: WriteOptions): Promise<Stored<T>>;
  patch<T = KubeObject>(patch: object, options?: PatchOptions): Promise<Stored<T>>;
  apply<T extends ObjectLike>(configuration: T, options?: ApplyOptions): Promise<Stored<T>>;
}

export interface LocalClient {
  get<T = KubeObject>(
    ref: ObjectRef,
    options?: GetOptions & SubresourceOptions,
  ): Promise<Stored<T>>;
  list<T = KubeObject>(kind: KindRef, options?: ListOptions): Promise<ObjectList<T>>;
  /**
   * Without a resourceVersion the objects there are come first, as ADDED. It begins with the first event that is asked for
   * and ends with its signal, with its loop, or when the server has lost its place: then list and watch again.
   */
  watch<T = KubeObject>(kind: KindRef, options?: WatchOptions): AsyncIterable<WatchEvent<T>>;
  create<T extends ObjectLike>(object: T, options?: WriteOptions): Promise<Stored<T>>;
  /** With its resourceVersion it is refused (409) when somebody else has written since. */
  update<T extends ObjectLike>(
    object: T,
    options?: WriteOptions & SubresourceOptions,
  ): Promise<Stored<T>>;
  patch<T = KubeObject>(
    ref: ObjectRef,
    patch: object,
    options?: PatchOptions & SubresourceOptions,
  ): Promise<Stored<T>>;
  /**
   * Reads the object, lets `change` change it and writes it, again with the newer one when somebody else was faster.
   * `change` may return a whole new object instead, or false to leave it as it is; what it promises is waited for.
   */
  change<T = KubeObject>(
    ref: ObjectRef,
    change: (object: Stored<T>) => unknown,
    options?: ChangeOptions,
  ): Promise<Stored<T>>;
  /** Server-side apply: creates the object or changes what the configuration says. */
  apply<T extends ObjectLike>(
    configuration: T,
    options?: ApplyOptions & SubresourceOptions,
  ): Promise<Stored<T>>;
  /** The object as it still is when finalizers or a grace period hold it; undefined: it is gone. */
  delete<T = KubeObject>(ref: ObjectRef, options?: DeleteOptions): Promise<Stored<T> | undefined>;
  /** What was there. */
  deleteCollection<T = KubeObject>(
    kind: KindRef,
    options?: DeleteOptions & Selectors,
  ): Promise<ObjectList<T>>;
  subresource(ref: ObjectRef, name: string): Subresource;
}
