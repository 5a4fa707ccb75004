// The pipeline shared by PUT, patch, apply and subresource updates: preconditions, field resets,
// managedFields, admission and validation. The outcome is a write, a no-op, or a deletion when the
// last finalizer is removed.
import type { AdmissionRequest } from '../admission/chain.js';
import { badRequest, conflict, staleObject } from '../apimachinery/api-error.js';
import { invalidObject, type FieldError } from '../apimachinery/validation/field-error.js';
import { equalJson } from '../apimachinery/json/json.js';
import type { JsonObject, KubeObject, ObjectMeta } from '../apimachinery/kube-object.js';
import { validateObjectMetaUpdate } from '../apimachinery/validation/object-meta.js';
import { restoreTimestampsIfNoOp } from '../patch/managed-fields/apply.js';
import type { WritePrecondition } from '../storage/preconditions.js';
import { guardedBy, type Outcome, type StoredObject } from '../storage/object-store.js';
import {
  throwIfTooManyErrors,
  throwIfInvalid,
  ruleErrors,
  structuralErrors,
  warn,
} from './validate.js';
import { crdPreconditions } from './crd-precondition.js';
import { recordWrite } from './managed-fields.js';
import { validateAgainstNormalizedOld } from './legacy-object-validation.js';
import { updateOtherVersionManagers } from './conversion/managed-fields.js';
import { Ratcheting } from './ratcheting.js';
import { toAdmissionOptions } from './query-options.js';
import { initialPreconditions } from './rest-request.js';
import { allocationContext, type WriteContext } from './rest-deps.js';
import { restoreStatusZeros } from './status-zeros.js';

/**
 * The object that admission sees when it differs from the stored one, such as a Scale or Binding.
 */
export interface AdmissionView {
  readonly request: Partial<AdmissionRequest>;
  /** Copies the mutations made by admission to the stored object. */
  readonly applyMutations: () => void;
}

/** Defines which fields an endpoint may change and how it validates them. */
export interface UpdateRules {
  /** Resets the fields that this endpoint must not change. */
  readonly isolate: (next: KubeObject, old: KubeObject) => void;
  /** Runs the kind's strategy after mutating admission. */
  readonly prepare?: (write: WriteContext, next: KubeObject, old: KubeObject) => void;
  readonly validate: (write: WriteContext, next: KubeObject, old: KubeObject) => FieldError[];
  readonly viewOf?: (next: KubeObject, old: KubeObject) => AdmissionView;
  /** True for the main endpoint, which preserves status, allocates addresses and emits warnings. */
  readonly isMain: boolean;
  /** `applied`: managedFields are already up to date. `none`: the write changes no ownership. */
  readonly ownership: 'record' | 'applied' | 'none';
  /** If true, the generation is never incremented. */
  readonly countsNothing?: boolean;
}

export const mainRules: UpdateRules = {
  isolate: () => undefined,
  prepare: ({ resource, context }, next, old) =>
    resource.strategy.prepareForUpdate?.(next, old, context),
  validate: ({ resource: { strategy } }, next, old) => [
    ...(strategy.validate?.(next) ?? []),
    ...(strategy.validateUpdate?.(next, old) ?? []),
  ],
  isMain: true,
  ownership: 'record',
};

