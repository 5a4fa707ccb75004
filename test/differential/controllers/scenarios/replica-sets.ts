import { pod } from '../../../support/servers/reconcile.ts';
import {
  podQuota,
  podTemplate,
  replicaSet,
  replicationController,
} from '../../../support/objects/workloads.ts';
import { create, failPod, patch, remove, together, waitFor, withPod } from '../steps.ts';

const requesting = (cpu) => [{ name: 'app', image: 'nginx:1', resources: { requests: { cpu } } }];

export const scenarios = [
  {
    name: 'a ReplicaSet scales, and replaces deleted and failed Pods',
    steps: [
      create(replicaSet('web', { replicas: 3 })),
      withPod('app=web', remove),
      patch('ReplicaSet/web', { spec: { replicas: 1 } }),
      withPod('app=web', failPod),
    ],
  },
  {
    name: 'a ReplicaSet adopts, releases and orphans Pods',
    steps: [
      create(pod('bare', {}, { labels: { app: 'web' } })),
      create(replicaSet('web', { replicas: 2 })),
      patch('Pod/bare', { metadata: { labels: { app: 'debug' } } }),
      remove('ReplicaSet/web', { propagationPolicy: 'Orphan' }),
    ],
  },
  {
    name: 'ReplicaSets with overlapping selectors keep their own Pods',
    steps: [
      create(replicaSet('web', { replicas: 2 })),
      create(replicaSet('web', { replicas: 1 }, { name: 'other' })),
    ],
  },
  {
    name: 'a ReplicationController scales, and reports a quota',
    steps: [
      together(
        create(podQuota(1)),
        waitFor('ResourceQuota/pods', ({ status }) => status?.used),
      ),
      create(replicationController('web', { replicas: 1 })),
      patch('ReplicationController/web', { spec: { replicas: 2 } }),
      patch('ReplicationController/web', { spec: { replicas: 0 } }),
    ],
  },
  {
    name: 'the scheduler explains why Pods do not fit',
    steps: [
      create(
        replicaSet('big', { template: podTemplate('big', { containers: requesting('100') }) }),
        replicaSet('picky', { template: podTemplate('picky', { nodeSelector: { disk: 'ssd' } }) }),
      ),
    ],
  },
];
