// Compares the meaning of resource names with the real kubectl, in a cluster whose names collide.
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { useCli } from '../cli/in-process.ts';
import { onTestFinished } from '../support/cleanup.ts';
import { configMap } from '../support/objects/objects.ts';
import { Kubectl } from '../support/programs/kubectl.ts';

const definitions = [
  ['argo.test', { kind: 'Application', plural: 'applications', shortNames: ['app', 'apps', 'x'] }],
  ['argo.test.example', { kind: 'App', plural: 'apps', shortNames: ['x'] }],
  ['cattle.test', { kind: 'Cm', plural: 'cms', categories: ['channel'] }],
  ['cattle.test', { kind: 'Topic', plural: 'topics', categories: ['channel'] }],
  ['database.test', { kind: 'Channel', plural: 'channels', shortNames: ['configmap'] }],
  ['database.test', { kind: 'Secret', plural: 'secrets' }],
] as const;

const schema = { openAPIV3Schema: { type: 'object' } };
const crds = definitions.map(([group, names]) => ({
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: `${names.plural}.${group}` },
  spec: {
    group,
    names,
    scope: 'Namespaced',
    versions: [{ name: 'v1', served: true, storage: true, schema }],
  },
}));
const objects = definitions.map(([group, { kind }]) => ({
  apiVersion: `${group}/v1`,
  kind,
  metadata: { name: 'web' },
}));
const cli = useCli({ crds, objects: [...objects, configMap('web')] });

const names = ['apps', 'app', 'App', 'application', 'x', 'cm', 'channel', 'configmap'];
const qualifiers = ['', '.argo', '.argo.test', '.argo.test.example', '.v1.argo.test', '.data'];

it('delete chooses the objects that kubectl does', async () => {
  const home = await mkdtemp(join(tmpdir(), 'frontdesk-kubectl-'));
  onTestFinished(() => rm(home, { recursive: true }));
  const kubectl = await Kubectl.newest(cli.kubeconfigPath(), home);
  const lines = [
    ...names.flatMap((name) => qualifiers.map((qualifier) => `${name}${qualifier} web`)),
    'channel/web',
    'channel --all',
    'apps,channel web',
  ];
  const [ours, theirs] = [{}, {}];
  for (const line of lines) {
    const args = ['delete', ...line.split(' '), '--dry-run=server', '-o=name'];
    theirs[line] = (await kubectl.run(args)).stdout.split('\n').sort();
    ours[line] = (await cli.run(...args)).stdout.split('\n').sort();
  }
  expect(ours).toEqual(theirs);
  expect(ours['apps web']).toContain('app.argo.test.example/web');
}, 120_000);

it('a short name of two resources causes a warning', async () => {
  expect((await cli.run('get', 'x')).stderr).toBe(
    'Warning: short name "x" could also match lower priority resource apps.argo.test.example\n',
  );
});

it('explain does not take a field for the start of a group', async () => {
  expect((await cli.run('explain', 'secrets.data')).stdout).toContain('FIELD: data');
});
