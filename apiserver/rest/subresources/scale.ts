// /scale exposes a workload's replica count as an autoscaling/v1 Scale. A write changes only the
// parent's replicas and goes through the parent's validation. The parent is the workload, such as a
// Deployment. Each write converts it to a Scale, changes that, and copies the replicas back.
import { badRequest, methodNotSupported, conflict } from '../../apimachinery/api-error.ts';
import { getObject } from '../../apimachinery/field-accessors.ts';
import { invalid, invalidObject } from '../../apimachinery/validation/field-error.ts';
import { cloneJson } from '../../apimachinery/json/json.ts';
import type { JsonObject, KubeObject } from '../../apimachinery/kube-object.ts';
import { maxPatchedBytes } from '../../patch/json-patch.ts';
import type { Incremental } from '../../apimachinery/incremental.ts';
import { typeOf } from '../../schema/compile-type.ts';
import type { Outcome, StoredObject } from '../../storage/index.ts';
import { WriteAdmissionRequest } from '../admission-request.ts';
import { findObject } from '../verbs/get.ts';
import { applyPatch, readPatched } from '../verbs/patch-helpers.ts';
import { applyTo, checkConfiguration } from '../verbs/apply.ts';
import { patchType, readPatch, type PatchType, type PatchBody } from '../verbs/patch-body.ts';
import { writeParameters } from '../query-options.ts';
import { checkName, readBody, ensureNamespaceMatches, toTypedObject } from '../read-body.ts';
import { type RestRequest, type RestReply, objectReply } from '../rest-request.ts';
import type { Resource } from '../../kinds/resource.ts';
import type { RestDeps } from '../rest-deps.ts';
import { createWriteContext, writeOptions, type WriteContext } from '../write-context.ts';
import {
  mainRules,
  prepareUpdate,
  withPreconditions,
  type UpdateRules,
  uidMismatch,
} from '../update-pipeline.ts';
import {
  hasReplicas,
  scaleOf,
  scaleForUpdate,
  scaleWith,
  setOwners,
  setReplicas,
} from './scale-view.ts';
import { validateObjectMeta } from '../../apimachinery/validation/object-meta.ts';
import { throwIfInvalid } from '../validate.ts';
import { rewordErrors } from '../../releases/wording.ts';
import { dedupeOwnerReferences } from '../metadata-rules.ts';

const scaleKind = {
  gvk: { group: 'autoscaling', version: 'v1', kind: 'Scale' },
  schemaName: 'io.k8s.api.autoscaling.v1.Scale',
};

export async function scale(deps: RestDeps, request: RestRequest): Promise<RestReply> {
  switch (request.verb) {
    case 'get':
      return objectReply(200, scaleOf(await findObject(deps, request), request.resource));
    case 'update': {
      const parameters = writeParameters(request.query, 'UpdateOptions');
      const desired = await readBody(deps, request, scaleKind, parameters.fieldValidation);
      return updateScale(createWriteContext(deps, request, parameters), () => cloneJson(desired));
    }
    case 'patch':
      return patch(deps, request);
    default:
      throw methodNotSupported(request.resource, request.verb);
  }
}

async function patch(deps: RestDeps, request: RestRequest): Promise<RestReply> {
  const type = patchType(request, deps.types.isBuiltIn(request.resource.schema));
  const parameters = writeParameters(request.query, 'PatchOptions', type === 'apply');
  const write = createWriteContext(deps, request, parameters);
  const patching = await readPatch(request, type);
  if (type !== 'apply')
    return updateScale(write, (scaled) =>
      write.yielder.run(patchScale(write, scaled, type, patching)),
    );
  checkConfiguration(request, patching.value, scaleKind);
  return updateScale(
    write,
    (scaled) => write.yielder.run(applyTo(write, scaled, patching, scaleKind)),
    'applied',
  );
}

/** `toDesired` maps the current Scale to the one that the client requests. */
async function updateScale(
  write: WriteContext,
  toDesired: (scaled: KubeObject) => Promise<KubeObject> | KubeObject,
  ownership: UpdateRules['ownership'] = 'record',
): Promise<RestReply> {
  const { request, resource, storage, parameters } = write;
  const { namespace, name = '' } = request;
  const location = storage.locate(namespace, name);
  const options = writeOptions(request, parameters);
  const written = await storage.guaranteedUpdate(location, options, async (current) => {
    const desired = await toDesired(scaleWithSentinel(current.object, resource));
    ensureNamespaceMatches(request, desired);
    checkName(request, desired);
    return prepareScale(write, current, desired, ownership);
  });
  const revision =
    written.revision === undefined ? {} : { resourceVersion: String(written.revision) };
  const { object } = written;
  return objectReply(
    200,
    scaleOf({ ...object, metadata: { ...object.metadata, ...revision } }, resource),
  );
}

