import { claimTemplate, podTemplate, statefulSet } from '../../../support/objects/workloads.ts';
import { create, failPod, patch, remove } from '../steps.ts';

const change = (spec) => patch('StatefulSet/db', { spec });
const withImage = (image, behavior = 'ready') => ({
  template: podTemplate('db', { image, behavior }),
});
const rolling = (rollingUpdate) => ({ updateStrategy: { type: 'RollingUpdate', rollingUpdate } });
const retention = (whenDeleted, whenScaled) => ({
  persistentVolumeClaimRetentionPolicy: { whenDeleted, whenScaled },
});

export const scenarios = [
  {
    name: 'a StatefulSet updates by partition, rolls back and prunes its history',
    steps: [
      create(statefulSet('db', { replicas: 3, serviceName: 'db', ...withImage('db:1') })),
      change({ ...rolling({ partition: 2 }), ...withImage('db:2') }),
      remove('Pod/db-0'),
      change(rolling({ partition: 0 })),
      change({ revisionHistoryLimit: 0, replicas: 1, ...withImage('db:1') }),
    ],
  },
  {
    name: 'an ordered StatefulSet stops at a Pod that is not ready',
    steps: [
      create(statefulSet('db', { replicas: 3, ...withImage('db:1', 'never-ready') })),
      change(withImage('db:2')),
      remove('Pod/db-0'),
      change(withImage('db:3', 'never-ready')),
    ],
  },
  {
    name: 'a parallel StatefulSet honors maxUnavailable and the start ordinal',
    steps: [
      create(statefulSet('db', { replicas: 3, podManagementPolicy: 'Parallel' })),
      change({ ordinals: { start: 2 } }),
      change({ ordinals: { start: 0 } }),
      change({ ...rolling({ maxUnavailable: 2 }), ...withImage('db:2', 'never-ready') }),
    ],
  },
  {
    name: 'a StatefulSet without rollingUpdate restores a Pod that it has not yet updated',
    steps: [
      create(statefulSet('db', { replicas: 3, ...rolling(undefined), ...withImage('db:1') })),
      change(withImage('db:2', 'never-ready')),
      remove('Pod/db-0'),
    ],
  },
  {
    name: 'an OnDelete StatefulSet updates only deleted and failed Pods',
    steps: [
      create(statefulSet('db', { replicas: 2, updateStrategy: { type: 'OnDelete' } })),
      change(withImage('db:2')),
      remove('Pod/db-0'),
      failPod('Pod/db-1'),
    ],
  },
  {
    name: 'a StatefulSet creates claims and applies the retention policy',
    steps: [
      create(
        statefulSet('db', {
          replicas: 3,
          podManagementPolicy: 'Parallel',
          volumeClaimTemplates: [claimTemplate('data', { storageClassName: '' })],
        }),
      ),
      change({ replicas: 2 }),
      change(retention('Delete', 'Delete')),
      change({ replicas: 1 }),
      remove('StatefulSet/db'),
    ],
  },
  {
    name: 'a StatefulSet adopts the Pods and revisions of its predecessor',
    steps: [
      create(statefulSet('db')),
      remove('StatefulSet/db', { propagationPolicy: 'Orphan' }),
      create(statefulSet('db')),
    ],
  },
];
