// The claims of a ServiceAccount token, in kube-apiserver's format: the ServiceAccount, the bound
// object, the audiences and the validity period. Times are in Unix seconds.
import {
  isJsonObject,
  stringOrEmpty,
  type Json,
  type JsonObject,
} from '../../../apimachinery/kube-object.ts';

/** An object reference. The UID distinguishes the object from a later one with the same name. */
export interface BoundObjectRef {
  readonly name: string;
  readonly uid: string;
}

export interface ServiceAccountClaims {
  readonly issuer: string;
  /** The `jti` claim. */
  readonly id: string;
  readonly audiences: readonly string[];
  readonly issuedAt: number;
  readonly notBefore: number;
  readonly expiresAt: number;
  readonly namespace: string;
  readonly account: BoundObjectRef;
  readonly secret?: BoundObjectRef | undefined;
  readonly pod?: BoundObjectRef | undefined;
  readonly node?: BoundObjectRef | undefined;
  /**
   * The nominal expiration of a token whose lifetime was extended for clients that do not reload
   * it.
   */
  readonly warnAfter?: number | undefined;
}

export const usernameFromClaims = ({
  namespace,
  account,
}: Pick<ServiceAccountClaims, 'namespace' | 'account'>) =>
  `system:serviceaccount:${namespace}:${account.name}`;

export function claimsJson(claims: ServiceAccountClaims): JsonObject {
  const { node, pod, secret, warnAfter } = claims;
  const refJson = ({ name, uid }: BoundObjectRef): JsonObject => ({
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
    sub: usernameFromClaims(claims),
  };
}

/** Returns undefined if the payload does not have the claims of a ServiceAccount token. */
export function readClaims(payload: Json): ServiceAccountClaims | undefined {
  if (!isJsonObject(payload)) return undefined;
  const privateClaims = payload['kubernetes.io'];
  if (!isJsonObject(privateClaims)) return undefined;
  const account = parseRef(privateClaims['serviceaccount']);
  if (account === undefined) return undefined;
  const { aud } = payload;
  return {
    issuer: stringOrEmpty(payload['iss']),
    id: stringOrEmpty(payload['jti']),
    audiences: (Array.isArray(aud) ? aud : [aud ?? ''])
      .map(stringOrEmpty)
      .filter((audience) => audience !== ''),
    issuedAt: asSeconds(payload['iat']) ?? 0,
    notBefore: asSeconds(payload['nbf']) ?? 0,
    // A token without `exp` counts as expired. Only legacy Secret-based tokens never expire.
    expiresAt: asSeconds(payload['exp']) ?? 0,
    namespace: stringOrEmpty(privateClaims['namespace']),
    account,
    secret: parseRef(privateClaims['secret']),
    pod: parseRef(privateClaims['pod']),
    node: parseRef(privateClaims['node']),
    warnAfter: asSeconds(privateClaims['warnafter']),
  };
}

function parseRef(value: Json | undefined): BoundObjectRef | undefined {
  if (!isJsonObject(value)) return undefined;
  return { name: stringOrEmpty(value['name']), uid: stringOrEmpty(value['uid']) };
}

const asSeconds = (value: Json | undefined): number | undefined =>
  typeof value === 'number' ? value : undefined;
