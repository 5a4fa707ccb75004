import { ApiError } from '../../../apiserver/apimachinery/api-error.ts';
import { replicaSetController } from '../../../controllers/workloads/replica-set.ts';
import { toKeyReconciler } from '../../../simulation/key-reconciler.ts';
import { contextOf, reconcile, timeAt } from '../../support/servers/reconcile.ts';
import { ownedPod, replicaSet, summarize } from '../../support/objects/workloads.ts';

const web = (replicas, spec = {}, metadata = {}) =>
  replicaSet('web', { replicas, ...spec }, metadata);
const pod = (name, options = {}) => ownedPod(web(1), name, options);
const run = (objects, seconds = 0) => reconcile(replicaSetController, objects, seconds);
const deleted = { deletionTimestamp: timeAt(0) };
const orphan = { ownerReferences: undefined };

test.each([
  ['creates missing Pods', [web(2), pod('a')], ['create web-']],
  ['replaces a terminating Pod', [web(1), pod('a', { metadata: deleted })], ['create web-']],
  ['replaces a failed Pod', [web(1), pod('a', { phase: 'Failed' })], ['create web-']],
  ['adopts an orphan before it creates', [web(2), pod('a', { metadata: orphan })], ['patch a']],
  ['ignores a terminating orphan', [web(0), pod('a', { metadata: { ...orphan, ...deleted } })], []],
  ['releases a Pod that does not match', [web(1), pod('a', { labels: { app: 'x' } })], ['patch a']],
  ['does nothing while it is deleted', [web(2, {}, deleted), pod('a', { metadata: orphan })], []],
  [
    'adopts by a selector that has only expressions',
    [
      web(1, { selector: { matchExpressions: [{ key: 'app', operator: 'Exists' }] } }),
      pod('a', { metadata: orphan }),
    ],
    ['patch a'],
  ],
])('a ReplicaSet %s', (_, objects, expected) => {
  expect(summarize(run(objects))).toEqual(expected);
});

test('a ReplicaSet deletes the least valuable Pods first', () => {
  const cost = { annotations: { 'controller.kubernetes.io/pod-deletion-cost': '-1' } };
  const pods = [
    pod('old', { node: 'node-2' }),
    pod('new', { node: 'node-3', metadata: { creationTimestamp: timeAt(5) } }),
    pod('crowded'),
    pod('cheap', { metadata: cost }),
    pod('unready', { isReady: false }),
    pod('pending', { isReady: false, phase: 'Pending' }),
    pod('unscheduled', { isReady: false, phase: 'Pending', node: null }),
  ];
  expect(summarize(run([web(0), ...pods]))).toEqual(
    pods.map(({ metadata }) => `delete ${metadata.name}`).reverse(),
  );
});

test('a ReplicaSet with a million replicas creates 500 Pods in one pass', () => {
  expect(summarize(run([web(1_000_000)]))).toHaveLength(500);
});

test.each([
  [9, 0, 10],
  [10, 1, undefined],
])('after %d of 10 minReadySeconds, %d Pods are available', (seconds, available, requeueAt) => {
  const result = run([web(1, { minReadySeconds: 10 }), pod('a')], seconds);
  expect(result.writes[0].object.status).toMatchObject({
    readyReplicas: 1,
    availableReplicas: available,
  });
  expect(result.requeueAt).toBe(requeueAt);
});

test('a repeated failure leaves the status alone, so that the retry backs off', () => {
  const fail = (set, message) =>
    toKeyReconciler(replicaSetController)
      .reconcile('default/web', contextOf([set]))
      .andThen(new ApiError(403, 'Forbidden', message)).writes[0];
  const { object } = fail(web(1), 'first');
  expect(object.status.conditions).toMatchObject([{ reason: 'FailedCreate', message: 'first' }]);
  expect(fail(object, 'second')).toBeUndefined();
});
