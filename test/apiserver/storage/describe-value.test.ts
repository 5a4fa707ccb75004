import { describeValue } from '../../../apiserver/storage/describe-value.ts';

const uid = '6f1c1f0e-8a57-4c5b-9d3e-2b7a4c9e1d20';
const json = (kind) => JSON.stringify({ kind, metadata: { name: 'kube-system', uid } });
const protobuf = `k8s\0\n\x0f\n\x02v1\x12\x09Namespace\x12\x35\n\x33\n\x0bkube-system\x2a\x24${uid}`;

it.each([
  ['JSON', '/registry/namespaces/kube-system', json('Namespace'), uid],
  ['protobuf under another prefix', '/other/namespaces/kube-system', protobuf, uid],
  ['an encrypted value', '/registry/namespaces/kube-system', 'k8s:enc:aesgcm:v1:a:x', undefined],
  ['another Namespace', '/registry/namespaces/shop', json('Namespace'), undefined],
  ['another kind', '/registry/secrets/namespaces/kube-system', json('Secret'), undefined],
])('describeValue reads only the UID of kube-system: %s', (_, key, value, expected) => {
  expect(describeValue({ key: Buffer.from(key), value: Buffer.from(value) }).clusterUid).toBe(
    expected,
  );
});
