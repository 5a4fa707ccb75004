// The messages are those of kube-apiserver 1.34.3 for certificates.k8s.io/v1beta1.
import { createCa, createClientCertificate } from '../../../../apiserver/pki/certificates.ts';
import { causesOf, cluster137, grant } from '../../../support/servers/cluster-137.ts';

const cluster = cluster137();
const validity = { notBeforeMs: 0, notAfterMs: Date.UTC(2049, 0) };
const ca = createCa('ca', validity);
const anchor = ca.certificate;
const leaf = createClientCertificate(ca, { commonName: 'leaf' }, validity).certificate;
const kind = { apiVersion: 'certificates.k8s.io/v1', kind: 'ClusterTrustBundle' };
const bundle = (name, spec = {}) => ({
  ...kind,
  metadata: { name },
  spec: { trustBundle: anchor, ...spec },
});
const signed = { signerName: 'example.com/s' };

it.each([
  ['no text', '', 'at least one trust anchor must be provided'],
  ['a leaf certificate', leaf, 'entry 0 does not have the CA bit set'],
  ['a repeated anchor', anchor + anchor, 'duplicate trust anchor (indices [0 1])'],
  ['a private key', anchor + ca.key, 'PRIVATE KEY'],
  ['headers', anchor.replace('-\n', '-\nA: b\n\n'), 'entry 0 has PEM block headers'],
  ['a malformed anchor', anchor.replace(/\n.{8}/, '\nAAAAAAAA'), 'does not parse as X.509'],
  ['more than 1 MiB', 'x'.repeat(2 ** 20 + 1), 'may not be more than 1048576 bytes'],
])('a ClusterTrustBundle with %s is rejected', async (_title, trustBundle, message) => {
  const causes = await causesOf(cluster().client().create(bundle('a', { trustBundle })));
  expect(causes).toEqual([expect.stringContaining(message)]);
});

it.each([
  ['a:b', {}, 'without signer name must not have ":" in its name'],
  ['A', {}, 'a lowercase RFC 1123 subdomain'],
  ['a', signed, 'must be named with prefix example.com:s:'],
  ['example.com:s:', signed, 'a lowercase RFC 1123 subdomain'],
])('a ClusterTrustBundle named %s with %j is rejected', async (name, spec, message) => {
  const causes = await causesOf(cluster().client().create(bundle(name, spec)));
  expect(causes).toEqual([expect.stringContaining(message)]);
});

it("writing a signer's ClusterTrustBundle needs the attest verb, except for finalizers", async () => {
  const group = 'certificates.k8s.io';
  await grant(cluster(), 'ann', { apiGroups: [group], resources: ['clustertrustbundles'] });
  const ann = cluster().client('ann');
  const object = bundle('example.com:s:a', signed);
  const denial = 'user not permitted to attest for signerName "example.com/s"';
  await expect(ann.create(object)).rejects.toThrow(denial);
  await cluster().client().create(object);
  await expect(ann.patch(object, { metadata: { labels: { a: 'b' } } })).rejects.toThrow(denial);
  expect(await causesOf(ann.patch(object, { metadata: { finalizers: ['a.io/b'] } }))).toEqual([]);

  const signers = { resources: ['signers'], resourceNames: ['example.com/*'], verbs: ['attest'] };
  await grant(cluster(), 'ann', { apiGroups: [group], ...signers });
  expect(await causesOf(ann.patch(object, { metadata: { labels: { a: 'b' } } }))).toEqual([]);
  expect(await causesOf(ann.patch(object, { spec: { signerName: 'example.com/t' } }))).toContain(
    'spec.signerName: Invalid value: "example.com/t": field is immutable',
  );
});

it("the server's CA is published to every ServiceAccount, and restored after a deletion", async () => {
  const reader = cluster().client('system:serviceaccount:default:a', ['system:serviceaccounts']);
  const fieldSelector = 'spec.signerName=kubernetes.io/kube-apiserver-serving';
  await cluster().settled();
  const { items } = await reader.list(kind, { fieldSelector });
  const authority = /certificate-authority-data: (\S+)/.exec(cluster().kubeconfig)[1];
  expect(items.map(({ spec }) => spec.trustBundle)).toEqual([atob(authority)]);

  const [published] = items;
  await cluster().client().delete(published);
  const ref = { ...kind, name: published.metadata.name };
  const restored = await cluster().until(ref, (it) => it.metadata.uid !== published.metadata.uid);
  expect(restored.spec).toEqual(published.spec);
});
