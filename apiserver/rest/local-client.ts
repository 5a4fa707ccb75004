// Implements LocalClient. Each call goes through the same authorization and verb handlers as an
// HTTP request. The contract is documented in apimachinery/local-client-types.ts.
import { assertAuthorized } from '../auth/authorization/authorizer.js';
import {
  nameFromFieldSelector,
  createLazySelectors,
} from '../auth/authorization/request-selectors.js';
import { ApiError, badRequest, isNamespaces } from '../apimachinery/api-error.js';
import { JsonSyntaxError, parseTrustedJson, toJson } from '../apimachinery/json/json.js';
import { metadataText } from '../apimachinery/json/metadata-offsets.js';
import { apiVersionOf, type Json } from '../apimachinery/kube-object.js';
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
} from '../apimachinery/local-client-types.js';
import type { UserInfo } from '../apimachinery/user-info.js';
import type { Resource, Verb } from '../kinds/resource.js';
import {
  largeObjectBytes,
  yieldToEventLoop,
  yieldBeforeItem,
} from '../../runtime/scheduler/yield.js';
import type { LockHandle } from '../storage/index.js';
import { changedObject } from './change-callback.js';
import {
  resolveCollectionTarget,
  resolveObjectTarget,
  type Target,
} from './local-client-target.js';
import { iterateWatch, parseStoredObject } from './local-watch.js';
import type { ReplyEntry, RestRequest, RestReply } from './rest-request.js';
import type { RestDeps } from './rest-deps.js';
import { RestHandler } from './rest-handler.js';
import { warnAboutUnknownOptions, type ClientMethod } from './unknown-options.js';
import { mediaTypes } from './verbs/patch-body.js';
import type { ResourceRegistry } from '../kinds/resource-registry.js';

export interface ClientOptions {
  /** The default field manager. Defaults to the user name. */
  readonly manager?: string;
  /** Preconditions and extra operations that are added to every write. */
  readonly preconditions?: RestRequest['preconditions'];
  /** Receives every warning, in addition to the call's own `onWarning`. */
  readonly onAnyWarning?: (text: string) => void;
  readonly onRejectedWrite?: (request: RestRequest, error: unknown) => void;
  /** Returns only the `metadata` of single objects, for a caller that would discard the rest. */
  readonly returnsOnlyMetadata?: boolean;
  /** Sees only the served resources, as an HTTP client does. */
  readonly isExternal?: boolean;
}

export const localClient = (
  deps: RestDeps,
  user: UserInfo,
  options: ClientOptions = {},
): LocalClient => new Client(deps, user, options);

interface RequestInput {
  readonly options: CallOptions;
  /** Query parameters in addition to those in `options`. */
  readonly parameters?: Readonly<Record<string, unknown>>;
  readonly value?: Json;
  readonly valueBytes?: number;
  readonly contentType?: string;
  readonly skipLock?: boolean;
}

/** A list passes its selectors in `options`, and deleteCollection in `parameters`. */
const selectorsOf = ({ options, parameters }: RequestInput): Selectors =>
  // Safe because the client's methods only put strings in these fields.
  ({ ...options, ...parameters }) as Selectors;

class Client implements LocalClient {
  readonly #deps: RestDeps;
  readonly #resources: ResourceRegistry;
  readonly #handler: RestHandler;
  readonly #user: UserInfo;
  readonly #manager: string;
  readonly #options: ClientOptions;

  constructor(deps: RestDeps, user: UserInfo, options: ClientOptions) {
    this.#deps = deps;
    this.#resources = options.isExternal === true ? deps.resources.served : deps.resources;
    this.#handler = new RestHandler(deps);
    this.#user = user;
    this.#manager = options.manager ?? user.name;
    this.#options = options;
  }

  async get<T>(ref: ObjectRef, options: GetOptions & SubresourceOptions = {}): Promise<Stored<T>> {
    warnAboutUnknownOptions('get', options);
    return this.#object('get', this.#objectTarget(ref, options), { options });
  }

