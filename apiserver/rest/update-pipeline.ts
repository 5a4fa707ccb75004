// The pipeline shared by PUT, patch, apply and subresource updates: preconditions, field resets,
// managedFields, admission and validation. The outcome is a write, a no-op, or a deletion when the
// last finalizer is removed.
import { conflict, StaleObjectError } from '../apimachinery/api-error.ts';
import { getStrings, copyField } from '../apimachinery/field-accessors.ts';
import { invalid, invalidObject, type FieldError } from '../apimachinery/validation/field-error.ts';
import { equalJson } from '../apimachinery/json/json.ts';
import type { KubeObject, ObjectMeta } from '../apimachinery/kube-object.ts';
import { validateObjectMetaUpdate } from '../apimachinery/validation/object-meta.ts';
import { keepStatus } from '../kinds/validation/status.ts';
import { restoreTimestampsIfNoOp } from '../patch/managed-fields/apply.ts';
import type { Incremental } from '../apimachinery/incremental.ts';
import type { Outcome, StoredObject } from '../storage/index.ts';
import { andThen, type MaybePromise } from '../../runtime/concurrency/maybe-promise.ts';
import { WriteAdmissionRequest } from './admission-request.ts';
import { parseResourceVersion } from './query-options.ts';
import { throwIfTooManyErrors, ruleErrors, structuralErrors } from './validate.ts';
import { recordWrite } from './managed-fields.ts';
import { restoreStatusZeros } from './new-object.ts';
import { validateAgainstNormalizedOld } from './legacy-object-validation.ts';
import { updateOtherVersionManagers } from './conversion/managed-fields.ts';
import { findOtherVersions, type ManagerVersion } from './conversion/manager-versions.ts';
import { ensureNamespaceMatches } from './read-body.ts';
import { Ratcheting } from './ratcheting.ts';
import { dropDisabledFields, findRejectedValues, keepsDisabledFields } from './release-rules.ts';
import type { WriteContext } from './write-context.ts';
import {
  addPreconditions,
  allocate,
  emitWarnings,
  rejectIfInvalid,
  type WriteAttempt,
} from './write-stages.ts';
import type { Stage } from './write-yielder.ts';
import type { Release } from '../releases/release.ts';
import { dedupeOwnerReferences } from './metadata-rules.ts';

/** Defines which fields an endpoint may change and how it validates them. */
export interface UpdateRules {
  /** Resets the fields that this endpoint must not change. */
  readonly isolate: (next: KubeObject, old: KubeObject, release: Release) => void;
  /** Runs the kind's strategy after mutating admission. */
  readonly prepare?: (write: WriteContext, next: KubeObject, old: KubeObject) => void;
  readonly validate: (write: WriteContext, next: KubeObject, old: KubeObject) => FieldError[];
  /** True for the main endpoint, which preserves status, allocates addresses and emits warnings. */
  readonly isMain: boolean;
  /** `applied`: managedFields are already up to date. `none`: the write changes no ownership. */
  readonly ownership: 'record' | 'applied' | 'none';
  /** True if the handler runs admission itself, because its body is of another kind. */
  readonly hasOwnAdmission?: boolean;
  /** If true, the generation is never incremented. */
  readonly hasFixedGeneration?: boolean;
}

export const mainRules: UpdateRules = {
  isolate: () => undefined,
  prepare: ({ resource, context }, next, old) =>
    resource.strategy.prepareForUpdate?.(next, old, context),
  validate: ({ deps: { release }, resource: { strategy } }, next, old) =>
    (strategy.validate?.(next, release) ?? []).concat(
      strategy.validateUpdate?.(next, old, release) ?? [],
    ),
  isMain: true,
  ownership: 'record',
};

interface UpdateAttempt extends WriteAttempt {
  readonly old: KubeObject;
  readonly rules: UpdateRules;
  /**
   * A shallow copy of the body, without the changes that the endpoint ignores. managedFields are
   * computed from it, while mutating admission sees the body as it was sent.
   */
  readonly effective: KubeObject;
  /** The API versions of the object's managers, other than that of the request. */
  readonly otherVersions: readonly ManagerVersion[];
  /** Created when the first error is found. */
  ratcheting: Ratcheting | undefined;
}

