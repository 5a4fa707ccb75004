// Handles POST, and the creation of a missing object by PUT or apply.
//
// A create reads the body, runs the stages of create-pipeline.ts and stores the result. It repeats
// all three, including admission, in these cases only:
//
//   A precondition has failed    ResourceStorage.create asks for the object again. The name stays.
//                                After a webhook's call, only the failed checks are repeated.
//   A generated name is in use   `createObject` starts again with another name.
//   The CRD has changed          RestHandler restarts the request with the new schema.
import type { MaybePromise } from '../../../runtime/maybe-promise.js';
import { ApiError, conflict } from '../../apimachinery/api-error.js';
import type { KubeObject } from '../../apimachinery/kube-object.js';
import { requireAuthorized } from '../../auth/authorization/impersonation.js';
import type { Mutation, WriteResult } from '../../storage/index.js';
import { prepareCreate, type CreateOwnership } from '../create-pipeline.js';
import { NameGenerator } from '../new-object.js';
import { writeParameters } from '../query-options.js';
import { ownKind, readBody } from '../read-body.js';
import type { RestDeps } from '../rest-deps.js';
import type { RestReply, RestRequest } from '../rest-request.js';
import { createWriteContext, writeOptions, type WriteContext } from '../write-context.js';

/** Returns a fresh copy of the request's object, because each attempt modifies its own. */
type ReadObject = (write: WriteContext) => MaybePromise<KubeObject>;

/** There are 27^5 suffixes, so more than a few collisions are very unlikely. */
const maxGeneratedNames = 8;

export async function create(deps: RestDeps, request: RestRequest): Promise<RestReply> {
  const write = createWriteContext(deps, request, writeParameters(request.query, 'CreateOptions'));
  return { type: 'object', code: 201, entry: await createObject(write, readFromBody, 'record') };
}

/**
 * Creates the object when a PUT or an apply targets one that does not exist. Also checks the
 * `create` verb, so that `update` or `patch` permission alone cannot create objects.
 */
export async function createMissing(
  write: WriteContext,
  readObject: ReadObject,
  ownership: CreateOwnership,
): Promise<RestReply> {
  const readIfAuthorized: ReadObject = async () => {
    // Read first, so that a UID conflict takes precedence over the authorization error.
    const object = await readObject(write);
    await authorizeCreate(write);
    return object;
  };
  const entry = await createObject(write, readIfAuthorized, ownership);
  return { type: 'object', code: 201, entry };
}

async function createObject(
  write: WriteContext,
  readObject: ReadObject,
  ownership: CreateOwnership,
): Promise<WriteResult> {
  const { deps, request, resource, storage, parameters } = write;
  for (let count = 1; ; count++) {
    const names = new NameGenerator(deps.random);
    const pending = prepareCreate(write, await readObject(write), ownership, names);
    const prepared = pending instanceof Promise ? await pending : pending;
    // Only now is the name known, because admission may have changed it.
    const { metadata } = prepared.object;
    const location = storage.locate(metadata.namespace, metadata.name ?? '');

    const prepareAgain = async (): Promise<Mutation> => {
      const again = await prepareCreate(write, await readObject(write), ownership, names);
      if (again.object.metadata.name === location.name) return again;
      const reason = 'admission has given the object another name each time';
      throw conflict(resource, location.name, reason);
    };
    try {
      const options = writeOptions(request, parameters);
      return await storage.create(location, prepared, options, prepareAgain);
    } catch (error) {
      const isCollision = isAlreadyExists(error) && names.hasGenerated(metadata);
      if (!isCollision || count >= maxGeneratedNames) throw error;
    }
  }
}

export const isAlreadyExists = (error: unknown): boolean =>
  error instanceof ApiError && error.reason === 'AlreadyExists';

const readFromBody: ReadObject = ({ deps, request, resource, parameters, yielder }) =>
  readBody(deps, request, ownKind(resource), parameters.fieldValidation, yielder);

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
