// Turns the methods of a client into API calls, for the in-process client and for
// `frontdesk/client`. The contract is documented in apimachinery/local-client-types.ts.
import { ApiError, badRequest } from '../apimachinery/api-error.ts';
import { JsonSyntaxError, toJson } from '../apimachinery/json/json.ts';
import type { Json } from '../apimachinery/kube-object.ts';
import type {
  ApplyOptions,
  CallOptions,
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
  Subresource,
  SubresourceOptions,
  WatchEvent,
  WatchOptions,
  WriteOptions,
} from '../apimachinery/local-client-types.ts';
import { patchMediaTypes } from '../apimachinery/patch-media-types.ts';
import type { Call, ClientBackend } from './backend.ts';
import { changedObject } from './change-callback.ts';
import { collectionTarget, objectTarget, type Target } from './target.ts';

/** The number of attempts after which `change` gives up on conflicts. */
const maxAttempts = 100;

export class ObjectClient implements LocalClient {
  readonly #backend: ClientBackend;

  constructor(backend: ClientBackend) {
    this.#backend = backend;
  }

  async get<T>(ref: ObjectRef, options: GetOptions & SubresourceOptions = {}): Promise<Stored<T>> {
    return this.#backend.requestObject(toCall('get', this.#target(ref, options), options));
  }

  async list<T>(kind: KindRef, options: ListOptions = {}): Promise<ObjectList<T>> {
    return this.#backend.requestList(
      toCall('list', collectionTarget(kind), withSelectorsOf(kind, options)),
    );
  }

  async *watch<T>(kind: KindRef, options: WatchOptions = {}): AsyncGenerator<WatchEvent<T>> {
    yield* this.#backend.watch<T>(
      toCall('watch', collectionTarget(kind), withSelectorsOf(kind, options)),
    );
  }

  async create<T extends ObjectLike>(object: T, options: WriteOptions = {}): Promise<Stored<T>> {
    return this.#write('create', { ...this.#target(object), name: undefined }, object, options);
  }

  async update<T extends ObjectLike>(
    object: T,
    options: WriteOptions & SubresourceOptions = {},
  ): Promise<Stored<T>> {
    return this.#write('update', this.#target(object, options), object, options);
  }

  async patch<T>(
    ref: ObjectRef,
    patch: object,
    options: PatchOptions & SubresourceOptions = {},
  ): Promise<Stored<T>> {
    return this.#patch(this.#target(ref, options), patch, options);
  }

  async change<T>(
    ref: ObjectRef,
    change: (object: Stored<T>) => unknown,
    options: ChangeOptions = {},
  ): Promise<Stored<T>> {
    const { signal } = options;
    const target = this.#target(ref, options);
    // The scale subresource reads and writes a Scale. The others take the whole object.
    const source = target.subresource === 'scale' ? target : this.#target(ref);
    return this.#backend.withChangeSteps(target, async (steps) => {
      for (let attempt = 1; ; attempt++) {
        const { object, original } = await steps.read<T>(toCall('get', source, { signal }));
        const returned = await steps.awaitCallback(change(object));
        if (returned === false) return object;
        const changed = copyAsJson(changedObject(object, returned, original));
        try {
          return await steps.write(toCall('update', target, options, changed));
        } catch (error) {
          const isConflict = error instanceof ApiError && error.reason === 'Conflict';
          if (!isConflict || attempt >= maxAttempts) throw error;
        }
        await steps.waitAfterConflict(attempt);
      }
    });
  }

  async apply<T extends ObjectLike>(
    object: T,
    options: ApplyOptions & SubresourceOptions = {},
  ): Promise<Stored<T>> {
    return this.#apply(this.#target(object, options), object, options);
  }

  async delete<T>(ref: ObjectRef, options: DeleteOptions = {}): Promise<Stored<T> | undefined> {
    const { signal, onWarning, ...deletion } = options;
    const call = toCall('delete', this.#target(ref), { signal, onWarning }, deletionBody(deletion));
    return this.#backend.delete(call);
  }

  async deleteCollection<T>(
    kind: KindRef,
    options: DeleteOptions & Selectors = {},
  ): Promise<ObjectList<T>> {
    const target = {
      ...collectionTarget(kind, this.#backend.defaultNamespace),
      mustBeNamespaced: kind.namespace !== undefined,
    };
    const { signal, onWarning, labelSelector, fieldSelector, ...deletion } = withSelectorsOf(
      kind,
      options,
    );
    const selection = { signal, onWarning, labelSelector, fieldSelector };
    const call = toCall('deletecollection', target, selection, deletionBody(deletion));
    return this.#backend.requestList(call);
  }

  subresource(ref: ObjectRef, subresource: string): Subresource {
    const target = (): Target => this.#target(ref, { subresource });
    return {
      get: async (options = {}) => this.#backend.requestObject(toCall('get', target(), options)),
      create: async (body, options = {}) => this.#write('create', target(), body, options),
      update: async (object, options = {}) => this.#write('update', target(), object, options),
      patch: async (patch, options = {}) => this.#patch(target(), patch, options),
      apply: async (object, options = {}) => this.#apply(target(), object, options),
    };
  }

  #write<T>(
    verb: 'create' | 'update',
    target: Target,
    object: object,
    options: WriteOptions,
  ): Promise<T> {
    return this.#backend.requestObject(toCall(verb, target, options, copyAsJson(object)));
  }

  #patch<T>(target: Target, patch: object, { type, ...options }: PatchOptions): Promise<T> {
    const contentType = patchMediaTypes[type ?? (Array.isArray(patch) ? 'json' : 'merge')];
    const call = toCall('patch', target, options, copyAsJson(patch), contentType);
    return this.#backend.requestObject(call);
  }

  #apply<T>(target: Target, object: object, options: ApplyOptions): Promise<T> {
    const fieldManager = options.fieldManager ?? this.#backend.fieldManager;
    const withManager = { ...options, fieldManager };
    const call = toCall('patch', target, withManager, copyAsJson(object), patchMediaTypes.apply);
    return this.#backend.requestObject(call);
  }

  #target(ref: ObjectRef, { subresource }: SubresourceOptions = {}): Target {
    return objectTarget(ref, this.#backend.defaultNamespace, subresource);
  }
}

