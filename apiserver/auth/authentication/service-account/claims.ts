// The claims of a ServiceAccount token, in kube-apiserver's format: the ServiceAccount, the bound
// object, the audiences and the validity period. Times are in Unix seconds.
import { isJsonObject, type Json, type JsonObject } from '../../../apimachinery/kube-object.js';

/** An object reference. The UID distinguishes the object from a later one with the same name. */
export interface ClaimedObject {
  readonly name: string;
  readonly uid: string;
}

export interface AccountClaims {
  readonly issuer: string;
  /** The `jti` claim. */
  readonly id: string;
  readonly audiences: readonly string[];
  readonly issuedAt: number;
  readonly notBefore: number;
  readonly expiresAt: number;
  readonly namespace: string;
  readonly account: ClaimedObject;
  readonly secret?: ClaimedObject | undefined;
  readonly pod?: ClaimedObject | undefined;
  readonly node?: ClaimedObject | undefined;
  /**
   * The nominal expiration of a token whose lifetime was extended for clients that do not reload
   * it.
   */
  readonly warnAfter?: number | undefined;
}

export const accountUser = ({ namespace, account }: Pick<AccountClaims, 'namespace' | 'account'>) =>
  `system:serviceaccount:${namespace}:${account.name}`;

export function claimsJson(claims: AccountClaims): JsonObject {
  const { node, pod, secret, warnAfter } = claims;
  const refJson = ({ name, uid }: ClaimedObject): JsonObject => ({
    name,
    ...(uid !== '' && { uid }),
  });
  return {
    aud: [...claims.audiences],
    exp: claims.expiresAt,
    iat: claims.issuedAt,
    iss: claims.issuer,
    jti: claims.id,
    'kubernetes.io': {
      namespace: claims.namespace,
      ...(node && { node: refJson(node) }),
      ...(pod && { pod: refJson(pod) }),
      ...(secret && { secret: refJson(secret) }),
      serviceaccount: refJson(claims.account),
      ...(warnAfter !== undefined && { warnafter: warnAfter }),
    },
    nbf: claims.notBefore,
    sub: accountUser(claims),
  };
}

/** Returns undefined if the payload does not have the claims of a ServiceAccount token. */
export function readClaims(payload: Json): AccountClaims | undefined {
  if (!isJsonObject(payload)) return undefined;
  const about = payload['kubernetes.io'];
  if (!isJsonObject(about)) return undefined;
  const account = refOf(about['serviceaccount']);
  if (account === undefined) return undefined;
  const { aud, warnafter } = { aud: payload['aud'], warnafter: about['warnafter'] };
  return {
    issuer: text(payload['iss']),
    id: text(payload['jti']),
    audiences: (Array.isArray(aud) ? aud : [aud ?? '']).map(text).filter((one) => one !== ''),
    issuedAt: seconds(payload['iat']) ?? 0,
    notBefore: seconds(payload['nbf']) ?? 0,
    // A token without `exp` counts as expired. Only legacy Secret-based tokens never expire.
    expiresAt: seconds(payload['exp']) ?? 0,
    namespace: text(about['namespace']),
    account,
    secret: refOf(about['secret']),
    pod: refOf(about['pod']),
    node: refOf(about['node']),
    warnAfter: seconds(warnafter),
  };
}

function refOf(value: Json | undefined): ClaimedObject | undefined {
  if (!isJsonObject(value)) return undefined;
  return { name: text(value['name']), uid: text(value['uid']) };
}

const text = (value: Json | undefined): string => (typeof value === 'string' ? value : '');
const seconds = (value: Json | undefined): number | undefined =>
  typeof value === 'number' ? value : undefined;
