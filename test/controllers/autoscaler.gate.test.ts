import { createAutoscaler } from '../../controllers/autoscaler/autoscaler.ts';
import { reconcile } from '../support/servers/reconcile.ts';
import { autoscaler, deployment, ownedPod } from '../support/objects/workloads.ts';

/** Returns a function that reconciles Pods with the given CPU use. `null` is an unready Pod. */
function start(spec = {}, requests = { cpu: '100m' }) {
  const podUsage = ({ metadata }) => [
    { name: 'app', cpuMillis: Number(metadata.labels.cpu), memoryBytes: 2 ** 20 },
  ];
  const controller = createAutoscaler({ podUsage });
  return (usage, seconds = 0) => {
    const target = deployment('web', { replicas: usage.length });
    const pods = usage.map((cpu, at) => ({
      ...ownedPod(target, `p${at}`, { isReady: cpu !== null, labels: { cpu: String(cpu) } }),
      spec: { containers: [{ name: 'app', resources: { requests } }] },
    }));
    const result = reconcile(controller, [autoscaler('web', spec), target, ...pods], seconds);
    const { desiredReplicas, conditions } = result.writes.at(-1).object.status;
    return { ...result, desiredReplicas, reasons: conditions.map(({ reason }) => reason) };
  };
}

const scaleUp = (rules) => ({
  behavior: { scaleUp: { policies: [{ type: 'Pods', value: 1, periodSeconds: 60 }], ...rules } },
});
const memory = { name: 'memory', target: { type: 'AverageValue', averageValue: '512Ki' } };

test.each([
  ['scales in proportion to the use', {}, [100, 50], 3, 'DesiredWithinRange'],
  ['ignores use within the tolerance', {}, [54, 54], 2, 'DesiredWithinRange'],
  ['honors its own tolerance', scaleUp({ tolerance: '50m' }), [54, 54], 3, 'DesiredWithinRange'],
  ['counts unready Pods as idle', {}, [100, null], 2, 'DesiredWithinRange'],
  ['stops at the maximum', { maxReplicas: 3 }, [200], 3, 'TooManyReplicas'],
  ['limits its rate', {}, [500], 4, 'ScaleUpLimit'],
  ['can be forbidden to scale up', scaleUp({ selectPolicy: 'Disabled' }), [500], 1, 'ScaleUpLimit'],
  [
    'reads memory',
    { metrics: [{ type: 'Resource', resource: memory }] },
    [1],
    2,
    'DesiredWithinRange',
  ],
  [
    'rejects external metrics',
    { metrics: [{ type: 'External' }] },
    [1],
    undefined,
    'FailedGetExternalMetric',
  ],
  ['raises a target to the minimum', { minReplicas: 3 }, [1], 3, 'SucceededRescale'],
  ['leaves a target at zero', {}, [], 0, 'ScalingDisabled'],
])('an autoscaler %s', (_, spec, usage, replicas, reason) => {
  const { desiredReplicas, reasons } = start(spec)(usage);
  expect([desiredReplicas, reasons.at(-1)]).toEqual([replicas, reason]);
});

test('an autoscaler names the container that has no request', () => {
  expect(start({}, {})([100]).events).toEqual([
    'FailedGetResourceMetric: failed to get cpu utilization: missing request for cpu in container app of Pod p0',
    expect.stringMatching(/^FailedComputeMetricsReplicas: invalid metrics \(1 invalid out of 1\)/),
  ]);
});

test('an autoscaler scales down five minutes after the use has dropped', () => {
  const step = start();
  step([50, 50]);
  expect(step([1, 1], 100)).toMatchObject({ desiredReplicas: 2, requeueAt: 400 });
  expect(step([1, 1], 400).events).toEqual([
    'SuccessfulRescale: New size: 1; reason: All metrics below target',
  ]);
});

test('an autoscaler without a behavior doubles the count at most every 15 seconds', () => {
  const step = start({ maxReplicas: 20 });
  const busy = (count) => Array(count).fill(500);
  expect(step(busy(3)).desiredReplicas).toBe(6);
  expect(step(busy(6), 1)).toMatchObject({ desiredReplicas: 6, requeueAt: 15 });
  expect(step(busy(6), 15).desiredReplicas).toBe(12);
});

test('a scaling policy counts the changes within its period', () => {
  const step = start(scaleUp({}));
  expect(step([200]).desiredReplicas).toBe(2);
  expect(step([200, 200], 1)).toMatchObject({ desiredReplicas: 2, requeueAt: 60 });
  expect(step([200, 200], 60).desiredReplicas).toBe(3);
});