const stages: readonly Stage<UpdateAttempt>[] = [
  recordManagedFields,
  convertManagedFields,
  addPreconditions,
  runMutatingAdmission,
  setServerFields,
  validateStructure,
  validateKind,
  validateRules,
  allocateIfMain,
  rejectIfInvalid,
  emitEndpointWarnings,
  runValidatingAdmission,
];

/** Runs the stages, which modify `object`, and decides what becomes of the stored object. */
export function prepareUpdate(
  write: WriteContext,
  current: StoredObject,
  object: KubeObject,
  rules: UpdateRules,
): MaybePromise<Outcome> {
  const old = current.object;
  write.yielder.expect(current.sizeBytes);
  checkUid(write, object, old);
  const attempt: UpdateAttempt = {
    write,
    object,
    old,
    admission: new WriteAdmissionRequest(write, object, old),
    structuralErrors: [],
    errors: [],
    rules,
    effective: { ...object, metadata: { ...object.metadata } },
    otherVersions: findOtherVersions(write, managersOf(object, old, rules)),
    ratcheting: undefined,
  };
  const pending = write.yielder.runStages(stages, attempt);
  return pending === undefined ? outcomeOf(attempt) : pending.then(() => outcomeOf(attempt));
}

function recordManagedFields(attempt: UpdateAttempt): Incremental<void> | undefined {
  const { write, object, effective, old, rules } = attempt;
  // kube-apiserver warns about duplicates even if the subresource ignores them.
  if (!rules.isMain) dedupeOwnerReferences(object, 'admitted', write.context.warn);

  if (rules.ownership === 'none') return undefined;
  // Fields that the endpoint ignores must not get a new owner.
  carryMetadata(effective, old);
  resetProtectedFields(write, effective, old, rules);
  return rules.ownership === 'record' ? recordWrite(write, old, effective) : undefined;
}

/** Updates the managers that wrote a custom resource in another version. */
function convertManagedFields(attempt: UpdateAttempt): MaybePromise<void> {
  const { write, otherVersions, effective, old, rules } = attempt;
  if (rules.ownership === 'none' || otherVersions.length === 0) return undefined;
  return updateOtherVersionManagers(
    write,
    otherVersions,
    { old, object: effective },
    rules.ownership,
  );
}

/** Only a write to the main endpoint can edit managedFields. An apply has computed them already. */
function managersOf(
  object: KubeObject,
  old: KubeObject,
  rules: UpdateRules,
): ObjectMeta['managedFields'] {
  const usesBody = rules.isMain || rules.ownership === 'applied';
  return (usesBody ? object.metadata.managedFields : undefined) ?? old.metadata.managedFields;
}

function runMutatingAdmission(attempt: UpdateAttempt): MaybePromise<void> {
  const { write, object, effective, rules, admission } = attempt;
  copyField(object.metadata, effective.metadata, 'managedFields');
  return rules.hasOwnAdmission === true ? undefined : write.deps.admission.mutate(admission);
}

function runValidatingAdmission(attempt: UpdateAttempt): MaybePromise<void> {
  const { write, object, old, rules, admission } = attempt;
  if (rules.hasOwnAdmission === true) return undefined;
  const { resourceVersion } = old.metadata;
  if (resourceVersion !== undefined) object.metadata.resourceVersion = resourceVersion;
  return removeVersionAfter(object.metadata, write.deps.admission.validate(admission));
}

/** Admission sees a resourceVersion, but the stored object must not contain one. */
function removeVersionAfter(
  metadata: ObjectMeta,
  admitted: MaybePromise<void>,
): MaybePromise<void> {
  if (admitted instanceof Promise)
    return admitted.then(() => removeVersionAfter(metadata, undefined));
  delete metadata.resourceVersion;
  return undefined;
}