export async function updateObject(
  write: WriteContext,
  current: StoredObject,
  next: KubeObject,
  rules: UpdateRules,
): Promise<Outcome> {
  const { rest, call, resource, yielder } = write;
  const old = current.object;
  yielder.expect(current.sizeBytes);
  await yielder.next();
  checkPreconditions(write, next, old);
  const { resourceVersion } = next.metadata;
  carryMetadata(next, old);
  resetProtectedFields(write, next, old, rules);
  if (rules.ownership === 'record') await yielder.run(recordWrite(write, old, next));
  if (rules.ownership !== 'none')
    await updateOtherVersionManagers(write, old, next, rules.ownership);
  await yielder.next();
  const guards = [...(await initialPreconditions(call, old)), ...crdPreconditions(rest, resource)];
  const view = rules.viewOf?.(next, old);
  const admitted = { ...admittedUpdate(write, old, next, guards), ...view?.request };
  await withResourceVersion(next, resourceVersion, () => rest.admission.mutate(admitted));
  view?.applyMutations();
  // Reset again, because webhooks that mutate the spec are also called for /status.
  resetProtectedFields(write, next, old, rules);
  carry(next, old, 'creationTimestamp');
  rules.prepare?.(write, next, old);
  restoreStatusZeros(write, next);
  if (rules.countsNothing !== true) updateGeneration(write, next, old, rules.isMain);
  await yielder.next();
  const updated = { subresource: call.subresource, old };
  const ratcheting = new Ratcheting(write, next, old, (object) => [
    ...structuralErrors(rest, resource, object, updated),
    ...rules.validate(write, object, old),
  ]);
  const structural = await ratcheting.filter(structuralErrors(rest, resource, next, updated));
  await yielder.next();
  throwIfTooManyErrors(resource, next, structural);
  const validate = (before: KubeObject) => rules.validate(write, next, before);
  const found = await validateAgainstNormalizedOld(write, old, validate);
  const violations = [
    ...structural,
    ...validateObjectMetaUpdate(next.metadata, old.metadata, 'metadata'),
    ...(await ratcheting.filter(found)),
  ];
  const ruleViolations = await ratcheting.filter(await ruleErrors(write, next, old, structural));
  throwIfInvalid(resource, next, [...violations, ...ruleViolations]);
  if (rules.isMain) await warn(write, next, old);
  const storedVersion = old.metadata.resourceVersion;
  await withResourceVersion(next, storedVersion, () => rest.admission.validate(admitted));
  if (yielder.isLarge) await yielder.next();
  if (rules.isMain) {
    const errors = await resource.strategy.allocate?.(next, old, allocationContext(write, guards));
    throwIfInvalid(resource, next, errors ?? []);
  }
  await yielder.next();
  const outcome = outcomeOf(next, old);
  await yielder.next();
  return guardedBy(guards, outcome);
}

/** Sets resourceVersion while admission runs. The stored object must not contain it. */
async function withResourceVersion(
  { metadata }: KubeObject,
  version: string | undefined,
  admit: () => Promise<void>,
): Promise<void> {
  if (version !== undefined) metadata.resourceVersion = version;
  await admit();
  delete metadata.resourceVersion;
}

const admittedUpdate = (
  { call, resource, parameters }: WriteContext,
  old: KubeObject,
  next: KubeObject,
  guards: WritePrecondition[],
): AdmissionRequest => ({
  operation: 'UPDATE',
  verb: call.verb,
  resource,
  subresource: call.subresource,
  namespace: next.metadata.namespace,
  name: next.metadata.name ?? '',
  object: next,
  oldObject: old,
  user: call.user,
  isDryRun: parameters.isDryRun,
  options: () => toAdmissionOptions('UpdateOptions', call.query),
  warn: call.warn,
  annotate: call.annotate,
  signal: call.signal,
  id: call.id,
  guards,
});

function resetProtectedFields(
  { resource }: WriteContext,
  next: KubeObject,
  old: KubeObject,
  { isolate, isMain }: UpdateRules,
): void {
  isolate(next, old);
  if (isMain && resource.subresources['status'] !== undefined) keepStatus(next, old);
}

/** Restores the old status, which only /status may change. */
function keepStatus(next: KubeObject, old: KubeObject): void {
  if (old['status'] === undefined) delete next['status'];
  else next['status'] = old['status'];
}

/**
 * An update that changes only managedFields timestamps is a no-op and keeps its resourceVersion.
 */
function outcomeOf(next: KubeObject, old: KubeObject): Outcome {
  if (isReadyForRemoval(next)) return { type: 'delete', object: next };
  const metadata = { ...old.metadata };
  delete metadata.resourceVersion;
  if (restoreTimestampsIfNoOp({ ...old, metadata }, next)) return { type: 'unchanged' };
  return { type: 'put', object: next };
}