  async list<T>(kind: KindRef, options: ListOptions = {}): Promise<ObjectList<T>> {
    warnAboutUnknownOptions('list', options);
    const target = this.#collectionTarget(kind);
    return toObjectList(target.resource, await this.#request('list', target, { options }));
  }

  async *watch<T>(kind: KindRef, options: WatchOptions = {}): AsyncGenerator<WatchEvent<T>> {
    warnAboutUnknownOptions('watch', options);
    const reply = await this.#request('watch', this.#collectionTarget(kind), { options });
    if (reply.type === 'watch') yield* iterateWatch<T>(reply.start, options.signal);
  }

  async create<T extends ObjectLike>(object: T, options: WriteOptions = {}): Promise<Stored<T>> {
    warnAboutUnknownOptions('create', options);
    const target = { ...this.#objectTarget(object), name: undefined };
    return this.#object('create', target, { options, value: copyAsJson(object) });
  }

  async update<T extends ObjectLike>(
    object: T,
    options: WriteOptions & SubresourceOptions = {},
  ): Promise<Stored<T>> {
    warnAboutUnknownOptions('update', options);
    return this.#object('update', this.#objectTarget(object, options), {
      options,
      value: copyAsJson(object),
    });
  }

  async patch<T>(
    ref: ObjectRef,
    patch: object,
    options: PatchOptions & SubresourceOptions = {},
  ): Promise<Stored<T>> {
    warnAboutUnknownOptions('patch', options);
    return this.#patch(this.#objectTarget(ref, options), patch, options);
  }

