// Tests decryption of values written by a real kube-apiserver, and the errors for values that
// cannot be decrypted.
import { readEncryptionConfig } from '../../../apiserver/encryption/encryption-config.ts';
import { decryptValue, encryptValue } from '../../../apiserver/encryption/value-transformer.ts';
import { StoredEntry } from '../../../apiserver/storage/cache/entry.ts';
import { Codec } from '../../../apiserver/storage/codec.ts';
import { isStaleEncryption, unreadable } from '../../../apiserver/storage/decryption-state.ts';
import { Memory } from '../../../runtime/memory/memory.ts';

const secret = 'a2tra2tra2tra2tra2tra2tra2tra2tra2tra2tra2s=';
const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);

/** Values that kube-apiserver 1.34.3 wrote to etcd with `--storage-media-type=application/json`. */
const written = {
  aesgcm: {
    plural: 'secrets',
    name: 's',
    value: [
      'azhzOmVuYzphZXNnY206djE6a2V5MToaFOBi+PnPZDtlsOyNqO7o/yg0l/WnFHIznU+RRiZYVx0U/FSDUD50qTeEOeFQ5UPY8zSv7A+19zJEqE5D8t4SVw1a',
      'kkzRfPccgoAyJljcNBSNjqS+O5TnhbwJn3ZTrKcjBz6WhS6lDe9WYTdUV2BVVHvZPiG0ZPoFzoTG5YFFUeE7yBKhSY0/wagqwnaAOnhA0UbB9Qrg91ma5M/E',
      'yMP3L6UhzWYFWSWzVYuWuwOdO//3r1eMn0u9DEZSnjFJ4mK72p/U0zIEf9tcFMvs5b8dhPtfhsPRsihjJxinMRPR/X6O+wvh8l/sYCbz8IE70mpHCrNPPBGV',
      '7Eiiw/iDvwgiAIcal3fXOznbLpIbK2VObJBZdPf1HSSzWyzblcYoLd+FK6j5D2OpaWiuUXnTEO8gh5fooDJNUyLaJUwxCVa2PkWkBXikK66A+TdQRehMORgA',
      'RECXYawfVMJUfkxa23l8Q7It1Y8GMtpU9uvpCfZ8o2xhknlweU51XjSXTUOhFDdS8hJ+q5OEbxrhEXKXOgTqOl5yryRGFTsRxQxGzH4Dd0J90pnGuwmarMo=',
    ].join(''),
  },
  secretbox: {
    plural: 'configmaps',
    name: 'c',
    value: [
      'azhzOmVuYzpzZWNyZXRib3g6djE6a2V5MToAjYsW02Kw5Z3OEqNh1K9MHyf5Fxwg5IvjEPpUgeqEVgf8d7IsIIEp5+k//CKRyEAKCijFrz8z51xJzwPWryu1',
      '/YYWpQaMZvMO1uQELF4TLKPrWHYmER+6vUa0qxkEhVIsYuhYVS1q1v/7dRa78aMWgpOgNurVq0tDnkxlMKL9onE2daWwQ4yuXLZH+bfTnBejbMWiKs9WMfhH',
      'u1IzmVfqk++hymZ/HiI/pN096PV3WcnrUQ2zR8Uc7f67nxm22s89vtu4qeeAV+T6lYA8Y1iglqJAwAaPE0NuicjovX82KDN7SNhQkpeseLLLV5ew0p8I9c+/',
      'NB8R0nt0TNVEyP32k2HzdilQj6HnLteTSHJ2TZJdV/lzBBrusv4H+NQOwPC1uA0rpl+QRO4kyxgEc8shrwklECObCvIp7Vmr7xTNLAP7sw/y/L12wVQvDpM7',
      'v6KKvTctpRWT3lpun0m/mpYGB43FSvq2IcQ6OXbCK32AVOrk/De8RXUwi7OHcpJ1eY8izx8Dc8gVjPgL/Vt35lbkSoUZuEKl+ebboA==',
    ].join(''),
  },
  aescbc: {
    plural: 'serviceaccounts',
    name: 'acc',
    value: [
      'azhzOmVuYzphZXNjYmM6djE6a2V5MToVhgCeph0lvVIQVNt9kHy8Lw3aLsFV9NoKRmnredtC7SoySuuYBTwcxeWhKK85sYLYqPGEwTg5OtiUVQXUlp4J92iQ',
      '5RPTIqPyslYHCPyqlrt4NV7yLSBdceolQu951TRKaTEJrG/pgG4TfR7pg/xeIOiuPYtbDJ/ISesJrT8sLR3HwCXJ7JQIsr5+5cjvJJep4KXvSZRDCgkPO962',
      'AnydceMubxBF2fIV7pA0TJoX79RPTdLcpCFQ6NF4HU5I0cfYFkE+t/xgIW0YAisMQcKw',
    ].join(''),
  },
} as const;

const keysOf = async (providers: string, plural = 'secrets') =>
  (
    await readEncryptionConfig(`
apiVersion: apiserver.config.k8s.io/v1
kind: EncryptionConfiguration
resources: [{resources: [${plural}], providers: [${providers}]}]`)
  )({ group: '', plural });
const provider = (name: string, key = 'key1', value = secret): string =>
  `{${name}: {keys: [{name: ${key}, secret: ${value}}]}}`;

