// Handles POST, and the creation of a missing object by PUT or apply.
import { requireAuthorized } from '../../auth/authorization/impersonation.js';
import type { AdmissionRequest } from '../../admission/chain.js';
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
import {
  throwIfTooManyErrors,
  throwIfInvalid,
  ruleErrors,
  structuralErrors,
  warn,
} from '../validate.js';
import { crdPreconditions } from '../crd-precondition.js';
import { recordWrite } from '../managed-fields.js';
import { toAdmissionOptions, writeParameters } from '../query-options.js';
import { ownKind, readBody, ensureNamespaceMatches } from '../read-body.js';
import { restoreStatusZeros } from '../status-zeros.js';
import { initialPreconditions, type RestRequest, type RestReply } from '../rest-request.js';
import {
  allocationContext,
  storageTarget,
  createWriteContext,
  type RestDeps,
  type WriteContext,
} from '../rest-deps.js';

export async function create(rest: RestDeps, call: RestRequest): Promise<RestReply> {
  const write = createWriteContext(rest, call, writeParameters(call.query, 'CreateOptions'));
  const written = await createObject(write, readNew, 'record');
  return { type: 'object', code: 201, entry: written };
}

async function readNew({ rest, call, parameters }: WriteContext): Promise<KubeObject> {
  const object = await readBody(rest, call, ownKind(call.resource), parameters.fieldValidation);
  ensureNamespaceMatches(call, object);
  return object;
}

/** Returns a fresh copy of the request's object, because each attempt mutates its own. */
export type ReadNew = (write: WriteContext) => Promise<KubeObject> | KubeObject;

/** An `ownership` of 'applied' means that managedFields are already set. */
export async function createObject(
  write: WriteContext,
  read: ReadNew,
  ownership: 'record' | 'applied',
): Promise<WriteResult> {
  const { rest, call, resource, parameters } = write;
  for (let tries = 1; ; tries++) {
    const object = await read(write);
    let cachedSuffix: string | undefined;
    const suffix = (): string => (cachedSuffix ??= nameSuffix(rest.random));
    const first = await prepare(write, object, ownership, suffix);
    // Admission may have changed the name.
    const { namespace, name = '', generateName = '' } = object.metadata;
    const isGenerated =
      cachedSuffix !== undefined && name === generatedName(generateName, cachedSuffix);
    const make = async (attempt: number): Promise<GuardedWrite> => {
      if (attempt === 0) return first;
      const next = await read(write);
      const prepared = await prepare(write, next, ownership, suffix);
      if (next.metadata.name === name) return prepared;
      throw conflict(resource, name, 'admission has given the object another name each time');
    };
    const target = storageTarget(rest, resource, namespace, name, call.user);
    try {
      const options = { dryRun: parameters.isDryRun, request: call.id, user: call.user.name };
      return await rest.objects.create(target, make, options);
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
  const { rest, resource, call } = write;
  const { group, version, plural } = resource;
  const { user, namespace = '', name = '' } = call;
  const attributes = { group, version, plural, subresource: '', namespace, name };
  const readPermitted: ReadNew = async () => {
    // Read first, so that a UID conflict takes precedence over the authorization error.
    const object = await read(write);
    await requireAuthorized(rest.authorizer, {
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

/**
 * Runs admission, validation and allocation, and returns the object with its write preconditions.
 * `suffix` returns the random suffix for generateName.
 */
async function prepare(
  write: WriteContext,
  object: KubeObject,
  ownership: 'record' | 'applied',
  suffix: () => string,
): Promise<GuardedWrite> {
  const { rest, call, resource, parameters, yielder } = write;
  const { strategy } = resource;
  const version = object.metadata.resourceVersion ?? '';
  wipeMetadata(object);
  await yielder.next();
  if (ownership === 'record') await yielder.run(recordWrite(write, undefined, object));
  const guards = await initialPreconditions(call, undefined);
  const admitted = {
    operation: 'CREATE' as const,
    resource,
    subresource: undefined,
    namespace: object.metadata.namespace,
    ...{ name: object.metadata.name ?? '', nameInPath: call.name },
    object,
    oldObject: undefined,
    user: call.user,
    isDryRun: parameters.isDryRun,
    options: () => toAdmissionOptions('CreateOptions', call.query),
    warn: call.warn,
    annotate: call.annotate,
    signal: call.signal,
    id: call.id,
    guards,
  };
  guards.push(...crdPreconditions(rest, resource));
  rejectIfCrdTerminating(resource, admitted.name);
  await mutate(write, admitted, suffix);
  setServerFields(write, object);
  await yielder.next();
  const errors = structuralErrors(rest, resource, object);
  await yielder.next();
  throwIfTooManyErrors(resource, object, errors);
  const violations = [
    ...errors,
    ...(strategy.validate?.(object) ?? []),
    ...(strategy.validateCreate?.(object) ?? []),
  ];
  const ruleViolations = await ruleErrors(write, object, undefined, errors);
  throwIfInvalid(resource, object, [...violations, ...ruleViolations]);
  await warn(write, object, undefined);
  await rest.admission.validate({
    ...admitted,
    name: admitted.name || (object.metadata.name ?? ''),
  });
  if (yielder.isLarge) await yielder.next();

  // Upstream checks this in the storage layer, so it comes last and is skipped for dry runs.
  if (version !== '' && version !== '0' && !parameters.isDryRun) {
    throw badRequest('resourceVersion should not be set on objects to be created');
  }
  const allocation = allocationContext(write, guards);
  const allocationErrors = await strategy.allocate?.(object, undefined, allocation);
  throwIfInvalid(resource, object, allocationErrors ?? []);
  await yielder.next();
  return { object, guards };
}

/**
 * Runs mutating admission, which cannot change the namespace or server-managed metadata. The UID,
 * creationTimestamp and generated name are assigned afterwards.
 */
async function mutate(
  { rest, call, now, yielder }: WriteContext,
  admitted: AdmissionRequest & { readonly object: KubeObject },
  suffix: () => string,
): Promise<void> {
  const { object } = admitted;
  await rest.admission.mutate({ ...admitted, expectGrowth: yielder.expect.bind(yielder) });
  wipeMetadata(object);
  const { metadata } = object;
  metadata.uid = rest.newUid();
  metadata.creationTimestamp = now;
  const { name = '', generateName = '' } = metadata;
  if (name === '' && generateName !== '') metadata.name = generatedName(generateName, suffix());
  ensureNamespaceMatches(call, object);
}

function setServerFields(write: WriteContext, object: KubeObject): void {
  const { resource, context } = write;
  resource.strategy.prepareForCreate?.(object, context);
  restoreStatusZeros(write, object);
  if (resource.hasGeneration) object.metadata.generation = 1;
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
