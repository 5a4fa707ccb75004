// Samples of the kinds that the default release does not serve, in the format of `everyKind`.
import { rootCertificates } from 'node:tls';
import { everyKind } from '../../../support/objects/every-kind.ts';

const { request } = everyKind.find(({ kind }) => kind === 'CertificateSigningRequest').body.spec;
const statusWith = (type) => ({
  conditions: [
    {
      type,
      status: 'True',
      reason: 'Testing',
      message: 'Set by a test',
      lastTransitionTime: '2026-01-01T00:00:00Z',
    },
  ],
});

export const laterKinds = [
  {
    path: 'certificates.k8s.io/v1/clustertrustbundles',
    body: { spec: { trustBundle: `${rootCertificates[0]}\n` } },
  },
  {
    path: 'certificates.k8s.io/v1/podcertificaterequests',
    body: {
      spec: {
        signerName: 'example.com/pods',
        podName: 'web',
        podUID: 'web',
        serviceAccountName: 'default',
        serviceAccountUID: 'default',
        nodeName: 'first',
        nodeUID: 'first',
        stubPKCS10Request: atob(request).replace(/-----.*-----|\n/g, ''),
      },
    },
    status: statusWith('Denied'),
  },
  {
    path: 'resource.k8s.io/v1/devicetaintrules',
    body: {
      spec: {
        deviceSelector: { driver: 'gpu.example.com' },
        taint: { key: 'example.com/broken', effect: 'NoSchedule' },
      },
    },
    status: statusWith('EvictionInProgress'),
  },
  {
    path: 'storagemigration.k8s.io/v1/storageversionmigrations',
    body: { spec: { resource: { group: 'apps', resource: 'deployments' } } },
    status: statusWith('Running'),
  },
];
