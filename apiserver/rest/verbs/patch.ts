// Handles the four PATCH types by patching the current object and running the update pipeline. A
// lost race is retried on the newer object, so only a patch with a resourceVersion can conflict.
import { decodeUtf8 } from '../../../runtime/utf8.js';
import {
  ApiError,
  badRequest,
  notFound,
  unsupportedMediaType,
} from '../../apimachinery/api-error.js';
import { cloneJson, JsonSyntaxError, parseJson } from '../../apimachinery/json/json.js';
import {
  isJsonObject,
  type Json,
  type JsonObject,
  type KubeObject,
  type ObjectMeta,
} from '../../apimachinery/kube-object.js';
import { maxPatchedBytes } from '../../patch/json-patch.js';
import type { Incremental } from '../../apimachinery/incremental.js';
import { typeOf } from '../../schema/compile-type.js';
import type { Resource } from '../../kinds/resource.js';
import { decodeValue } from '../../schema/decode.js';
import type { StoredObject } from '../../storage/object-store.js';
import { applyTo, checkConfiguration } from './apply.js';
import { createMissing } from './create.js';
import { parseLargeYaml } from '../yaml-worker-client.js';
import { writeParameters } from '../query-options.js';
import { checkName, ownKind, ensureNamespaceMatches, toTypedObject } from '../read-body.js';
import { throwIfAborted, type RestRequest, type RestReply } from '../rest-request.js';
import {
  storageTarget,
  createWriteContext,
  type RestDeps,
  type WriteContext,
} from '../rest-deps.js';
import { applyPatch, readPatched } from './patch-helpers.js';
import { rejectOversizedObject, rejectOversizedBody } from '../size-limits.js';
import { mainRules, updateObject, type UpdateRules } from '../update-pipeline.js';
import { andThen, type MaybePromise } from '../../../runtime/maybe-promise.js';

export type PatchType = 'json' | 'merge' | 'strategic' | 'apply';

export const mediaTypes: Readonly<Record<PatchType, string>> = {
  json: 'application/json-patch+json',
  merge: 'application/merge-patch+json',
  strategic: 'application/strategic-merge-patch+json',
  apply: 'application/apply-patch+yaml',
};

export function patchType({ contentType }: RestRequest, isBuiltIn: boolean): PatchType {
  const types: PatchType[] = isBuiltIn
    ? ['json', 'merge', 'strategic', 'apply']
    : ['json', 'merge', 'apply'];
  const type = types.find((candidate) => mediaTypes[candidate] === contentType);
  if (type === undefined) throw unsupportedMediaType(types.map((name) => mediaTypes[name]));
  return type;
}

export interface ReadPatch {
  readonly type: PatchType;
  readonly value: Json;
  readonly duplicates: readonly string[];
}

export const readPatch = (request: RestRequest, type: PatchType): MaybePromise<ReadPatch> =>
  andThen(decodePatch(request, type), (read) => {
    request.auditRequestObject?.(read.value);
    return read;
  });

function decodePatch(request: RestRequest, type: PatchType): MaybePromise<ReadPatch> {
  if (request.value !== undefined) return { type, value: request.value, duplicates: [] };
  if (type === 'apply') return readConfiguration(request);
  rejectOversizedBody(request.body, request.contentType);
  const seen = new Set<string>();
  try {
    const value = parseJson(decodeUtf8(request.body), {
      onDuplicate: (path) => seen.add(path),
    });
    const duplicates = Array.from(seen, (path) => `duplicate field ${JSON.stringify(path)}`);
    return { type, value, duplicates };
  } catch (error) {
    if (error instanceof JsonSyntaxError)
      throw badRequest(
        type === 'strategic' ? error.message : `error decoding patch: ${error.message}`,
      );
    throw error;
  }
}

async function readConfiguration(request: RestRequest): Promise<ReadPatch> {
  rejectOversizedBody(request.body, 'application/yaml');
  try {
    const read = parseLargeYaml(request) ?? decodeValue(request.body, 'application/yaml');
    const { value, duplicates } = await read;
    return { type: 'apply', value: value ?? {}, duplicates };
  } catch (error) {
    // Pass other errors through, such as a timeout while queued for the YAML worker.
    if (!(error instanceof ApiError) || error.code !== 400) throw error;
    throw badRequest(`error decoding YAML: error converting YAML to JSON: ${error.message}`);
  }
}

