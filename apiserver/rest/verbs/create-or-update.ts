// The write of a PUT or a PATCH. Each attempt decides anew between a create and an update, from the
// object that it finds, and has the authorization and admission of that operation. This follows
// upstream's `Store.Update`.
import type { MaybePromise } from '../../../runtime/concurrency/maybe-promise.ts';
import { notFound } from '../../apimachinery/api-error.ts';
import type { KubeObject } from '../../apimachinery/kube-object.ts';
import { requireAuthorized } from '../../auth/authorization/impersonation.ts';
import type { Mutation, Outcome, StoredObject, WriteOptions } from '../../storage/index.ts';
import { prepareCreate, type CreateOwnership } from '../create-pipeline.ts';
import { NameGenerator } from '../new-object.ts';
import { parseResourceVersion } from '../query-options.ts';
import { checkName } from '../read-body.ts';
import { throwIfAborted, type RestReply } from '../rest-request.ts';
import type { WriteContext } from '../write-context.ts';

/** Both functions can be called repeatedly, in any order. */
interface Attempts {
  readonly update: (current: StoredObject) => MaybePromise<Outcome>;
  /** Undefined if the request cannot create an object, and gets a 404 instead. */
  readonly create: (() => Promise<Mutation>) | undefined;
}

export async function createOrUpdate(
  { request, resource, storage }: WriteContext,
  options: WriteOptions,
  { update, create }: Attempts,
): Promise<RestReply> {
  const location = storage.locate(request.namespace, request.name ?? '');
  const entry = await storage.createOrUpdate(location, options, (current) => {
    // The request may have waited behind many other writes.
    throwIfAborted(request);
    if (current !== undefined) return update(current);
    if (create === undefined) throw notFound(resource, location.name);
    return create();
  });
  return { type: 'object', code: entry.type === 'created' ? 201 : 200, entry };
}

/**
 * Prepares the creation of a missing object. It checks the `create` verb, so that `update` or
 * `patch` permission alone cannot create objects.
 */
export async function prepareMissing(
  write: WriteContext,
  object: KubeObject,
  ownership: CreateOwnership,
): Promise<Mutation> {
  parseResourceVersion(object.metadata.resourceVersion ?? ''); // It rejects anything but a number.
  // An exported manifest has the resourceVersion of the cluster that it came from.
  delete object.metadata.resourceVersion;
  await authorizeCreate(write);
  const names = new NameGenerator(write.deps.random);
  const creation = await prepareCreate(write, object, ownership, names);
  // The key comes from the URL, so admission must not rename the object.
  checkName(write.request, creation.object);
  return creation;
}

function authorizeCreate({ deps, request, resource }: WriteContext): Promise<void> {
  const { group, version, plural } = resource;
  const { user, namespace = '', name = '' } = request;
  return requireAuthorized(deps.authorizer, {
    user,
    verb: 'create',
    resource: { group, version, plural, subresource: '', namespace, name },
    path: '',
  });
}
