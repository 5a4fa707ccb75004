// Handles PUT, which replaces an object. Only some kinds allow it to create one.
import { conflict, notFound, staleObject } from '../../apimachinery/api-error.js';
import { cloneJson } from '../../apimachinery/json/json.js';
import type { KubeObject } from '../../apimachinery/kube-object.js';
import { createMissing } from './create.js';
import { writeParameters } from '../query-options.js';
import { checkName, ownKind, readBody, ensureNamespaceMatches } from '../read-body.js';
import { throwIfAborted, type RestRequest, type RestReply } from '../rest-request.js';
import { storageTarget, createWriteContext, type RestDeps } from '../rest-deps.js';
import { mainRules, uidMismatch, updateObject, type UpdateRules } from '../update-pipeline.js';

export async function update(
  deps: RestDeps,
  request: RestRequest,
  rules: UpdateRules = mainRules,
): Promise<RestReply> {
  const { resource, namespace, name = '' } = request;
  const parameters = writeParameters(request.query, 'UpdateOptions');
  const object = await readBody(deps, request, ownKind(resource), parameters.fieldValidation);
  ensureNamespaceMatches(request, object);
  checkName(request, object);
  const write = createWriteContext(deps, request, parameters);
  const target = storageTarget(deps, resource, namespace, name, request.user);
  const hasResourceVersion = !['', '0'].includes(object.metadata.resourceVersion ?? '');
  const options = {
    dryRun: parameters.isDryRun,
    skipLock: hasResourceVersion || request.skipLock,
    request: request.id,
    user: request.user.name,
  };
  if (rules.isMain && resource.strategy.allowCreateOnUpdate === true) {
    const existing = await deps.objects.read(target);
    if (existing === undefined)
      return createMissing(write, () => prepareCreateOnUpdate(request, object), 'record');
  }
  // With a resourceVersion, a lost race is final, unless it was over an allocation or the CRD.
  const hasOtherPreconditions =
    resource.strategy.allocations !== undefined || resource.definition !== undefined;
  const isSingleAttempt = hasResourceVersion && !hasOtherPreconditions;
  const written = await deps.objects.update(
    target,
    (current, attempt) => {
      throwIfAborted(request);
      if (current === undefined) throw notFound(resource, name);
      // The pipeline mutates its input, so the body is used without copying only for a single
      // attempt.
      if (isSingleAttempt && attempt > 0) throw conflict(resource, name, staleObject);
      return updateObject(write, current, isSingleAttempt ? object : cloneJson(object), rules);
    },
    options,
  );
  return { type: 'object', code: 200, entry: written };
}

/**
 * Prepares a create-on-update. A client that sets a UID, such as a Lease holder, gets a conflict.
 */
function prepareCreateOnUpdate(
  { resource, name = '' }: RestRequest,
  object: KubeObject,
): KubeObject {
  const { uid = '' } = object.metadata;
  if (uid !== '') throw conflict(resource, name, uidMismatch(uid, ''));
  const copy = cloneJson(object);
  delete copy.metadata.resourceVersion;
  return copy;
}