export async function patch(
  deps: RestDeps,
  request: RestRequest,
  rules: UpdateRules = mainRules,
): Promise<RestReply> {
  const { resource, namespace, name = '' } = request;
  const type = patchType(request, deps.types.isBuiltIn(resource.schema));
  const parameters = writeParameters(request.query, 'PatchOptions', type === 'apply');
  const write = createWriteContext(deps, request, parameters);
  const { yielder } = write;
  const patching = await andThen(yielder.next(), () => readPatch(request, type));
  const target = storageTarget(deps, resource, namespace, name, request.user);
  const isApply = type === 'apply';
  if (isApply) {
    checkConfiguration(request, patching.value, ownKind(resource));
    if (rules.isMain && (await deps.objects.read(target)) === undefined) {
      const created = await createByApply(write, patching);
      if (created !== undefined) return created;
    }
  }
  const written = await deps.objects.update(
    target,
    (current) => {
      // The request may have waited behind many other writes.
      throwIfAborted(request);
      if (current === undefined) throw notFound(resource, name);
      yielder.expect(current.sizeBytes);
      const steps =
        type === 'apply'
          ? applyTo(write, current.object, patching, ownKind(resource))
          : patched(write, current, type, patching);
      return andThen(yielder.run(steps), (next) => {
        ensureNamespaceMatches(request, next);
        checkName(request, next);
        return updateObject(
          write,
          current,
          next,
          isApply ? { ...rules, ownership: 'applied' } : rules,
        );
      });
    },
    { dryRun: parameters.isDryRun, request: request.id, user: request.user.name },
  );
  return { type: 'object', code: 200, entry: written };
}

function* patched(
  { deps, request, resource, parameters, yielder }: WriteContext,
  { object: target, sizeBytes }: StoredObject,
  type: Exclude<PatchType, 'apply'>,
  { value: patch, duplicates }: ReadPatch,
): Incremental<KubeObject> {
  yield;
  if (type === 'json') yielder.expect(maxPatchedBytes(patch, sizeBytes + request.body.length));
  const isStrategic = type === 'strategic';
  const applied = isStrategic && isJsonObject(patch) ? withoutKind(patch) : patch;
  const result = yield* applyPatch(target, type, applied, typeOf(resource.schema, deps.types));
  yield;
  if (!isJsonObject(result)) throw badRequest('the patched object is no JSON object');
  rejectOversizedObject(result, request.body.length);
  // The patch result shares unchanged values with the stored object, so copy it before mutating.
  // Untouched managedFields need no copying or decoding, and neither does the spec on /status.
  const owners = target.metadata.managedFields;
  const { metadata, spec } = result;
  const keepsOwners =
    owners !== undefined && isJsonObject(metadata) && metadata['managedFields'] === owners;
  const keepsSpec =
    request.subresource === 'status' && isJsonObject(spec) && spec === target['spec'];
  const changed = { ...result };
  if (keepsOwners) changed['metadata'] = { ...metadata, managedFields: undefined };
  if (keepsSpec) changed['spec'] = {};
  const value = cloneJson<JsonObject>(changed);
  yield;
  const { fieldValidation } = parameters;
  const untyped = { value, duplicates, fieldValidation, storedSpec: keepsSpec ? spec : undefined };
  const read = toTypedObject(deps, request, ownKind(resource), untyped);
  const next = yield* readPatched({ target, isStrategic, patch, result }, read);
  if (keepsOwners) next.metadata.managedFields = owners;
  return next;
}

/** Drops kind and apiVersion, which Go ignores because it merges into a known type. */
function withoutKind(patch: JsonObject): JsonObject {
  const isNamed = ({ kind, apiVersion }: JsonObject): boolean =>
    typeof kind === 'string' || typeof apiVersion === 'string';
  if (!isNamed(patch)) return patch;
  const rest = { ...patch };
  for (const name of ['kind', 'apiVersion'])
    if (typeof rest[name] === 'string') Reflect.deleteProperty(rest, name);
  return rest;
}

/** Returns undefined if the object was created concurrently and must be patched instead. */
async function createByApply(
  write: WriteContext,
  patching: ReadPatch,
): Promise<RestReply | undefined> {
  const make = async (): Promise<KubeObject> => {
    const object = await write.yielder.run(
      applyTo(write, undefined, patching, ownKind(write.resource)),
    );
    ensureNamespaceMatches(write.request, object);
    checkName(write.request, object);
    rejectUid(write.resource, object.metadata);
    return object;
  };
  try {
    return await createMissing(write, make, 'applied');
  } catch (error) {
    if (error instanceof ApiError && error.reason === 'AlreadyExists') return undefined;
    throw error;
  }
}

function rejectUid({ plural }: Resource, { name = '', uid = '' }: ObjectMeta): void {
  if (uid === '') return;
  throw new ApiError(
    409,
    'Conflict',
    `Operation cannot be fulfilled on ${plural} ${JSON.stringify(name)}: uid mismatch: the provided object specified uid ${uid}, and no existing object was found`,
  );
}
