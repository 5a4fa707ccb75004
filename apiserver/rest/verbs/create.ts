// Handles POST, and the creation of a missing object by PUT or apply.
import { requireAuthorized } from '../../auth/authorization/impersonation.js';
import {
  ApiError,
  badRequest,
  conflict,
  forbidden,
  noSuchResource,
} from '../../apimachinery/api-error.js';
import type { KubeObject } from '../../apimachinery/kube-object.js';
import { nameSuffix, suffixLength } from '../../apimachinery/generate-name.js';
import type { Resource } from '../../kinds/resource.js';
import type { GuardedWrite } from '../../storage/preconditions.js';
import type { WriteResult } from '../../storage/object-store.js';
import { WriteAdmissionRequest } from '../admission-request.js';
import { throwIfTooManyErrors, ruleErrors, structuralErrors } from '../validate.js';
import { recordWrite } from '../managed-fields.js';
import { writeParameters } from '../query-options.js';
import { ownKind, readBody, ensureNamespaceMatches } from '../read-body.js';
import { restoreStatusZeros } from '../status-zeros.js';
import type { RestRequest, RestReply } from '../rest-request.js';
import {
  storageTarget,
  createWriteContext,
  type RestDeps,
  type WriteContext,
} from '../rest-deps.js';
import {
  addPreconditions,
  allocate,
  emitWarnings,
  rejectIfInvalid,
  type WriteAttempt,
} from '../write-stages.js';
import type { Stage } from '../write-yielder.js';
import { andThen, type MaybePromise } from '../../../runtime/maybe-promise.js';

export async function create(deps: RestDeps, request: RestRequest): Promise<RestReply> {
  const write = createWriteContext(deps, request, writeParameters(request.query, 'CreateOptions'));
  const written = await createObject(write, readNew, 'record');
  return { type: 'object', code: 201, entry: written };
}

const readNew: ReadNew = ({ deps, request, parameters }) =>
  andThen(
    readBody(deps, request, ownKind(request.resource), parameters.fieldValidation),
    (object) => {
      ensureNamespaceMatches(request, object);
      return object;
    },
  );

/** Returns a fresh copy of the request's object, because each attempt mutates its own. */
export type ReadNew = (write: WriteContext) => Promise<KubeObject> | KubeObject;

/** An `ownership` of 'applied' means that managedFields are already set. */
export async function createObject(
  write: WriteContext,
  read: ReadNew,
  ownership: 'record' | 'applied',
): Promise<WriteResult> {
  const { deps, request, resource, parameters } = write;
  for (let tries = 1; ; tries++) {
    const object = await read(write);
    let cachedSuffix: string | undefined;
    const suffix = (): string => (cachedSuffix ??= nameSuffix(deps.random));
    const first = await prepare(write, object, ownership, suffix);
    // Admission may have changed the name.
    const { namespace, name = '', generateName = '' } = object.metadata;
    const isGenerated =
      cachedSuffix !== undefined && name === generatedName(generateName, cachedSuffix);
    const prepareAgain = async (): Promise<GuardedWrite> => {
      const next = await read(write);
      const prepared = await prepare(write, next, ownership, suffix);
      if (next.metadata.name === name) return prepared;
      throw conflict(resource, name, 'admission has given the object another name each time');
    };
    const make = (attempt: number): MaybePromise<GuardedWrite> =>
      attempt === 0 ? first : prepareAgain();
    const target = storageTarget(deps, resource, namespace, name, request.user);
    try {
      const options = { dryRun: parameters.isDryRun, request: request.id, user: request.user.name };
      return await deps.objects.create(target, make, options);
    } catch (error) {
      const isCollision = error instanceof ApiError && error.reason === 'AlreadyExists';
      if (!isGenerated || !isCollision || tries >= maxGenerateNameAttempts) throw error;
    }
  }
}

/**
 * Creates the object when a PUT or an apply targets one that does not exist. Also checks the
 * `create` verb, so that `update` or `patch` permission alone cannot create objects.
 */
