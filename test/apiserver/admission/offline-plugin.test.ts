import { Release } from '../../../apiserver/releases/release.ts';
import { certificateRequest } from '../../support/certificates/certificate-request.ts';
import { OfflineValidator } from '../../../apiserver/rest/offline-validator.ts';

const validator = new OfflineValidator(new Release({ minor: 34 }));
const podSpec = { nodeName: 'a', containers: [{ name: 'a', image: 'a' }] };
const csrSpec = {
  signerName: 'kubernetes.io/kube-apiserver-client',
  usages: ['client auth'],
  request: certificateRequest('anna', 'system:masters').request,
};

it.each([
  ['Pod', 'spec.overhead', 'v1', { ...podSpec, overhead: { cpu: '1' } }, {}],
  [
    'Pod',
    'spec',
    'v1',
    { ...podSpec, serviceAccountName: 'a' },
    { 'kubernetes.io/config.mirror': 'a' },
  ],
  ['CertificateSigningRequest', 'spec.request', 'certificates.k8s.io/v1', csrSpec, {}],
])(
  'without a cluster, the denial of a %s is reported at %s',
  (kind, field, apiVersion, spec, annotations) => {
    const object = structuredClone({
      apiVersion,
      kind,
      metadata: { name: 'a', annotations },
      spec,
    });
    expect(validator.validateCreate(validator.find(apiVersion, kind), object).errors).toMatchObject(
      [{ field }],
    );
  },
);
