// Server-side apply: checks the applied configuration against the URL and merges it into the live
// object. Ownership is computed in patch/managed-fields/apply.ts.
import { badRequest, conflict } from '../../apimachinery/api-error.ts';
import { isSet, getString } from '../../apimachinery/field-accessors.ts';
import { cloneJson } from '../../apimachinery/json/json.ts';
import {
  apiVersionOf,
  isJsonObject,
  stringOrEmpty,
  type Json,
  type JsonObject,
  type KubeObject,
} from '../../apimachinery/kube-object.ts';
import { notAMapMessage } from '../../patch/patch-errors.ts';
import { applyConfiguration } from '../../patch/managed-fields/apply.ts';
import { typeOf } from '../../schema/compile-type.ts';
import type { Mutation } from '../../storage/index.ts';
import { prepareMissing } from './create-or-update.ts';
import { mapPatchErrors } from './patch-helpers.ts';
import { ownableFields, managerApiVersions } from '../managed-fields.ts';
import {
  checkName,
  ensureNamespaceMatches,
  ownKind,
  toTypedObject,
  type BodyKind,
} from '../read-body.ts';
import { findUnknownFields } from '../release-rules.ts';
import type { RestRequest } from '../rest-request.ts';
import type { WriteContext } from '../write-context.ts';
import { rejectOversizedObject } from '../size-limits.ts';
import type { Incremental } from '../../apimachinery/incremental.ts';
import type { Resource } from '../../kinds/resource.ts';

/** The applied configuration. */
export interface Configuration {
  readonly value: Json;
  readonly duplicates: readonly string[];
}

/** Checks that the configuration's apiVersion, kind and name match the URL. */
export function checkConfiguration(request: RestRequest, value: Json, { gvk }: BodyKind): void {
  if (!isJsonObject(value))
    throw badRequest(
      `error decoding YAML: error unmarshaling JSON: while decoding JSON: ${notAMapMessage(value)}`,
    );
  if (isSet(value, 'metadata', 'managedFields'))
    throw badRequest('metadata.managedFields must be nil');
  const { apiVersion, kind } = value;
  const expected = apiVersionOf(gvk.group, gvk.version);
  if (apiVersion !== expected || kind !== gvk.kind) {
    const version = stringOrEmpty(apiVersion);
    const groupVersion = version.includes('/') ? version : `/${version}`;
    throw badRequest(`invalid object type: ${groupVersion}, Kind=${stringOrEmpty(kind)}`);
  }
  const name = getString(value, 'metadata', 'name');
  if (name !== '' && name !== request.name) {
    throw badRequest(
      `the name of the object (${name}) does not match the name on the URL (${request.name ?? ''})`,
    );
  }
}

/** Returns `live` merged with the configuration, with updated managedFields. */
export function* applyTo(
  write: WriteContext,
  live: KubeObject | undefined,
  { value, duplicates }: Configuration,
  kind: BodyKind,
): Incremental<KubeObject> {
  const { deps, request, parameters, manager, now } = write;
  yield;
  rejectOversizedObject(value, request.body.length);
  // Safe because checkConfiguration verified that the value is an object.
  const configuration = cloneJson(value) as JsonObject as KubeObject;
  const metadata = isJsonObject(configuration['metadata']) ? configuration.metadata : {};
  configuration.metadata = metadata;
  if (live !== undefined && metadata.name === undefined) metadata.name = request.name ?? '';
  reportDuplicates(write, duplicates, kind);
  const steps = applyConfiguration({
    live,
    applied: configuration,
    type: typeOf(kind.schemaName, deps.types),
    manager,
    force: parameters.force,
    // kube-apiserver fails on a custom resource's Scale without managers.
    leavesLiveUnowned: request.subresource === 'scale' && write.resource.isCustom === true,
    unknownFields: findUnknownFields(deps, kind.schemaName, configuration, live),
    now,
    apiVersions: managerApiVersions(write),
    isLarge: write.yielder.isLarge,
    ...ownableFields(write),
  });
  const merged = yield* mapPatchErrors(() => steps);
  yield;
  const copy = cloneJson(merged);
  yield;
  // The merge has rejected the unknown fields of a built-in kind, except in a struct without fields.
  const fieldValidation = write.resource.isCustom === true ? parameters.fieldValidation : 'Ignore';
  const untyped = {
    value: copy,
    duplicates: [],
    fieldValidation,
    keepsNulls: true,
    stored: live,
    yielder: write.yielder,
  };
  return yield* toTypedObject(deps, request, kind, untyped);
}

export async function prepareCreateByApply(
  write: WriteContext,
  configuration: Configuration,
): Promise<Mutation> {
  const { request, resource, yielder } = write;
  const object = await yielder.run(applyTo(write, undefined, configuration, ownKind(resource)));
  ensureNamespaceMatches(request, object);
  checkName(request, object);
  rejectUid(resource, object);
  return prepareMissing(write, object, 'applied');
}

function rejectUid(resource: Resource, { metadata: { name = '', uid = '' } }: KubeObject): void {
  if (uid === '') return;
  throw conflict(
    resource,
    name,
    `uid mismatch: the provided object specified uid ${uid}, and no existing object was found`,
  );
}

function reportDuplicates(
  { request, parameters }: WriteContext,
  duplicates: readonly string[],
  { gvk: { kind, version } }: BodyKind,
): void {
  if (duplicates.length === 0 || parameters.fieldValidation === 'Ignore') return;
  if (parameters.fieldValidation === 'Warn') {
    for (const text of duplicates) request.warn(text);
    return;
  }
  throw badRequest(
    `${kind} in version ${JSON.stringify(version)} cannot be handled as a ${kind}: strict decoding error: ${duplicates.join(', ')}`,
  );
}
