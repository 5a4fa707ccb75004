// Decodes a request body into a typed, defaulted object of the expected kind and checks it against
// the URL. A mismatch is a 400 with upstream's message.
import { badRequest } from '../apimachinery/api-error.ts';
import { cloneJson } from '../apimachinery/json/json.ts';
import {
  isJsonObject,
  type GroupVersionKind,
  type JsonObject,
  type KubeObject,
} from '../apimachinery/kube-object.ts';
import type { Incremental } from '../apimachinery/incremental.ts';
import type { Resource } from '../kinds/resource.ts';
import { decodeBody, requireObjectBody, type Decoded } from '../schema/decode.ts';
import { readObjectInSteps, type ReadOptions } from '../schema/read-object.ts';
import { parseLargeYaml } from './yaml-worker-client.ts';
import type { FieldValidation } from './query-options.ts';
import { findUnknownFields } from './release-rules.ts';
import type { RestDeps } from './rest-deps.ts';
import { sizeOf, type RestRequest } from './rest-request.ts';
import { rejectOversizedObject, rejectOversizedBody } from './size-limits.ts';
import { WriteYielder } from './write-yielder.ts';
import type { MaybePromise } from '../../runtime/concurrency/maybe-promise.ts';
import { dedupeOwnerReferences } from './metadata-rules.ts';

/** The expected kind of a body: the resource's own, or a subresource's such as Scale or Binding. */
export interface BodyKind {
  readonly gvk: GroupVersionKind;
  readonly schemaName: string;
  /** An older apiVersion that is also accepted. */
  readonly olderVersion?: string;
}

export const ownKind = ({ group, version, kind, schema }: Resource): BodyKind => ({
  gvk: { group, version, kind },
  schemaName: schema,
});

/** A caller with further stages passes its `yielder`, which learns here if defaults are large. */
export async function readBody(
  deps: RestDeps,
  request: RestRequest,
  kind: BodyKind,
  fieldValidation: FieldValidation,
  yielder = new WriteYielder(sizeOf(request), request),
): Promise<KubeObject> {
  if (yielder.isLarge) await yielder.next();
  rejectOversizedBody(request.body, request.contentType);
  const decoded = decodeRequest(request, kind.gvk.kind);
  const { value, duplicates, wholeFloats } = decoded instanceof Promise ? await decoded : decoded;

  if (yielder.isLarge) await yielder.next();
  rejectOversizedObject(value, request.body.length);
  const needsStored =
    request.verb === 'update' && findUnknownFields(deps, kind.schemaName, value) !== undefined;
  const stored = needsStored ? await readStored(deps, request) : undefined;
  const untyped: Untyped = {
    value,
    duplicates,
    wholeFloats,
    // A protobuf decoder skips unknown fields silently.
    fieldValidation: request.contentType.endsWith('protobuf') ? 'Ignore' : fieldValidation,
    stored,
    yielder,
  };
  const typed = yielder.run(toTypedObject(deps, request, kind, untyped));
  const object = typed instanceof Promise ? await typed : typed;

  if (yielder.isLarge) await yielder.next();
  request.auditRequestObject?.(object);
  ensureNamespaceMatches(request, object);
  if (request.verb === 'update') checkName(request, object);
  dedupeOwnerReferences(object, 'decoded', request.warn);
  return object;
}

async function readStored(
  { storage }: RestDeps,
  { resource, namespace, name = '' }: RestRequest,
): Promise<KubeObject | undefined> {
  return (await storage.for(resource).get(namespace, name, { type: 'fresh' }))?.read();
}

/** Decodes the body into an object that the caller may mutate. */
export function decodeRequest(
  request: RestRequest,
  kind: string,
): MaybePromise<Decoded<JsonObject>> {
  const { value, body, contentType } = request;
  if (isJsonObject(value)) return { value: cloneJson(value), duplicates: [] };
  const large = contentType === 'application/yaml' ? parseLargeYaml(request, kind) : undefined;
  return (
    large?.then((read) => requireObjectBody(read, body, kind)) ??
    decodeBody(body, contentType, kind, request.warn)
  );
}

export interface Untyped extends Pick<
  ReadOptions,
  'fieldValidation' | 'wholeFloats' | 'keepsNulls'
> {
  readonly value: JsonObject;
  readonly duplicates: readonly string[];
  readonly yielder?: WriteYielder;
  /** The object that is updated. The fields that it has are not unknown. */
  readonly stored?: KubeObject | undefined;
  /** Replaces the spec after decoding and before defaulting, because status defaults may read it. */
  readonly storedSpec?: JsonObject | undefined;
}

/** Converts JSON to a defaulted object of the kind. Mutates `value`. */
export function* toTypedObject(
  deps: RestDeps,
  { warn, resource }: RestRequest,
  { gvk, schemaName, olderVersion }: BodyKind,
  untyped: Untyped,
): Incremental<KubeObject> {
  const { types, validator } = deps;
  const { value, duplicates, fieldValidation, keepsNulls, wholeFloats, storedSpec, yielder } =
    untyped;
  const object = yield* readObjectInSteps(value, duplicates, {
    gvk,
    schemaName,
    olderVersion,
    fieldValidation,
    keepsNulls,
    wholeFloats,
    unknownFields: findUnknownFields(deps, schemaName, value, untyped.stored),
    yielder,
    warn,
    types,
    validator,
  });
  yield;
  if (storedSpec !== undefined) object['spec'] = storedSpec;
  if (schemaName === resource.schema) resource.strategy.applyDefaults?.(object);
  return object;
}

/** Defaults the namespace from the URL and rejects a different one. */
export function ensureNamespaceMatches(
  { resource, namespace }: RestRequest,
  object: KubeObject,
): void {
  const { metadata } = object;
  if (resource.scope === 'Cluster') {
    delete metadata.namespace;
    return;
  }
  if (metadata.namespace === undefined || metadata.namespace === '') {
    if (namespace !== undefined) metadata.namespace = namespace;
    return;
  }
  if (metadata.namespace !== namespace) {
    throw badRequest(
      'the namespace of the provided object does not match the namespace sent on the request',
    );
  }
}

export function checkParentName({ name }: RestRequest, object: KubeObject, kind: string): void {
  if (object.metadata.name !== name)
    throw badRequest(`name in URL does not match name in ${kind} object`);
}

/** Checks that the name in a PUT or PATCH is present and matches the URL. */
export function checkName({ name = '' }: RestRequest, object: KubeObject): void {
  const objectName = object.metadata.name ?? '';
  if (objectName === '')
    throw badRequest(
      `the name of the object (${name} based on URL) was undeterminable: name must be provided`,
    );
  if (objectName !== name) {
    throw badRequest(
      `the name of the object (${objectName}) does not match the name on the URL (${name})`,
    );
  }
}
