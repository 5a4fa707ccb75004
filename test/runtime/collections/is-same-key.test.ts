import { createPrivateKey, createPublicKey, generateKeyPairSync } from 'node:crypto';
import { isSameKey } from '../../../runtime/collections/is-same-key.ts';

const ecKeys = () => generateKeyPairSync('ec', { namedCurve: 'P-256' });

it('isSameKey compares keys of one type by their value', () => {
  const { publicKey, privateKey } = ecKeys();
  expect(isSameKey(publicKey, createPublicKey(privateKey))).toBe(true);
  expect(isSameKey(publicKey, ecKeys().publicKey)).toBe(false);
});

it('a valid private key can still be read after isSameKey has compared keys of two types', () => {
  const { publicKey, privateKey } = ecKeys();
  const pem = privateKey.export({ type: 'pkcs8', format: 'pem' });
  expect(isSameKey(publicKey, generateKeyPairSync('ed25519').publicKey)).toBe(false);
  expect(createPrivateKey(pem).asymmetricKeyType).toBe('ec');
});