  async change<T>(
    ref: ObjectRef,
    change: (object: Stored<T>) => unknown,
    options: ChangeOptions = {},
  ): Promise<Stored<T>> {
    warnAboutUnknownOptions('change', options);
    const { signal } = options;
    const location = this.#objectTarget(ref, options);
    // The scale subresource reads and writes a Scale. The others take the whole object.
    const target = location.subresource === 'scale' ? location : this.#objectTarget(ref);
    const { storage } = this.#deps;
    const { key } = storage.for(target.resource).locate(target.namespace, target.name ?? '');
    return storage.withLockHandle(async (lock) => {
      await lock.acquireIfContended(key);
      for (let tries = 1; ; tries++) {
        const entry = entryOf('get', await this.#request('get', target, { options: { signal } }));
        const object = await parseEntry<Stored<T>>(entry);
        const returned = await this.#awaitCallback(change(object), lock);
        if (returned === false) return object;
        const value = copyAsJson(
          changedObject(object, returned, () => parseStoredObject<T>(entry)),
        );
        const valueBytes = entry.bytes.length;
        if (valueBytes > largeObjectBytes) await yieldToEventLoop();
        try {
          return await this.#object('update', location, {
            options,
            value,
            valueBytes,
            skipLock: true,
          });
        } catch (error) {
          const isConflict = error instanceof ApiError && error.reason === 'Conflict';
          if (!isConflict || tries >= maxAttempts) throw error;
        }
        await lock.acquire(key);
      }
    });
  }

  /**
   * Releases the lock after a timeout, because the callback may await a write to the same object.
   */
  async #awaitCallback(changing: unknown, lock: LockHandle): Promise<unknown> {
    if (!isThenable(changing)) return changing;
    const cancel = this.#deps.clock.after(maxLockHoldMs, () => {
      lock.release();
    });
    try {
      return await changing;
    } finally {
      cancel();
    }
  }

  async apply<T extends ObjectLike>(
    object: T,
    options: ApplyOptions & SubresourceOptions = {},
  ): Promise<Stored<T>> {
    warnAboutUnknownOptions('apply', options);
    return this.#apply(this.#objectTarget(object, options), object, options);
  }

  async delete<T>(ref: ObjectRef, options: DeleteOptions = {}): Promise<Stored<T> | undefined> {
    warnAboutUnknownOptions('delete', options);
    const reply = await this.#request('delete', this.#objectTarget(ref), deletion(options));
    return reply.type === 'object' && reply.isGone !== true
      ? parseStoredObject(reply.entry)
      : undefined;
  }

  async deleteCollection<T>(
    kind: KindRef,
    { labelSelector, fieldSelector, ...options }: DeleteOptions & Selectors = {},
  ): Promise<ObjectList<T>> {
    warnAboutUnknownOptions('deleteCollection', options);
    const target = this.#collectionTarget(kind, 'default');
    const parameters = { labelSelector, fieldSelector };
    const input = { ...deletion(options), parameters };
    return toObjectList(target.resource, await this.#request('deletecollection', target, input));
  }

  subresource(ref: ObjectRef, subresource: string): Subresource {
    const target = (method: ClientMethod, options: CallOptions): Target => {
      warnAboutUnknownOptions(method, options);
      return this.#objectTarget(ref, { subresource });
    };
    return {
      get: async (options = {}) => this.#object('get', target('get', options), { options }),
      create: async (body, options = {}) =>
        this.#object('create', target('create', options), { options, value: copyAsJson(body) }),
      update: async (object, options = {}) =>
        this.#object('update', target('update', options), { options, value: copyAsJson(object) }),
      patch: async (patch, options = {}) => this.#patch(target('patch', options), patch, options),
      apply: async (object, options = {}) => this.#apply(target('apply', options), object, options),
    };
  }

  #patch<T>(target: Target, patch: object, { type, ...options }: PatchOptions): Promise<T> {
    const contentType = mediaTypes[type ?? (Array.isArray(patch) ? 'json' : 'merge')];
    return this.#object('patch', target, { options, value: copyAsJson(patch), contentType });
  }

  #apply<T>(target: Target, configuration: object, options: ApplyOptions): Promise<T> {
    return this.#object('patch', target, {
      options,
      parameters: { fieldManager: options.fieldManager ?? this.#manager },
      value: copyAsJson(configuration),
      contentType: mediaTypes.apply,
    });
  }

  async #object<T>(verb: Verb, target: Target, input: RequestInput): Promise<T> {
    const reply = await this.#request(verb, target, input);
    // Safe because the caller chooses T to match the response.
    if (reply.type === 'status') return toJson(reply.status) as T;
    const entry = entryOf(verb, reply);
    if (this.#options.returnsOnlyMetadata !== true) return parseEntry(entry);
    const metadata = entry.decoded?.metadata ?? parseTrustedJson(metadataText(entry.bytes));
    // Safe because the caller has asked for this form.
    return { metadata } as T;
  }

  async #request(verb: Verb, target: Target, input: RequestInput): Promise<RestReply> {
    // An aborted watch ends without an error.
    if (verb !== 'watch') input.options.signal?.throwIfAborted();
    const { resource, namespace = '', name = '', subresource = '' } = target;
    if (name === '' && namedVerbs.has(verb)) throw badRequest('resource name may not be empty');
    const { group, version, plural } = resource;
    const { fieldSelector = '', labelSelector = '' } = selectorsOf(input);
    const location = {
      namespace: isNamespaces(resource) ? name : namespace,
      name: name || nameFromFieldSelector(verb, fieldSelector),
      subresource,
      selection: createLazySelectors(verb, fieldSelector, labelSelector),
    };
    const { authorizer, auditHook } = this.#deps;
    const about = { group, version, plural, ...location };
    const work = async (request: RestRequest): Promise<RestReply> => {
      await assertAuthorized(authorizer, { user: this.#user, verb, resource: about, path: '' });
      return this.#handler.handle(request);
    };
    const request = this.#buildRequest(verb, target, input);
    if (reads.has(verb)) return work(request);
    const reply = auditHook === undefined ? work(request) : auditHook(request, work);
    const onRejected = this.#options.onRejectedWrite;
    if (onRejected !== undefined)
      reply.catch((error: unknown) => {
        onRejected(request, error);
      });
    return reply;
  }

  #buildRequest(verb: Verb, target: Target, input: RequestInput): RestRequest {
    const { options, parameters, value, valueBytes, contentType, skipLock } = input;
    const { signal = neverAborted, onWarning, ...queryOptions } = options;
    const warnings: string[] | undefined = onWarning && [];
    const { onAnyWarning, preconditions } = this.#options;
    return {
      verb,
      ...target,
      subresource: target.subresource,
      query: queryOf({ ...queryOptions, ...parameters }),
      user: this.#user,
      userAgent: this.#manager,
      contentType: contentType ?? '',
      body: noBody,
      value,
      valueBytes,
      preconditions,
      skipLock,
      signal,
      warnings,
      warn: (text, origin) => {
        if (origin === undefined) warnings?.push(text);
        onWarning?.(text);
        onAnyWarning?.(text);
      },
    };
  }

  #objectTarget(ref: ObjectRef, { subresource = '' }: SubresourceOptions = {}): Target {
    const target = resolveObjectTarget(this.#resources, ref);
    return subresource === '' ? target : { ...target, subresource };
  }

  #collectionTarget(kind: KindRef, defaultNamespace?: string): Target {
    return resolveCollectionTarget(this.#resources, kind, defaultNamespace);
  }
}

