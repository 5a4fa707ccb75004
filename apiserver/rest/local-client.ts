// The backend of the in-process client. Each call goes through the same authorization and verb
// handlers as an HTTP request.
import { assertAuthorized } from '../auth/authorization/authorizer.ts';
import {
  nameFromFieldSelector,
  createLazySelectors,
} from '../auth/authorization/request-selectors.ts';
import { isNamespaces } from '../apimachinery/api-error.ts';
import { parseTrustedJson, toJson } from '../apimachinery/json/json.ts';
import { metadataText } from '../apimachinery/json/metadata-offsets.ts';
import { apiVersionOf, parseApiVersion } from '../apimachinery/kube-object.ts';
import type {
  LocalClient,
  ObjectList,
  Stored,
  WatchEvent,
} from '../apimachinery/local-client-types.ts';
import type { UserInfo } from '../apimachinery/user-info.ts';
import type { Resource, Verb } from '../kinds/resource.ts';
import {
  largeObjectBytes,
  yieldToEventLoop,
  yieldBeforeItem,
} from '../../runtime/scheduler/yield.ts';
import type { LockHandle } from '../storage/index.ts';
import type { Call, ChangeSteps, ClientBackend } from '../object-client/backend.ts';
import { ObjectClient } from '../object-client/object-client.ts';
import { checkScope, unknownKindError, type Target } from '../object-client/target.ts';
import { iterateWatch, parseStoredObject } from './local-watch.ts';
import type { ReplyEntry, RestRequest, RestReply } from './rest-request.ts';
import type { RestDeps } from './rest-deps.ts';
import { RestHandler } from './rest-handler.ts';
import type { ResourceRegistry } from '../kinds/resource-registry.ts';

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
  /** For a caller that changes only metadata. Its writes prune no stored field of a custom resource. */
  readonly keepsStoredFields?: boolean;
  /** Sees only the served resources, as an HTTP client does. */
  readonly isExternal?: boolean;
}

export const localClient = (
  deps: RestDeps,
  user: UserInfo,
  options: ClientOptions = {},
): LocalClient => new ObjectClient(new LocalBackend(deps, user, options));

/** A `change` knows the size of its object, and manages the lock itself. */
type WriteHints = Pick<RestRequest, 'valueBytes' | 'skipLock'>;

class LocalBackend implements ClientBackend {
  readonly defaultNamespace = 'default';
  readonly fieldManager: string;
  readonly #deps: RestDeps;
  readonly #resources: ResourceRegistry;
  readonly #handler: RestHandler;
  readonly #user: UserInfo;
  readonly #options: ClientOptions;

  constructor(deps: RestDeps, user: UserInfo, options: ClientOptions) {
    this.#deps = deps;
    this.#resources = options.isExternal === true ? deps.resources.served : deps.resources;
    this.#handler = new RestHandler(deps);
    this.#user = user;
    this.fieldManager = options.manager ?? user.name;
    this.#options = options;
  }

