// /scale exposes a workload's replica count as an autoscaling/v1 Scale. A write changes only the
// parent's replicas and goes through the parent's validation.
import { badRequest, methodNotSupported, notFound } from '../../apimachinery/api-error.js';
import { invalid, invalidObject } from '../../apimachinery/validation/field-error.js';
import { cloneJson, stringifyJson } from '../../apimachinery/json/json.js';
import {
  isJsonObject,
  type Json,
  type JsonObject,
  type KubeObject,
} from '../../apimachinery/kube-object.js';
import { applyJsonPatch, grownBytes } from '../../patch/json-patch.js';
import { applyMergePatch } from '../../patch/merge-patch.js';
import { objectPatch } from '../../patch/patch-errors.js';
import { applyStrategicMergePatch } from '../../patch/strategic-merge.js';
import { typeOf } from '../../schema/compile-type.js';
import { findObject } from '../verbs/get.js';
import { callersFault } from '../patch-error-mapping.js';
import { applyTo, checkConfiguration } from '../verbs/apply.js';
import { patchType, readPatch, type ReadPatch } from '../verbs/patch.js';
import { writeParameters } from '../query-options.js';
import { readPatched } from '../patched-object.js';
import { checkName, readBody, settleNamespace, typed } from '../read-body.js';
import type { RestCall, RestReply } from '../rest-request.js';
import type { Resource } from '../../kinds/resource.js';
import { placeOf, writeCall, type RestDeps, type WriteCall } from '../rest-deps.js';
import {
  mainRules,
  updateObject,
  type AdmissionView,
  type UpdateRules,
} from '../update-pipeline.js';
import { hasReplicas, scaleOf, scaleToChange, setOwners, setReplicas } from './scale-view.js';

const scaleKind = {
  gvk: { group: 'autoscaling', version: 'v1', kind: 'Scale' },
  schemaName: 'io.k8s.api.autoscaling.v1.Scale',
};

export async function scale(rest: RestDeps, call: RestCall): Promise<RestReply> {
  switch (call.verb) {
    case 'get':
      return reply(scaleOf(await findObject(rest, call), call.resource));
    case 'update': {
      const parameters = writeParameters(call.query, 'UpdateOptions');
      const asked = await readBody(rest, call, scaleKind, parameters.fieldValidation);
      return change(writeCall(rest, call, parameters), () => asked);
    }
    case 'patch':
      return patch(rest, call);
    default:
      throw methodNotSupported(call.resource, call.verb);
  }
}

const reply = (scaled: KubeObject): RestReply => ({
  type: 'object',
  code: 200,
  entry: { bytes: new TextEncoder().encode(stringifyJson(scaled)) },
});

async function patch(rest: RestDeps, call: RestCall): Promise<RestReply> {
  const type = patchType(call, rest.types.isBuiltIn(call.resource.schema));
  const parameters = writeParameters(call.query, 'PatchOptions', type === 'apply');
  const write = writeCall(rest, call, parameters);
  const patching = await readPatch(call, type);
  if (type !== 'apply') return change(write, (scaled) => patchScale(write, scaled, patching));
  checkConfiguration(call, patching.value, scaleKind);
  return change(write, (scaled) => applyTo(write, scaled, patching, scaleKind), 'applied');
}

