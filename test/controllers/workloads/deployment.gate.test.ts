import { deploymentController } from '../../../controllers/workloads/deployment/deployment.ts';
import { reconcile, timeAt } from '../../support/servers/reconcile.ts';
import {
  deployment,
  ownedBy,
  ownedPod,
  podTemplate,
  replicaSet,
  summarize,
} from '../../support/objects/workloads.ts';

const annotation = (name) => `deployment.kubernetes.io/${name}`;
const rolling = (maxSurge, maxUnavailable) => ({
  strategy: { type: 'RollingUpdate', rollingUpdate: { maxSurge, maxUnavailable } },
});
const recreate = { strategy: { type: 'Recreate' } };

/** The Deployment wants the template of the ReplicaSet `v3`. */
const web = (replicas, spec = {}) =>
  deployment(
    'web',
    { replicas, template: podTemplate('web', { image: 'v3' }), ...rolling(3, 2), ...spec },
    { annotations: { [annotation('revision')]: '3' } },
  );

/** A ReplicaSet that was last scaled when the Deployment had 10 replicas. */
const set = (version, replicas, availableReplicas = replicas, revision = version) => ({
  ...replicaSet(
    'web',
    { replicas, template: podTemplate('web', { image: `v${version}` }) },
    {
      name: `v${version}`,
      labels: { app: 'web' },
      annotations: {
        [annotation('revision')]: String(revision),
        [annotation('desired-replicas')]: '10',
        [annotation('max-replicas')]: '13',
      },
      ...ownedBy(web(10)),
    },
  ),
  status: { replicas, availableReplicas, observedGeneration: 1 },
});

const run = (objects, seconds = 0) => reconcile(deploymentController, objects, seconds);
const sizesOf = ({ writes }) =>
  Object.fromEntries(
    writes
      .filter(({ verb, object }) => object.kind === 'ReplicaSet' && verb !== 'delete')
      .map(({ verb, object }) => [
        verb === 'create' ? 'new' : object.metadata.name,
        object.spec.replicas,
      ]),
  );

test.each([
  ['starts at full size', [web(10)], { new: 10 }],
  ['surges first', [web(10), set(2, 10)], { new: 3 }],
  ['rounds a surge up', [web(10, rolling('11%', 0)), set(2, 10)], { new: 2 }],
  ['rounds unavailability down', [web(10, rolling(0, '29%')), set(2, 10), set(3, 0)], { v2: 8 }],
  [
    'moves if both limits round to 0',
    [web(10, rolling(0, '1%')), set(2, 10), set(3, 0)],
    { v2: 9 },
  ],
  ['shrinks to the minimum', [web(10), set(2, 10), set(3, 3, 1)], { v2: 7 }],
  ['waits at the minimum', [web(10), set(2, 8), set(3, 5, 0)], {}],
  ['distrusts a status that lags', [web(10), set(2, 8, 10), set(3, 5, 0)], {}],
  ['removes unavailable Pods first', [web(10), set(1, 8), set(2, 5, 0), set(3, 0)], { v2: 0 }],
  ['scales up proportionally', [web(15), set(2, 8), set(3, 5, 0)], { v2: 11, v3: 7 }],
  ['scales down proportionally', [web(4), set(2, 8), set(3, 5, 0)], { v2: 4, v3: 3 }],
  ['scales to zero without a surge', [web(0), set(2, 8), set(3, 5, 0)], { v2: 0, v3: 0 }],
  ['only scales while paused', [web(12, { paused: true }), set(2, 10)], { v2: 12 }],
  ['recreates by emptying first', [web(10, recreate), set(2, 10)], { v2: 0 }],
  ['recreates once no Pod runs', [web(10, recreate), set(2, 0)], { new: 10 }],
  [
    'recreates although a failed Pod remains',
    [web(10, recreate), set(2, 0), ownedPod(set(2, 0), 'a', { phase: 'Failed' })],
    { new: 10 },
  ],
  [
    'does not recreate while a Pod runs',
    [web(10, recreate), set(2, 0), ownedPod(set(2, 0), 'a')],
    {},
  ],
])('a Deployment %s', (_, objects, expected) => {
  expect(sizesOf(run(objects))).toEqual(expected);
});

test('a Deployment deletes the oldest empty ReplicaSets beyond its limit, once complete', () => {
  const history = [web(10, { revisionHistoryLimit: 1 }), set(1, 0), set(2, 0)];
  expect(summarize(run([...history, set(3, 10)]))).toEqual(['delete v1']);
  expect(summarize(run([...history, set(3, 10, 9)]))).toEqual([]);
});

test('a Deployment counts a collision if the name of its ReplicaSet is taken', () => {
  const { name } = run([web(1)]).writes[0].object.metadata;
  const [{ object }] = run([web(1), replicaSet(name)]).writes;
  expect(object.status).toEqual({ collisionCount: 1 });
  expect(run([object]).writes[0].object.metadata.name).not.toBe(name);
});

test('a long name is shortened to leave space for the hash', () => {
  const [{ object }] = run([deployment('web', {}, { name: 'a'.repeat(253) })]).writes;
  expect(object.metadata.name).toMatch(/^a{242}-\w{10}$/);
});

test.each([
  { when: 'before the deadline', seconds: 600, expected: 'ReplicaSetUpdated', requeueAt: 601 },
  { when: 'after the deadline', expected: 'ProgressDeadlineExceeded' },
  { when: 'while paused', spec: { paused: true }, expected: 'DeploymentPaused' },
  {
    when: 'on resuming',
    reason: 'DeploymentPaused',
    expected: 'DeploymentResumed',
    requeueAt: 1202,
  },
  { when: 'after a rollout', reason: 'NewReplicaSetAvailable', expected: 'NewReplicaSetAvailable' },
  { when: 'without a deadline', spec: { progressDeadlineSeconds: 2 ** 31 - 1 } },
])('Progressing with unavailable Pods $when', (row) => {
  const { reason = 'ReplicaSetUpdated', seconds = 601, spec, expected, requeueAt } = row;
  const conditions = [{ type: 'Progressing', status: 'True', reason, lastUpdateTime: timeAt(0) }];
  const status = { replicas: 10, updatedReplicas: 10, conditions };
  const result = run([{ ...web(10, spec), status }, set(3, 10, 0)], seconds);
  const written = result.writes.at(-1).object.status.conditions;
  expect(written.find(({ type }) => type === 'Progressing')?.reason).toBe(expected);
  expect(result.requeueAt).toBe(requeueAt);
});

test.each([
  ['3546343826724305832', '3546343826724305833'],
  ['+7', '8'],
  ['-7', '1'],
  ['9223372036854775808', '1'],
])('after a ReplicaSet with the revision %s, the next one has %s', (revision, expected) => {
  const [{ object }] = run([web(10), set(2, 10, 10, revision)]).writes;
  expect(object.metadata.annotations[annotation('revision')]).toBe(expected);
});

test('a Deployment prunes by revisions that differ only beyond 2^53', () => {
  const base = 2n ** 62n;
  const sets = [set(1, 0, 0, base), set(2, 0, 0, base + 1n), set(3, 10, 10, base + 2n)];
  expect(summarize(run([web(10, { revisionHistoryLimit: 1 }), ...sets]))).toEqual(['delete v1']);
});