/** Returns true if the object is terminating, with no grace period and no finalizers left. */
export function isReadyForRemoval(object: KubeObject): boolean {
  const { deletionTimestamp, deletionGracePeriodSeconds = 0, finalizers = [] } = object.metadata;
  if (deletionTimestamp === undefined || deletionGracePeriodSeconds !== 0) return false;
  return finalizers.length === 0 && namespaceFinalizers(object).length === 0;
}

/** Only namespaces have finalizers in their spec. */
export function namespaceFinalizers(object: KubeObject): readonly unknown[] {
  if (object.kind !== 'Namespace' || object.apiVersion !== 'v1') return [];
  // Safe because the object was checked against its schema.
  const spec = object['spec'] as JsonObject | undefined;
  // Safe because the object was checked against its schema.
  return (spec?.['finalizers'] as unknown[] | undefined) ?? [];
}

function checkPreconditions(
  { call, resource }: WriteContext,
  next: KubeObject,
  old: KubeObject,
): void {
  const { name = '' } = old.metadata;
  const { uid = '' } = next.metadata;
  // A patch with a different UID fails validation instead, and controllers rely on that error.
  if (call.verb === 'update' && uid !== '' && uid !== old.metadata.uid) {
    throw conflict(resource, name, uidMismatch(uid, old.metadata.uid ?? ''));
  }
  const version = next.metadata.resourceVersion ?? '';
  if (version === '' || version === '0') {
    if (resource.strategy.allowUnconditionalUpdate !== false) return;
    const { group, plural } = resource;
    throw invalidObject({ group, kind: plural }, name, [versionRequired]);
  }
  if (!/^\d+$/.test(version)) {
    const quoted = JSON.stringify(version);
    throw badRequest(
      `resourceVersion: Invalid value: ${quoted}: strconv.ParseUint: parsing ${quoted}: invalid syntax`,
    );
  }
  if (version !== old.metadata.resourceVersion) throw conflict(resource, name, staleObject);
}

const versionRequired: FieldError = {
  reason: 'FieldValueInvalid',
  field: 'metadata.resourceVersion',
  message: 'Invalid value: 0: must be specified for an update',
};

export const uidMismatch = (expected: string, found: string): string =>
  `Precondition failed: UID in precondition: ${expected}, UID in object meta: ${found}`;

/** Copies server-managed and omitted metadata from `old`. Immutability is validated afterwards. */
function carryMetadata(next: KubeObject, old: KubeObject): void {
  delete next.metadata['selfLink'];
  delete next.metadata.resourceVersion;
  carry(next, old, 'creationTimestamp');
  carry(next, old, 'generation');
  carry(next, old, 'namespace');
  for (const name of mayBeAbsent) if ((next.metadata[name] ?? '') === '') carry(next, old, name);
}

const mayBeAbsent = ['uid', 'deletionTimestamp', 'deletionGracePeriodSeconds'] as const;

function carry(next: KubeObject, { metadata }: KubeObject, name: keyof ObjectMeta & string): void {
  if (metadata[name] === undefined) Reflect.deleteProperty(next.metadata, name);
  else next.metadata[name] = metadata[name];
}

/**
 * Increments the generation if anything other than status and most metadata changed. The status of
 * a custom resource counts if it has no status subresource.
 */
function updateGeneration(
  { resource }: WriteContext,
  next: KubeObject,
  old: KubeObject,
  isMain: boolean,
): void {
  if (!resource.hasGeneration || resource.strategy.countsNothing === true) return;
  const fields = new Set([...Object.keys(next), ...Object.keys(old)]);
  fields.delete('metadata');
  if (resource.isCustom !== true || resource.subresources['status'] !== undefined)
    fields.delete('status');
  const also = isMain ? resource.strategy.generationIncludes : undefined;
  const isChanged =
    [...fields].some((field) => !equalJson(next[field], old[field])) ||
    (also !== undefined && !equalJson(next.metadata[also] ?? {}, old.metadata[also] ?? {}));
  const generation = old.metadata.generation ?? 0;
  if (isChanged || generation > 0) next.metadata.generation = generation + (isChanged ? 1 : 0);
}
