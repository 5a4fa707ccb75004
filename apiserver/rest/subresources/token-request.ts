// serviceaccounts/token issues a ServiceAccount token, optionally bound to a Pod, Secret or Node.
// The response echoes the request with the token, and nothing is stored.
import {
  getObject,
  getInt,
  getStrings,
  getOrCreateObject,
} from '../../apimachinery/field-accessors.js';
import { conflict, notFound } from '../../apimachinery/api-error.js';
import {
  invalid,
  invalidObject,
  type FieldError,
} from '../../apimachinery/validation/field-error.js';
import type { JsonObject, KubeObject } from '../../apimachinery/kube-object.js';
import { formatTime } from '../../apimachinery/time.js';
import { admissionRequestOf } from '../admission-request.js';
import { toAdmissionOptions, writeParameters } from '../query-options.js';
import { readBody } from '../read-body.js';
import { type RestRequest, type RestReply, objectReply } from '../rest-request.js';
import type { RestDeps } from '../rest-deps.js';
import { boundObjects, findCore, type BoundObjects } from './token-binding.js';

const gvk = { group: 'authentication.k8s.io', version: 'v1', kind: 'TokenRequest' };
const tokenRequest = { gvk, schemaName: 'io.k8s.api.authentication.v1.TokenRequest' };

const hourSeconds = 3600;
const minExpirationSeconds = 600;
const maxSeconds = 2 ** 32;
/**
 * The expiration that admission sets on projected tokens. The extra seven seconds identify them.
 */
const projectedTokenSeconds = hourSeconds + 7;
const yearSeconds = 365 * 24 * hourSeconds;

export async function createToken(deps: RestDeps, request: RestRequest): Promise<RestReply> {
  const { fieldValidation, isDryRun } = writeParameters(request.query, 'CreateOptions');
  const body = await readBody(deps, request, tokenRequest, fieldValidation);
  const spec = getOrCreateObject(body, 'spec');
  spec['expirationSeconds'] ??= hourSeconds;
  const admitted = admissionRequestOf(request, {
    operation: 'CREATE',
    object: body,
    isDryRun,
    options: () => toAdmissionOptions('CreateOptions', request.query),
  });
  await deps.admission.mutate(admitted);
  const { name = '', namespace = '' } = request;
  throwIfError(nameError(body, name), name);
  const account = await findCore(deps, 'serviceaccounts', namespace, name);
  if (account === undefined) throw notFound(request.resource, name);
  const { uid = '' } = account.metadata;
  checkUid(body, name, uid);
  if (getStrings(spec, 'audiences').length === 0)
    spec['audiences'] = [...deps.accountTokens.rules.audiences];
  const nowMs = deps.clock.now();
  spec['boundObjectRef'] ??= null;
  const identity = { name, namespace, uid, creationTimestamp: formatTime(nowMs) };
  body.metadata = { ...body.metadata, ...identity };
  throwIfError(secondsError(getInt(spec, 'expirationSeconds')), '');
  await deps.admission.validate(admitted);
  const bound = await boundObjects(deps, request, getObject(spec, 'boundObjectRef'));
  const token = await issue(deps, request, account, spec, bound);
  const expiresMs = nowMs + getInt(spec, 'expirationSeconds') * 1000;
  const status = { token, expirationTimestamp: formatTime(expiresMs) };
  const { kind, apiVersion, metadata } = body;
  return objectReply(201, { kind, apiVersion, metadata, spec, status });
}

/** The name is optional, but must match the URL if it is set. */
function nameError({ metadata }: KubeObject, expected: string): FieldError | undefined {
  const { name = '' } = metadata;
  if (name === '' || name === expected) return undefined;
  return invalid('metadata.name', name, 'must match the service account name if specified');
}

/** If the request has a UID, no token is issued for a recreated ServiceAccount of the same name. */
function checkUid({ metadata }: KubeObject, name: string, uid: string): void {
  const { uid: requestedUid = '' } = metadata;
  if (requestedUid === '' || requestedUid === uid) return;
  const why = `the UID in the token request (${requestedUid}) does not match the UID of the service account (${uid})`;
  throw conflict({ group: gvk.group, plural: gvk.kind }, name, why);
}

function secondsError(seconds: number): FieldError | undefined {
  if (seconds >= minExpirationSeconds && seconds <= maxSeconds) return undefined;
  const why = seconds < minExpirationSeconds ? 'less than 10 minutes' : `larger than 2^32 seconds`;
  return invalid('spec.expirationSeconds', seconds, `may not specify a duration ${why}`);
}

function throwIfError(error: FieldError | undefined, name: string): void {
  if (error !== undefined) throw invalidObject(gvk, name, [error]);
}

/** Issues the token, lowering `spec.expirationSeconds` to the configured maximum. */
async function issue(
  { accountTokens, clock, newUid }: RestDeps,
  { warn, annotate }: RestRequest,
  { metadata: { name = '', namespace = '', uid = '' } }: KubeObject,
  spec: JsonObject,
  bound: BoundObjects,
): Promise<string> {
  const { maxExpirationSeconds: allowed, audiences: own, extendsExpiration } = accountTokens.rules;
  let seconds = getInt(spec, 'expirationSeconds');
  if (allowed > 0 && seconds > allowed) {
    warn(`requested expiration of ${seconds} seconds shortened to ${allowed} seconds`);
    spec['expirationSeconds'] = seconds = allowed;
  }
  const audiences = getStrings(spec, 'audiences');
  const isForApi = audiences.every((one) => own.includes(one));
  // As with --service-account-extend-token-expiration, a projected token stays valid for a year,
  // for clients that never reload it. `warnAfter` marks the requested expiration.
  const isExtended =
    extendsExpiration && bound.pod !== undefined && seconds === projectedTokenSeconds && isForApi;
  const now = Math.floor(clock.now() / 1000);
  const id = newUid();
  annotate?.('authentication.kubernetes.io/issued-credential-id', `JTI=${id}`);
  return accountTokens.issue({
    id,
    audiences,
    issuedAt: now,
    notBefore: now,
    expiresAt: now + (isExtended ? yearSeconds : seconds),
    namespace,
    account: { name, uid },
    ...bound,
    ...(isExtended && { warnAfter: now + seconds }),
  });
}
