// The situations on which the later phases of `try` rest: rollouts that deadlock, outages, and evictions.
import assert from 'node:assert/strict';
import {
  deployment,
  disruptionBudget,
  podTemplate,
  service,
} from '../../../support/objects/workloads.ts';
import { create, patch, refTo, withPod } from '../steps.ts';

const annotations = { 'kubectl.kubernetes.io/restartedAt': '2026-01-01T00:00:00Z' };
const restart = patch('Deployment/web', { spec: { template: { metadata: { annotations } } } });

const onePerNode = {
  podAntiAffinity: {
    requiredDuringSchedulingIgnoredDuringExecution: [
      { topologyKey: 'kubernetes.io/hostname', labelSelector: { matchLabels: { app: 'web' } } },
    ],
  },
};

const evictionGets = (expected) =>
  withPod('app=web', (target) => async ({ client, namespace }) => {
    const pod = refTo(target, namespace);
    const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: pod.metadata };
    const { code } = await client
      .subresource(pod, 'eviction')
      .create(eviction, { dryRun: true })
      .catch((error) => error);
    assert.equal(code, expected);
  });

const versioned = (version, behavior) => {
  const template = podTemplate('web', { behavior });
  template.metadata.labels = { app: 'web', version };
  return { template };
};

export const scenarios = [
  {
    name: 'a restart with one replica on each Node deadlocks, until an old Pod may go first',
    steps: [
      create(
        deployment('web', {
          replicas: 3,
          template: podTemplate('web', {
            affinity: onePerNode,
            nodeSelector: { 'node.kubernetes.io/instance-type': 'simulated' },
          }),
        }),
      ),
      restart,
      patch('Deployment/web', { spec: { strategy: { rollingUpdate: { maxUnavailable: 1 } } } }),
    ],
  },
  {
    name: 'a Service that selects the version has no endpoints during an upgrade',
    steps: [
      create(
        deployment('web', { replicas: 2, ...versioned('1', 'ready') }),
        service('web', { selector: { app: 'web', version: '1' } }),
      ),
      patch('Deployment/web', { spec: versioned('2', 'never-ready') }),
      patch('Service/web', { spec: { selector: { version: '2' } } }),
    ],
  },
  {
    name: 'a budget blocks the eviction of the only replica, and two budgets block any',
    steps: [
      create(deployment('web')),
      create(disruptionBudget('web', { minAvailable: 1 })),
      evictionGets(429),
      patch('PodDisruptionBudget/web', { spec: { minAvailable: null, maxUnavailable: 1 } }),
      evictionGets(201),
      create({ ...disruptionBudget('web', { maxUnavailable: 1 }), metadata: { name: 'second' } }),
      evictionGets(500),
    ],
  },
];
