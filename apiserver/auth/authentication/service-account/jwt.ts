// Signs and verifies ServiceAccount tokens (RFC 7515).
import { loadJose, type Jose } from '../../../../runtime/process/jose.ts';
import { decodeUtf8 } from '../../../../runtime/text/utf8.ts';
import { parseJson } from '../../../apimachinery/json/json.ts';
import type { Json, JsonObject } from '../../../apimachinery/kube-object.ts';
import type { ServiceAccountKey, SigningKey } from './keys.ts';

export async function sign(claims: JsonObject, key: SigningKey): Promise<string> {
  const { SignJWT } = await loadJose();
  const header = { alg: key.algorithm, kid: key.id };
  return new SignJWT(claims).setProtectedHeader(header).sign(key.privateKey);
}

export type VerificationResult =
  | { readonly type: 'signed'; readonly payload: Json }
  | { readonly type: 'refused'; readonly message: string };

/**
 * Verifies the signature. Each key is used only with its own algorithm, which rules out `none` and
 * the use of a public key as an HMAC secret.
 */
export async function verify(
  token: string,
  keys: readonly ServiceAccountKey[],
): Promise<VerificationResult> {
  const jose = await loadJose();
  const kid = keyIdOf(token, jose);
  const candidates = kid === undefined ? keys : keys.filter(({ id }) => id === kid);
  if (candidates.length === 0)
    return { type: 'refused', message: 'invalid signature, no keys found' };
  for (const { publicKey, algorithm } of candidates) {
    try {
      const { payload } = await jose.compactVerify(token, publicKey, { algorithms: [algorithm] });
      return { type: 'signed', payload: parseJson(decodeUtf8(payload)) };
    } catch {
      // Try the next key.
    }
  }
  return { type: 'refused', message: 'go-jose/go-jose: error in cryptographic primitive' };
}

function keyIdOf(token: string, jose: Jose): string | undefined {
  try {
    const { kid } = jose.decodeProtectedHeader(token);
    return typeof kid === 'string' && kid !== '' ? kid : undefined;
  } catch {
    return undefined;
  }
}
