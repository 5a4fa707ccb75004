// The messages are those of ValidatePodCertificateRequestCreate and of
// ValidatePodCertificateRequestStatusUpdate in Kubernetes 1.37.
import { createPublicKey } from 'node:crypto';
import { pemBlocks } from '../../../../apiserver/apimachinery/pem.ts';
import { formatTime } from '../../../../apiserver/apimachinery/time.ts';
import { createCa, signPublicKey } from '../../../../apiserver/pki/certificates.ts';
import { certificateRequest } from '../../../support/certificates/certificate-request.ts';
import { causesOf, cluster137, grant } from '../../../support/servers/cluster-137.ts';

const cluster = cluster137({
  authorizationMode: ['Node', 'RBAC'],
  enableAdmissionPlugins: ['NodeRestriction'],
});
const csr = certificateRequest('a', 'b');
const [{ content: stubPKCS10Request }] = pemBlocks(atob(csr.request));
const kind = { apiVersion: 'certificates.k8s.io/v1', kind: 'PodCertificateRequest' };
const request = (name, spec = {}) => ({
  ...kind,
  metadata: { name, namespace: 'default' },
  spec: {
    signerName: 'example.com/s',
    podName: 'p',
    podUID: 'u',
    serviceAccountName: 'default',
    serviceAccountUID: 'u',
    nodeName: 'n',
    nodeUID: 'u',
    stubPKCS10Request,
    ...spec,
  },
});

beforeAll(() => cluster().client().create(request('pending')));

it.each([
  [{ podUID: '' }, 'spec.podUID: Invalid value: "": must not be empty'],
  [{ nodeName: '_' }, 'spec.nodeName: Invalid value: "_": a lowercase RFC 1123 subdomain'],
  [{ maxExpirationSeconds: 5 }, 'must be in the range [3600, 7862400]'],
  [{ signerName: 'kubernetes.io/x', maxExpirationSeconds: 90_000 }, '[3600, 86400]'],
  [{ stubPKCS10Request: 'AAAA' }, 'must be a valid PKCS#10 CSR'],
  [{ stubPKCS10Request: '' }, 'spec: Invalid value: exactly one of (stubPKCS10Request) or'],
  [{ unverifiedUserAnnotations: { '': 'b' } }, 'spec.unverifiedUserAnnotations: Required value'],
  [{ unverifiedUserAnnotations: { a: 'b' } }, 'must be a domain-prefixed key'],
])('a PodCertificateRequest with %j is rejected', async (spec, message) => {
  const causes = await causesOf(cluster().client().create(request('a', spec)));
  expect(causes).toEqual([expect.stringContaining(message)]);
});

const condition = (type, status = 'True') => ({
  type,
  status,
  reason: 'Test',
  lastTransitionTime: formatTime(0),
});
const hourMs = 3_600_000;

function issued({
  startsInMs = 0,
  lifetimeMs = 2 * hourMs,
  key = csr.key,
  dnsNames = [],
  ...status
} = {}) {
  // oxlint-disable-next-line frontdesk/deterministic -- The server uses the real clock.
  const notBeforeMs = Date.now() + startsInMs;
  const validity = { notBeforeMs, notAfterMs: notBeforeMs + lifetimeMs };
  const certificateChain = signPublicKey(createCa('ca', validity), {
    subject: { commonName: 'p' },
    publicKey: createPublicKey(key).export({ type: 'spki', format: 'der' }),
    dnsNames,
    ipAddresses: [],
    usages: ['client auth'],
    isCa: false,
    validity,
  });
  return {
    conditions: [condition('Issued')],
    certificateChain,
    notBefore: formatTime(notBeforeMs),
    beginRefreshAt: formatTime(notBeforeMs + lifetimeMs / 2),
    notAfter: formatTime(validity.notAfterMs),
    ...status,
  };
}

const writeStatus = (name, status, user?) =>
  causesOf(cluster().client(user).patch(request(name), { status }, { subresource: 'status' }));