  async requestObject<T>(call: Call, hints?: WriteHints): Promise<T> {
    const reply = await this.#request(call, hints);
    // Safe because the caller chooses T to match the response.
    if (reply.type === 'status') return toJson(reply.status) as T;
    const entry = entryOf(call.verb, reply);
    if (this.#options.returnsOnlyMetadata !== true) return parseEntry(entry);
    const metadata = entry.decoded?.metadata ?? parseTrustedJson(metadataText(entry.bytes));
    // Safe because the caller has asked for this form.
    return { metadata } as T;
  }

  async requestList<T>(call: Call): Promise<ObjectList<T>> {
    return toObjectList(this.#resolve(call.target).resource, await this.#request(call));
  }

  async delete<T>(call: Call): Promise<Stored<T> | undefined> {
    const reply = await this.#request(call);
    return reply.type === 'object' && reply.isGone !== true
      ? parseStoredObject(reply.entry)
      : undefined;
  }

  async *watch<T>(call: Call): AsyncGenerator<WatchEvent<T>> {
    const reply = await this.#request(call);
    if (reply.type !== 'watch') return;
    // Unlike a watch over HTTP, this one has a timeout only if the caller sets it.
    const hasTimeout = Number(call.query.get('timeoutSeconds')) > 0;
    yield* iterateWatch<T>(reply.start, call.signal, hasTimeout ? reply.timeoutMs : undefined);
  }

  /** After a conflict, a change takes the object's lock, so that its next attempt succeeds. */
  withChangeSteps<T>(target: Target, work: (steps: ChangeSteps) => Promise<T>): Promise<T> {
    const { storage } = this.#deps;
    const { resource, namespace } = this.#resolve(target);
    const { key } = storage.for(resource).locate(namespace, target.name ?? '');
    return storage.withLockHandle(async (lock) => {
      await lock.acquireIfContended(key);
      let valueBytes = 0;
      return work({
        read: async <Read>(call: Call) => {
          const entry = entryOf('get', await this.#request(call));
          valueBytes = entry.bytes.length;
          const object = await parseEntry<Stored<Read>>(entry);
          return { object, original: () => parseStoredObject<Read>(entry) };
        },
        awaitCallback: (result) => this.#awaitCallback(result, lock),
        write: async (call) => {
          if (valueBytes > largeObjectBytes) await yieldToEventLoop();
          const hints = { valueBytes, skipLock: true };
          return lock.holdDuringAdmission(this.requestObject(call, hints), this.#deps.clock);
        },
        waitAfterConflict: () => lock.acquire(key),
      });
    });
  }

  /**
   * Releases the lock after a timeout, because the callback may await a write to the same object.
   */
  async #awaitCallback(changing: unknown, lock: LockHandle): Promise<unknown> {
    if (!isThenable(changing)) return changing;
    return lock.holdDuring(Promise.resolve(changing), this.#deps.clock, maxLockHoldMs);
  }

  async #request(call: Call, hints: WriteHints = {}): Promise<RestReply> {
    const request = this.#buildRequest(call, hints);
    const { verb, resource, namespace = '', name = '', subresource = '', query } = request;
    const { group, version, plural } = resource;
    const fieldSelector = query.get('fieldSelector') ?? '';
    const labelSelector = query.get('labelSelector') ?? '';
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
    if (reads.has(verb)) return work(request);
    const reply = auditHook === undefined ? work(request) : auditHook(request, work);
    const onRejected = this.#options.onRejectedWrite;
    if (onRejected !== undefined)
      reply.catch((error: unknown) => {
        onRejected(request, error);
      });
    return reply;
  }

  #buildRequest(call: Call, { valueBytes, skipLock }: WriteHints): RestRequest {
    const { verb, target, query, body, contentType, signal = neverAborted, onWarning } = call;
    const { resource, namespace } = this.#resolve(target);
    const warnings: string[] | undefined = onWarning && [];
    const { onAnyWarning, preconditions, keepsStoredFields = false } = this.#options;
    return {
      verb,
      resource,
      namespace,
      name: target.name,
      subresource: target.subresource,
      query,
      user: this.#user,
      userAgent: this.fieldManager,
      contentType: contentType ?? '',
      body: noBody,
      value: body,
      valueBytes,
      preconditions,
      skipLock,
      keepsStoredFields: keepsStoredFields && resource.isCustom,
      signal,
      warnings,
      warn: (text, origin) => {
        if (origin === undefined) warnings?.push(text);
        onWarning?.(text);
        onAnyWarning?.(text);
      },
    };
  }

  #resolve(target: Target): Pick<RestRequest, 'resource' | 'namespace'> {
    const { group, version } = parseApiVersion(target.apiVersion);
    const resource = this.#resources.findKind(group, version, target.kind);
    if (resource === undefined) throw unknownKindError(target);
    const isNamespaced = resource.scope === 'Namespaced';
    checkScope(target, isNamespaced);
    return { resource, namespace: isNamespaced ? target.namespace : undefined };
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

/** How long an async `change` callback may hold the object's lock. */
const maxLockHoldMs = 20;

const neverAborted = new AbortController().signal;
const noBody = new Uint8Array();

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
