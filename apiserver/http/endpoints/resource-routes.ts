// Routes resource requests. It looks up the resource, checks the URL and method against it, calls
// the REST layer and renders the result in the negotiated format.
import { ApiError, noSuchResource } from '../../apimachinery/api-error.js';
import type { Catalog } from '../../kinds/resource-registry.js';
import type { Resource, Verb } from '../../kinds/resource.js';
import type { Rest, RestCall } from '../../rest/rest-request.js';
import type { UserInfo } from '../../apimachinery/user-info.js';
import { shareTurn } from '../../../runtime/scheduler/yield.js';
import type { Tracer } from '../../../store/index.js';
import { noteReply } from '../audit/reply.js';
import { contentTypeOf, receiveBody } from '../request-body.js';
import { BodyForms, type Body } from '../request-body-decoders.js';
import type { Call, Reply } from '../request-context.js';
import { Negotiator } from '../response/negotiate.js';
import { render, type RenderParts } from '../response/render.js';
import { isLongRunning, type ResourceInfo } from '../filters/request-info.js';
import { warningHeader } from '../response/warning.js';

export const noSuchMethod = (): ApiError =>
  new ApiError(
    405,
    'MethodNotAllowed',
    'the server does not allow this method on the requested resource',
    { details: {} },
  );

const verbs: ReadonlySet<string> = new Set<Verb>([
  'create',
  'delete',
  'deletecollection',
  'get',
  'list',
  'patch',
  'update',
  'watch',
]);
const isVerb = (verb: string): verb is Verb => verbs.has(verb);
const writesBody = new Set<Verb>(['create', 'update', 'patch', 'delete', 'deletecollection']);

export class ResourceRoutes {
  readonly #catalog: Catalog;
  readonly #rest: Rest;
  readonly #parts: RenderParts & { readonly trace: Tracer };
  readonly #tellWarning: (text: string) => void;
  readonly #negotiator = new Negotiator();
  readonly #forms = new BodyForms();

  /** @param onWarning receives each API warning, because many clients do not display them */
  constructor(
    catalog: Catalog,
    rest: Rest,
    parts: RenderParts & { readonly trace: Tracer },
    tellWarning: (text: string) => void,
  ) {
    this.#catalog = catalog;
    this.#rest = rest;
    this.#parts = parts;
    this.#tellWarning = tellWarning;
  }

  async handle(call: Call, info: ResourceInfo): Promise<Reply> {
    const resource = this.#catalog.find(info.group, info.version, info.plural);
    if (resource === undefined) throw noSuchResource();
    const verb = checkForm(resource, info);
    call.isServed = true;
    const media = this.#negotiator.choose(call.request.headers.accept, {
      tables: !resource.virtual,
      protobuf: resource.isCustom !== true,
    });
    // Long-running requests hold no APF seat, so their bodies are not buffered.
    const takesBody = writesBody.has(verb) && !isLongRunning(info);
    const sent = takesBody ? await receiveBody(call) : noBody;
    // Bodies that arrive together would otherwise all be processed in one event-loop iteration.
    const waits = shareTurn(sent.length);
    if (waits !== undefined) await waits;
    const read = this.#forms.read(sent, contentTypeOf(call));
    const body = read instanceof Promise ? await read : read;
    if (call.isTold && sent.length > 0) {
      const { bytes, contentType } = body;
      this.#parts.trace.mark?.('sent', { id: call.auditId, contentType, body: bytes });
    }
    if (verb === 'watch') this.#countWatch(call, resource);
    const asked = { resource, verb, body, tellWarning: this.#tellWarning };
    const reply = await this.#rest.handle(new HttpRestCall(call, info, asked));
    if (call.record) noteReply(call.record, reply, asked);
    const subresource = info.subresource === '' ? undefined : info.subresource;
    return render(call, reply, { resource, subresource, media }, this.#parts);
  }

  #countWatch(call: Call, { group, version, plural }: Resource): void {
    const { longRunning } = this.#parts.metrics;
    const key = `${group}/${version}/${plural}`;
    longRunning.set(key, (longRunning.get(key) ?? 0) + 1);
    call.onFinish(() => {
      longRunning.set(key, (longRunning.get(key) ?? 1) - 1);
    });
  }
}

const noBody = new Uint8Array(0);

/**
 * Returns the verb if the resource supports it at this URL. Like a router, it checks the path (404)
 * before the method (405).
 */
