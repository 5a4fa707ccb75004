// Handles PUT, which replaces an object. Only some kinds allow it to create one.
import { andThen, type MaybePromise } from '../../../runtime/concurrency/maybe-promise.ts';
import { conflict } from '../../apimachinery/api-error.ts';
import { copyField } from '../../apimachinery/field-accessors.ts';
import { isJsonObject, type KubeObject } from '../../apimachinery/kube-object.ts';
import type { Mutation, WriteOptions } from '../../storage/index.ts';
import { writeParameters } from '../query-options.ts';
import type { RestDeps } from '../rest-deps.ts';
import type { RestReply, RestRequest } from '../rest-request.ts';
import { mainRules, prepareUpdate, uidMismatch, type UpdateRules } from '../update-pipeline.ts';
import { createWriteContext, writeOptions, type WriteContext } from '../write-context.ts';
import { createOrUpdate, prepareMissing } from './create-or-update.ts';
import { readObject } from './create.ts';

/** Neither a new default nor a webhook changes the content in a controller's update of metadata. */
const metadataRules: UpdateRules = {
  ...mainRules,
  isolate: (next, old) => {
    for (const field of Object.keys({ ...old, ...next }))
      if (field !== 'metadata') copyField(next, old, field);
  },
};

/** A subresource such as /status passes its own `rules`. */
export async function update(
  deps: RestDeps,
  request: RestRequest,
  rules: UpdateRules = request.keepsStoredFields === true ? metadataRules : mainRules,
): Promise<RestReply> {
  const { resource, subresource, value } = request;
  const write = createWriteContext(deps, request, writeParameters(request.query, 'UpdateOptions'));
  const sent = await readObject(write);
  // An attempt modifies its object, so a retry reads the body again.
  const unused = [sent];
  const nextObject = (): MaybePromise<KubeObject> => unused.pop() ?? readObject(write);
  // The controllers in this process omit the spec from a status update, but admission must see it.
  const omitsSpec = subresource === 'status' && isJsonObject(value) && value['spec'] === undefined;
  const mayCreate = rules.isMain && resource.strategy.allowCreateOnUpdate === true;
  return createOrUpdate(write, storageOptions(write, sent), {
    update: (current) =>
      andThen(nextObject(), (object) => {
        if (omitsSpec) copyField(object, current.object, 'spec');
        return prepareUpdate(write, current, object, rules);
      }),
    create: mayCreate ? async () => prepareCreateByPut(write, await nextObject()) : undefined,
  });
}

function storageOptions({ request, parameters }: WriteContext, sent: KubeObject): WriteOptions {
  const { resourceVersion = '' } = sent.metadata;
  // A conditional update fails after any other write of the object, so it does not queue for it.
  const isConditional = resourceVersion !== '' && resourceVersion !== '0';
  return {
    ...writeOptions(request, parameters, isConditional || request.skipLock),
    expectedRevision: isConditional ? Number(resourceVersion) : undefined,
  };
}

/** A client that sets a UID, such as a Lease holder, means an object that no longer exists. */
function prepareCreateByPut(write: WriteContext, object: KubeObject): Promise<Mutation> {
  const { name = '', uid = '' } = object.metadata;
  if (uid !== '') throw conflict(write.resource, name, uidMismatch(uid, ''));
  return prepareMissing(write, object, 'record');
}
