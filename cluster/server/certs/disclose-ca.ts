// Decides who receives this server's CA with its private key, which a joining member asks for.
// Otherwise, a private key leaves a server only sealed to the recovery key, in a snapshot.
import { TLSSocket } from 'node:tls';
import { ApiError } from '../../../apiserver/apimachinery/api-error.ts';
import {
  isMaster,
  mastersGroup,
  type UserInfo,
} from '../../../apiserver/apimachinery/user-info.ts';
import type { Authenticator } from '../../../apiserver/auth/authentication/authenticator.ts';
import type { RequestContext } from '../../../apiserver/http/request-context.ts';
import type { KeyPair } from '../../../apiserver/pki/certificates.ts';
import { caCommonName, isGeneratedCa, type Pki } from '../../../apiserver/pki/pki.ts';
import { systemTimeMs } from '../../../runtime/time/clock.ts';
import type { Config } from '../../flags/config.ts';
import { isValidJoinToken } from './join-token.ts';

const refuse = (message: string): ApiError => new ApiError(403, 'Forbidden', message);

/** `identifyJoiner` returns this very object, so no other authenticator can claim to be it. */
const joiner: UserInfo = {
  name: 'frontdesk:join-token',
  uid: '',
  groups: [mastersGroup, 'system:authenticated'],
  extra: {},
};

/** A join token authenticates only the request for the CA. */
export function identifyJoiner({ info, request }: RequestContext, pki: Pki): UserInfo | undefined {
  if (info.path !== '/store/v1/ca' || info.verb !== 'get') return undefined;
  const token = request.headers.authorization?.replace(/^Bearer /, '') ?? '';
  return isValidJoinToken(token, pki.authorityKey, systemTimeMs()) ? joiner : undefined;
}

/**
 * The caller's certificate must come from this very CA, so that the key outlasts no credential that
 * can be revoked. That excludes the CAs of other members too: while members replace a stolen key one
 * after the other, the old key must not obtain the new one. A join token stands for such a caller.
 */
function mayHaveCaKey(
  { request: { socket }, impersonator, user: caller }: RequestContext,
  authenticator: Authenticator,
  pki: Pki,
): boolean {
  if (impersonator !== undefined) return false;
  if (caller === joiner) return true;
  const user =
    socket instanceof TLSSocket ? authenticator.userCertifiedBy(pki.authority, socket) : undefined;
  return user !== undefined && isMaster(user);
}

const requirement =
  "a client certificate in system:masters from this server's CA, without a front proxy or impersonation";

/** @throws ApiError 403 with the reason, which the joining member logs. */
export function discloseCa(
  context: RequestContext,
  config: Config,
  authenticator: Authenticator,
  pki: Pki,
): KeyPair {
  if (!mayHaveCaKey(context, authenticator, pki))
    throw refuse(`the CA is sent only for ${requirement}`);
  if (config.store.peers.listenUrls.length === 0)
    throw refuse(
      'no member can join this server. Restart it with --cluster-address=IP, which keeps its data',
    );
  const ca = { certificate: pki.authority, key: pki.authorityKey };
  if (!isGeneratedCa(ca, caCommonName)) throw refuse('a CA that the operator supplied is not sent');
  return ca;
}

/**
 * A recovery key obtains the CA's key from any later snapshot, so the same callers may set one.
 * @throws ApiError 403
 */
export function authorizeRecoveryKey(
  context: RequestContext,
  authenticator: Authenticator,
  pki: Pki,
): void {
  if (!mayHaveCaKey(context, authenticator, pki))
    throw refuse(
      `a recovery key is set only with ${requirement}. Use the kubeconfig in its data directory`,
    );
}
