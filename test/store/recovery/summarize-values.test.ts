import { describeValue } from '../../../apiserver/storage/describe-value.ts';
import { findOrigin, summarizeValues } from '../../../store/recovery/summarize-values.ts';
import { encodeKeyValue } from '../../../store/state/codec.ts';
import { encodeRevisionKey } from '../../../store/state/mvcc/revision.ts';

/** A write without a value is a deletion. */
const summarize = (writes) =>
  summarizeValues(
    writes.map(([key, value], index) => ({
      key: encodeRevisionKey(index + 2, 0, value === undefined),
      value: encodeKeyValue({
        key: Buffer.from(key),
        value: Buffer.from(value ?? ''),
        createRevision: index + 2,
        modRevision: index + 2,
        version: 1,
        lease: 0n,
      }),
    })),
    describeValue,
  );

const encrypted = (name) => `k8s:enc:aesgcm:v1:${name}:ciphertext`;
const namespace = (digit) => [
  '/registry/namespaces/kube-system',
  JSON.stringify({ kind: 'Namespace', uid: digit.repeat(36) }),
];
const hidden = ['/registry/namespaces/kube-system', encrypted('one')];
const signingKey = (name) => [`/registry/.service-account-keys/${name}`, 'PEM'];
const withdrawn = (name) => [`/registry/.withdrawn/${name}`, ''];
const plain = (value) => ['color', value];

it.each([
  ['the same UID', [namespace('1')], [plain('a'), namespace('1')], 'same-cluster'],
  ['other UIDs', [plain('a'), namespace('1')], [plain('a'), namespace('2')], 'another-cluster'],
  [
    'the same signing key',
    [signingKey('a'), namespace('1')],
    [hidden, signingKey('a')],
    'same-cluster',
  ],
  ['a replaced signing key', [signingKey('a')], [withdrawn('a'), signingKey('b')], 'same-cluster'],
  ['other signing keys', [hidden, signingKey('a')], [hidden, signingKey('b')], 'another-cluster'],
  [
    'a source without Kubernetes data',
    [plain('a')],
    [plain('a'), namespace('1')],
    'another-cluster',
  ],
  ['plain keys with a common write', [plain('a')], [plain('a'), plain('b')], 'same-cluster'],
  ['plain keys without one', [plain('a')], [plain('b')], 'unknown'],
])('findOrigin compares stores with %s', (_, source, own, origin) => {
  expect(findOrigin(summarize(source), summarize(own))).toBe(origin);
});

it('summarizeValues lists only the encryption keys of current values', () => {
  const { encryptionKeys } = summarize([
    ['rotated', encrypted('old')],
    ['deleted', encrypted('lost')],
    ['decrypted', encrypted('former')],
    ['rotated', encrypted('new')],
    ['deleted'],
    ['decrypted', '{}'],
  ]);
  expect([...encryptionKeys]).toEqual(['aesgcm:new']);
});
