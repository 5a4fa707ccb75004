// Tests the quota usage of a Pod during startup, resize and deletion.
import {
  podUsage,
  gracePeriodEndMs,
} from '../../../../../apiserver/admission/plugins/resource-quota/pod-usage.ts';
import type { KubeObject } from '../../../../../apiserver/apimachinery/kube-object.ts';
import { formatQuantity } from '../../../../../apiserver/apimachinery/quantity.ts';

const nowMs = Date.UTC(2026, 0, 1);
const container = (name: string, cpu: string, more: object = {}) => ({
  name,
  resources: { requests: { cpu } },
  ...more,
});

function cpuOf(spec: object, status: object = {}, metadata: object = {}): string | undefined {
  // Safe because podUsage reads only these fields.
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata, spec, status } as KubeObject;
  const cpu = podUsage(pod, nowMs).get('requests.cpu');
  return cpu && formatQuantity(cpu);
}

const main = container('main', '1');
const held = (cpu: string) => ({
  containerStatuses: [{ name: 'main', resources: { requests: { cpu } } }],
});
const infeasible = { conditions: [{ type: 'PodResizePending', reason: 'Infeasible' }] };
const terminating = { deletionTimestamp: '2025-12-31T23:59:00Z' };

it.each<[string, string | undefined, string | undefined]>([
  ['the sum of its containers', cpuOf({ containers: [main, container('b', '500m')] }), '1500m'],
  [
    'the sum of its containers and overhead',
    cpuOf({ containers: [main], overhead: { cpu: '250m' } }),
    '1250m',
  ],
  [
    'the peak of a sidecar plus an init container',
    cpuOf({
      containers: [main],
      initContainers: [container('s', '1', { restartPolicy: 'Always' }), container('i', '3')],
    }),
    '4',
  ],
  [
    'the pod-level request if set',
    cpuOf({ containers: [main], resources: { requests: { cpu: '5' } } }),
    '5',
  ],
  ['the actual request during a downsize', cpuOf({ containers: [main] }, held('2')), '2'],
  [
    'the actual request if a resize is infeasible',
    cpuOf({ containers: [main] }, { ...held('500m'), ...infeasible }),
    '500m',
  ],
  ['absent in a terminal phase', cpuOf({ containers: [main] }, { phase: 'Failed' }), undefined],
  [
    'unchanged during the deletion grace period',
    cpuOf({ containers: [main] }, {}, { ...terminating, deletionGracePeriodSeconds: 61 }),
    '1',
  ],
  [
    'absent after the deletion grace period',
    cpuOf({ containers: [main] }, {}, { ...terminating, deletionGracePeriodSeconds: 30 }),
    undefined,
  ],
  [
    'absent if the Pod is deleted without a grace period, exactly on a full second',
    cpuOf(
      { containers: [main] },
      {},
      { deletionTimestamp: '2026-01-01T00:00:00Z', deletionGracePeriodSeconds: 0 },
    ),
    undefined,
  ],
])('Pod CPU usage is %s', (_what, cpu, expected) => {
  expect(cpu).toBe(expected);
});

it.each([
  [{ ...terminating, deletionGracePeriodSeconds: 60 }, nowMs],
  [terminating, Infinity],
  [{ deletionGracePeriodSeconds: 1 }, Infinity],
])('the grace period of a Pod with %j ends at %d', (metadata, endMs) => {
  expect(gracePeriodEndMs({ metadata })).toBe(endMs);
});
