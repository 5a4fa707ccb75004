import { statefulSetController } from '../../../controllers/workloads/stateful-set/stateful-set.ts';
import { reconcile, timeAt } from '../../support/servers/reconcile.ts';
import {
  claimTemplate,
  ownedBy,
  ownedPod,
  podTemplate,
  revision,
  statefulSet,
  summarize,
} from '../../support/objects/workloads.ts';

const db = (replicas, spec = {}) => ({
  ...statefulSet('db', { replicas, template: podTemplate('db', { image: 'v2' }), ...spec }),
  status: { currentRevision: 'v1' },
});
const pod = (ordinal, version = 'v2', options = {}) =>
  ownedPod(db(1), `db-${ordinal}`, {
    labels: {
      'controller-revision-hash': version,
      'statefulset.kubernetes.io/pod-name': `db-${ordinal}`,
    },
    ...options,
  });
const claim = (metadata = {}) => ({
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: { name: 'data-db-0', ...metadata },
});
const run = (objects) =>
  reconcile(statefulSetController, [...objects, revision(db(1), 1), revision(db(1), 2)]);

const parallel = { podManagementPolicy: 'Parallel' };
const rolling = (rollingUpdate) => ({ updateStrategy: { type: 'RollingUpdate', rollingUpdate } });
const withClaim = { volumeClaimTemplates: [claimTemplate('data')] };
const scaledAway = { ...withClaim, persistentVolumeClaimRetentionPolicy: { whenScaled: 'Delete' } };
const unready = { isReady: false };
const deleted = { deletionTimestamp: timeAt(0) };
const outdated = [0, 1, 2].map((ordinal) => pod(ordinal, 'v1'));

test.each([
  ['creates one Pod at a time', [db(3), pod(0)], ['create db-1']],
  ['waits for a Pod to be ready', [db(3), pod(0, 'v2', unready)], []],
  ['waits for minReadySeconds', [db(3, { minReadySeconds: 5 }), pod(0)], []],
  ['creates in parallel', [db(3, parallel), pod(1, 'v2', unready)], ['create db-0', 'create db-2']],
  ['starts at its first ordinal', [db(1, { ordinals: { start: 5 } }), pod(0)], ['create db-5']],
  ['deletes the highest Pod first', [db(1), pod(0), pod(2), pod(10)], ['delete db-10']],
  ['waits for a Pod to be gone', [db(0), pod(0), pod(1, 'v2', { metadata: deleted })], []],
  ['does not shrink while a Pod is unready', [db(1), pod(0, 'v2', unready), pod(1)], []],
  ['deletes a failed Pod', [db(1), pod(0, 'v2', { phase: 'Failed' })], ['delete db-0']],
  ['updates from the top', [db(3), ...outdated], ['delete db-2']],
  ['stops at the partition', [db(2, rolling({ partition: 1 })), pod(0, 'v1'), pod(1)], []],
  ['waits for an updated Pod', [db(2, parallel), pod(0, 'v1'), pod(1, 'v2', unready)], []],
  ['replaces an outdated, broken Pod', [db(1, parallel), pod(0, 'v1', unready)], ['delete db-0']],
  [
    'updates up to maxUnavailable',
    [db(3, rolling({ maxUnavailable: '67%' })), ...outdated],
    ['delete db-2', 'delete db-1'],
  ],
  [
    'does not update with OnDelete',
    [db(3, { updateStrategy: { type: 'OnDelete' } }), ...outdated],
    [],
  ],
  ['releases a Pod with another name', [db(0), ownedPod(db(0), 'db-x-0')], ['patch db-x-0']],
  ['creates a claim before its Pod', [db(1, withClaim)], ['create data-db-0', 'create db-0']],
  ['reuses a claim', [db(1, withClaim), claim()], ['create db-0']],
  ['waits for a terminating claim', [db(1, withClaim), claim(deleted)], []],
  ['waits for the claim of a removed Pod', [db(1, scaledAway), claim(ownedBy(pod(0)))], []],
  [
    'makes a surplus Pod own its claim before deleting it',
    [db(0, scaledAway), pod(0), claim()],
    ['update data-db-0', 'delete db-0'],
  ],
  [
    'leaves the claim of another controller alone',
    [db(0, scaledAway), pod(0), claim(ownedBy(statefulSet('other')))],
    ['delete db-0'],
  ],
])('a StatefulSet %s', (_, objects, expected) => {
  expect(summarize(run(objects))).toEqual(expected);
});

test('a Pod below the partition is created from the current revision', () => {
  const { writes } = run([db(2, { ...parallel, ...rolling({ partition: 1 }) })]);
  expect(writes.slice(0, 2).map(({ object }) => object.spec.containers[0].image)).toEqual([
    'v1',
    'v2',
  ]);
});

test('a StatefulSet with a million replicas creates 500 Pods in one pass', () => {
  expect(summarize(run([db(1_000_000, parallel)]))).toHaveLength(500);
});
