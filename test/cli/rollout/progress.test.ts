// Tests that `rollout status` waits for each field of a workload's status on its own.
import { progressByKind } from '../../../cli/rollout/progress.ts';

const completeStatuses = {
  Deployment: { replicas: 3, updatedReplicas: 3, readyReplicas: 3, availableReplicas: 3 },
  DaemonSet: {
    desiredNumberScheduled: 3,
    currentNumberScheduled: 3,
    updatedNumberScheduled: 3,
    numberReady: 3,
    numberAvailable: 3,
  },
  StatefulSet: {
    replicas: 3,
    updatedReplicas: 3,
    currentReplicas: 3,
    readyReplicas: 3,
    availableReplicas: 3,
    currentRevision: 'new',
    updateRevision: 'new',
  },
};

const progressOf = (kind, status, rollingUpdate?) =>
  progressByKind[kind]({
    metadata: { name: 'web', generation: 2 },
    spec: { replicas: 3, updateStrategy: { type: 'RollingUpdate', rollingUpdate } },
    status: { observedGeneration: 2, ...completeStatuses[kind], ...status },
  });

it.each(Object.keys(completeStatuses))('a complete %s is done once it is observed', (kind) => {
  expect(progressOf(kind, {}).isDone).toBe(true);
  expect(progressOf(kind, { observedGeneration: 1 }).isDone).toBe(false);
});

it.each([
  ['Deployment', { updatedReplicas: 2 }, '2 out of 3 new replicas have been updated'],
  ['Deployment', { replicas: 4 }, '1 old replicas are pending termination'],
  ['Deployment', { availableReplicas: 2 }, '2 of 3 updated replicas are available'],
  ['DaemonSet', { desiredNumberScheduled: 4 }, '3 out of 4 new pods have been updated'],
  ['DaemonSet', { updatedNumberScheduled: 2 }, '2 out of 3 new pods have been updated'],
  ['DaemonSet', { numberAvailable: 2 }, '2 of 3 updated pods are available'],
  ['StatefulSet', { readyReplicas: 2 }, '1 pods to be ready'],
  ['StatefulSet', { currentRevision: 'old', updatedReplicas: 2 }, '2 pods at revision new'],
])('a %s with %j is not done', (kind, status, message) => {
  expect(progressOf(kind, status)).toEqual({
    isDone: false,
    message: expect.stringContaining(message),
  });
});

it('a partitioned StatefulSet waits only for the Pods from its partition on', () => {
  const isDoneWith = (updatedReplicas) =>
    progressOf('StatefulSet', { currentRevision: 'old', updatedReplicas }, { partition: 1 }).isDone;
  expect([isDoneWith(1), isDoneWith(2)]).toEqual([false, true]);
});
