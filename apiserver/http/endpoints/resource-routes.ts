// Routes resource requests. It looks up the resource, checks the URL and method against it, calls
// the REST layer and renders the result in the negotiated format.
import { setImmediate } from 'node:timers/promises';
import { type ApiError, noSuchResource, methodNotAllowed } from '../../apimachinery/api-error.ts';
import { ownValue } from '../../apimachinery/json/json.ts';
import type { ResourceRegistry } from '../../kinds/resource-registry.ts';
import { type Resource, type Verb, allVerbs } from '../../kinds/resource.ts';
import type { Rest, RestRequest } from '../../rest/rest-request.ts';
import type { WatchCache } from '../../storage/cache/watch-cache.ts';
import type { UserInfo } from '../../apimachinery/user-info.ts';
import { yieldIfOverBudget } from '../../../runtime/scheduler/yield.ts';
import type { Tracer } from '../../../store/index.ts';
import { recordReply } from '../audit/reply.ts';
import { contentTypeOf, receiveBody } from '../request-body.ts';
import type { RequestContext, Reply } from '../request-context.ts';
import { Negotiator } from '../response/negotiate.ts';
import {
  convertResponse,
  render,
  reserveEncodingMemory,
  type RenderDeps,
} from '../response/render.ts';
import { isLongRunning, type ResourceInfo } from '../filters/request-info.ts';
import { warningHeader } from '../response/util.ts';

export const methodNotAllowedError = (): ApiError =>
  methodNotAllowed('the server does not allow this method on the requested resource');

const verbs: ReadonlySet<string> = new Set(allVerbs);
const isVerb = (verb: string): verb is Verb => verbs.has(verb);
const verbsWithBody = new Set<Verb>(['create', 'update', 'patch', 'delete', 'deletecollection']);

export interface ResourceRoutesDeps extends RenderDeps {
  readonly trace: Tracer;
  readonly cacheOf: (resource: Resource) => Pick<WatchCache, 'watcherCount' | 'beforeResponse'>;
}

export class ResourceRoutes {
  readonly #resources: ResourceRegistry;
  readonly #restHandler: Rest;
  readonly #deps: ResourceRoutesDeps;
  readonly #onWarning: (text: string) => void;
  readonly #negotiator = new Negotiator();

  /** @param onWarning receives each API warning, because many clients do not display them */
  constructor(
    resources: ResourceRegistry,
    restHandler: Rest,
    deps: ResourceRoutesDeps,
    onWarning: (text: string) => void,
  ) {
    this.#resources = resources;
    this.#restHandler = restHandler;
    this.#deps = deps;
    this.#onWarning = onWarning;
  }

