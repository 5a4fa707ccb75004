import { homedir } from 'node:os';
import { planPod } from '../../../../checkers/test-controller/pod/plan.ts';
import { explainUnmountable } from '../../../../checkers/test-controller/pod/sandbox.ts';

const deployment = (namespace, name) => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { namespace, name },
  spec: { template: { spec: { containers: [{ name }] } } },
});
const three = [deployment('a', 'one'), deployment('a', 'two'), deployment('b', 'two')];
const host = { sandbox: { isAvailable: true }, command: ['node'] };

it.each([
  [true, three.slice(0, 1), 'a/one'],
  ['one', three, 'a/one'],
  ['b/two', three, 'b/two'],
])('--as-pod=%s selects one Deployment', (selection, objects, expected) => {
  const plan = planPod(selection, objects, host);
  expect(`${plan.namespace}/${plan.deployment}`).toBe(expected);
});

it.each([
  [true, [], 'the manifests have no Deployment; name'],
  [true, three, 'several Deployments; use --as-pod=a/one or --as-pod=a/two or --as-pod=b/two'],
  ['two', three, 'several Deployments'],
  ['a/three', three, 'no Deployment a/three'],
])('--as-pod=%s is rejected unless it leads to one Deployment', (selection, objects, message) => {
  expect(() => planPod(selection, objects, host)).toThrow(message);
});

it.each(['/', '/usr/lib', '/etc', '/etc/ld.so.preload', '/tmp/../bin', '.', homedir()])(
  'a manifest may not mount a volume at %s',
  (path) => {
    const mountPath = path === '.' ? `${process.cwd()}/main.js` : path;
    expect(explainUnmountable(mountPath, ['node'])).toMatch(/would hide|overlaps/);
  },
);

it.each(['/tmp', '/tmp/certs', '/etc/operator', '/config.yaml', '/var/run/secrets/a'])(
  'a manifest may mount a volume at %s',
  (path) => {
    expect(explainUnmountable(path, ['node'])).toBeUndefined();
  },
);

it.each([
  ['data', 'expected data=DIRECTORY, not "data"'],
  ['config=.', 'expected data=DIRECTORY, not "config=."'],
  ['data=/nonexistent', '/nonexistent is not a directory'],
])('--fill-volume %s is rejected', (value, message) => {
  const object = deployment('a', 'one');
  const { spec } = object.spec.template;
  spec.volumes = [{ name: 'data' }, { name: 'config', configMap: { name: 'config' } }];
  spec.containers[0].volumeMounts = spec.volumes.map(({ name }) => ({
    name,
    mountPath: `/${name}`,
  }));
  expect(() => planPod(true, [object], { ...host, fillVolume: [value] })).toThrow(message);
});
