import { pod } from '../../../support/servers/reconcile.ts';
import { deployment, disruptionBudget, service } from '../../../support/objects/workloads.ts';
import { create, patch, remove, together, waitUntilGone } from '../steps.ts';

const backend = (name, behavior, containerPort = 8080, spec = {}) =>
  pod(
    name,
    {
      containers: [{ name: 'app', image: 'nginx:1', ports: [{ name: 'http', containerPort }] }],
      ...spec,
    },
    { labels: { app: 'web' }, annotations: { 'frontdesk.test/behavior': behavior } },
  );

const labelledSlice = (name, manager) => ({
  apiVersion: 'discovery.k8s.io/v1',
  kind: 'EndpointSlice',
  metadata: {
    name,
    labels: {
      'kubernetes.io/service-name': 'web',
      'endpointslice.kubernetes.io/managed-by': manager,
    },
  },
  addressType: 'IPv4',
  endpoints: [{ addresses: ['192.0.2.1'] }],
});

const addresses = (...ips) => ips.map((ip) => ({ ip }));
const [http, dns] = [
  { name: 'http', port: 80 },
  { name: 'dns', port: 53, protocol: 'UDP' },
];
const endpoints = (subsets, metadata = {}) => ({
  apiVersion: 'v1',
  kind: 'Endpoints',
  metadata: { name: 'web', ...metadata },
  subsets,
});
const withSubsets = (...subsets) => patch('Endpoints/web', { subsets });
const skipMirror = (value) =>
  patch('Endpoints/web', {
    metadata: { labels: { 'endpointslice.kubernetes.io/skip-mirror': value } },
  });

export const scenarios = [
  {
    name: 'EndpointSlices: mirrored from the subsets of hand-written Endpoints',
    steps: [
      create(
        service('web', { selector: undefined }),
        endpoints([{ addresses: addresses('192.0.2.1'), ports: [{ port: 80 }] }], {
          labels: { tier: 'front' },
          annotations: { note: 'a', 'kubectl.kubernetes.io/last-applied-configuration': '{}' },
        }),
      ),
      withSubsets(
        { addresses: addresses('192.0.2.1'), ports: [http] },
        { addresses: addresses('192.0.2.1'), ports: [dns] },
      ),
      withSubsets({
        addresses: [{ ip: '192.0.2.1', hostname: 'a', nodeName: 'node-1' }, { ip: '2001:db8::1' }],
        notReadyAddresses: addresses('192.0.2.2'),
        ports: [{ ...http, appProtocol: 'http' }],
      }),
      withSubsets(),
      withSubsets(
        { addresses: addresses('192.0.2.1', '192.0.2.2'), ports: [http, dns] },
        { notReadyAddresses: addresses('192.0.2.2', '192.0.2.3'), ports: [http] },
        { addresses: addresses('192.0.2.4') },
      ),
      remove('Endpoints/web'),
    ],
  },
  {
    name: 'EndpointSlices: mirrored only for a Service without a selector',
    steps: [
      create(endpoints([{ addresses: addresses('192.0.2.1'), ports: [http] }])),
      create(service('web', { selector: undefined })),
      skipMirror('true'),
      skipMirror('false'),
      patch('Service/web', { spec: { selector: { app: 'web' } } }),
    ],
  },
  {
    name: 'Endpoints: readiness, named ports and termination',
    steps: [
      create(service('web', { ports: [{ name: 'web', port: 80, targetPort: 'http' }] })),
      create(backend('a', 'slow-terminate', 8080, { terminationGracePeriodSeconds: 600 })),
      create(backend('b', 'never-ready'), backend('c', 'ready', 9090)),
      remove('Pod/a'),
      remove('Service/web'),
    ],
  },
  {
    name: 'Endpoints: a headless Service that publishes unready Pods',
    steps: [
      create(
        backend('a', 'never-ready', 8080, { hostname: 'a', subdomain: 'web' }),
        service('web', { clusterIP: 'None', publishNotReadyAddresses: true }),
      ),
      patch('Service/web', { metadata: { labels: { tier: 'front' } } }),
    ],
  },
  {
    name: 'EndpointSlices: those that the Service does not own',
    steps: [
      // The Pod is ready first, so that the slice's generation does not depend on timing.
      create(backend('a', 'ready')),
      create(service('web')),
      together(
        remove('Service/web', { propagationPolicy: 'Orphan' }),
        waitUntilGone('Service/web'),
      ),
      create(service('web')),
      create(
        labelledSlice('stray', 'endpointslice-controller.k8s.io'),
        labelledSlice('foreign', 'example.com'),
      ),
      remove('Pod/a', { gracePeriodSeconds: 0 }),
    ],
  },
  {
    name: 'PodDisruptionBudget: counts and percentages',
    steps: [
      create(disruptionBudget('web', { minAvailable: 2 })),
      create(deployment('web', { replicas: 3 })),
      patch('PodDisruptionBudget/web', { spec: { minAvailable: '70%' } }),
      patch('PodDisruptionBudget/web', { spec: { minAvailable: null, maxUnavailable: '50%' } }),
    ],
  },
];