export async function createMissing(
  write: WriteContext,
  read: ReadNew,
  ownership: 'record' | 'applied',
): Promise<RestReply> {
  const { deps, resource, request } = write;
  const { group, version, plural } = resource;
  const { user, namespace = '', name = '' } = request;
  const attributes = { group, version, plural, subresource: '', namespace, name };
  const readPermitted: ReadNew = async () => {
    // Read first, so that a UID conflict takes precedence over the authorization error.
    const object = await read(write);
    await requireAuthorized(deps.authorizer, {
      user,
      verb: 'create',
      resource: attributes,
      path: '',
    });
    return object;
  };
  return { type: 'object', code: 201, entry: await createObject(write, readPermitted, ownership) };
}

/** Collisions of generated names are retried: 27^5 names make more than a few very unlikely. */
const maxGenerateNameAttempts = 8;
const maxNameLength = 63;

const generatedName = (prefix: string, suffix: string): string =>
  prefix.slice(0, maxNameLength - suffixLength) + suffix;

interface CreateAttempt extends WriteAttempt {
  readonly admission: WriteAdmissionRequest;
  readonly ownership: 'record' | 'applied';
  /** Returns the random suffix for generateName. */
  readonly suffix: () => string;
  readonly sentVersion: string;
}

const stages: readonly Stage<CreateAttempt>[] = [
  ({ write, object, ownership }) =>
    ownership === 'record' ? recordWrite(write, undefined, object) : undefined,
  addPreconditions,
  ({ write, admission }) => {
    rejectIfCrdTerminating(write.resource, admission.name);
    return write.deps.admission.mutate(admission);
  },
  setServerFields,
  validateStructure,
  validateKind,
  validateRules,
  rejectIfInvalid,
  emitWarnings,
  ({ write, admission, object }) => {
    admission.name ||= object.metadata.name ?? '';
    return write.deps.admission.validate(admission);
  },
  rejectResourceVersion,
  allocate,
];

/** Runs admission, validation and allocation, and returns the object with its preconditions. */
function prepare(
  write: WriteContext,
  object: KubeObject,
  ownership: 'record' | 'applied',
  suffix: () => string,
): MaybePromise<GuardedWrite> {
  const sentVersion = object.metadata.resourceVersion ?? '';
  wipeMetadata(object);
  const admission = new WriteAdmissionRequest(write, object, undefined);
  const attempt = {
    write,
    object,
    old: undefined,
    admission,
    structuralErrors: [],
    errors: [],
    ownership,
    suffix,
    sentVersion,
  };
  return andThen(write.yielder.runStages(stages, attempt), () => ({
    object,
    preconditions: admission.preconditions,
  }));
}

/** Runs after mutating admission, which cannot change the namespace or server-managed metadata. */
function setServerFields({ write, object, suffix }: CreateAttempt): void {
  const { deps, request, resource, context, now } = write;
  wipeMetadata(object);
  const { metadata } = object;
  metadata.uid = deps.newUid();
  metadata.creationTimestamp = now;
  const { name = '', generateName = '' } = metadata;
  if (name === '' && generateName !== '') metadata.name = generatedName(generateName, suffix());
  ensureNamespaceMatches(request, object);
  resource.strategy.prepareForCreate?.(object, context);
  restoreStatusZeros(write, object);
  if (resource.hasGeneration) object.metadata.generation = 1;
}

function validateStructure(attempt: CreateAttempt): void {
  const { write, object } = attempt;
  attempt.errors = structuralErrors(write.deps, write.resource, object);
  attempt.structuralErrors = attempt.errors;
  throwIfTooManyErrors(write.resource, object, attempt.errors);
}

function validateKind(attempt: CreateAttempt): void {
  const { write, object, errors } = attempt;
  const { strategy } = write.resource;
  attempt.errors = errors.concat(
    strategy.validate?.(object) ?? [],
    strategy.validateCreate?.(object) ?? [],
  );
}

function validateRules(attempt: CreateAttempt): MaybePromise<void> {
  const { write, object } = attempt;
  return andThen(ruleErrors(write, object, undefined, attempt.structuralErrors), (found) => {
    attempt.errors = attempt.errors.concat(found);
  });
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

/** Removes the server-managed metadata from a new object. */
export function wipeMetadata({ metadata }: KubeObject): void {
  delete metadata.resourceVersion;
  delete metadata['selfLink'];
  delete metadata.deletionTimestamp;
  delete metadata.deletionGracePeriodSeconds;
  delete metadata.uid;
  delete metadata.creationTimestamp;
}