describe.each(Object.entries(written))('%s', (name, { plural, name: object, value }) => {
  const at = bytes(`/registry/${plural}/default/${object}`);
  const encrypted = Buffer.from(value, 'base64');

  it('decrypts a value written by kube-apiserver', async () => {
    const plain = decryptValue(await keysOf(provider(name), plural), encrypted, at);
    expect(JSON.parse(Buffer.from(plain).toString())).toMatchObject({ metadata: { name: object } });
  });

  it('round-trips values of any length', async () => {
    const keys = await keysOf(provider(name));
    for (const length of [0, 1, 15, 16, 17, 100_000]) {
      const plain = Buffer.alloc(length, 'x');
      const own = encryptValue(keys, plain, at);
      expect(Buffer.from(own).includes('xxxxx')).toBe(false);
      expect(Buffer.from(decryptValue(keys, own, at)).equals(plain)).toBe(true);
    }
  });

  it('reports an error for a wrong secret or a truncated value', async () => {
    const keys = await keysOf(provider(name, 'key1', secret.replace('a2', 'b2')));
    expect(getReadError(decryptValue(keys, encrypted, at))).toMatch(
      /^Internal error occurred: unable to transform key "[^"]+": (cipher: message authentication failed|invalid padding on input)$/,
    );
    const cut = decryptValue(await keysOf(provider(name)), encrypted.subarray(0, 30), at);
    expect(getReadError(cut)).toContain('unable to transform key');
  });
});

const getReadError = (value: Uint8Array): string => unreadable(value, new Error('no JSON')).message;

describe('provider order and binding', () => {
  const at = bytes('/registry/secrets/default/s');
  it('encrypts with the first key and marks values of other keys as stale', async () => {
    const before = await keysOf(`${provider('aesgcm', 'old')}, {identity: {}}`);
    const now = await keysOf(
      `${provider('secretbox', 'new')}, ${provider('aesgcm', 'old')}, {identity: {}}`,
    );
    const old = decryptValue(now, encryptValue(before, bytes('{}'), at), at);
    const plain = decryptValue(now, bytes('{}'), at);
    const own = decryptValue(now, encryptValue(now, bytes('{}'), at), at);
    expect([old, plain, own].map((value) => Buffer.from(value).toString())).toEqual([
      '{}',
      '{}',
      '{}',
    ]);
    expect([old, plain, own].map(isStaleEncryption)).toEqual([true, true, false]);
  });

  it('AES-GCM rejects a value that was moved to another storage key', async () => {
    const keys = await keysOf(provider('aesgcm'));
    const moved = decryptValue(
      keys,
      encryptValue(keys, bytes('{}'), at),
      bytes('/registry/secrets/x/s'),
    );
    expect(getReadError(moved)).toContain('message authentication failed');
  });

  it('plaintext requires the identity provider, which rejects encrypted values', async () => {
    const keys = await keysOf(provider('aesgcm'));
    expect(getReadError(decryptValue(keys, bytes('{}'), at))).toContain('no matching prefix found');
    const encrypted = encryptValue(keys, bytes('{}'), at);
    expect(getReadError(encrypted)).toContain('identity transformer tried to read encrypted data');
  });
});

describe('a missing encryption key', () => {
  const at = bytes('/registry/secrets/default/s');
  const other = secret.replace('a2', 'b2');

  // The expected messages are those of kube-apiserver 1.36.3.
  it.each([
    [provider('aesgcm', 'other'), 'no matching key was found for the provided AES transformer'],
    [provider('aesgcm', 'key1', other), 'cipher: message authentication failed'],
    [provider('secretbox'), 'no matching prefix found'],
    ['{identity: {}}', 'no matching prefix found'],
  ])('is reported even if the identity provider follows: %s', async (providers, why) => {
    const encrypted = encryptValue(await keysOf(provider('aesgcm')), bytes('{}'), at);
    const keys = await keysOf(`${providers}, {identity: {}}`);
    expect(getReadError(decryptValue(keys, encrypted, at))).toMatch(new RegExp(`: ${why}$`));
  });

  it.each([10, 100_000])(
    'decrypts an already cached entry of %d bytes once it is added',
    async (length) => {
      const right = await keysOf(provider('aesgcm'));
      let now = await keysOf(provider('aesgcm', 'other'));
      const object = {
        kind: 'Secret',
        apiVersion: 'v1',
        metadata: { name: 's' },
        x: 'x'.repeat(length),
      };
      const encrypted = encryptValue(right, bytes(JSON.stringify(object)), at);
      const entry = new StoredEntry(
        reader,
        at.toString(),
        7,
        decryptValue(now, encrypted, at, () => now),
      );
      expect(() => entry.bytes).toThrow('no matching key was found');
      expect(() => entry.metadata).toThrow('no matching key was found');
      now = right;
      expect(entry.metadata.name).toBe('s');
      expect(entry.read()).toMatchObject({ metadata: { name: 's', resourceVersion: '7' } });
      expect(JSON.parse(Buffer.from(entry.bytes).toString())).toMatchObject(object);
    },
  );
});

const form = { apiVersion: 'v1', kind: 'Secret', storedApiVersion: 'v1', storedKind: 'Secret' };
const reader = {
  codec: new Codec(form),
  memory: new Memory(),
  prefixLength: '/registry/secrets/'.length,
  isNamespaced: true,
  selectableFields: {},
};
