// Resource requests: finds the row, checks that the URL's form and the method fit it, and hands a RestCall
// to rest/. What comes back is rendered in the form the client accepts.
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

  /** @param tellWarning gets what clients are warned of: many of them show it to nobody */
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
    // Long requests have no seat, so nothing is kept for them.
    const takesBody = writesBody.has(verb) && !isLongRunning(info);
    const sent = takesBody ? await receiveBody(call) : noBody;
    // Bodies that came together in one turn end in it, too.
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

/** The verb, if this resource has it in this place. Order of the checks as a router's: path, then method. */
function checkForm(resource: Resource, info: ResourceInfo): Verb {
  const { namespace, name, subresource, rest } = info;
  const isNamespaced = resource.scope === 'Namespaced';
  checkPlace(resource, info);
  if (rest.length > 0 && subresource !== 'proxy') throw noSuchResource();
  if (subresource !== '') return subresourceVerb(resource, info);
  // A review or a binding is sent to one path; there is none below it, nor one across namespaces.
  const isOnlySent = resource.verbs.every((verb) => verb === 'create');
  if (isOnlySent && (name !== '' || (isNamespaced && namespace === ''))) throw noSuchResource();
  // Across all namespaces one can only look. Custom resources have no other paths there; built-in ones have the path.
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
 * What is of the whole cluster is not found below a namespace: who has all rights there would have them over it, too. A Namespace
 * counts as in itself.
 */
export function checkPlace({ group, scope }: Resource, info: ResourceInfo): void {
  const { plural, namespace, name, verb, path } = info;
  // The core group has no name, and its place is below /api.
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

/** A RestCall over a Call: what few verbs need is computed when they ask. */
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

  /** For withNameSelector. */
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

/** The old form /watch/.../NAME is a watch of the collection with a field selector. */
function withNameSelector({ name, sentQuery }: HttpRestCall): URLSearchParams {
  if (name === undefined) return sentQuery;
  const query = new URLSearchParams(sentQuery);
  const given = query.get('fieldSelector') ?? '';
  query.set('fieldSelector', `${given}${given === '' ? '' : ','}metadata.name=${name}`);
  return query;
}
