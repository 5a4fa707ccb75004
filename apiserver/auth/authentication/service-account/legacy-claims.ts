// The claims of legacy tokens, which are stored in Secrets of type
// kubernetes.io/service-account-token. They have no audience or expiration, and are valid while the
// Secret contains them.
import { isJsonObject, type Json, type JsonObject } from '../../../apimachinery/kube-object.js';
import { usernameFromClaims, type ServiceAccountClaims, type BoundObjectRef } from './claims.js';

export const legacyIssuer = 'kubernetes/serviceaccount';

const prefix = 'kubernetes.io/serviceaccount/';

export const legacyClaimsJson = (
  namespace: string,
  account: BoundObjectRef,
  secret: string,
): JsonObject => ({
  iss: legacyIssuer,
  [`${prefix}namespace`]: namespace,
  [`${prefix}secret.name`]: secret,
  [`${prefix}service-account.name`]: account.name,
  [`${prefix}service-account.uid`]: account.uid,
  sub: usernameFromClaims({ namespace, account }),
});

/** Returns undefined if a claim is missing or `sub` contradicts the other claims. */
export function readLegacyClaims(payload: Json): ServiceAccountClaims | undefined {
  if (!isJsonObject(payload) || payload['iss'] !== legacyIssuer) return undefined;
  const getClaim = (name: string): string => {
    const value = payload[prefix + name];
    return typeof value === 'string' ? value : '';
  };
  const namespace = getClaim('namespace');
  const secret = { name: getClaim('secret.name'), uid: '' };
  const account = { name: getClaim('service-account.name'), uid: getClaim('service-account.uid') };
  const isComplete = [namespace, secret.name, account.name, account.uid].every((one) => one !== '');
  if (!isComplete || payload['sub'] !== usernameFromClaims({ namespace, account }))
    return undefined;
  const unlimitedValidity = { issuedAt: 0, notBefore: 0, expiresAt: Infinity };
  return {
    issuer: legacyIssuer,
    id: '',
    audiences: [],
    ...unlimitedValidity,
    namespace,
    account,
    secret,
  };
}