/** `toDesired` maps the current Scale to the one that the client requests. */
async function change(
  write: WriteCall,
  ask: (scaled: KubeObject) => Promise<KubeObject> | KubeObject,
  ownership: UpdateRules['ownership'] = 'record',
): Promise<RestReply> {
  const { rest, call, resource } = write;
  const { namespace, name = '' } = call;
  const viewOf = (next: KubeObject, old: KubeObject): AdmissionView => {
    const object = scaleOf(next, resource);
    const before = scaleToChange(old, resource);
    return {
      request: { object, oldObject: before },
      take: () => {
        const replicas = replicasOf(object, resource);
        setReplicas(next, resource, replicas);
        // A Scale omits zero replicas, so an update to zero leaves the field unowned.
        const wasZero = hasReplicas(old, resource) && replicasOf(before, resource) === 0;
        if (ownership === 'record' && replicas === 0 && !wasZero) setOwners(next, resource, []);
      },
    };
  };
  const written = await rest.objects.update(
    placeOf(rest, resource, namespace, name, call.user),
    async (current) => {
      if (current === undefined) throw notFound(resource, name);
      const asked = await ask(scaleToAsk(current.object, resource));
      settleNamespace(call, asked);
      checkName(call, asked);
      const next = cloneJson(current.object);
      const { uid, resourceVersion } = asked.metadata;
      next.metadata.uid = uid ?? '';
      // A Scale without a resourceVersion is an unconditional update, even if the kind forbids
      // those.
      if ((resourceVersion ?? '') !== '') next.metadata.resourceVersion = resourceVersion ?? '';
      setReplicas(next, resource, replicasOf(asked, resource));
      if (ownership === 'applied') setOwners(next, resource, asked.metadata.managedFields);
      return updateObject(write, current, next, { ...mainRules, ownership, viewOf });
    },
    {
      dryRun: write.parameters.isDryRun,
      isInTurn: call.isInTurn,
      request: call.id,
      user: call.user.name,
    },
  );
  const revision =
    written.revision === undefined ? {} : { resourceVersion: String(written.revision) };
  const { object } = written;
  return reply(scaleOf({ ...object, metadata: { ...object.metadata, ...revision } }, resource));
}

async function patchScale(
  { rest, call, turns, parameters: { fieldValidation } }: WriteCall,
  scaled: KubeObject,
  { type, value, duplicates }: ReadPatch,
): Promise<KubeObject> {
  if (type === 'json') turns.expect(grownBytes(value, call.body.length));
  const result = await callersFault<Json>(() => {
    if (type === 'json') return turns.run(applyJsonPatch(scaled, value));
    if (type !== 'strategic')
      return turns.run(applyMergePatch(scaled, objectPatch(value, 'merge')));
    const scaleType = typeOf(scaleKind.schemaName, rest.types);
    return turns.run(applyStrategicMergePatch(scaled, objectPatch(value, type), scaleType));
  });
  const copy = cloneJson(result) as JsonObject; // Safe because the patched object is checked next.
  const patched = { target: scaled, isStrategic: type === 'strategic', patch: value, result: copy };
  return readPatched(patched, () =>
    typed(rest, call, scaleKind, { value: copy, duplicates, fieldValidation }),
  );
}

/** A sentinel for a parent without replicas. If a write leaves it in place, no count was set. */
const noReplicas = -(2 ** 31);

function scaleToAsk(parent: KubeObject, resource: Resource): KubeObject {
  const scaled = scaleToChange(parent, resource);
  return hasReplicas(parent, resource) ? scaled : { ...scaled, spec: { replicas: noReplicas } };
}

/** Unset replicas count as 0, because a Scale does not distinguish the two. */
function replicasOf(asked: KubeObject, resource: Resource): number {
  const { scale: custom } = resource;
  const spec = isJsonObject(asked['spec']) ? asked['spec'] : {};
  const replicas = spec['replicas'] ?? 0;
  if (replicas === noReplicas && custom !== undefined)
    throw badRequest(
      `the spec replicas field ${JSON.stringify(custom.specReplicasPath)} cannot be empty`,
    );
  if (typeof replicas === 'number' && replicas >= 0) return replicas;
  const name = asked.metadata.name ?? '';
  if (custom !== undefined)
    throw invalidObject(resource, name, [
      invalid(custom.specReplicasPath, replicas, 'should be a non-negative integer'),
    ]);
  throw invalidObject({ group: 'autoscaling', kind: 'Scale' }, name, [
    invalid('spec.replicas', replicas, 'must be greater than or equal to 0'),
  ]);
}