/** Mutating admission sees the requested Scale, and validating admission that of the new parent. */
async function prepareScale(
  write: WriteContext,
  current: StoredObject,
  desired: KubeObject,
  ownership: UpdateRules['ownership'],
): Promise<Outcome> {
  const { deps, request, resource } = write;
  const { object: old } = current;
  const before = scaleForUpdate(old, resource);
  // A PUT's UID is a precondition as the client sent it, whatever admission makes of it.
  const { uid: sentUid = '' } = desired.metadata;
  const mutation = new WriteAdmissionRequest(write, desired, before);
  await deps.admission.mutate(mutation);
  dedupeOwnerReferences(desired, 'admitted', request.warn);
  checkMetadata(write, desired, old);

  const next = scaleParent(old, desired, resource);
  if (request.verb === 'update') next.metadata.uid = sentUid;
  if (ownership === 'applied') setOwners(next, resource, desired.metadata.managedFields);
  const prepare = (): void => {
    if (ownership === 'record' && leavesReplicasUnowned(old, before, desired, resource))
      setOwners(next, resource, []);
    mainRules.prepare?.(write, next, old);
  };
  const rules = { ...mainRules, ownership, prepare, hasOwnAdmission: true };
  const outcome = await prepareUpdate(write, current, next, rules);

  const after = scaleWith({ ...next, metadata: old.metadata }, resource);
  const validation = new WriteAdmissionRequest(write, after, scaleWith(old, resource));
  await deps.admission.validate(validation);
  return withPreconditions(outcome, mutation.preconditions.concat(validation.preconditions));
}

/** Returns a copy of the parent with the replicas and the resourceVersion of the desired Scale. */
function scaleParent(parent: KubeObject, desired: KubeObject, resource: Resource): KubeObject {
  const next = cloneJson(parent);
  const { resourceVersion = '' } = desired.metadata;
  // A Scale without a resourceVersion is an unconditional update, even if the kind forbids those.
  if (resourceVersion !== '') next.metadata.resourceVersion = resourceVersion;
  setReplicas(next, resource, replicasOf(desired, resource));
  return next;
}

/** Returns whether no manager owns the parent's replicas after a write that is not an apply. */
function leavesReplicasUnowned(
  parent: KubeObject,
  before: KubeObject,
  desired: KubeObject,
  resource: Resource,
): boolean {
  // A Scale omits zero replicas, so scaling from 3 to 0 counts as removing the field.
  const wasZero = hasReplicas(parent, resource) && replicasOf(before, resource) === 0;
  const removesField = replicasOf(desired, resource) === 0 && !wasZero;
  // Only an apply starts to track the managers of an object that has no managedFields.
  const isUntracked = before.metadata.managedFields === undefined;
  return removesField || isUntracked;
}

/** Before 1.37, the metadata of a built-in kind's Scale is validated, although none is stored. */
function checkMetadata(
  { deps, resource }: WriteContext,
  desired: KubeObject,
  parent: KubeObject,
): void {
  if (resource.isCustom === true) return;
  const { name = '', uid } = desired.metadata;
  const rules = { namespaced: true, nameKind: 'dns-subdomain', field: 'metadata' } as const;
  const errors = deps.release.hasRule(37) ? [] : validateObjectMeta(desired.metadata, rules);
  throwIfInvalid(scaleKind.gvk, desired, rewordErrors(deps.release, errors));
  if (uid === undefined || uid === parent.metadata.uid) return;
  const scales = { group: resource.group, plural: `${resource.plural}/scale` };
  throw conflict(scales, name, uidMismatch(uid, parent.metadata.uid ?? ''));
}

function* patchScale(
  { deps, request, yielder, parameters: { fieldValidation } }: WriteContext,
  scaled: KubeObject,
  type: Exclude<PatchType, 'apply'>,
  { value, duplicates, wholeFloats }: PatchBody,
): Incremental<KubeObject> {
  if (type === 'json') yielder.expect(maxPatchedBytes(value, request.body.length));
  const result = yield* applyPatch(scaled, type, value, typeOf(scaleKind.schemaName, deps.types));
  const copy = cloneJson(result) as JsonObject; // Safe because the patched object is checked next.
  const patched = { target: scaled, isStrategic: type === 'strategic', patch: value, result: copy };
  return yield* readPatched(
    patched,
    toTypedObject(deps, request, scaleKind, {
      value: copy,
      duplicates,
      wholeFloats,
      fieldValidation,
    }),
  );
}

/**
 * The replicas in the Scale of a custom resource that lacks the field. If a patch leaves this value
 * in place, it has set no count, and is rejected instead of scaling to 0.
 */
const noReplicas = -(2 ** 31);

function scaleWithSentinel(parent: KubeObject, resource: Resource): KubeObject {
  const scaled = scaleForUpdate(parent, resource);
  return hasReplicas(parent, resource) ? scaled : { ...scaled, spec: { replicas: noReplicas } };
}

/** Unset replicas count as 0, because a Scale does not distinguish the two. */
function replicasOf(desired: KubeObject, resource: Resource): number {
  const { scale: custom } = resource;
  const replicas = getObject(desired, 'spec')?.['replicas'] ?? 0;
  if (replicas === noReplicas && custom !== undefined)
    throw badRequest(
      `the spec replicas field ${JSON.stringify(custom.specReplicasPath)} cannot be empty`,
    );
  if (typeof replicas === 'number' && replicas >= 0) return replicas;
  const name = desired.metadata.name ?? '';
  if (custom !== undefined)
    throw invalidObject(resource, name, [
      invalid(custom.specReplicasPath, replicas, 'should be a non-negative integer'),
    ]);
  throw invalidObject({ group: 'autoscaling', kind: 'Scale' }, name, [
    invalid('spec.replicas', replicas, 'must be greater than or equal to 0'),
  ]);
}