function checkForm(resource: Resource, info: ResourceInfo): Verb {
  const { namespace, name, subresource, rest } = info;
  const isNamespaced = resource.scope === 'Namespaced';
  checkPlace(resource, info);
  if (rest.length > 0 && subresource !== 'proxy') throw noSuchResource();
  if (subresource !== '') return subresourceVerb(resource, info);
  // Create-only resources, such as reviews and bindings, have no named or all-namespaces path.
  const isOnlySent = resource.verbs.every((verb) => verb === 'create');
  if (isOnlySent && (name !== '' || (isNamespaced && namespace === ''))) throw noSuchResource();
  // Only list and watch work across namespaces. Other verbs get 404 for custom resources and 405
  // for built-in ones.
  const looks = info.verb === 'list' || info.verb === 'watch';
  if (isNamespaced && namespace === '' && !looks && !resource.virtual) {
    throw resource.isCustom === true ? noSuchResource() : noSuchMethod();
  }
  if (name !== '' && info.verb === 'create') throw noSuchMethod();
  if (name === '' && (info.verb === 'update' || info.verb === 'patch')) throw noSuchMethod();
  if (!isVerb(info.verb) || !resource.verbs.includes(info.verb)) throw noSuchMethod();
  return info.verb;
}

const belowNoName = /\/namespaces\/\/./;

/**
 * Throws 404 if the URL does not fit the resource's scope. A cluster-scoped resource must not be
 * reachable under a namespace, or permissions in that namespace would apply to it. A Namespace
 * counts as being in itself.
 */
export function checkPlace({ group, scope }: Resource, info: ResourceInfo): void {
  const { plural, namespace, name, verb, path } = info;
  // The core group is served only under /api.
  if (group === '' && path.startsWith('/apis/')) throw noSuchResource();
  const isItself = plural === 'namespaces' && group === '' && namespace === name;
  const isFound =
    scope === 'Cluster'
      ? isItself || (namespace === '' && !belowNoName.test(path))
      : name === '' || namespace !== '' || verb === 'watch';
  if (!isFound) throw noSuchResource();
}

function subresourceVerb(resource: Resource, info: ResourceInfo): Verb {
  const subresource = Object.hasOwn(resource.subresources, info.subresource)
    ? resource.subresources[info.subresource]
    : undefined;
  if (subresource === undefined) throw noSuchResource();
  const { verb } = info;
  if (!isVerb(verb)) throw noSuchMethod();
  const served: readonly string[] = subresource.verbs;
  if (!served.includes('connect') && !served.includes(verb)) throw noSuchMethod();
  return verb;
}

interface Asked {
  readonly resource: Resource;
  readonly verb: Verb;
  readonly body: Body;
  readonly tellWarning: (text: string) => void;
}

/** Adapts an HTTP request to the REST layer. Fields that few verbs need are computed lazily. */
class HttpRestCall implements RestCall {
  readonly verb: Verb;
  readonly resource: Resource;
  readonly subresource: string | undefined;
  readonly namespace: string | undefined;
  readonly name: string | undefined;
  readonly body: Uint8Array;
  readonly contentType: string;
  readonly #call: Call;
  readonly #tellWarning: (text: string) => void;
  #query: URLSearchParams | undefined;

  constructor(call: Call, info: ResourceInfo, { resource, verb, body, tellWarning }: Asked) {
    const { subresource, namespace, name } = info;
    this.verb = verb;
    this.resource = resource;
    this.subresource = subresource === '' ? undefined : subresource;
    this.namespace = namespace === '' || resource.scope === 'Cluster' ? undefined : namespace;
    this.name = name === '' ? undefined : name;
    this.body = body.bytes;
    this.contentType = body.contentType;
    this.#call = call;
    this.#tellWarning = tellWarning;
  }

  get id(): string | undefined {
    return this.#call.isTold ? this.#call.auditId : undefined;
  }

  get query(): URLSearchParams {
    this.#query ??= this.verb === 'watch' ? withNameSelector(this) : this.#call.query;
    return this.#query;
  }

  /** The query as the client sent it, for `withNameSelector`. */
  get sentQuery(): URLSearchParams {
    return this.#call.query;
  }

  get user(): UserInfo {
    return this.#call.user;
  }

  get userAgent(): string {
    const { userAgent } = this.#call;
    const slash = userAgent.indexOf('/');
    return slash < 0 ? userAgent : userAgent.slice(0, slash);
  }

  get signal(): AbortSignal {
    return this.#call.signal;
  }

  get annotate(): RestCall['annotate'] {
    const { record } = this.#call;
    return (
      record &&
      ((key, value) => {
        record.annotate(key, value);
      })
    );
  }

  get noteBody(): RestCall['noteBody'] {
    const { record } = this.#call;
    return (
      record &&
      ((value) => {
        record.sent(value);
      })
    );
  }

  get warn(): (text: string) => void {
    return (text) => {
      const header = warningHeader(text, this.#call.warnings);
      if (header !== undefined) this.#call.warnings.push(header);
      this.#tellWarning(text);
    };
  }
}

/** Translates the legacy /watch/.../NAME path into a collection watch with a field selector. */
function withNameSelector({ name, sentQuery }: HttpRestCall): URLSearchParams {
  if (name === undefined) return sentQuery;
  const query = new URLSearchParams(sentQuery);
  const given = query.get('fieldSelector') ?? '';
  query.set('fieldSelector', `${given}${given === '' ? '' : ','}metadata.name=${name}`);
  return query;
}
