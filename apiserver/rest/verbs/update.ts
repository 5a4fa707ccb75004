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
  rest: RestDeps,
  call: RestRequest,
  rules: UpdateRules = mainRules,
): Promise<RestReply> {
  const { resource, namespace, name = '' } = call;
  const parameters = writeParameters(call.query, 'UpdateOptions');
  const object = await readBody(rest, call, ownKind(resource), parameters.fieldValidation);
  ensureNamespaceMatches(call, object);
  checkName(call, object);
  const write = createWriteContext(rest, call, parameters);
  const target = storageTarget(rest, resource, namespace, name, call.user);
  const hasResourceVersion = !['', '0'].includes(object.metadata.resourceVersion ?? '');
  const options = {
    dryRun: parameters.isDryRun,
    isInTurn: hasResourceVersion || call.isInTurn,
    request: call.id,
    user: call.user.name,
  };
  if (rules.isMain && resource.strategy.allowCreateOnUpdate === true) {
    const existing = await rest.objects.read(target);
    if (existing === undefined)
      return createMissing(write, () => prepareCreateOnUpdate(call, object), 'record');
  }
  // With a resourceVersion, a lost race is final, unless it was over an allocation or the CRD.
  const hasOtherPreconditions =
    resource.strategy.claims !== undefined || resource.definition !== undefined;
  const isSingleAttempt = hasResourceVersion && !hasOtherPreconditions;
  const written = await rest.objects.update(
    target,
    (current, attempt) => {
      throwIfAborted(call);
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
