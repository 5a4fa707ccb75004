// Decodes a request body into a typed, defaulted object of the expected kind and checks it against
// the URL. A mismatch is a 400 with upstream's message.
import { badRequest } from '../apimachinery/api-error.js';
import { cloneJson, type WholeFloat } from '../apimachinery/json/json.js';
import {
  isJsonObject,
  type GroupVersionKind,
  type JsonObject,
  type KubeObject,
} from '../apimachinery/kube-object.js';
import type { Steps } from '../apimachinery/incremental.js';
import type { Resource } from '../kinds/resource.js';
import { decodeBody, objectIn, type Decoded } from '../schema/decode.js';
import { readObject, readObjectInSteps, type ReadOptions } from '../schema/read-object.js';
import { readLongYaml } from './yaml-worker-client.js';
import type { FieldValidation } from './query-options.js';
import type { RestDeps } from './rest-deps.js';
import { sizeOf, type RestCall } from './rest-request.js';
import { refuseUnstorable, refuseUnstorableText } from './size-limits.js';
import { Turns } from './write-yielder.js';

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

export async function readBody(
  rest: RestDeps,
  call: RestCall,
  kind: BodyKind,
  fieldValidation: FieldValidation,
): Promise<KubeObject> {
  const turns = new Turns(sizeOf(call), call);
  if (turns.isLarge) await turns.next();
  refuseUnstorableText(call.body, call.contentType);
  const { value, duplicates, wholeFloats } = await decodeCall(call, kind.gvk.kind);
  if (turns.isLarge) await turns.next();
  refuseUnstorable(value, call.body.length);
  const untyped = { value, duplicates, wholeFloats, fieldValidation };
  const object = turns.isLarge
    ? await turns.run(typedInSteps(rest, call, kind, untyped))
    : typed(rest, call, kind, untyped);
  if (turns.isLarge) await turns.next();
  call.noteBody?.(object);
  return object;
}

/** Decodes the body into an object that the caller may mutate. */
export async function decodeCall(call: RestCall, kind: string): Promise<Decoded<JsonObject>> {
  const { value, body, contentType } = call;
  if (isJsonObject(value)) return { value: cloneJson(value), duplicates: [] };
  const long = contentType === 'application/yaml' ? readLongYaml(call, kind) : undefined;
  return long === undefined
    ? decodeBody(body, contentType, kind)
    : objectIn(await long, body, kind);
}

export interface Untyped {
  readonly value: JsonObject;
  readonly duplicates: readonly string[];
  readonly wholeFloats?: readonly WholeFloat[] | undefined;
  readonly fieldValidation: FieldValidation;
  /** See `ReadOptions.keepsNulls`. */
  readonly keepsNulls?: boolean;
}

/** Converts JSON to a defaulted object of the kind. Mutates `value`. */
export function typed(
  rest: RestDeps,
  call: RestCall,
  kind: BodyKind,
  untyped: Untyped,
): KubeObject {
  const { value, duplicates } = untyped;
  const object = readObject(value, duplicates, readOptions(rest, call, kind, untyped));
  if (kind.schemaName === call.resource.schema) call.resource.strategy.applyDefaults?.(object);
  return object;
}

/** The incremental form of `toTypedObject`, for large objects. */
export function* typedInSteps(
  rest: RestDeps,
  call: RestCall,
  kind: BodyKind,
  untyped: Untyped,
): Steps<KubeObject> {
  const { value, duplicates } = untyped;
  const options = readOptions(rest, call, kind, untyped);
  const object = yield* readObjectInSteps(value, duplicates, options);
  yield;
  if (kind.schemaName === call.resource.schema) call.resource.strategy.applyDefaults?.(object);
  return object;
}

const readOptions = (
  { types, validator }: RestDeps,
  { warn }: RestCall,
  kind: BodyKind,
  { fieldValidation, keepsNulls, wholeFloats }: Untyped,
): ReadOptions => ({ ...kind, fieldValidation, keepsNulls, wholeFloats, warn, types, validator });

/** Defaults the namespace from the URL and rejects a different one. */
export function settleNamespace({ resource, namespace }: RestCall, object: KubeObject): void {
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

/** Checks that a subresource body names the parent object in the URL. */
export function checkOwnersName({ name }: RestCall, object: KubeObject, kind: string): void {
  if (object.metadata.name !== name)
    throw badRequest(`name in URL does not match name in ${kind} object`);
}

/** Checks that the name in a PUT or PATCH is present and matches the URL. */
export function checkName({ name = '' }: RestCall, object: KubeObject): void {
  const given = object.metadata.name ?? '';
  if (given === '')
    throw badRequest(
      `the name of the object (${name} based on URL) was undeterminable: name must be provided`,
    );
  if (given !== name) {
    throw badRequest(
      `the name of the object (${given}) does not match the name on the URL (${name})`,
    );
  }
}
