// Handles POST.
//
// A create reads the body, runs the stages of create-pipeline.ts and stores the result. It repeats
// all three, including admission, in these cases only:
//
//   A precondition has failed    ResourceStorage.create asks for the object again. The name stays.
//                                After a webhook's call, only the failed checks are repeated.
//   A generated name is in use   `createObject` starts again with another name.
//   The CRD has changed          RestHandler restarts the request with the new schema.
import { ApiError, conflict } from '../../apimachinery/api-error.ts';
import type { KubeObject } from '../../apimachinery/kube-object.ts';
import type { Mutation, WriteResult } from '../../storage/index.ts';
import { prepareCreate } from '../create-pipeline.ts';
import { NameGenerator } from '../new-object.ts';
import { writeParameters } from '../query-options.ts';
import { ownKind, readBody } from '../read-body.ts';
import type { RestDeps } from '../rest-deps.ts';
import type { RestReply, RestRequest } from '../rest-request.ts';
import { createWriteContext, writeOptions, type WriteContext } from '../write-context.ts';

/** There are 27^5 suffixes, so more than a few collisions are very unlikely. */
const maxGeneratedNames = 8;

export async function create(deps: RestDeps, request: RestRequest): Promise<RestReply> {
  const write = createWriteContext(deps, request, writeParameters(request.query, 'CreateOptions'));
  return { type: 'object', code: 201, entry: await createObject(write) };
}

async function createObject(write: WriteContext): Promise<WriteResult> {
  const { deps, request, resource, storage, parameters } = write;
  for (let count = 1; ; count++) {
    const names = new NameGenerator(deps.random);
    const pending = prepareCreate(write, await readObject(write), 'record', names);
    const prepared = pending instanceof Promise ? await pending : pending;
    // Only now is the name known, because admission may have changed it.
    const { metadata } = prepared.object;
    const location = storage.locate(metadata.namespace, metadata.name ?? '');

    const prepareAgain = async (): Promise<Mutation> => {
      const again = await prepareCreate(write, await readObject(write), 'record', names);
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

const isAlreadyExists = (error: unknown): boolean =>
  error instanceof ApiError && error.reason === 'AlreadyExists';

/** Returns a fresh copy of the request's object, because each attempt modifies its own. */
export const readObject = ({
  deps,
  request,
  resource,
  parameters,
  yielder,
}: WriteContext): Promise<KubeObject> =>
  readBody(deps, request, ownKind(resource), parameters.fieldValidation, yielder);
