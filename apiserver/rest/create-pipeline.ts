// The stages that turn the body of a create into the object to store: managedFields, admission,
// server-managed fields, validation and allocation.
import { andThen, type MaybePromise } from '../../runtime/concurrency/maybe-promise.ts';
import { badRequest, forbidden, noSuchResource } from '../apimachinery/api-error.ts';
import type { Incremental } from '../apimachinery/incremental.ts';
import type { KubeObject } from '../apimachinery/kube-object.ts';
import type { Resource } from '../kinds/resource.ts';
import type { Mutation } from '../storage/index.ts';
import { WriteAdmissionRequest } from './admission-request.ts';
import { recordWrite } from './managed-fields.ts';
import { initializeObject, kindErrors, wipeMetadata, type NameGenerator } from './new-object.ts';
import { ensureNamespaceMatches } from './read-body.ts';
import { ruleErrors, structuralErrors, throwIfTooManyErrors } from './validate.ts';
import type { WriteContext } from './write-context.ts';
import {
  addPreconditions,
  allocate,
  emitWarnings,
  rejectIfInvalid,
  type WriteAttempt,
} from './write-stages.ts';
import type { Stage } from './write-yielder.ts';
import { tolerateInheritedErrors } from './legacy-object-validation.ts';

/** `record`: the pipeline updates managedFields. `applied`: server-side apply has already done so. */
export type CreateOwnership = 'record' | 'applied';

interface CreateAttempt extends WriteAttempt {
  readonly admission: WriteAdmissionRequest;
  readonly ownership: CreateOwnership;
  readonly names: NameGenerator;
  /** The resourceVersion in the body, after mutating admission. */
  sentVersion: string;
}

const stages: readonly Stage<CreateAttempt>[] = [
  recordManagedFields,
  addPreconditions,
  runMutatingAdmission,
  setServerFields,
  validateStructure,
  validateKind,
  validateRules,
  tolerateInheritedErrors,
  allocate,
  rejectIfInvalid,
  emitWarnings,
  runValidatingAdmission,
  rejectResourceVersion,
];

/** Runs the stages, which modify `object`, and returns it with its preconditions. */
export function prepareCreate(
  write: WriteContext,
  object: KubeObject,
  ownership: CreateOwnership,
  names: NameGenerator,
): MaybePromise<Mutation> {
  const sentVersion = object.metadata.resourceVersion ?? '';
  wipeMetadata(object);
  if (sentVersion !== '') object.metadata.resourceVersion = sentVersion;
  const admission = new WriteAdmissionRequest(write, object, undefined);
  const attempt: CreateAttempt = {
    write,
    object,
    old: undefined,
    admission,
    structuralErrors: [],
    errors: [],
    ownership,
    names,
    sentVersion,
  };
  // The stages append to the list of preconditions.
  const mutation: Mutation = { type: 'put', object, preconditions: admission.preconditions };
  return write.yielder.runStages(stages, attempt)?.then(() => mutation) ?? mutation;
}

function recordManagedFields(attempt: CreateAttempt): Incremental<void> | undefined {
  const { write, object, ownership } = attempt;
  return ownership === 'record' ? recordWrite(write, undefined, object) : undefined;
}

function runMutatingAdmission({ write, admission }: CreateAttempt): MaybePromise<void> {
  rejectIfCrdTerminating(write.resource, admission.name);
  return write.deps.admission.mutate(admission);
}

/** Runs after mutating admission, which cannot change the namespace or server-managed metadata. */
function setServerFields(attempt: CreateAttempt): void {
  const { write, object, names } = attempt;
  attempt.sentVersion = object.metadata.resourceVersion ?? '';
  ensureNamespaceMatches(write.request, object);
  initializeObject(write, object, names);
}

function validateStructure(attempt: CreateAttempt): void {
  const { write, object } = attempt;
  attempt.errors = structuralErrors(write.deps, write.resource, object);
  attempt.structuralErrors = attempt.errors;
  throwIfTooManyErrors(write.resource, object, attempt.errors);
}

function validateKind(attempt: CreateAttempt): void {
  const { write, object, errors } = attempt;
  attempt.errors = errors.concat(kindErrors(write, object));
}

function validateRules(attempt: CreateAttempt): MaybePromise<void> {
  const { write, object } = attempt;
  return andThen(ruleErrors(write, object, undefined, attempt.structuralErrors), (found) => {
    attempt.errors = attempt.errors.concat(found);
  });
}

function runValidatingAdmission({ write, admission, object }: CreateAttempt): MaybePromise<void> {
  admission.name ||= object.metadata.name ?? '';
  return write.deps.admission.validate(admission);
}

/** Upstream checks this in the storage layer, so it comes late and is skipped for dry runs. */
function rejectResourceVersion({ write, sentVersion }: CreateAttempt): void {
  if (sentVersion !== '' && sentVersion !== '0' && !write.parameters.isDryRun)
    throw badRequest('resourceVersion should not be set on objects to be created');
}

/** Rejects the creation of a custom resource whose CRD is terminating or deleted. */
function rejectIfCrdTerminating(resource: Resource, name: string): void {
  if (resource.definition === undefined) return;
  const state = resource.definition();
  if (state === undefined) throw noSuchResource();
  const why = 'create not allowed while custom resource definition is terminating';
  if (state.isTerminating) throw forbidden(resource, name, why);
}
