// The types that let a kind carry the type of its objects through the client. They are opt-in: a
// plain `{ apiVersion, kind }` gets the signatures of LocalClient.
import type { ObjectMeta } from '../apiserver/apimachinery/kube-object.ts';
import type {
  ApplyOptions,
  ChangeOptions,
  DeleteOptions,
  GetOptions,
  KindRef,
  ListOptions,
  LocalClient,
  ObjectLike,
  ObjectList,
  ObjectRef,
  PatchOptions,
  Selectors,
  Stored,
  SubresourceOptions,
  UntypedObject,
  WatchEvent,
  WatchOptions,
  WriteOptions,
} from '../apiserver/apimachinery/local-client-types.ts';
import type { MetaV1, TypeHint } from '../schemas/built-in-types.js';

declare const kindType: unique symbol;

/** A kind whose objects have the type `T`. Spread it into a reference or an object. */
export interface Kind<T> extends TypeHint<T> {
  readonly apiVersion: string;
  readonly kind: string;
  /** Exists only for the compiler. */
  readonly [kindType]: T;
}

/** A kind that may be typed. */
export interface OptionallyTyped<T> {
  readonly [kindType]?: T;
}

/** Excludes typed kinds, so that a mistake in a typed call cannot pass as an untyped call. */
export type Untyped = OptionallyTyped<never>;

/** Without its index signature, so that a misspelled field is an error. */
type KnownMeta = {
  [Field in keyof ObjectMeta as string extends Field ? never : Field]: ObjectMeta[Field];
};

/** An object of a typed kind, as returned by the server. */
export type Typed<T> = T &
  Kind<T> & {
    metadata: KnownMeta & {
      name: string;
      uid: string;
      resourceVersion: string;
      creationTimestamp: string;
    };
  };

/** Identifies one object of a known kind, by name or by the object itself. */
export type Named =
  | { readonly name: string; readonly namespace?: string | undefined }
  | { readonly metadata: NonNullable<ObjectLike['metadata']> };

type TypedRef<T> = Kind<T> & Named;
export type TypedCollection<T> = Kind<T> & KindRef & Selectors;
type TypedList<T> = Omit<ObjectList<T>, 'items'> & { readonly items: Result<T>[] };

/** A whole object. The indexed access does what NoInfer does, which TypeScript lacks before 5.4. */
type Manifest<T> = [T & { metadata?: MetaV1.ObjectMeta | undefined }][T extends unknown
  ? 0
  : never];

/** Makes each field optional at every depth. `Extra` is a further value that a field may have. */
type DeepPartial<T, Extra = never> = T extends readonly (infer Item)[]
  ? readonly DeepPartial<Item, Extra>[]
  : T extends string | number | boolean | bigint | null | undefined
    ? T
    : { [Field in keyof T]?: DeepPartial<T[Field], Extra> | Extra | undefined } & Directives<Extra>;

/** A strategic merge patch has fields such as `$patch` and `$retainKeys`. */
type Directives<Extra> = [Extra] extends [never] ? unknown : Partial<Record<`$${string}`, unknown>>;

interface JsonPatchOperation {
  readonly op: string;
  readonly path: string;
  readonly from?: string;
  readonly value?: unknown;
}

/** In a merge patch, null deletes a field. */
type Patch<T> = DeepPartial<Manifest<T>, null> | readonly JsonPatchOperation[];

/**
 * The client that {@link connect} returns. Its methods are those of {@link LocalClient}, and they
 * also check the objects of a kind from `kinds` or `defineKind`.
 *
 * @example
 *   const pod = await client.get({ ...kinds.Pod, name: 'web' });
 *   await client.patch(pod, { spec: { activeDeadlineSeconds: 60 } });
 */
// The untyped signatures come last, because `Parameters` and mocking libraries use the last one.
export interface TypedClient extends LocalClient<UntypedObject> {
  get<T = UntypedObject>(
    ref: TypedRef<T>,
    options?: GetOptions & SubresourceOptions,
  ): Promise<Result<T>>;
  get<T = UntypedObject>(
    ref: UntypedRef<T>,
    options?: GetOptions & SubresourceOptions,
  ): Promise<Stored<T>>;

  list<T = UntypedObject>(kind: TypedCollection<T>, options?: ListOptions): Promise<TypedList<T>>;
  list<T = UntypedObject>(kind: KindRef & Untyped, options?: ListOptions): Promise<ObjectList<T>>;

  watch<T = UntypedObject>(
    kind: TypedCollection<T>,
    options?: WatchOptions,
  ): AsyncIterable<{ readonly type: WatchEvent<T>['type']; readonly object: Result<T> }>;
  watch<T = UntypedObject>(
    kind: KindRef & Untyped,
    options?: WatchOptions,
  ): AsyncIterable<WatchEvent<T>>;

  create<T>(object: Kind<T> & Manifest<T>, options?: WriteOptions): Promise<Result<T>>;
  create<T extends ObjectLike>(object: T & Untyped, options?: WriteOptions): Promise<Stored<T>>;

  update<T>(
    object: Kind<T> & Manifest<T>,
    options?: WriteOptions & SubresourceOptions,
  ): Promise<Result<T>>;
  update<T extends ObjectLike>(
    object: T & Untyped,
    options?: WriteOptions & SubresourceOptions,
  ): Promise<Stored<T>>;

  patch<T = UntypedObject>(
    ref: TypedRef<T>,
    patch: Patch<T>,
    options?: PatchOptions & SubresourceOptions,
  ): Promise<Result<T>>;
  patch<T = UntypedObject>(
    ref: UntypedRef<T>,
    patch: object,
    options?: PatchOptions & SubresourceOptions,
  ): Promise<Stored<T>>;

  change<T = UntypedObject>(
    ref: TypedRef<T>,
    change: (object: Result<T>) => unknown,
    options?: ChangeOptions,
  ): Promise<Result<T>>;
  change<T = UntypedObject>(
    ref: UntypedRef<T>,
    change: (object: Stored<T>) => unknown,
    options?: ChangeOptions,
  ): Promise<Stored<T>>;

  apply<T>(
    configuration: Kind<T> & DeepPartial<Manifest<T>>,
    options?: ApplyOptions & SubresourceOptions,
  ): Promise<Result<T>>;
  apply<T extends ObjectLike>(
    configuration: T & Untyped,
    options?: ApplyOptions & SubresourceOptions,
  ): Promise<Stored<T>>;

  delete<T = UntypedObject>(
    ref: TypedRef<T>,
    options?: DeleteOptions,
  ): Promise<Result<T> | undefined>;
  delete<T = UntypedObject>(
    ref: UntypedRef<T>,
    options?: DeleteOptions,
  ): Promise<Stored<T> | undefined>;

  deleteCollection<T = UntypedObject>(
    kind: TypedCollection<T>,
    options?: DeleteOptions & Selectors,
  ): Promise<TypedList<T>>;
  deleteCollection<T = UntypedObject>(
    kind: KindRef & Untyped,
    options?: DeleteOptions & Selectors,
  ): Promise<ObjectList<T>>;
}

type UntypedRef<T> = (ObjectRef | TypeHint<T>) & Untyped;

/** An argument of the type `any` selects a typed signature too, and its result must stay untyped. */
export type Result<T> = string extends keyof T ? Stored<T> : Typed<T>;
