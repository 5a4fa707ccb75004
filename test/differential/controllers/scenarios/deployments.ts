import {
  deployment,
  podQuota,
  podTemplate,
  replicaSet,
} from '../../../support/objects/workloads.ts';
import { create, patch, remove, together, waitFor, withPod } from '../steps.ts';

const change = (spec, metadata = {}) => patch('Deployment/web', { metadata, spec });
const scale = (replicas) => change({ replicas });
const cause = (text) => ({ annotations: { 'kubernetes.io/change-cause': text } });
const withImage = (image, behavior = 'ready') => ({
  template: podTemplate('web', { image, behavior }),
});
const waitForReason = (reason) =>
  waitFor('Deployment/web', ({ status }) => status.conditions?.some((c) => c.reason === reason));
const rolling = (maxSurge, maxUnavailable) => ({ rollingUpdate: { maxSurge, maxUnavailable } });

export const scenarios = [
  {
    name: 'a Deployment updates, rolls back and prunes its history',
    steps: [
      create(deployment('web', withImage('nginx:1'), cause('first'))),
      change(withImage('nginx:2'), cause('second')),
      change(withImage('nginx:1')),
      change({ revisionHistoryLimit: 1, ...withImage('nginx:3') }),
      scale(0),
    ],
  },
  {
    name: 'a Deployment scales proportionally during a stuck rollout',
    steps: [
      create(deployment('web', { replicas: 10, strategy: rolling(3, 2) })),
      change(withImage('nginx:2', 'never-ready')),
      scale(15),
      scale(4),
    ],
  },
  {
    name: 'a Deployment replaces a stuck rollout with the next one',
    steps: [
      create(deployment('web', { replicas: 2, strategy: rolling(0, '10%') })),
      change(withImage('nginx:2', 'never-ready')),
      change(withImage('nginx:3')),
    ],
  },
  {
    name: 'a Recreate Deployment waits for terminating Pods',
    steps: [
      create(
        deployment('web', {
          strategy: { type: 'Recreate' },
          template: podTemplate('web', {
            behavior: 'slow-terminate',
            terminationGracePeriodSeconds: 3600,
          }),
        }),
      ),
      change(withImage('nginx:2')),
      withPod('app=web', (pod) => remove(pod, { gracePeriodSeconds: 0 })),
    ],
  },
  {
    name: 'a paused Deployment scales but does not roll out',
    steps: [
      create(deployment('web', { paused: true })),
      change({ paused: false }),
      change({ paused: true, ...withImage('nginx:2') }),
      scale(2),
      change({ paused: false }),
    ],
  },
  {
    name: 'a Deployment exceeds its progress deadline, and recovers',
    steps: [
      together(
        create(
          deployment('web', { progressDeadlineSeconds: 1, ...withImage('nginx:1', 'never-ready') }),
        ),
        waitForReason('ProgressDeadlineExceeded'),
      ),
      change({ progressDeadlineSeconds: 600, ...withImage('nginx:2') }),
    ],
  },
  {
    name: 'a Deployment waits for minReadySeconds',
    steps: [
      create(deployment('web', { minReadySeconds: 500 })),
      together(change({ minReadySeconds: 1 }), waitForReason('NewReplicaSetAvailable')),
    ],
  },
  {
    name: 'a Deployment reports a quota as ReplicaFailure',
    steps: [
      together(
        create(podQuota(0)),
        waitFor('ResourceQuota/pods', ({ status }) => status?.used),
      ),
      create(deployment('web')),
      scale(0),
    ],
  },
  {
    name: 'a Deployment continues from an adopted revision of 19 digits',
    steps: [
      create(
        replicaSet('web', withImage('nginx:1'), {
          labels: { app: 'web' },
          annotations: { 'deployment.kubernetes.io/revision': '3546343826724305832' },
        }),
      ),
      create(deployment('web', withImage('nginx:2'))),
      change(withImage('nginx:3')),
    ],
  },
  {
    name: 'a Deployment adopts the ReplicaSet of its predecessor',
    steps: [
      create(deployment('web')),
      remove('Deployment/web', { propagationPolicy: 'Orphan' }),
      create(deployment('web')),
      create(deployment('web', withImage('nginx:2'), { name: 'overlapping' })),
    ],
  },
];
