import { pod } from '../../../support/servers/reconcile.ts';
import { service } from '../../../support/objects/workloads.ts';
import { flag, oneOf, randomCases, rarely, several } from '../random-cases.ts';
import { create, patch, remove } from '../steps.ts';

function buildPod({ behavior, containerPort, protocol, isInSidecar, hasHostname }, at, id) {
  const ports = containerPort && [{ name: 'http', containerPort, protocol }];
  const container = { name: 'app', image: 'app:1' };
  const sidecar = { ...container, name: 'proxy', restartPolicy: 'Always', ports };
  return pod(
    `${id}-p${at}`,
    {
      containers: [{ ...container, ports: isInSidecar ? undefined : ports }],
      initContainers: isInSidecar ? [sidecar] : [],
      nodeName: `node-${at + 1}`,
      restartPolicy: 'Never',
      terminationGracePeriodSeconds: 3600,
      ...(hasHostname && { hostname: `p${at}`, subdomain: id }),
    },
    { labels: { app: id }, annotations: { 'frontdesk.test/behavior': behavior } },
  );
}

const types = {
  plain: {},
  headless: { clusterIP: 'None' },
  portless: { clusterIP: 'None', ports: [] },
  selectorless: { selector: undefined },
  external: { type: 'ExternalName', externalName: 'example.com' },
};

const changes = {
  unselect: (id) => patch(`Service/${id}`, { spec: { selector: null } }),
  reselect: (id) => patch(`Service/${id}`, { spec: { selector: { app: 'other' } } }),
  relabel: (id) => patch(`Service/${id}`, { metadata: { labels: { tier: 'back' } } }),
  externalize: (id) =>
    patch(`Service/${id}`, {
      spec: {
        ...types.external,
        clusterIP: '',
        clusterIPs: null,
        ipFamilies: null,
        ipFamilyPolicy: null,
      },
    }),
  deletePod: (id) => remove(`Pod/${id}-p0`),
  relabelPod: (id) => patch(`Pod/${id}-p0`, { metadata: { labels: { app: 'gone' } } }),
};

export const scenarios = [
  await randomCases({
    name: 'a Service gets Endpoints and EndpointSlices',
    namespace: 'serving',
    count: 40,
    fields: {
      type: oneOf('plain', 'plain', 'headless', ...Object.keys(types)),
      ports: several(1, 2, {
        targetPort: oneOf(undefined, 8080, 'http', 'http'),
        protocol: oneOf('TCP', 'TCP', 'UDP'),
        appProtocol: oneOf(undefined, 'http'),
      }),
      publishNotReadyAddresses: rarely,
      trafficDistribution: oneOf(undefined, undefined, 'PreferClose', 'PreferSameNode'),
      pods: several(1, 3, {
        behavior: oneOf(
          'ready',
          'slow-terminate',
          'slow-terminate',
          'never-ready',
          'complete',
          'pending',
        ),
        containerPort: oneOf(8080, 8080, 9090, undefined),
        protocol: oneOf('TCP', 'TCP', 'TCP', 'UDP'),
        isInSidecar: rarely,
        hasHostname: flag,
      }),
      hasOwnEndpoints: flag,
      change: oneOf('deletePod', 'deletePod', ...Object.keys(changes)),
    },
    stepsOf({ type, ports, pods, hasOwnEndpoints, change, ...spec }, id) {
      const named = ports.map((port, at) => ({ name: `p${at}`, port: 80 + at, ...port }));
      const subsets = [{ addresses: [{ ip: '10.128.9.9' }], ports: [{ port: 80 }] }];
      return [
        [
          pods.map((each, at) => create(buildPod(each, at, id))),
          hasOwnEndpoints &&
            create({ apiVersion: 'v1', kind: 'Endpoints', metadata: { name: id }, subsets }),
        ],
        create(service(id, { ...spec, ports: named, ...types[type] })),
        changes[change](id),
        remove(`Service/${id}`),
      ];
    },
  }),
];
