// Sends the calls of `frontdesk/client` over HTTP, with the results and errors of the in-process
// client.
import { setMaxListeners } from 'node:events';
import { ApiError, badRequest, errorFromStatus } from '../apiserver/apimachinery/api-error.ts';
import { parseTrustedJson, stringifyJson } from '../apiserver/apimachinery/json/json.ts';
import type {
  ObjectList,
  Stored,
  WatchEvent,
} from '../apiserver/apimachinery/local-client-types.ts';
import type { Call, ChangeSteps, ClientBackend } from '../apiserver/object-client/backend.ts';
import { checkScope, unknownKindError, type Target } from '../apiserver/object-client/target.ts';
import { UsageError } from '../runtime/options/flag-parser.ts';
import { parseWatchEvent, ServerError, type ApiClient, type ApiRequest } from './api-client.ts';
import { withJitter } from './jitter.ts';
import { itemsOf } from './list-items.ts';
import { resourcePath, RestMapper } from './rest-mapper.ts';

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

/** The reason of an error without a Status, as in apimachinery's NewGenericServerResponse. */
const genericReasons: Readonly<Partial<Record<number, string>>> = {
  400: 'BadRequest',
  401: 'Unauthorized',
  403: 'Forbidden',
  404: 'NotFound',
  405: 'MethodNotAllowed',
  429: 'TooManyRequests',
  500: 'InternalError',
  502: 'InternalError',
  503: 'ServiceUnavailable',
  504: 'Timeout',
};

export class HttpBackend implements ClientBackend {
  readonly defaultNamespace: string;
  readonly fieldManager: string;
  readonly #client: ApiClient;
  readonly #mapper: RestMapper;

  constructor(client: ApiClient, fieldManager: string) {
    this.defaultNamespace = client.namespace;
    this.fieldManager = fieldManager;
    this.#client = client;
    this.#mapper = new RestMapper(client);
  }

  async requestObject<T>(call: Call): Promise<T> {
    const body = await this.#send(call);
    // A log is never parsed, because one with a single line of JSON would pass for an object.
    if (call.target.kind === 'Pod' && call.target.subresource === 'log')
      throw badRequest("a Pod's log is text, and this client reads only objects");
    return parseObject<T>(body);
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
    const resource = await this.#mapper.findKind(target, signal);
    if (resource === undefined) throw unknownKindError(target);
    checkScope(target, resource.namespaced);
    let path = resourcePath(resource, namespace, target.name);
    if (target.subresource !== undefined) path += `/${encodeURIComponent(target.subresource)}`;
    if (query.size > 0) path += `?${query.toString()}`;
    const text = body === undefined ? undefined : stringifyJson(body);
    return { method: httpMethods[verb], path, contentType, body: text, signal, onWarning };
  }

  #translate(error: unknown, { target }: Call): unknown {
    if (error instanceof UsageError) return badRequest(error.message);
    if (!(error instanceof ServerError)) return error;
    const { code, status, message, retryAfterSeconds } = error;
    // A 404 that names no object can mean that the CRD is gone, or has another plural or scope now.
    if (code === 404 && status?.details?.name === undefined)
      this.#mapper.invalidate(target.apiVersion);
    const details =
      retryAfterSeconds === undefined ? status?.details : { retryAfterSeconds, ...status?.details };
    return status === undefined
      ? new ApiError(code, genericReasons[code] ?? '', message, { ...(details && { details }) })
      : errorFromStatus({ ...status, code, ...(details && { details }) });
  }
}

function parseObject<T>(body: string): Stored<T> {
  try {
    // Safe because the caller chooses T to match the response.
    return parseTrustedJson(body) as unknown as Stored<T>;
  } catch (cause) {
    const start = JSON.stringify(body.slice(0, 80));
    throw new Error(`the response is not JSON, and starts with ${start}`, { cause });
  }
}
