// The permissions are from "Certificates and Certificate Signing Requests" in the Kubernetes docs.
import { certificateApprovalAndSigning } from '../../../../apiserver/admission/plugins/certificate-approval-signing.ts';
import {
  clusterTrustBundleAttest,
  podCertificateSigning,
} from '../../../../apiserver/admission/plugins/certificate-signers.ts';
import { admit, permitting } from './admit.ts';

const spec = { signerName: 'example.com/a' };
const signed = { status: { certificate: 'a' } };

function update(resource, changes, verb = 'get', signer = spec.signerName) {
  const authorizer = permitting(`${verb} signers.certificates.k8s.io ${signer}`);
  const plugins = [
    ...certificateApprovalAndSigning(authorizer),
    clusterTrustBundleAttest(authorizer),
    podCertificateSigning(authorizer, { now: () => Date.UTC(2026, 0, 1, 12) }),
  ];
  const line = `UPDATE ${resource.replace(/^\w+/, '$&.certificates.k8s.io')}`;
  return admit(plugins, line, { oldObject: { spec }, object: { spec, ...changes } });
}

describe('an update of', () => {
  it.each([
    ['certificatesigningrequests/approval', {}, 'approve'],
    ['certificatesigningrequests/status', signed, 'sign'],
    ['podcertificaterequests/status', signed, 'sign'],
    ['clustertrustbundles', { spec: { ...spec, trustBundle: 'a' } }, 'attest'],
    ['clustertrustbundles', { metadata: { labels: { a: 'b' } } }, 'attest'],
  ])(
    '%s with %j needs the verb %s for the signer or its domain',
    async (resource, changes, verb) => {
      expect(await update(resource, changes, verb)).toBe('admitted');
      expect(await update(resource, changes, verb, 'example.com/*')).toBe('admitted');
      expect(await update(resource, changes, verb, 'example.com/b')).toContain('not permitted');
      expect(await update(resource, changes)).toContain('not permitted');
    },
  );

  it.each([
    ['certificatesigningrequests/status', {}],
    ['podcertificaterequests/status', {}],
    ['clustertrustbundles', { metadata: { finalizers: ['a'] } }],
    ['clustertrustbundles', { spec: {} }],
  ])('%s with %j needs no permission for a signer', async (resource, changes) => {
    expect(await update(resource, changes)).toBe('admitted');
  });

  it.each([
    ['11:55:00', 'status.notBefore: Invalid value'],
    ['12:04:59', 'admitted'],
    ['12:05:00', 'within 5 minutes'],
  ])("a Pod's certificate at noon, with notBefore %s: %s", async (time, expected) => {
    const status = { notBefore: `2026-01-01T${time}Z` };
    expect(await update('podcertificaterequests/status', { status }, 'sign')).toContain(expected);
  });
});

it.each(['certificatesigningrequests', 'podcertificaterequests'])(
  'the status of signed %s needs the verb sign to be removed, but not to be kept',
  async (plural) => {
    const plugins = [
      ...certificateApprovalAndSigning(permitting()),
      podCertificateSigning(permitting()),
    ];
    const change = (object) =>
      admit(plugins, `UPDATE ${plural}.certificates.k8s.io/status`, { oldObject: signed, object });
    expect(await change(signed)).toBe('admitted');
    expect(await change({})).toMatch(/^(user not permitted to sign|spec.signerName: Forbidden)/);
  },
);
