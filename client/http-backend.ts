// Sends the calls of `frontdesk/client` over HTTP, with the results and errors of the in-process
// client.
import { setMaxListeners } from 'node:events';
import { ApiError, badRequest, errorFromStatus } from '../apiserver/apimachinery/api-error.js';
import { parseTrustedJson, stringifyJson } from '../apiserver/apimachinery/json/json.js';
import type {
  ObjectList,
  Stored,
  WatchEvent,
} from '../apiserver/apimachinery/local-client-types.js';
import type { Call, ChangeSteps, ClientBackend } from '../apiserver/object-client/backend.js';
import { unknownKindError, type Target } from '../apiserver/object-client/target.js';
import { UsageError } from '../runtime/flag-parser.js';
import { parseWatchEvent, ServerError, type ApiClient, type ApiRequest } from './api-client.js';
import { withJitter } from './jitter.js';
import { itemsOf } from './list-items.js';
import { readResources, resourcePath, type ServedResource } from './rest-mapper.js';

const httpMethods: Readonly<Record<Call['verb'], string>> = {
  get: 'GET',
  list: 'GET',
  watch: 'GET',
  create: 'POST',
  update: 'PUT',
  patch: 'PATCH',
  delete: 'DELETE',
  deletecollection: 'DELETE',
};

/** After a conflict, `change` waits for a random time of up to this much for each attempt so far. */
const conflictDelayStepMs = 10;

interface PendingDiscovery {
  readonly signal: AbortSignal | undefined;
  readonly resources: Promise<readonly ServedResource[]>;
}

export class HttpBackend implements ClientBackend {
  readonly defaultNamespace: string;
  readonly isStrictOnDeletion = true;
  readonly fieldManager: string;
  readonly #client: ApiClient;
  /** Both maps have an apiVersion as their key. */
  readonly #resources = new Map<string, readonly ServedResource[]>();
  readonly #pendingDiscoveries = new Map<string, PendingDiscovery>();

  constructor(client: ApiClient, fieldManager: string) {
    this.defaultNamespace = client.namespace;
    this.fieldManager = fieldManager;
    this.#client = client;
  }

  async requestObject<T>(call: Call): Promise<T> {
    return parseObject<T>(await this.#send(call));
  }

  async requestList<T>(call: Call): Promise<ObjectList<T>> {
    const list = await this.requestObject<ObjectList<T>>(call);
    // A list of custom resources ends with an empty token instead of none.
    const { continue: token, ...ofLastPage } = list.metadata;
    // Safe because `itemsOf` only adds fields to the items.
    const items = (itemsOf(list) ?? []) as Stored<T>[];
    return { ...list, metadata: token ? list.metadata : ofLastPage, items };
  }

  async delete<T>(call: Call): Promise<Stored<T> | undefined> {
    // For an object that is gone, the response is a Status or the object's last state.
    const object = await this.requestObject<Stored<T>>(call);
    const { deletionTimestamp, deletionGracePeriodSeconds, finalizers = [] } = object.metadata;
    const isDelayed = deletionGracePeriodSeconds !== 0 || finalizers.length > 0;
    return deletionTimestamp !== undefined && isDelayed ? object : undefined;
  }

  async *watch<T>(call: Call): AsyncGenerator<WatchEvent<T>> {
    try {
      for await (const line of this.#client.lines(await this.#toRequest(call)))
        yield parseWatchEvent<T>(line);
    } catch (error) {
      if (call.signal?.aborted !== true) throw this.#translate(error, call);
    }
  }

  withChangeSteps<T>(_target: Target, work: (steps: ChangeSteps) => Promise<T>): Promise<T> {
    return work({
      read: async <Read>(call: Call) => {
        const body = await this.#send(call);
        return { object: parseObject<Read>(body), original: () => parseObject<Read>(body) };
      },
      awaitCallback: (result) => Promise.resolve(result),
      write: (call) => this.requestObject(call),
      waitAfterConflict: (attempt) => this.#client.pause(withJitter(attempt * conflictDelayStepMs)),
    });
  }

  async #send(call: Call): Promise<string> {
    try {
      return (await this.#client.send(await this.#toRequest(call))).body;
    } catch (error) {
      call.signal?.throwIfAborted();
      throw this.#translate(error, call);
    }
  }

  async #toRequest(call: Call): Promise<ApiRequest> {
    const { verb, target, body, contentType, signal, onWarning } = call;
    // Many concurrent calls may share one signal.
    if (signal !== undefined) setMaxListeners(0, signal);
    const query = new URLSearchParams(call.query);
    if (verb === 'watch') query.set('watch', 'true');
    const hasManager = verb === 'create' || verb === 'update' || verb === 'patch';
    if (hasManager && !query.has('fieldManager')) query.set('fieldManager', this.fieldManager);

    // As in the API, the empty namespace of a list or a watch stands for all namespaces.
    const isClusterWide = target.namespace === '' && (verb === 'list' || verb === 'watch');
    const namespace = isClusterWide ? undefined : target.namespace;
    let path = resourcePath(await this.#findResource(call), namespace, target.name);
    if (target.subresource !== undefined) path += `/${encodeURIComponent(target.subresource)}`;
    if (query.size > 0) path += `?${query.toString()}`;
    const text = body === undefined ? undefined : stringifyJson(body);
    return { method: httpMethods[verb], path, contentType, body: text, signal, onWarning };
  }

  /** An unknown kind is looked up on each call, so that a new CRD is found. */
  async #findResource({ target, signal }: Call): Promise<ServedResource> {
    const hasKind = ({ kind }: ServedResource): boolean => kind === target.kind;
    const resource =
      this.#resources.get(target.apiVersion)?.find(hasKind) ??
      (await this.#discover(target.apiVersion, signal)).find(hasKind);
    if (resource === undefined) throw unknownKindError(target);
    return resource;
  }

  /** Concurrent calls share one request if they have the same signal, which can cancel it. */
  async #discover(
    apiVersion: string,
    signal: AbortSignal | undefined,
  ): Promise<readonly ServedResource[]> {
    let pending = this.#pendingDiscoveries.get(apiVersion);
    if (pending === undefined || pending.signal !== signal) {
      pending = { signal, resources: readResources(this.#client, apiVersion, signal) };
      this.#pendingDiscoveries.set(apiVersion, pending);
    }
    try {
      const resources = await pending.resources;
      this.#resources.set(apiVersion, resources);
      return resources;
    } catch (error) {
      if (error instanceof ServerError && error.code === 404) return [];
      throw error;
    } finally {
      this.#pendingDiscoveries.delete(apiVersion);
    }
  }

  #translate(error: unknown, { target }: Call): unknown {
    if (error instanceof UsageError) return badRequest(error.message);
    if (!(error instanceof ServerError)) return error;
    const { code, status, message } = error;
    // A 404 that names no object can mean that the CRD is gone, or has another plural or scope now.
    if (code === 404 && status?.details?.name === undefined)
      this.#resources.delete(target.apiVersion);
    return status === undefined
      ? new ApiError(code, '', message)
      : errorFromStatus({ ...status, code });
  }
}

const parseObject = <T>(body: string): Stored<T> =>
  // Safe because the caller chooses T to match the response.
  parseTrustedJson(body) as unknown as Stored<T>;