function emitEndpointWarnings(attempt: UpdateAttempt): void {
  const { deps, request, resource } = attempt.write;
  if (attempt.rules.isMain) emitWarnings(attempt);
  else if (request.subresource === 'status')
    for (const text of resource.strategy.statusWarnings?.(attempt.object, deps.release) ?? [])
      request.warn(text);
}

function allocateIfMain(attempt: UpdateAttempt): MaybePromise<void> {
  return attempt.rules.isMain ? allocate(attempt) : undefined;
}

function setServerFields({ write, object, old, rules }: UpdateAttempt): void {
  checkVersion(write, object, old);
  ensureNamespaceMatches(write.request, object);
  delete object.metadata.resourceVersion;
  carryMetadata(object, old);
  resetProtectedFields(write, object, old, rules);
  dedupeOwnerReferences(object, 'admitted', write.context.warn);
  if (!keepsDisabledFields(write))
    dropDisabledFields(write.deps, write.resource.schema, object, old, write.request);
  rules.prepare?.(write, object, old);
  restoreStatusZeros(write, object);
  if (rules.hasFixedGeneration !== true) updateGeneration(write, object, old, rules.isMain);
}

const findStructuralErrors = ({ write, old }: UpdateAttempt, object: KubeObject): FieldError[] =>
  structuralErrors(write.deps, write.resource, object, {
    subresource: write.request.subresource,
    old,
  });

function* validateStructure(attempt: UpdateAttempt): Incremental<void> {
  const { write, object, old } = attempt;
  const found = findStructuralErrors(attempt, object);
  const errors = found.length === 0 ? found : yield* ratchet(attempt, found);
  throwIfTooManyErrors(write.resource, object, errors);
  attempt.structuralErrors = errors;
  attempt.errors = errors.concat(
    validateObjectMetaUpdate(object.metadata, old.metadata, 'metadata'),
  );
}

function* validateKind(attempt: UpdateAttempt): Incremental<void> {
  const { write, object, old, rules } = attempt;
  const found = yield* validateAgainstNormalizedOld(write, old, (before) =>
    rules.validate(write, object, before),
  );
  if (found.length > 0) yield* addErrors(attempt, found);
  const rejected = findRejectedValues(write.deps, write.resource.schema, object, old);
  if (rejected.length > 0) attempt.errors = attempt.errors.concat(rejected);
}

function validateRules(attempt: UpdateAttempt): MaybePromise<void> {
  const { write, object, old } = attempt;
  return andThen(ruleErrors(write, object, old, attempt.structuralErrors), (found) =>
    found.length === 0 ? undefined : write.yielder.run(addErrors(attempt, found)),
  );
}

function* addErrors(attempt: UpdateAttempt, found: readonly FieldError[]): Incremental<void> {
  attempt.errors = attempt.errors.concat(yield* ratchet(attempt, found));
}

/** Returns the errors that are not tolerated because the old object has them too. */
function ratchet(
  attempt: UpdateAttempt,
  errors: readonly FieldError[],
): Incremental<readonly FieldError[]> {
  const { write, object, old, rules } = attempt;
  attempt.ratcheting ??= new Ratcheting(write, object, old, (candidate) =>
    findStructuralErrors(attempt, candidate).concat(rules.validate(write, candidate, old)),
  );
  return attempt.ratcheting.filter(errors);
}

function resetProtectedFields(
  { deps, resource }: WriteContext,
  next: KubeObject,
  old: KubeObject,
  { isolate, isMain }: UpdateRules,
): void {
  isolate(next, old, deps.release);
  if (isMain && resource.subresources['status'] !== undefined) keepStatus(next, old);
}

/**
 * An update that changes only managedFields timestamps is a no-op and keeps its resourceVersion.
 */
function outcomeOf({ object, old, admission: { preconditions } }: UpdateAttempt): Outcome {
  if (isReadyForRemoval(object)) return { type: 'delete', object, preconditions };
  if (restoreTimestampsIfNoOp(old, object)) return { type: 'unchanged', preconditions };
  return { type: 'put', object, preconditions };
}

