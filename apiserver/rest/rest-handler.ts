// Dispatches a verb on a resource or subresource to its handler.
import { methodNotSupported, noSuchResource } from '../apimachinery/api-error.ts';
import type { Resource, Verb } from '../kinds/resource.ts';
import { toApiError } from '../storage/index.ts';
import { handleConvertedRead } from './conversion/convert-reads.ts';
import { CrdChangedError } from './crd-precondition.ts';
import { warnOfOmittedDefaults } from './omitted-defaults.ts';
import { create } from './verbs/create.ts';
import { removeCollection } from './verbs/delete-collection.ts';
import { remove } from './verbs/delete.ts';
import { get } from './verbs/get.ts';
import { list } from './verbs/list.ts';
import { patch } from './verbs/patch.ts';
import { withRequestChanges, type Rest, type RestRequest, type RestReply } from './rest-request.ts';
import type { RestDeps } from './rest-deps.ts';
import { review } from './reviews.ts';
import { handleSubresource } from './subresources/subresources.ts';
import { update } from './verbs/update.ts';
import { watch } from './verbs/watch.ts';

/** Reads run in the storage version and are then converted. Writes run in the requested version. */
const readVerbs: ReadonlySet<Verb> = new Set(['get', 'list', 'watch']);

/** A read of /status returns the whole object, so it is converted too. */
const isRead = ({ verb, subresource, resource }: RestRequest): boolean =>
  readVerbs.has(verb) &&
  (subresource === undefined ||
    (subresource === 'status' && resource.subresources['status'] !== undefined));

export class RestHandler implements Rest {
  readonly #deps: RestDeps;

  constructor(deps: RestDeps) {
    this.#deps = deps;
  }

  async handle(request: RestRequest): Promise<RestReply> {
    const { findConversionWarning, readObservers, writeObservers } = this.#deps;
    const { converter } = request.resource;
    try {
      if (findConversionWarning && converter && converter.stored !== request.resource) {
        const warning = await findConversionWarning(converter.client);
        if (warning !== undefined) request.warn(warning, 'simulation');
      }
      const reply = this.#dispatch(request);
      const observers = readVerbs.has(request.verb) ? readObservers : writeObservers;
      if (observers !== undefined && observers.size > 0)
        for (const observer of observers) observer(request, reply);
      if (request.resource.isCustom === true && isRead(request))
        await warnOfOmittedDefaults(request, await reply);
      return await reply;
    } catch (error) {
      const { group, version, plural } = request.resource;
      const latest = this.#deps.resources.find(group, version, plural);
      // Retry for as long as the CRD keeps changing and the request has not timed out.
      if (error instanceof CrdChangedError && latest !== undefined && !request.signal.aborted)
        return this.handle(withRequestChanges(request, { resource: latest }));
      const isGone = error instanceof CrdChangedError || this.#isGone(request.resource);
      throw isGone ? noSuchResource() : toApiError(error);
    }
  }

  /** A CRD and its types may be deleted while a request is in flight. */
  #isGone({ isCustom, schema }: Resource): boolean {
    return isCustom === true && !this.#deps.types.has(schema);
  }

  #dispatch(request: RestRequest): Promise<RestReply> {
    const deps = this.#deps;
    const { converter, deprecationWarning } = request.resource;
    if (deprecationWarning !== undefined) {
      request.warn(deprecationWarning);
      request.annotate?.('k8s.io/deprecated', 'true');
    }
    const isConverted = isRead(request) && request.isAsStored !== true;
    if (converter !== undefined && isConverted)
      return handleConvertedRead(deps, this, request, converter);
    if (request.subresource !== undefined) return handleSubresource(deps, request);
    if (!request.resource.verbs.includes(request.verb)) {
      throw methodNotSupported(request.resource, request.verb);
    }
    if (request.resource.virtual) return review(deps, request);
    switch (request.verb) {
      case 'get':
        return get(deps, request);
      case 'list':
        return list(deps, request);
      case 'watch':
        return watch(deps, request);
      case 'create':
        return create(deps, request);
      case 'update':
        return update(deps, request);
      case 'patch':
        return patch(deps, request);
      case 'delete':
        return remove(deps, request);
      case 'deletecollection':
        return removeCollection(deps, this, request);
    }
  }
}
