import { endpointSliceController } from '../../controllers/endpoints/endpoint-slices.ts';
import { createEndpointsController } from '../../controllers/endpoints/endpoints.ts';
import { reconcile } from '../support/servers/reconcile.ts';
import { deployment, ownedPod, service, summarize } from '../support/objects/workloads.ts';

const endpointsController = createEndpointsController();
const web = service('web');
const backends = (count) =>
  Array.from({ length: count }, (_, at) => {
    const pod = ownedPod(deployment('web'), `p${at}`, { isReady: at > 0 });
    return { ...pod, status: { ...pod.status, podIP: `10.128.${at >> 8}.${at & 255}` } };
  });

test('Endpoints are cut at 1,000 addresses, starting with unready ones', () => {
  const [{ object }] = reconcile(endpointsController, [web, ...backends(1001)]).writes;
  expect(object.metadata.annotations['endpoints.kubernetes.io/over-capacity']).toBe('truncated');
  expect(object.subsets).toMatchObject([{ addresses: { length: 1000 }, notReadyAddresses: [] }]);
});

test.each([[{ selector: undefined }], [{ type: 'ExternalName' }]])(
  'a Service with %j gets no endpoints',
  (spec) => {
    for (const controller of [endpointsController, endpointSliceController])
      expect(reconcile(controller, [service('web', spec), ...backends(1)]).writes).toEqual([]);
  },
);

test('EndpointSlices hold 100 endpoints, and a change rewrites only the slice that it affects', () => {
  const pods = backends(250);
  const slices = reconcile(endpointSliceController, [web, ...pods]).writes.map(
    ({ object }, at) => ({
      ...object,
      metadata: { ...object.metadata, name: `s${at}` },
    }),
  );
  const actionsFor = (some) =>
    summarize(reconcile(endpointSliceController, [web, ...slices, ...some]));
  expect(slices.map(({ endpoints }) => endpoints.length)).toEqual([100, 100, 50]);
  expect(actionsFor(pods)).toEqual([]);
  expect(actionsFor(pods.slice(1))).toEqual(['update s0']);
  expect(actionsFor([])).toEqual(['update s0', 'delete s1', 'delete s2']);
});

test('a Service that is being deleted has its EndpointSlice updated, but gets no new one', () => {
  const pods = backends(2);
  const [{ object }] = reconcile(endpointSliceController, [web, ...pods]).writes;
  const slice = { ...object, metadata: { ...object.metadata, name: 's' } };
  const deletionTimestamp = '2026-01-01T00:00:00Z';
  const deleted = { ...web, metadata: { ...web.metadata, deletionTimestamp } };
  expect(reconcile(endpointSliceController, [deleted, slice]).writes).toMatchObject([
    { object: { metadata: { name: 's' }, endpoints: [] } },
  ]);
  expect(reconcile(endpointSliceController, [deleted, ...pods]).writes).toEqual([]);
});

test('an EndpointSlice without its owner is replaced, unless the Service is being deleted', () => {
  const pods = backends(2);
  const [{ object }] = reconcile(endpointSliceController, [web, ...pods]).writes;
  const orphan = { ...object, metadata: { ...object.metadata, name: 's', ownerReferences: [] } };
  expect(reconcile(endpointSliceController, [web, orphan, ...pods]).writes).toMatchObject([
    { verb: 'create' },
    { verb: 'delete' },
  ]);
  const deletionTimestamp = '2026-01-01T00:00:00Z';
  const deleted = { ...web, metadata: { ...web.metadata, deletionTimestamp } };
  expect(reconcile(endpointSliceController, [deleted, orphan, ...pods]).writes).toEqual([]);
});

test('Endpoints list a port once, with all Pods that have it', () => {
  const [, first, second] = backends(3);
  const ports = [{ name: 'http', containerPort: 8080, protocol: 'TCP' }];
  const named = { ...first, spec: { containers: [{ name: 'app', ports }] } };
  const both = service('web', {
    ports: [
      { name: 'a', port: 80, targetPort: 'http' },
      { name: 'b', port: 81 },
    ],
  });
  const [{ object }] = reconcile(endpointsController, [both, named, second]).writes;
  expect(object.subsets).toMatchObject([
    { ports: [{ port: 8080 }], addresses: { length: 1 } },
    { ports: [{ port: 81 }], addresses: { length: 2 } },
  ]);
});

test('trafficDistribution gives hints to ready endpoints', () => {
  const local = service('web', { trafficDistribution: 'PreferSameNode' });
  const [{ object }] = reconcile(endpointSliceController, [local, ...backends(2)]).writes;
  expect(object.endpoints.map(({ hints }) => hints)).toEqual([
    undefined,
    { forNodes: [{ name: 'node-1' }] },
  ]);
});