/** The verbs that require a name. Over HTTP, an empty name would address the collection. */
const namedVerbs: ReadonlySet<Call['verb']> = new Set(['get', 'update', 'patch', 'delete']);

function toCall(
  verb: Call['verb'],
  target: Target,
  { signal, onWarning, ...parameters }: CallOptions,
  body?: Json,
  contentType?: string,
): Call {
  // An aborted watch ends without an error.
  if (verb !== 'watch') signal?.throwIfAborted();
  const needsName = namedVerbs.has(verb) || target.subresource !== undefined;
  if (needsName && !target.name) throw badRequest('resource name may not be empty');
  return { verb, target, query: queryOf(parameters), body, contentType, signal, onWarning };
}

/** Selectors may stand beside the kind too. An object must match those in both places. */
function withSelectorsOf<Options extends Selectors>(
  kind: KindRef & Selectors,
  options: Options,
): Options {
  const both = (name: keyof Selectors): string | undefined =>
    [kind[name], options[name]].filter(Boolean).join() || undefined;
  return { ...options, labelSelector: both('labelSelector'), fieldSelector: both('fieldSelector') };
}

const noQuery = new URLSearchParams();

/** Also accepts the API's own spellings, `'All'` and `['All']`, which must never cause a write. */
const isDryRun = (option: unknown): boolean =>
  option === true || option === 'All' || (Array.isArray(option) && option.includes('All'));

/** Converts options to query parameters. A subresource is a part of the path. */
function queryOf({ dryRun, ...others }: Readonly<Record<string, unknown>>): URLSearchParams {
  const entries = Object.entries(isDryRun(dryRun) ? { ...others, dryRun: 'All' } : others)
    .filter(([name, value]) => value !== undefined && name !== 'subresource')
    .map(([name, value]): [string, string] => [name, String(value)]);
  return entries.length === 0 ? noQuery : new URLSearchParams(entries);
}

/** A deletion sends its options in the body, as a DeleteOptions object. */
const deletionBody = ({ dryRun, ...options }: DeleteOptions): Json =>
  copyAsJson(isDryRun(dryRun) ? { ...options, dryRun: ['All'] } : options);

/** Returns a JSON copy, so that the caller's object is never mutated or retained. */
function copyAsJson(input: object): Json {
  try {
    return toJson(input);
  } catch (error) {
    throw error instanceof JsonSyntaxError ? badRequest(error.message) : error;
  }
}
