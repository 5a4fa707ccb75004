// Signs and verifies ServiceAccount tokens (RFC 7515) with jose. This module is loaded on first
// use.
import { compactVerify, decodeProtectedHeader, SignJWT } from 'jose';
import { decodeUtf8 } from '../../../../runtime/utf8.js';
import { parseJson } from '../../../apimachinery/json/json.js';
import type { Json, JsonObject } from '../../../apimachinery/kube-object.js';
import type { ServiceAccountKey, SigningKey } from './keys.js';

export const sign = (claims: JsonObject, { id, algorithm, privateKey }: SigningKey) =>
  new SignJWT(claims).setProtectedHeader({ alg: algorithm, kid: id }).sign(privateKey);

export type VerificationResult =
  | { readonly type: 'signed'; readonly payload: Json }
  | { readonly type: 'refused'; readonly why: string };

/**
 * Verifies the signature. Each key is used only with its own algorithm, which rules out `none` and
 * the use of a public key as an HMAC secret.
 */
export async function verify(
  token: string,
  keys: readonly ServiceAccountKey[],
): Promise<VerificationResult> {
  const kid = keyIdOf(token);
  const candidates = kid === undefined ? keys : keys.filter(({ id }) => id === kid);
  if (candidates.length === 0) return { type: 'refused', why: 'invalid signature, no keys found' };
  for (const { publicKey, algorithm } of candidates) {
    try {
      const { payload } = await compactVerify(token, publicKey, { algorithms: [algorithm] });
      return { type: 'signed', payload: parseJson(decodeUtf8(payload)) };
    } catch {
      // Try the next key.
    }
  }
  return { type: 'refused', why: 'go-jose/go-jose: error in cryptographic primitive' };
}

function keyIdOf(token: string): string | undefined {
  try {
    const { kid } = decodeProtectedHeader(token);
    return typeof kid === 'string' && kid !== '' ? kid : undefined;
  } catch {
    return undefined;
  }
}
