// serviceaccounts/token issues a ServiceAccount token, optionally bound to a Pod, Secret or Node.
// The response echoes the request with the token, and nothing is stored.
import {
  getObject,
  getInt,
  getStrings,
  getOrCreateObject,
} from '../../apimachinery/field-accessors.ts';
import { conflict, notFound } from '../../apimachinery/api-error.ts';
import {
  invalid,
  invalidObject,
  type FieldError,
} from '../../apimachinery/validation/field-error.ts';
import type { JsonObject, KubeObject } from '../../apimachinery/kube-object.ts';
import { formatTime } from '../../apimachinery/time.ts';
import { type RestRequest, type RestReply, objectReply } from '../rest-request.ts';
import type { RestDeps } from '../rest-deps.ts';
import type { WriteContext } from '../write-context.ts';
import { createActionHandler, type Admitted } from './action.ts';
import { boundObjects, findCore, type BoundObjects } from './token-binding.ts';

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

export const createToken = createActionHandler({
  kind: tokenRequest,
  applyDefaults: (body) => {
    getOrCreateObject(body, 'spec')['expirationSeconds'] ??= hourSeconds;
  },
  prepare: completeRequest,
  act: respondWithToken,
});

/** Validates the request, and adds the default audiences and the ServiceAccount's identity. */
async function completeRequest({ deps, request }: WriteContext, body: KubeObject): Promise<void> {
  const { name = '', namespace = '' } = request;
  const spec = getOrCreateObject(body, 'spec');
  throwIfError(identityError(body, 'name', name), name);
  throwIfError(identityError(body, 'namespace', namespace), name);
  const account = await findCore(deps, 'serviceaccounts', namespace, name);
  if (account === undefined) throw notFound(request.resource, name);
  const { uid = '' } = account.metadata;
  checkUid(body, name, uid);
  if (getStrings(spec, 'audiences').length === 0)
    spec['audiences'] = [...deps.accountTokens.rules.audiences];
  spec['boundObjectRef'] ??= null;
  const identity = { name, namespace, uid, creationTimestamp: formatTime(deps.clock.now()) };
  body.metadata = { ...body.metadata, ...identity };
  throwIfError(secondsError(getInt(spec, 'expirationSeconds')), '');
}

async function respondWithToken(
  { deps, request }: WriteContext,
  { body }: Admitted,
): Promise<RestReply> {
  const spec = getOrCreateObject(body, 'spec');
  const bound = await boundObjects(deps, request, getObject(spec, 'boundObjectRef'));
  const nowMs = deps.clock.now();
  const token = await issue(deps, request, body, spec, bound);
  const expiresMs = nowMs + getInt(spec, 'expirationSeconds') * 1000;
  const status = { token, expirationTimestamp: formatTime(expiresMs) };
  const { kind, apiVersion, metadata } = body;
  return objectReply(201, { kind, apiVersion, metadata, spec, status });
}

/** The name and the namespace are optional, but must match the URL if they are set. */
function identityError(
  { metadata }: KubeObject,
  field: 'name' | 'namespace',
  expected: string,
): FieldError | undefined {
  const value = metadata[field] ?? '';
  if (value === '' || value === expected) return undefined;
  return invalid(
    `metadata.${field}`,
    value,
    `must match the service account ${field} if specified`,
  );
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
