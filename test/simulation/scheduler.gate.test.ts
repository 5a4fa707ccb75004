import { buildNode } from '../../simulation/nodes.ts';
import { createScheduler } from '../../simulation/scheduler/scheduler.ts';
import { toKeyReconciler } from '../../simulation/key-reconciler.ts';
import { contextOf, pod, timeAt } from '../support/servers/reconcile.ts';

const hostname = 'kubernetes.io/hostname';
const zone = 'topology.kubernetes.io/zone';
const required = 'requiredDuringSchedulingIgnoredDuringExecution';
const preferred = 'preferredDuringSchedulingIgnoredDuringExecution';
const web = { labels: { app: 'web' } };
const term = (app, topologyKey = hostname) => ({
  labelSelector: { matchLabels: { app } },
  topologyKey,
});
const withContainer = (fields) => ({ containers: [{ name: 'app', image: 'a', ...fields }] });
const requesting = (requests) => withContainer({ resources: { requests } });
const inZone = (name) => ({ matchExpressions: [{ key: zone, operator: 'In', values: [name] }] });
const spread = (fields) => ({
  topologySpreadConstraints: [
    { ...term('web', zone), maxSkew: 1, whenUnsatisfiable: 'DoNotSchedule', ...fields },
  ],
});
const node = (index, spec) => ({ ...buildNode(index, timeAt(0)), spec });
const tainted = (index, effect) => node(index, { taints: [{ key: 'a', value: 'b', effect }] });
const none = (why) => `0/3 nodes are available: ${why}.`;

/** Schedules replicas of a Pod on three Nodes, and returns each one's writes. */
function schedule(spec, others = [], replicas = 1) {
  const pods = Array.from({ length: replicas }, (_, at) => pod(`web-${at}`, spec, web));
  const context = contextOf([...[1, 2, 3].map((index) => node(index, {})), ...others, ...pods]);
  const scheduler = toKeyReconciler(createScheduler());
  for (const { kind, keys } of scheduler.watches)
    for (const object of context.cluster.list(kind)) keys(undefined, object, context.cluster);
  return pods.flatMap(
    ({ metadata }) => scheduler.reconcile(`default/${metadata.name}`, context).writes ?? [],
  );
}

const outcomeOf = ({ nodeName, object }) => nodeName ?? object.status.conditions[0].message;