it.each([
  ['supported values: "Issued", "Denied", "Failed"', { conditions: [condition('Other')] }],
  ['supported values: "True"', { conditions: [condition('Denied', 'False')] }],
  ['at most one condition', { conditions: [condition('Denied'), condition('Failed')] }],
  ['non-condition status fields must be empty', { conditions: [condition('Denied')] }],
  ['status is immutable unless transitioning', { conditions: [] }],
  ['must contain at least one certificate', { certificateChain: '' }],
  ['entirely of CERTIFICATE PEM blocks', { certificateChain: csr.key }],
  ['not issued to the requested public key', { key: certificateRequest('a', 'b').key }],
  ['should not contain empty DNSName', { dnsNames: ['a.example.com', ''] }],
  ['"a..b, c": leaf certificate\'s DNSName should not contain', { dnsNames: ['a..b, c'] }],
  ["DNSName should not start or end with '.'", { dnsNames: ['example.com.'] }],
  ['may not be more than 102400 bytes', { certificateChain: 'a'.repeat(102_401) }],
  ['must be set to the NotAfter time', { notAfter: formatTime(0) }],
  ['lifetime must be >= 1 hour', { lifetimeMs: hourMs / 2 }],
  ['lifetime must be <= spec.maxExpirationSeconds (86400)', { lifetimeMs: 25 * hourMs }],
  ['at least 10 minutes after status.notBefore', { beginRefreshAt: formatTime(0) }],
  ["within 5 minutes of kube-apiserver's current time", { startsInMs: -hourMs }],
])("a PodCertificateRequest's status is rejected with: %s", async (message, changes) => {
  expect(await writeStatus('pending', issued(changes))).toEqual([expect.stringContaining(message)]);
});

it('only its signer may issue a PodCertificateRequest, and only once', async () => {
  await cluster().client().create(request('once'));
  const apiGroups = ['certificates.k8s.io'];
  await grant(cluster(), 'sam', { apiGroups, resources: ['podcertificaterequests/status'] });
  expect(await writeStatus('once', issued(), 'sam')).toEqual([
    'spec.signerName: Forbidden: User "sam" is not permitted to "sign" for signer "example.com/s"',
  ]);
  await grant(cluster(), 'sam', { apiGroups, resources: ['signers'], verbs: ['sign'] });
  expect(await writeStatus('once', issued(), 'sam')).toEqual([]);
  expect(await writeStatus('once', issued(), 'sam')).toEqual([
    'status: Invalid value: immutable after PodCertificateRequest is issued, denied, or failed',
  ]);
});

it('a kubelet may only request and list the certificates that its own Pods mount', async () => {
  const admin = cluster().client();
  const node = await admin.create({ apiVersion: 'v1', kind: 'Node', metadata: { name: 'n' } });
  const podCertificate = { signerName: 'example.com/s', keyType: 'ED25519', keyPath: 'key' };
  const pod = await admin.create({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'p', namespace: 'default' },
    spec: {
      nodeName: 'n',
      containers: [{ name: 'app', image: 'app' }],
      volumes: [{ name: 'v', projected: { sources: [{ podCertificate }] } }],
    },
  });
  const account = await admin.get({
    apiVersion: 'v1',
    kind: 'ServiceAccount',
    namespace: 'default',
    name: 'default',
  });
  const uids = {
    nodeUID: node.metadata.uid,
    podUID: pod.metadata.uid,
    serviceAccountUID: account.metadata.uid,
  };
  const kubelet = cluster().client('system:node:n', ['system:nodes']);
  const create = (spec) => kubelet.create(request('own', { ...uids, ...spec }));

  await expect(create({ nodeName: 'm' })).rejects.toThrow('is not the requesting node "n"');
  await expect(create({ podUID: 'x' })).rejects.toThrow('which differs from running pod');
  await expect(create({ serviceAccountName: 'x' })).rejects.toThrow('differs from running pod');
  await expect(create({ signerName: 'example.com/t' })).rejects.toThrow('does not mount');
  expect((await create({})).spec.maxExpirationSeconds).toBe(86_400);
  await expect(kubelet.list(kind)).rejects.toThrow('with nodeName field selector');
  const { items } = await kubelet.list(kind, { fieldSelector: 'spec.nodeName=n' });
  expect(items.map(({ metadata }) => metadata.name)).toContain('own');
});
