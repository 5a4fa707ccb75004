import { daemonSetController } from '../../../controllers/workloads/daemon-set/daemon-set.ts';
import { targetNodeOf } from '../../../controllers/workloads/daemon-set/placement.ts';
import { reconcile, timeAt } from '../../support/servers/reconcile.ts';
import { daemonSet, ownedPod, podTemplate, revision } from '../../support/objects/workloads.ts';

const agent = (rollingUpdate = { maxUnavailable: 1 }, type = 'RollingUpdate') =>
  daemonSet('agent', {
    template: podTemplate('agent', { image: 'v2' }),
    updateStrategy: { type, rollingUpdate },
  });
const node = (name, effect = undefined, key = 'dedicated') => ({
  apiVersion: 'v1',
  kind: 'Node',
  metadata: { name },
  spec: { taints: effect && [{ key, effect }] },
});
const pod = (nodeName, version, options = {}) =>
  ownedPod(agent(), `${nodeName}-${version}`, {
    node: nodeName,
    labels: { 'controller-revision-hash': version },
    ...options,
  });
const run = (objects) => reconcile(daemonSetController, [...objects, revision(agent(), 2)]);

const [a, b] = [node('a'), node('b')];
const surging = agent({ maxSurge: 1, maxUnavailable: 0 });
const unready = { isReady: false };
const terminating = { metadata: { deletionTimestamp: timeAt(0) } };
const outdated = [a, b, pod('a', 'v1'), pod('b', 'v1')];

test.each([
  ['fills each Node', [agent(), a, b, pod('a', 'v2')], ['create on b']],
  [
    'tolerates a cordon',
    [agent(), node('a', 'NoSchedule', 'node.kubernetes.io/unschedulable')],
    ['create on a'],
  ],
  ['avoids a tainted Node', [agent(), node('a', 'NoSchedule')], []],
  ['stays on a NoSchedule Node', [agent(), node('a', 'NoSchedule'), pod('a', 'v2')], []],
  ['leaves a NoExecute Node', [agent(), node('a', 'NoExecute'), pod('a', 'v2')], ['delete a-v2']],
  ['deletes a failed Pod', [agent(), a, pod('a', 'v2', { phase: 'Failed' })], ['delete a-v2']],
  [
    'deletes a duplicate',
    [agent(undefined, 'OnDelete'), a, pod('a', 'v1'), pod('a', 'v2')],
    ['delete a-v2'],
  ],
  [
    'deletes an unbound Pod without a Node',
    [agent(), pod('a', 'v2', { node: null })],
    ['delete a-v2'],
  ],
  ['updates one Node', [agent(), ...outdated], ['delete a-v1']],
  [
    'rounds maxUnavailable up',
    [agent({ maxUnavailable: '51%' }), ...outdated],
    ['delete a-v1', 'delete b-v1'],
  ],
  ['waits for a terminating Pod', [agent(), a, b, pod('a', 'v1', terminating), pod('b', 'v1')], []],
  ['waits for an updated Pod', [agent(), a, b, pod('a', 'v2', unready), pod('b', 'v1')], []],
  [
    'replaces a broken Pod first',
    [agent(), a, b, pod('a', 'v1'), pod('b', 'v1', unready)],
    ['delete b-v1'],
  ],
  ['does not update with OnDelete', [agent(undefined, 'OnDelete'), ...outdated], []],
  ['surges on one Node', [surging, ...outdated], ['create on a']],
  ['waits for a surge', [surging, ...outdated, pod('a', 'v2', unready)], []],
  [
    'ends a surge and starts the next',
    [surging, ...outdated, pod('a', 'v2')],
    ['delete a-v1', 'create on b'],
  ],
])('a DaemonSet %s', (_, objects, expected) => {
  const writes = run(objects).writes.filter(({ object }) => object.kind === 'Pod');
  const describe = ({ verb, object }) =>
    verb === 'create' ? `create on ${targetNodeOf(object)}` : `${verb} ${object.metadata.name}`;
  expect(writes.map(describe)).toEqual(expected);
});

test('a DaemonSet counts a Pod on a tainted Node as misscheduled', () => {
  const { writes } = run([agent(), a, node('b', 'NoSchedule'), pod('a', 'v2'), pod('b', 'v2')]);
  expect(writes[0].object.status).toMatchObject({
    desiredNumberScheduled: 1,
    currentNumberScheduled: 1,
    numberMisscheduled: 1,
    numberAvailable: 1,
  });
});