describe('the scheduler', () => {
  const db = (spec = {}, metadata = {}) =>
    pod('db', { nodeName: 'node-2', ...spec }, { labels: { app: 'db' }, ...metadata });

  it.each([
    ['balances Pods', {}, [], ['node-1', 'node-2', 'node-3', 'node-1']],
    [
      'counts requests in flight',
      requesting({ cpu: '20' }),
      [],
      ['node-1', 'node-2', 'node-3', none('3 Insufficient cpu')],
    ],
    [
      'lists each missing resource',
      requesting({ memory: '1Ti', 'a.b/gpu': '1' }),
      [],
      [none('3 Insufficient a.b/gpu, 3 Insufficient memory')],
    ],
    [
      'ignores finished Pods',
      { ...requesting({ cpu: '20' }), nodeSelector: { [zone]: 'zone-b' } },
      [{ ...db(requesting({ cpu: '20' })), status: { phase: 'Succeeded' } }],
      ['node-2'],
    ],
    [
      'reports the first failed filter of each Node',
      { nodeSelector: { a: 'b' } },
      [node(1, { unschedulable: true }), tainted(2, 'NoSchedule')],
      [
        none(
          "1 node(s) didn't match Pod's node affinity/selector, 1 node(s) had untolerated taint(s), 1 node(s) were unschedulable",
        ),
      ],
    ],
    [
      'honors tolerations',
      { tolerations: [{ key: 'a', operator: 'Exists' }] },
      [tainted(1, 'NoExecute')],
      ['node-1'],
    ],
    [
      'avoids PreferNoSchedule',
      {},
      [tainted(1, 'PreferNoSchedule')],
      ['node-2', 'node-3', 'node-2'],
    ],
    [
      'requires node affinity',
      { affinity: { nodeAffinity: { [required]: { nodeSelectorTerms: [inZone('zone-c')] } } } },
      [],
      ['node-3', 'node-3'],
    ],
    [
      'prefers node affinity',
      {
        affinity: { nodeAffinity: { [preferred]: [{ weight: 1, preference: inZone('zone-b') }] } },
      },
      [],
      ['node-2', 'node-2'],
    ],
    [
      'keeps host ports apart',
      withContainer({ ports: [{ hostPort: 80 }] }),
      [db(withContainer({ ports: [{ hostPort: 80, hostIP: '10.0.0.1' }] }))],
      ['node-1', 'node-3', none("3 node(s) didn't have free ports for the requested pod ports")],
    ],
    [
      'follows Pod affinity',
      { affinity: { podAffinity: { [required]: [term('db')] } } },
      [db()],
      ['node-2', 'node-2'],
    ],
    [
      'limits Pod affinity to the namespace',
      { affinity: { podAffinity: { [required]: [term('db')] } } },
      [db({}, { namespace: 'other' })],
      [none("3 node(s) didn't match pod affinity rules")],
    ],
    [
      'starts a group with affinity to itself',
      { affinity: { podAffinity: { [required]: [term('web')] } } },
      [],
      ['node-1', 'node-1'],
    ],
    [
      'follows anti-affinity',
      { affinity: { podAntiAffinity: { [required]: [term('web')] } } },
      [],
      ['node-1', 'node-2', 'node-3', none("3 node(s) didn't match pod anti-affinity rules")],
    ],
    [
      "follows other Pods' anti-affinity",
      {},
      [db({ affinity: { podAntiAffinity: { [required]: [term('web', 'kubernetes.io/os')] } } })],
      [none("3 node(s) didn't satisfy existing pods anti-affinity rules")],
    ],
    [
      'prefers Pod affinity',
      { affinity: { podAffinity: { [preferred]: [{ weight: 1, podAffinityTerm: term('db') }] } } },
      [db()],
      ['node-2'],
    ],
    [
      'limits the skew',
      spread(),
      [tainted(3, 'NoSchedule')],
      [
        'node-1',
        'node-2',
        none(
          "1 node(s) had untolerated taint(s), 2 node(s) didn't match pod topology spread constraints",
        ),
      ],
    ],
    [
      'honors nodeTaintsPolicy',
      spread({ nodeTaintsPolicy: 'Honor' }),
      [tainted(3, 'NoSchedule')],
      ['node-1', 'node-2', 'node-1'],
    ],
    [
      'requires the topology label',
      spread({ topologyKey: 'rack' }),
      [],
      [none("3 node(s) didn't match pod topology spread constraints (missing required label)")],
    ],
    [
      'rejects device claims',
      { resourceClaims: [{ name: 'gpu' }] },
      [],
      [none('simulated nodes cannot allocate devices for resourceClaims')],
    ],
  ])('%s', (_, spec, others, outcomes) => {
    expect(schedule(spec, others, outcomes.length).map(outcomeOf)).toEqual(outcomes);
  });

  it.each([{ schedulerName: 'other' }, { schedulingGates: [{ name: 'a' }] }])(
    'leaves a Pod with %j alone',
    (spec) => {
      expect(schedule(spec)).toEqual([]);
    },
  );

  const mounting = { volumes: [{ name: 'v', persistentVolumeClaim: { claimName: 'data' } }] };
  const claim = (spec = {}, phase = 'Pending') => ({
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name: 'data' },
    spec: { storageClassName: 'late', resources: { requests: { storage: '1Gi' } }, ...spec },
    status: { phase },
  });
  const lateClass = (provisioner) => ({
    kind: 'StorageClass',
    metadata: { name: 'late' },
    provisioner,
    volumeBindingMode: 'WaitForFirstConsumer',
  });
  const staticClass = lateClass('kubernetes.io/no-provisioner');
  const volume = (storage) => ({
    kind: 'PersistentVolume',
    metadata: { name: 'disk' },
    spec: {
      storageClassName: 'late',
      capacity: { storage },
      nodeAffinity: { required: { nodeSelectorTerms: [inZone('zone-c')] } },
    },
    status: { phase: 'Available' },
  });

  it.each([
    [[], none('persistentvolumeclaim "data" not found')],
    [[claim()], none('pod has unbound immediate PersistentVolumeClaims')],
    [[claim({ volumeName: 'disk' }, 'Bound'), volume('1Gi')], 'node-3'],
    [
      [claim(), staticClass, volume('1Mi')],
      none("3 node(s) didn't find available persistent volumes to bind"),
    ],
  ])('checks claims: %#', (others, outcome) => {
    expect(schedule(mounting, others).map(outcomeOf)).toEqual([outcome]);
  });

  it('selects a Node for a claim that waits for its first consumer', () => {
    expect(schedule(mounting, [claim(), lateClass('a.b/c')])).toMatchObject([
      { object: { metadata: { annotations: { 'volume.kubernetes.io/selected-node': 'node-1' } } } },
    ]);
  });

  it('reserves an existing volume for such a claim', () => {
    expect(schedule(mounting, [claim(), staticClass, volume('2Gi')])).toMatchObject([
      { object: { metadata: { name: 'disk' }, spec: { claimRef: { name: 'data' } } } },
    ]);
  });
});
