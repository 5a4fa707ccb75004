// Signs and verifies JWTs with etcd's claims: `username`, `revision` (the auth revision at issue
// time) and `exp`. They need no shared state and survive a restart. After any change to users or
// roles, using one fails with 'auth-old-revision'.
import type { Clock } from '../../runtime/time/clock.ts';
import { loadJose } from '../../runtime/process/jose.ts';
import { StoreError } from '../errors.ts';
import type { Caller } from '../member-api.ts';
import type { JwtOption } from './token-option.ts';

/** @throws StoreError 'auth-failed' if no signing key is configured. */
export async function signToken(
  option: JwtOption,
  clock: Clock,
  user: string,
  authRevision: number,
): Promise<string> {
  if (!option.signKey) throw new StoreError('auth-failed');
  const { SignJWT } = await loadJose();
  return new SignJWT({ username: user, revision: authRevision })
    .setProtectedHeader({ alg: option.algorithm, typ: 'JWT' })
    .setExpirationTime(Math.floor((clock.now() + option.ttlMs) / 1000))
    .sign(option.signKey);
}

/** @throws StoreError 'invalid-auth-token'. */
export async function verifyJwtCaller(
  option: JwtOption,
  clock: Clock,
  token: string,
): Promise<Caller> {
  const { jwtVerify } = await loadJose();
  try {
    const { payload } = await jwtVerify(token, option.verifyKey, {
      algorithms: [option.algorithm],
      currentDate: new Date(clock.now()),
    });
    const { username, revision } = payload;
    // Revision 0 is rejected because it identifies callers authenticated by client certificate.
    if (typeof username === 'string' && typeof revision === 'number' && revision > 0)
      return { user: username, authRevision: revision };
  } catch (error) {
    throw new StoreError('invalid-auth-token', { cause: error });
  }
  throw new StoreError('invalid-auth-token');
}
