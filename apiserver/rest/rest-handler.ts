// Dispatches a verb on a resource or subresource to its handler.
import { methodNotSupported, noSuchResource } from '../apimachinery/api-error.js';
import type { Resource, Verb } from '../kinds/resource.js';
import { toApiError } from '../storage/store-errors.js';
import { handleConvertedRead } from './conversion/convert-reads.js';
import { CrdChangedError } from './crd-precondition.js';
import { create } from './verbs/create.js';
import { removeCollection } from './verbs/delete-collection.js';
import { remove } from './verbs/delete.js';
import { get } from './verbs/get.js';
import { list } from './verbs/list.js';
import { patch } from './verbs/patch.js';
import { withRequestChanges, type Rest, type RestRequest, type RestReply } from './rest-request.js';
import type { RestDeps } from './rest-deps.js';
import { review } from './reviews.js';
import { handleSubresource } from './subresources/subresources.js';
import { update } from './verbs/update.js';
import { watch } from './verbs/watch.js';

export type { RestDeps } from './rest-deps.js';

/** Reads run in the storage version and are then converted. Writes run in the requested version. */
const readVerbs: ReadonlySet<Verb> = new Set(['get', 'list', 'watch']);

/** A read of /status returns the whole object, so it is converted too. */
const isRead = ({ verb, subresource, resource }: RestRequest): boolean =>
  readVerbs.has(verb) &&
  (subresource === undefined ||
    (subresource === 'status' && resource.subresources['status'] !== undefined));

export class RestHandler implements Rest {
  private readonly deps: RestDeps;

  constructor(deps: RestDeps) {
    this.deps = deps;
  }

  async handle(call: RestRequest): Promise<RestReply> {
    const { findConversionWarning, readObservers, writeObservers } = this.deps;
    const { converter } = call.resource;
    try {
      if (findConversionWarning && converter && converter.stored !== call.resource) {
        const warning = await findConversionWarning(converter.client);
        if (warning !== undefined) call.warn(warning);
      }
      const reply = this.dispatch(call);
      const observers = readVerbs.has(call.verb) ? readObservers : writeObservers;
      if (observers !== undefined && observers.size > 0)
        for (const observer of observers) observer(call, reply);
      return await reply;
    } catch (error) {
      const { group, version, plural } = call.resource;
      const now = this.deps.catalog.find(group, version, plural);
      // Retry for as long as the CRD keeps changing and the request has not timed out.
      if (error instanceof CrdChangedError && now !== undefined && !call.signal.aborted)
        return this.handle(withRequestChanges(call, { resource: now }));
      const isGone = error instanceof CrdChangedError || this.isGone(call.resource);
      throw isGone ? noSuchResource() : toApiError(error);
    }
  }

  /** A CRD and its types may be deleted while a request is in flight. */
  private isGone({ isCustom, schema }: Resource): boolean {
    return isCustom === true && !this.deps.types.has(schema);
  }

  private dispatch(call: RestRequest): Promise<RestReply> {
    const { deps } = this;
    const { converter, deprecationWarning } = call.resource;
    if (deprecationWarning !== undefined) call.warn(deprecationWarning);
    const isConverted = isRead(call) && call.isAsStored !== true;
    if (converter !== undefined && isConverted)
      return handleConvertedRead(deps, this, call, converter);
    if (call.subresource !== undefined) return handleSubresource(deps, call);
    if (!call.resource.verbs.includes(call.verb)) {
      throw methodNotSupported(call.resource, call.verb);
    }
    if (call.resource.virtual) return review(deps, call);
    switch (call.verb) {
      case 'get':
        return get(deps, call);
      case 'list':
        return list(deps, call);
      case 'watch':
        return watch(deps, call);
      case 'create':
        return create(deps, call);
      case 'update':
        return update(deps, call);
      case 'patch':
        return patch(deps, call);
      case 'delete':
        return remove(deps, call);
      case 'deletecollection':
        return removeCollection(deps, this, call);
    }
  }
}