function entryOf(verb: Verb, reply: RestReply): ReplyEntry {
  if (reply.type !== 'object') throw new Error(`${verb} was answered with a ${reply.type}`);
  return reply.entry;
}

async function parseEntry<T>({ bytes }: ReplyEntry): Promise<T> {
  if (bytes.length <= largeObjectBytes) return parseStoredObject({ bytes });
  await yieldToEventLoop();
  const object: T = parseStoredObject({ bytes });
  await yieldToEventLoop();
  return object;
}

/** Detects thenables, since promises of other libraries and realms are not `Promise` instances. */
const isThenable = (value: unknown): value is PromiseLike<unknown> =>
  typeof value === 'object' && value !== null && 'then' in value;

const reads: ReadonlySet<Verb> = new Set(['get', 'list', 'watch']);

/** The verbs that require a name. Over HTTP, an empty name would address the collection. */
const namedVerbs: ReadonlySet<Verb> = new Set(['get', 'update', 'patch', 'delete']);

/** How long an async `change` callback may hold the object's lock. */
const maxLockHoldMs = 20;

/** The number of attempts after which `change` gives up on conflicts. */
const maxAttempts = 100;

const neverAborted = new AbortController().signal;
const noBody = new Uint8Array();
const noQuery = new URLSearchParams();

/** Also accepts the API's own spellings, `'All'` and `['All']`, which must never cause a write. */
const isDryRun = (option: unknown): boolean =>
  option === true || option === 'All' || (Array.isArray(option) && option.includes('All'));

/** Converts options to query parameters. */
function queryOf({ dryRun, ...others }: Readonly<Record<string, unknown>>): URLSearchParams {
  const entries = Object.entries(isDryRun(dryRun) ? { ...others, dryRun: 'All' } : others)
    .filter(([, value]) => value !== undefined)
    .map(([name, value]): [string, string] => [name, String(value)]);
  return entries.length === 0 ? noQuery : new URLSearchParams(entries);
}

/** Sends the options in the body, as a DeleteOptions object. */
function deletion(all: DeleteOptions): RequestInput {
  const { signal, onWarning, dryRun, preconditions, ...options } = all;
  const isDry = isDryRun(dryRun) ? { dryRun: ['All'] } : {};
  return {
    options: { signal, onWarning },
    value: copyAsJson({ ...options, ...isDry, preconditions }),
  };
}

/** Returns a JSON copy, so that the caller's object is never mutated or retained. */
function copyAsJson(input: object): Json {
  try {
    return toJson(input);
  } catch (error) {
    throw error instanceof JsonSyntaxError ? badRequest(error.message) : error;
  }
}

async function toObjectList<T>(resource: Resource, reply: RestReply): Promise<ObjectList<T>> {
  if (reply.type !== 'list') throw new Error(`a list was answered with a ${reply.type}`);
  const { revision, entries, continueToken, remainingItemCount } = reply.page;
  const items: Stored<T>[] = [];
  for (const entry of entries) {
    await yieldBeforeItem(entry.bytes.length);
    items.push(parseStoredObject(entry));
  }
  const metadata = {
    resourceVersion: String(revision),
    ...(continueToken === undefined ? {} : { continue: continueToken }),
    ...(remainingItemCount === undefined ? {} : { remainingItemCount }),
  };
  return {
    apiVersion: apiVersionOf(resource.group, resource.version),
    kind: resource.listKind,
    metadata,
    items,
  };
}
