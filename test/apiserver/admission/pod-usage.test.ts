// What a Pod uses of a quota while it is resized, started and deleted.
import { expect, it } from '@jest/globals';
import { podUsage } from '../../../apiserver/admission/plugins/resource-quota/pod-usage.js';
import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.js';
import { formatQuantity } from '../../../apiserver/apimachinery/quantity.js';

const nowMs = Date.UTC(2026, 0, 1);
const container = (name: string, cpu: string, more: object = {}) => ({
  name,
  resources: { requests: { cpu } },
  ...more,
});

function cpuOf(spec: object, status: object = {}, metadata: object = {}): string | undefined {
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata, spec, status } as KubeObject; // as: what counts of it
  const cpu = podUsage(pod, nowMs).get('requests.cpu');
  return cpu && formatQuantity(cpu);
}

const main = container('main', '1');
const held = (cpu: string) => ({
  containerStatuses: [{ name: 'main', resources: { requests: { cpu } } }],
});
const infeasible = { conditions: [{ type: 'PodResizePending', reason: 'Infeasible' }] };
const leaving = { deletionTimestamp: '2025-12-31T23:59:00Z' };

it.each<[string, string | undefined, string | undefined]>([
  ['its containers together', cpuOf({ containers: [main, container('b', '500m')] }), '1500m'],
  ['its overhead, too', cpuOf({ containers: [main], overhead: { cpu: '250m' } }), '1250m'],
  [
    'what a sidecar and an init container need at one time',
    cpuOf({
      containers: [main],
      initContainers: [container('s', '1', { restartPolicy: 'Always' }), container('i', '3')],
    }),
    '4',
  ],
  [
    'what it says for itself',
    cpuOf({ containers: [main], resources: { requests: { cpu: '5' } } }),
    '5',
  ],
  ['what it still has while it shrinks', cpuOf({ containers: [main] }, held('2')), '2'],
  [
    'what it has when its node cannot give more',
    cpuOf({ containers: [main] }, { ...held('500m'), ...infeasible }),
    '500m',
  ],
  ['nothing once it has ended', cpuOf({ containers: [main] }, { phase: 'Failed' }), undefined],
  [
    'all of it within its grace',
    cpuOf({ containers: [main] }, {}, { ...leaving, deletionGracePeriodSeconds: 60 }),
    '1',
  ],
  [
    'nothing when it should be long gone',
    cpuOf({ containers: [main] }, {}, { ...leaving, deletionGracePeriodSeconds: 30 }),
    undefined,
  ],
])('a Pod uses %s', (_what, cpu, expected) => {
  expect(cpu).toBe(expected);
});
