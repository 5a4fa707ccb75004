import { createHash, generateKeyPairSync } from 'node:crypto';
import {
  parseServiceAccountKeys,
  parseSigningKey,
} from '../../../../../apiserver/auth/authentication/service-account/keys.ts';

const pemOf = (key) =>
  key.export({ type: key.type === 'public' ? 'spki' : 'pkcs8', format: 'pem' });

it.each([
  ['rsa', { modulusLength: 512 }, 'RS256'],
  ['ec', { namedCurve: 'P-384' }, 'ES384'],
])(
  'a file of %s keys gives each its algorithm, and the digest of its public key as ID',
  (type, options, algorithm) => {
    const { publicKey, privateKey } = generateKeyPairSync(type, options);
    const id = createHash('sha256')
      .update(publicKey.export({ type: 'spki', format: 'der' }))
      .digest('base64url');
    const parameters = '-----BEGIN EC PARAMETERS-----\nBgUrgQQAIg==\n-----END EC PARAMETERS-----\n';
    expect(
      parseServiceAccountKeys(parameters + pemOf(publicKey) + pemOf(privateKey)),
    ).toMatchObject([
      { id, algorithm },
      { id, algorithm },
    ]);
    expect(parseSigningKey(pemOf(privateKey))).toMatchObject({ id, algorithm });
  },
);

it('a file without a supported key is rejected', () => {
  expect(() => parseServiceAccountKeys('text')).toThrow('no PEM key found');
  expect(() => parseServiceAccountKeys(pemOf(generateKeyPairSync('ed25519').publicKey))).toThrow(
    'expected an RSA key or an ECDSA key',
  );
});
