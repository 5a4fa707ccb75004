// Handles PUT, which replaces an object. Only some kinds allow it to create one.
import { conflict, StaleObjectError } from '../../apimachinery/api-error.js';
import { copyField } from '../../apimachinery/field-accessors.js';
import { cloneJson } from '../../apimachinery/json/json.js';
import { isJsonObject, type KubeObject } from '../../apimachinery/kube-object.js';
import type { ObjectLocation, WriteResult } from '../../storage/index.js';
import { parseResourceVersion, writeParameters } from '../query-options.js';
import { ownKind, readBody } from '../read-body.js';
import type { RestDeps } from '../rest-deps.js';
import { throwIfAborted, type RestReply, type RestRequest } from '../rest-request.js';
import { mainRules, prepareUpdate, uidMismatch, type UpdateRules } from '../update-pipeline.js';
import { createWriteContext, writeOptions, type WriteContext } from '../write-context.js';
import { createMissing } from './create.js';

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
  const { resource, namespace, name = '' } = request;
  const parameters = writeParameters(request.query, 'UpdateOptions');
  const write = createWriteContext(deps, request, parameters);
  const { storage, yielder } = write;
  const object = await readBody(
    deps,
    request,
    ownKind(resource),
    parameters.fieldValidation,
    yielder,
  );

  const location = storage.locate(namespace, name);
  const mayCreate = rules.isMain && resource.strategy.allowCreateOnUpdate === true;
  if (mayCreate && !(await storage.exists(location)))
    return createMissing(write, () => copyForCreate(write, object), 'record');
  return { type: 'object', code: 200, entry: await replace(write, location, object, rules) };
}

function replace(
  write: WriteContext,
  location: ObjectLocation,
  object: KubeObject,
  rules: UpdateRules,
): Promise<WriteResult> {
  const { request, resource, storage, parameters } = write;
  const { resourceVersion = '' } = object.metadata;
  // A conditional update fails after any other write of the object, so it does not queue for it.
  const isConditional = resourceVersion !== '' && resourceVersion !== '0';
  const options = {
    ...writeOptions(request, parameters, isConditional || request.skipLock),
    expectedRevision: isConditional ? Number(resourceVersion) : undefined,
  };
  // It can still succeed on a retry if the conflict was over an allocation or the CRD.
  const mayRetry =
    !isConditional ||
    resource.strategy.allocations !== undefined ||
    resource.definition !== undefined;

  // The controllers in this process omit the spec from a status update, but admission must see it.
  const { subresource, value } = request;
  const omitsSpec = subresource === 'status' && isJsonObject(value) && value['spec'] === undefined;

  let next = object;
  return storage.guaranteedUpdate(location, options, (current, isRetry) => {
    throwIfAborted(request);
    if (isRetry && !mayRetry) throw new StaleObjectError(resource, location.name);
    // The pipeline modifies its input, so a retry needs a copy. The first attempt gets the original,
    // because only that records which lists and maps were sent empty.
    const input = next;
    if (mayRetry) next = cloneJson(input);
    if (omitsSpec) copyField(input, current.object, 'spec');
    return prepareUpdate(write, current, input, rules);
  });
}

/** A client that sets a UID, such as a Lease holder, means an object that no longer exists. */
function copyForCreate({ resource, request }: WriteContext, object: KubeObject): KubeObject {
  const { uid = '' } = object.metadata;
  if (uid !== '') throw conflict(resource, request.name ?? '', uidMismatch(uid, ''));
  parseResourceVersion(object.metadata.resourceVersion ?? ''); // It rejects anything but a number.
  const copy = cloneJson(object);
  delete copy.metadata.resourceVersion;
  return copy;
}
