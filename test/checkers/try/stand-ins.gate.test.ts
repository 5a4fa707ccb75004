// Tests which classes and Nodes `try PATH` makes up, and which names stay findings.
import {
  claim,
  claimTemplate,
  deployment,
  statefulSet,
  volume,
} from '../../support/objects/workloads.ts';
import { app, object, template } from './objects.ts';
import { fixture, runTry, write } from './run-try.ts';

const install = '--phases=install';
const required = 'requiredDuringSchedulingIgnoredDuringExecution';
const storageClass = (name: string) =>
  object('storage.k8s.io/v1', 'StorageClass')(name, { provisioner: 'example.com/disk' });
const selecting = (name: string, nodeSelector: object) => app(name, {}, { nodeSelector });
const nodeAffinity = (...terms: object[][]) => ({
  [required]: { nodeSelectorTerms: terms.map((matchExpressions) => ({ matchExpressions })) },
});
const spread = (name: string, topologyKey: string) => ({
  topologySpreadConstraints: [
    {
      topologyKey,
      maxSkew: 1,
      whenUnsatisfiable: 'DoNotSchedule',
      labelSelector: { matchLabels: { app: name } },
    },
  ],
});

/** Returns the findings other than readiness, and the notes, each as its rule and object. */
function summarize({ findings, notes }): string[] {
  return [...findings.filter(({ rule }) => rule !== 'workload-not-ready'), ...notes]
    .map(({ rule, assumption, object }) => `${rule ?? assumption} ${object.name}`)
    .sort();
}

describe('try PATH', () => {
  it('passes all phases of a workload for a node pool', async () => {
    expect(await runTry(fixture('inputs/node-pool'))).toMatchObject({
      code: 0,
      lines: [],
      notes: [
        {
          assumption: 'cluster-provides',
          object: { kind: 'Deployment', namespace: 'default', name: 'web' },
          message: expect.stringContaining('no Node matches pool=general'),
        },
      ],
    });
  });

  it('provides the classes and Nodes that a project asks for', async () => {
    const zone = 'topology.kubernetes.io/zone';
    const inZones = { key: zone, operator: 'In', values: ['eu-1a', 'eu-1b', 'eu-1c'] };
    const apart = { labelSelector: { matchLabels: { app: 'zones' } }, topologyKey: zone };
    const affinity = {
      nodeAffinity: nodeAffinity([inZones]),
      podAntiAffinity: { [required]: [apart] },
    };
    const onHost = { key: 'kubernetes.io/hostname', operator: 'In', values: ['worker'] };
    const large = [
      { key: 'cores', operator: 'Gt', values: ['8'] },
      { key: 'gpu', operator: 'Exists' },
    ];
    const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'local' } }];
    const mounts = { volumeMounts: [{ name: 'data', mountPath: '/data' }] };
    const file = write(
      claim('claim', { storageClassName: 'gp3' }),
      statefulSet('db', {
        serviceName: '',
        template: template('db', mounts),
        volumeClaimTemplates: [claimTemplate('data', { storageClassName: 'standard-rwo' })],
      }),
      app('priority', {}, { priorityClassName: 'high' }),
      app('runtime', {}, { runtimeClassName: 'gvisor' }),
      selecting('one-zone', { [zone]: 'eu-1a' }),
      deployment('zones', { replicas: 3, template: template('zones', {}, { affinity }) }),
      app('large', {}, { affinity: { nodeAffinity: nodeAffinity(large) } }),
      app('racks', {}, { nodeSelector: { pool: 'a' }, ...spread('racks', 'example.com/rack') }),
      selecting('arm', { 'kubernetes.io/arch': 'arm64' }),
      volume('disk', '1Gi', {
        storageClassName: 'manual',
        nodeAffinity: { required: nodeAffinity([onHost])[required] },
      }),
      claim('local', { storageClassName: 'manual' }),
      app('reader', mounts, { volumes }),
    );
    const report = await runTry(file, install);
    expect(report).toMatchObject({ code: 0, lines: [] });
    const provided = 'claim db disk large one-zone priority racks racks runtime zones'.split(' ');
    expect(summarize(report)).toEqual([
      ...provided.map((name) => `cluster-provides ${name}`),
      'other-platform arm',
    ]);
  });

  it('gives a pool a Node for each replica that needs its own', async () => {
    const apart = (name: string, fields: object) => {
      const labelSelector = { matchLabels: { app: name } };
      const term = { labelSelector, topologyKey: 'kubernetes.io/hostname' };
      const affinity = { podAntiAffinity: { [required]: [term] } };
      return deployment(name, {
        replicas: 4,
        template: template(name, {}, { affinity, ...fields }),
      });
    };
    const inPool = [
      selecting('first', { pool: 'a' }),
      apart('web', { nodeSelector: { pool: 'a' } }),
    ];
    expect(await runTry(write(...inPool), install)).toMatchObject({ code: 0, lines: [] });
    // The user chooses the size of the cluster itself.
    expect(await runTry(write(apart('web', {})), install)).toMatchObject({ code: 1 });
  });

  it('provides nothing for a name that looks like a mistake', async () => {
    const contradiction = nodeAffinity([{ key: 'pool', operator: 'In', values: ['b'] }]);
    const file = write(
      storageClass('shop-fast'),
      claim('no-prefix', { storageClassName: 'fast' }),
      claim('typo', { storageClassName: 'standart' }),
      app('reserved', {}, { priorityClassName: 'system-high' }),
      selecting('arch', { 'kubernetes.io/arch': 'x86_64' }),
      selecting('key', { 'kubernetes.io/so': 'linux', pool: 'a' }),
      selecting('prefix', { 'kubernetes.io/zone': 'eu-1a' }),
      app('never', {}, { nodeSelector: { pool: 'a' }, affinity: { nodeAffinity: contradiction } }),
      app('spread', {}, spread('spread', 'kubernetes.io/hostnme')),
    );
    expect(summarize(await runTry(file, install))).toEqual([
      ...['no-prefix', 'reserved', 'typo'].map((name) => `missing-class ${name}`),
      ...['arch', 'key', 'never', 'prefix', 'spread'].map((name) => `no-matching-node ${name}`),
    ]);
  });

  const node = object('v1', 'Node')('worker');
  it.each([
    [
      '-f has a StorageClass',
      () => ['-f', write(storageClass('io2'))],
      ['cluster-provides web', 'missing-class data'],
    ],
    ['-f has a Node', () => ['-f', write(node)], ['cluster-provides data', 'no-matching-node web']],
    ['it is strict', () => ['--simulation-strict'], ['missing-class data', 'no-matching-node web']],
  ])('makes up less if %s', async (_, flags, result) => {
    const file = write(claim('data', { storageClassName: 'gp3' }), selecting('web', { pool: 'a' }));
    expect(summarize(await runTry(file, install, ...flags()))).toEqual(result);
  });
});
