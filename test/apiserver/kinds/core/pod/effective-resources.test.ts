// The expected values follow KEP-753 (sidecars), KEP-1287 (resizes) and KEP-2837 (Pod-level resources).
import {
  effectivePodResources,
  podQuotaUsage,
} from '../../../../../apiserver/kinds/core/pod/effective-resources.ts';
import {
  completePodLevelResources,
  computeQosClass,
} from '../../../../../apiserver/kinds/core/pod/pod-resources.ts';
import { Release } from '../../../../../apiserver/releases/release.ts';

const cpu = (request, limit) => ({
  ...(request && { requests: { cpu: `${request}` } }),
  ...(limit && { limits: { cpu: `${limit}` } }),
});
const sized = (request, limit, fields) => ({
  name: 'a',
  resources: cpu(request, limit),
  ...fields,
});
const cores = (totals) => Number(totals.get('cpu')?.nano ?? 0) / 1e9;
const app = { containers: [sized(2, 4)] };
const pending = (type, reason) => ({
  containerStatuses: [sized(1, 3)],
  conditions: [{ type: 'Ready' }, { type, reason }],
});

it.each([
  ['overhead', { ...app, overhead: { cpu: '1' } }, {}, [3, 5]],
  ['only overhead', { overhead: { cpu: '1' } }, {}, [1, 0]],
  ['Pod-level resources', { ...app, resources: cpu(6, 7) }, {}, [6, 7]],
  ['larger actual resources', app, { containerStatuses: [sized(3, 5)] }, [3, 5]],
  [
    'a larger allocation',
    app,
    { containerStatuses: [sized(1, 1, { allocatedResources: { cpu: '9' } })] },
    [9, 4],
  ],
  ['an infeasible resize', app, pending('PodResizePending', 'Infeasible'), [1, 3]],
  [
    'no actual resources',
    app,
    { ...pending('PodResizePending', 'Infeasible'), containerStatuses: [{ name: 'a' }] },
    [2, 4],
  ],
  ['a deferred resize', app, pending('PodResizePending', 'Deferred'), [2, 4]],
  ['another condition', app, pending('Other', 'Infeasible'), [2, 4]],
  [
    'a resized sidecar',
    { initContainers: [sized(2, 4, { restartPolicy: 'Always' })] },
    { initContainerStatuses: [sized(3, 5)] },
    [3, 5],
  ],
  [
    "an init container's status",
    { initContainers: [sized(2, 4)] },
    { initContainerStatuses: [sized(3, 5)] },
    [2, 4],
  ],
])('a quota charges the requests and limits of a Pod with %s', (_, spec, status, expected) => {
  expect(
    ['requests', 'limits'].map((kind) => cores(podQuotaUsage({ spec, status }, kind))),
  ).toEqual(expected);
});

it('the effective resources leave out the overhead, and what a Pod cannot set for itself', () => {
  const spec = { ...app, overhead: { cpu: '1' }, resources: { requests: { storage: '1' } } };
  const totals = effectivePodResources({ spec }, 'requests');
  expect([totals.size, cores(totals)]).toEqual([1, 2]);
});

it.each([
  [undefined, [sized(1, 1)], undefined],
  [{}, [sized(1, 1)], {}],
  [cpu(3), [sized(1, 6)], cpu(3, 6)],
  [cpu(9), [], cpu(9, 9)],
  [cpu(3), [sized(1)], cpu(3)],
  [cpu(undefined, 8), [], cpu(2, 8)],
  [{ requests: { memory: '1' } }, [], { ...cpu(2, 4), requests: { cpu: '2', memory: '1' } }],
])(
  '1.37 completes the Pod-level resources %j beside the init containers %j',
  (resources, initContainers, expected) => {
    const spec = structuredClone({ ...app, initContainers, resources });
    spec.containers[0].resources.limits['ephemeral-storage'] = '1';
    completePodLevelResources(spec);
    expect(spec.resources).toEqual(expected);
  },
);

it('1.37 ignores empty Pod-level resources for the QoS class', () => {
  expect(computeQosClass({ ...app, resources: {} }, new Release({ minor: 37 }))).toBe('Burstable');
});
