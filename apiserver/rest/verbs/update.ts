// PUT: the whole object anew. Creates it only for the kinds that allow that.
import { conflict, notFound, staleObject } from '../../apimachinery/api-error.js';
import { cloneJson } from '../../apimachinery/json/json.js';
import type { KubeObject } from '../../apimachinery/kube-object.js';
import { createMissing } from './create.js';
import { writeParameters } from '../query-options.js';
import { checkName, ownKind, readBody, settleNamespace } from '../read-body.js';
import type { RestCall, RestReply } from '../rest-request.js';
import { placeOf, writeCall, type RestDeps } from '../rest-deps.js';
import { mainRules, uidMismatch, updateObject, type UpdateRules } from '../update-pipeline.js';

export async function update(
  rest: RestDeps,
  call: RestCall,
  rules: UpdateRules = mainRules,
): Promise<RestReply> {
  const { resource, namespace, name = '' } = call;
  const parameters = writeParameters(call.query, 'UpdateOptions');
  const object = await readBody(rest, call, ownKind(resource), parameters.fieldValidation);
  settleNamespace(call, object);
  checkName(call, object);
  const write = writeCall(rest, call, parameters);
  const place = placeOf(rest, resource, namespace, name, call.user);
  const isOfVersion = !['', '0'].includes(object.metadata.resourceVersion ?? '');
  const options = {
    dryRun: parameters.isDryRun,
    isInTurn: isOfVersion || call.isInTurn,
    request: call.id,
    user: call.user.name,
  };
  if (rules.isMain && resource.strategy.allowCreateOnUpdate === true) {
    const existing = await rest.objects.read(place);
    if (existing === undefined)
      return createMissing(write, () => inPlaceOf(call, object), 'record');
  }
  // With a resourceVersion a lost race is final. Kinds with claims or a definition may also lose one of those, and try again.
  const hasOthers = resource.strategy.claims !== undefined || resource.definition !== undefined;
  const isOneTry = isOfVersion && !hasOthers;
  const written = await rest.objects.update(
    place,
    async (current, attempt) => {
      call.signal.throwIfAborted();
      if (current === undefined) throw notFound(resource, name);
      // The flow changes what it is given (it takes the resourceVersion away): the only try may use the body.
      if (isOneTry && attempt > 0) throw conflict(resource, name, staleObject);
      return updateObject(write, current, isOneTry ? object : cloneJson(object), rules);
    },
    options,
  );
  return { type: 'object', code: 200, entry: written };
}

/** A new one where the one that is meant is gone. Who says which he means, as the holder of a lease does, is told that he has it no more. */
function inPlaceOf({ resource, name = '' }: RestCall, object: KubeObject): KubeObject {
  const { uid = '' } = object.metadata;
  if (uid !== '') throw conflict(resource, name, uidMismatch(uid, ''));
  const made = cloneJson(object);
  delete made.metadata.resourceVersion;
  return made;
}