  async handle(context: RequestContext, info: ResourceInfo): Promise<Reply> {
    const resource = this.#resources.find(info.group, info.version, info.plural);
    if (resource === undefined) throw noSuchResource();
    const verb = resolveVerb(resource, info, context.method);
    context.resource = resource;
    // The backend of a proxy request chooses the media type.
    const accept = info.subresource === 'proxy' ? undefined : context.request.headers.accept;
    const media = this.#negotiator.choose(accept, {
      tables: !resource.virtual || resource.plural === 'componentstatuses',
      protobuf: resource.isCustom !== true,
    });
    // Long-running requests hold no APF seat, so their bodies are not buffered.
    const takesBody = verbsWithBody.has(verb) && !isLongRunning(info);
    const rawBody = takesBody ? await receiveBody(context) : noBody;
    // Bodies that arrive together would otherwise all be processed in one event-loop iteration.
    const yielded = yieldIfOverBudget(rawBody.length);
    if (yielded !== undefined) await yielded;
    const body = { bytes: rawBody, contentType: contentTypeOf(context) };
    if (context.isTraced && rawBody.length > 0) {
      const { bytes, contentType } = body;
      this.#deps.trace.mark?.('bodyReceived', { id: context.auditId, contentType, body: bytes });
    }
    if (verb === 'watch') this.#countWatch(context, resource);
    const resolved = { resource, verb, body, onWarning: this.#onWarning };
    const restRequest = new HttpRestRequest(context, info, resolved);
    // While the request log is on, `intercept` runs the request, to record it and to inject faults.
    const reply = await (context.intercept?.(restRequest, this.#restHandler) ??
      this.#restHandler.handle(restRequest));
    // Send a write's watch events before its response, so that controllers act on current caches.
    // The store published the events before it resolved the write, and live watches have scheduled
    // their flushes by now, so this setImmediate runs after them. See "Events before the response"
    // in apiserver/README.md.
    const cache = takesBody ? this.#deps.cacheOf(resource) : undefined;
    if (cache !== undefined && cache.watcherCount > 0) {
      const { namespace, name } = restRequest;
      await cache.beforeResponse({ connection: context.request.socket, namespace, name });
      await setImmediate();
    }
    // A write has been applied by now, so it must not wait or be refused.
    const reserving = takesBody ? undefined : reserveEncodingMemory(context, reply, media);
    if (reserving !== undefined) await reserving;
    const subresource = info.subresource === '' ? undefined : info.subresource;
    const { objectClock } = this.#deps;
    const target = { resource, subresource, media, objectClock };
    if (context.record) {
      const converted = media.as && convertResponse(context, reply, target);
      recordReply(context.record, reply, resolved, converted);
    }
    return render(context, reply, target, this.#deps);
  }

  #countWatch(context: RequestContext, { group, version, plural }: Resource): void {
    const { longRunning } = this.#deps.metrics;
    const key = `${group}/${version}/${plural}`;
    longRunning.set(key, (longRunning.get(key) ?? 0) + 1);
    context.onFinish(() => {
      longRunning.set(key, (longRunning.get(key) ?? 1) - 1);
    });
  }
}

const noBody = new Uint8Array(0);

/**
 * Returns the verb if the resource supports it at this URL. Like a router, it checks the path (404)
 * before the method (405).
 */
function resolveVerb(resource: Resource, info: ResourceInfo, method: string): Verb {
  const { namespace, name, subresource, trailingSegments } = info;
  const isNamespaced = resource.scope === 'Namespaced';
  checkResourceScope(resource, info);
  if (trailingSegments.length > 0 && subresource !== 'proxy') throw noSuchResource();
  if (subresource !== '') return subresourceVerb(resource, info, method);
  // Create-only resources, such as reviews and bindings, have no named or all-namespaces path.
  const isCreateOnly = resource.verbs.every((verb) => verb === 'create');
  if (isCreateOnly && (name !== '' || (isNamespaced && namespace === ''))) throw noSuchResource();
  // Only list and watch work across namespaces. Other verbs get 404 for custom resources and 405
  // for built-in ones.
  const isListOrWatch = info.verb === 'list' || info.verb === 'watch';
  if (isNamespaced && namespace === '' && !isListOrWatch && !resource.virtual) {
    throw resource.isCustom === true ? noSuchResource() : methodNotAllowedError();
  }
  if (name !== '' && info.verb === 'create') throw methodNotAllowedError();
  if (name === '' && (info.verb === 'update' || info.verb === 'patch'))
    throw methodNotAllowedError();
  if (!isVerb(info.verb) || !resource.verbs.includes(info.verb)) throw methodNotAllowedError();
  return info.verb;
}

const emptyNamespacePattern = /\/namespaces\/\/./;

/**
 * Throws 404 if the URL does not fit the resource's scope. A cluster-scoped resource must not be
 * reachable under a namespace, or permissions in that namespace would apply to it. A Namespace
 * counts as being in itself.
 */
export function checkResourceScope({ group, scope }: Resource, info: ResourceInfo): void {
  const { plural, namespace, name, verb, path } = info;
  // The core group is served only under /api.
  if (group === '' && path.startsWith('/apis/')) throw noSuchResource();
  const isNamespaceItself = plural === 'namespaces' && group === '' && namespace === name;
  const fitsScope =
    scope === 'Cluster'
      ? isNamespaceItself || (namespace === '' && !emptyNamespacePattern.test(path))
      : name === '' || namespace !== '' || verb === 'watch';
  if (!fitsScope) throw noSuchResource();
}

function subresourceVerb(resource: Resource, info: ResourceInfo, method: string): Verb {
  const subresource = ownValue(resource.subresources, info.subresource);
  if (subresource === undefined) throw noSuchResource();
  // As in kube-apiserver, OPTIONS was authorized with an empty verb, which only `*` matches.
  if (method === 'OPTIONS' && info.subresource === 'proxy') return 'get';
  const { verb } = info;
  if (!isVerb(verb)) throw methodNotAllowedError();
  const served: readonly string[] = subresource.verbs;
  if (!served.includes('connect') && !served.includes(verb)) throw methodNotAllowedError();
  return verb;
}

interface ResolvedRequest {
  readonly resource: Resource;
  readonly verb: Verb;
  readonly body: { readonly bytes: Uint8Array; readonly contentType: string };
  readonly onWarning: (text: string) => void;
}

/** Adapts an HTTP request to the REST layer. Fields that few verbs need are computed lazily. */
class HttpRestRequest implements RestRequest {
  readonly verb: Verb;
  readonly resource: Resource;
  readonly subresource: string | undefined;
  readonly namespace: string | undefined;
  readonly name: string | undefined;
  readonly body: Uint8Array;
  readonly contentType: string;
  #warnings: string[] | undefined;
  readonly #context: RequestContext;
  readonly #onWarning: (text: string) => void;

  constructor(
    context: RequestContext,
    info: ResourceInfo,
    { resource, verb, body, onWarning }: ResolvedRequest,
  ) {
    const { subresource, namespace, name } = info;
    this.verb = verb;
    this.resource = resource;
    this.subresource = subresource === '' ? undefined : subresource;
    this.namespace = namespace === '' || resource.scope === 'Cluster' ? undefined : namespace;
    this.name = name === '' ? undefined : name;
    this.body = body.bytes;
    this.contentType = body.contentType;
    this.#context = context;
    this.#onWarning = onWarning;
  }

  get id(): string | undefined {
    return this.#context.isTraced ? this.#context.auditId : undefined;
  }

  get query(): URLSearchParams {
    return this.#context.query;
  }

  get subpath(): string | undefined {
    const { info } = this.#context;
    if (this.subresource !== 'proxy' || info.type !== 'resource') return undefined;
    return (
      info.trailingSegments.map((segment) => `/${segment}`).join('') +
      (info.path.endsWith('/') ? '/' : '')
    );
  }

  get search(): string {
    return this.#context.search;
  }

  get user(): UserInfo {
    return this.#context.user;
  }

  get userAgent(): string {
    const { userAgent } = this.#context;
    const slash = userAgent.indexOf('/');
    return slash < 0 ? userAgent : userAgent.slice(0, slash);
  }

  get signal(): AbortSignal {
    return this.#context.signal;
  }

  get isAborted(): boolean {
    return this.#context.isAborted;
  }

  get hold(): RestRequest['hold'] {
    return this.#context.hold;
  }

  get annotate(): RestRequest['annotate'] {
    const { record } = this.#context;
    return record?.annotate.bind(record);
  }

  get auditRequestObject(): RestRequest['auditRequestObject'] {
    const { record } = this.#context;
    return record?.recordRequest.bind(record);
  }

  readonly timeWebhooks = (): (() => void) => {
    const context = this.#context;
    const startMs = context.clock.monotonic();
    return () => {
      context.webhookMs += context.clock.monotonic() - startMs;
    };
  };

  get warnings(): string[] {
    return (this.#warnings ??= []);
  }

  get warn(): RestRequest['warn'] {
    return (text, origin) => {
      if (origin === undefined) this.warnings.push(text);
      const header = warningHeader(text, this.#context.warnings);
      if (header !== undefined) this.#context.warnings.push(header);
      this.#onWarning(text);
    };
  }
}
