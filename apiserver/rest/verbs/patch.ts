// Handles the four PATCH types by patching the current object and running the update pipeline. After
// a conflict, the newer object is patched, so only a patch with a resourceVersion can get a 409.
import { andThen, type MaybePromise } from '../../../runtime/concurrency/maybe-promise.ts';
import { badRequest } from '../../apimachinery/api-error.ts';
import type { Incremental } from '../../apimachinery/incremental.ts';
import { cloneJson } from '../../apimachinery/json/json.ts';
import { isJsonObject, type JsonObject, type KubeObject } from '../../apimachinery/kube-object.ts';
import { maxPatchedBytes } from '../../patch/json-patch.ts';
import { typeOf } from '../../schema/compile-type.ts';
import type { Outcome, StoredObject } from '../../storage/index.ts';
import { writeParameters } from '../query-options.ts';
import { checkName, ensureNamespaceMatches, ownKind, toTypedObject } from '../read-body.ts';
import type { RestDeps } from '../rest-deps.ts';
import type { RestReply, RestRequest } from '../rest-request.ts';
import { rejectOversizedObject } from '../size-limits.ts';
import { mainRules, prepareUpdate, type UpdateRules } from '../update-pipeline.ts';
import { createWriteContext, writeOptions, type WriteContext } from '../write-context.ts';
import { checkApplyInOtherVersions } from '../conversion/manager-versions.ts';
import { applyTo, checkConfiguration, prepareCreateByApply } from './apply.ts';
import { createOrUpdate } from './create-or-update.ts';
import { patchType, readPatch, type PatchBody } from './patch-body.ts';
import { applyPatch, readPatched } from './patch-helpers.ts';
import { dropNullsInLists } from '../../patch/merge-patch.ts';

/** A subresource such as /status passes its own `rules`. */
export async function patch(
  deps: RestDeps,
  request: RestRequest,
  rules: UpdateRules = mainRules,
): Promise<RestReply> {
  const { resource } = request;
  const type = patchType(request, deps.types.isBuiltIn(resource.schema));
  const parameters = writeParameters(request.query, 'PatchOptions', type === 'apply');
  const write = createWriteContext(deps, request, parameters);
  const { yielder } = write;
  if (yielder.isLarge) await yielder.next();
  const pendingBody = readPatch(request, type);
  const body = pendingBody instanceof Promise ? await pendingBody : pendingBody;
  // The in-process client's patch belongs to the caller.
  if (type === 'merge' && resource.isCustom !== true && request.value === undefined)
    dropNullsInLists(body.value);
  if (type === 'apply') checkConfiguration(request, body.value, ownKind(resource));

  const updateRules: UpdateRules = type === 'apply' ? { ...rules, ownership: 'applied' } : rules;
  const update = (current: StoredObject): MaybePromise<Outcome> => {
    yielder.expect(current.sizeBytes);
    const checked =
      type === 'apply' ? checkApplyInOtherVersions(write, current.object, body.value) : undefined;
    const patching = andThen(checked, () => yielder.run(patchObject(write, current, body)));
    return andThen(patching, (patched) => {
      ensureNamespaceMatches(request, patched);
      checkName(request, patched);
      return prepareUpdate(write, current, patched, updateRules);
    });
  };
  const create =
    type === 'apply' && rules.isMain ? () => prepareCreateByApply(write, body) : undefined;
  return createOrUpdate(write, writeOptions(request, parameters), { update, create });
}

/** Returns a patched, decoded and defaulted copy of the stored object. */
function* patchObject(
  write: WriteContext,
  { object: target, sizeBytes }: StoredObject,
  body: PatchBody,
): Incremental<KubeObject> {
  const { deps, request, resource, yielder } = write;
  const { type, value: patch } = body;
  if (type === 'apply') return yield* applyTo(write, target, body, ownKind(resource));
  yield;
  if (type === 'json') yielder.expect(maxPatchedBytes(patch, sizeBytes + request.body.length));
  const isStrategic = type === 'strategic';

  const result = yield* applyPatch(target, type, patch, typeOf(resource.schema, deps.types));
  yield;
  if (!isJsonObject(result)) throw badRequest('the patched object is no JSON object');
  rejectOversizedObject(result, request.body.length);
  const decoding = decodeResult(write, target, result, body);
  return yield* readPatched({ target, isStrategic, patch, result }, decoding);
}

/**
 * Decodes a copy of the result, which shares its unchanged values with the stored object. Unchanged
 * managedFields need no copying or decoding, and neither does the spec on /status.
 */
function* decodeResult(
  { deps, request, resource, yielder, parameters: { fieldValidation } }: WriteContext,
  stored: KubeObject,
  result: JsonObject,
  { duplicates, wholeFloats }: PatchBody,
): Incremental<KubeObject> {
  const { managedFields } = stored.metadata;
  const { metadata, spec } = result;
  const keepsManagedFields =
    managedFields !== undefined &&
    isJsonObject(metadata) &&
    metadata['managedFields'] === managedFields;
  const keepsSpec =
    request.subresource === 'status' && isJsonObject(spec) && spec === stored['spec'];
  const changed = { ...result };
  if (keepsManagedFields) changed['metadata'] = { ...metadata, managedFields: undefined };
  if (keepsSpec) changed['spec'] = {};
  const value = cloneJson<JsonObject>(changed);
  yield;
  const storedSpec = keepsSpec ? spec : undefined;
  const untyped = { value, duplicates, fieldValidation, wholeFloats, stored, storedSpec, yielder };
  const object = yield* toTypedObject(deps, request, ownKind(resource), untyped);
  if (keepsManagedFields) object.metadata.managedFields = managedFields;
  return object;
}
