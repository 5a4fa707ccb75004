// The claims of legacy tokens, which are stored in Secrets of type
// kubernetes.io/service-account-token. They have no audience or expiration, and are valid while the
// Secret contains them.
import { isJsonObject, type Json, type JsonObject } from '../../../apimachinery/kube-object.js';
import { accountUser, type AccountClaims, type ClaimedObject } from './claims.js';

export const legacyIssuer = 'kubernetes/serviceaccount';

const prefix = 'kubernetes.io/serviceaccount/';

export const legacyClaimsJson = (
  namespace: string,
  account: ClaimedObject,
  secret: string,
): JsonObject => ({
  iss: legacyIssuer,
  [`${prefix}namespace`]: namespace,
  [`${prefix}secret.name`]: secret,
  [`${prefix}service-account.name`]: account.name,
  [`${prefix}service-account.uid`]: account.uid,
  sub: accountUser({ namespace, account }),
});

/** Returns undefined if a claim is missing or `sub` contradicts the other claims. */
export function readLegacyClaims(payload: Json): AccountClaims | undefined {
  if (!isJsonObject(payload) || payload['iss'] !== legacyIssuer) return undefined;
  const text = (name: string): string => {
    const value = payload[prefix + name];
    return typeof value === 'string' ? value : '';
  };
  const namespace = text('namespace');
  const secret = { name: text('secret.name'), uid: '' };
  const account = { name: text('service-account.name'), uid: text('service-account.uid') };
  const isWhole = [namespace, secret.name, account.name, account.uid].every((one) => one !== '');
  if (!isWhole || payload['sub'] !== accountUser({ namespace, account })) return undefined;
  const always = { issuedAt: 0, notBefore: 0, expiresAt: Infinity };
  return { issuer: legacyIssuer, id: '', audiences: [], ...always, namespace, account, secret };
}