/** Adds the preconditions of a handler's own admission to an outcome. */
export const withPreconditions = (outcome: Outcome, added: Outcome['preconditions']): Outcome => ({
  ...outcome,
  preconditions: added.concat(outcome.preconditions),
});

/** Returns true if the object is terminating, with no grace period and no finalizers left. */
export function isReadyForRemoval(object: KubeObject): boolean {
  const { deletionTimestamp, deletionGracePeriodSeconds = 0, finalizers = [] } = object.metadata;
  if (deletionTimestamp === undefined || deletionGracePeriodSeconds !== 0) return false;
  return finalizers.length === 0 && namespaceFinalizers(object).length === 0;
}

/** Only namespaces have finalizers in their spec. */
export const namespaceFinalizers = (object: KubeObject): readonly string[] =>
  object.kind === 'Namespace' && object.apiVersion === 'v1'
    ? getStrings(object, 'spec', 'finalizers')
    : [];

function checkUid({ request, resource }: WriteContext, next: KubeObject, old: KubeObject): void {
  const { name = '' } = old.metadata;
  const { uid = '' } = next.metadata;
  // A patch with a different UID fails validation instead, and controllers rely on that error.
  if (request.verb === 'update' && uid !== '' && uid !== old.metadata.uid) {
    throw conflict(resource, name, uidMismatch(uid, old.metadata.uid ?? ''));
  }
}

function checkVersion({ resource }: WriteContext, next: KubeObject, old: KubeObject): void {
  const { name = '' } = old.metadata;
  const version = next.metadata.resourceVersion ?? '';
  if (version === '' || version === '0') {
    if (resource.strategy.allowUnconditionalUpdate !== false) return;
    const { group, plural } = resource;
    throw invalidObject({ group, kind: plural }, name, [versionRequired]);
  }
  parseResourceVersion(version); // It rejects anything but a number.
  if (version !== old.metadata.resourceVersion) throw new StaleObjectError(resource, name);
}

const versionRequired = invalid('metadata.resourceVersion', 0, 'must be specified for an update');

export const uidMismatch = (expected: string, found: string): string =>
  `Precondition failed: UID in precondition: ${expected}, UID in object meta: ${found}`;

/** Copies server-managed and omitted metadata from `old`. Immutability is validated afterwards. */
function carryMetadata(next: KubeObject, old: KubeObject): void {
  delete next.metadata['selfLink'];
  copyField(next.metadata, old.metadata, 'creationTimestamp');
  copyField(next.metadata, old.metadata, 'generation');
  if (old.metadata.deletionTimestamp !== undefined)
    copyField(next.metadata, old.metadata, 'deletionTimestamp');
  for (const name of mayBeAbsent)
    if ((next.metadata[name] ?? '') === '') copyField(next.metadata, old.metadata, name);
}

const mayBeAbsent = ['uid', 'deletionGracePeriodSeconds'] as const;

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
  if (!resource.hasGeneration || resource.strategy.hasFixedGeneration === true) return;
  const countsStatus = resource.isCustom === true && resource.subresources['status'] === undefined;
  const included = isMain ? resource.strategy.generationIncludes : undefined;
  const isChanged =
    hasNewContent(next, old, countsStatus) ||
    (included !== undefined &&
      !equalJson(next.metadata[included] ?? {}, old.metadata[included] ?? {}));
  const generation = old.metadata.generation ?? 0;
  if (isChanged || generation > 0) next.metadata.generation = generation + (isChanged ? 1 : 0);
}

/** Compares the top-level fields other than metadata. */
function hasNewContent(next: KubeObject, old: KubeObject, countsStatus: boolean): boolean {
  const isCounted = (field: string): boolean =>
    field !== 'metadata' && (countsStatus || field !== 'status');
  for (const field in next)
    if (isCounted(field) && !equalJson(next[field], old[field])) return true;
  for (const field in old)
    if (isCounted(field) && !Object.hasOwn(next, field) && old[field] !== undefined) return true;
  return false;
}
