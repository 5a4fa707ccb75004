import { readFileSync } from 'node:fs';
import { delimiter, dirname } from 'node:path';
import { clientCommands } from '../../../cli/client-commands.ts';
import { createLocalHost } from '../../../cli/client/local-host.ts';
import { until } from '../../support/until.ts';
import { ServerError } from '../../../client/api-client.ts';
import { RestMapper } from '../../../client/rest-mapper.ts';
import { runCli, useCli } from '../in-process.ts';
import { configMap } from '../../support/objects/objects.ts';

const crd = (kind: string, ...versions: string[]) => ({
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: `${kind.toLowerCase()}s.bakery.test` },
  spec: {
    group: 'bakery.test',
    scope: 'Namespaced',
    names: { kind, plural: `${kind.toLowerCase()}s`, categories: ['all'] },
    versions: versions.map((name, index) => ({
      name,
      served: true,
      storage: index === 0,
      schema: { openAPIV3Schema: { type: 'object' } },
    })),
  },
});

const cli = useCli({
  objects: [
    configMap('a'),
    configMap('b'),
    crd('Cake', 'v1', 'v1alpha1'),
    crd('Pie', 'v1alpha1'),
    { apiVersion: 'bakery.test/v1', kind: 'Cake', metadata: { name: 'a' } },
    { apiVersion: 'bakery.test/v1alpha1', kind: 'Pie', metadata: { name: 'apple' } },
  ],
});

it.each([
  ['cm a b', 'configmap/a configmap/b'],
  ['cm/b cake/a', 'configmap/b cake.bakery.test/a'],
  ['cm,cakes a', 'configmap/a cake.bakery.test/a'],
  ['pies,cakes', 'pie.bakery.test/apple cake.bakery.test/a'],
  ['all', 'service/kubernetes cake.bakery.test/a pie.bakery.test/apple'],
])('get %s prints each object once', async (args, names) => {
  const result = await cli.run('get', ...args.split(' '), '-o', 'name');
  expect(result).toEqual({ code: 0, stdout: `${names.replaceAll(' ', '\n')}\n`, stderr: '' });
});

it('get prints one table per resource, and omits empty ones', async () => {
  expect((await cli.run('get', 'cm', 'a', 'b')).stdout).toMatch(/^NAME .*\na .*\nb .*\n$/);
  expect((await cli.run('get', 'cakes,pods,pies')).stdout).toMatch(
    /^NAME .*\ncake.bakery.test\/a .*\n\nNAME .*\npie.bakery.test\/apple .*\n$/,
  );
});

it('get prints the existing objects as a List and fails if one is missing', async () => {
  const { code, stdout, stderr } = await cli.run('get', 'cm', 'missing', 'a', '-o', 'json');
  expect(code).toBe(1);
  expect(stderr).toContain('"missing" not found');
  expect(JSON.parse(stdout)).toMatchObject({
    kind: 'List',
    items: [{ kind: 'ConfigMap', metadata: { name: 'a' } }],
  });
});

it('get accepts RESOURCE.VERSION.GROUP', async () => {
  const { stdout } = await cli.run('get', 'cakes.v1alpha1.bakery.test', 'a', '-o', 'json');
  expect(JSON.parse(stdout).apiVersion).toBe('bakery.test/v1alpha1');
});

it("delete finds a resource that its group's preferred version lacks", async () => {
  expect((await cli.run('delete', 'pie', 'apple')).stdout).toBe('pie.bakery.test/apple deleted\n');
});

it('an unavailable API group does not hide the groups after it', async () => {
  const group = (groupVersion: string) => ({ preferredVersion: { groupVersion }, versions: [] });
  const documents = {
    '/apis': { groups: [group('metrics.k8s.io/v1beta1'), group('bakery.test/v1')] },
    '/api/v1': { resources: [] },
    '/apis/bakery.test/v1': { resources: [{ name: 'cakes', singularName: 'cake', kind: 'Cake' }] },
  };
  const resources = new RestMapper({
    json: async ({ path }) => documents[path] ?? Promise.reject(new ServerError(503, 'down')),
  });
  expect((await resources.resolveName('cake')).groupVersion).toBe('bakery.test/v1');
  await expect(resources.resolveName('podmetrics')).rejects.toThrow(
    'discovery failed for metrics.k8s.io/v1beta1 (down)',
  );
});

it('get names the namespace in which it found nothing', async () => {
  expect((await cli.run('-n', 'nosuch', 'get', 'pods')).stdout).toBe(
    'No resources found in nosuch namespace.\n',
  );
});

it('get uses the namespace of the context that --context selects', async () => {
  const config = readFileSync(cli.kubeconfigPath(), 'utf8');
  const [, cluster, user] = /cluster: (\S+)\s+user: (\S+)/.exec(config) ?? [];
  const other = `contexts:\n- {name: other, context: {cluster: ${cluster}, user: ${user}, namespace: shop}}`;
  process.env['KUBECONFIG'] = [await cli.write('other', other), cli.kubeconfigPath()].join(
    delimiter,
  );
  expect((await runCli(['--context', 'other', 'get', 'pods'])).stdout).toContain(
    'in shop namespace',
  );
});

it('get names a directory in KUBECONFIG', async () => {
  const directory = dirname(cli.kubeconfigPath());
  process.env['KUBECONFIG'] = [cli.kubeconfigPath(), directory].join(delimiter);
  expect((await runCli(['get', 'pods'])).stderr).toBe(
    `frontdesk: ${directory} is a directory, not a kubeconfig file\n`,
  );
});

it('--request-timeout ends a watch without failing, as in kubectl', async () => {
  expect(await cli.run('watch', 'ns/default', '-o', 'name', '--request-timeout', '1')).toEqual({
    code: 0,
    stdout: 'namespace/default\n',
    stderr: 'frontdesk: --request-timeout ended the watch\n',
  });
});

it.each(['watch', 'get -w'])(
  '%s -f watches the object of a file, and refuses several',
  async (line) => {
    const [name, ...flags] = line.split(' ');
    const both = await cli.write('both.yaml', configMap('a'), configMap('b'));
    await cli.run('apply', '-f', both);
    expect(await cli.run(name, ...flags, '-f', both)).toMatchObject({
      code: 2,
      stderr: expect.stringContaining('a watch takes one object, but'),
    });

    process.env['KUBECONFIG'] = cli.kubeconfigPath();
    const interruption = new AbortController();
    const lines: string[] = [];
    const host = {
      ...createLocalHost(),
      stdout: (text) => lines.push(text),
      signal: interruption.signal,
    };
    const run = await clientCommands[name].load();
    const watching = run(
      [...flags, '-f', await cli.write('b.yaml', configMap('b')), '-oname'],
      host,
    );
    await until(() => lines.length > 0);
    await cli.run('delete', 'cm', 'a', 'b');
    await until(() => lines.length > 1);
    interruption.abort();
    await expect(watching).rejects.toMatchObject({ name: 'AbortError' });
    expect(lines).toEqual(['configmap/b\n', 'configmap/b\n']);
  },
);

it.each([[[]], [['--ignore-not-found']]])('get rejects a name with -A and %j', async (flags) => {
  expect(await cli.run('get', 'cm', 'a', '-A', ...flags)).toEqual({
    code: 2,
    stdout: '',
    stderr: expect.stringContaining('cannot be retrieved by name across all namespaces'),
  });
});

it('get names a missing namespace, unless the user may not read Namespaces', async () => {
  const args = ['get', 'cm', 'a', '-n', 'defualt'];
  expect((await cli.run(...args)).stderr).toContain('namespaces "defualt" not found');
  const apiVersion = 'rbac.authorization.k8s.io/v1';
  const metadata = { name: 'reader' };
  const rules = [{ apiGroups: [''], resources: ['configmaps'], verbs: ['get'] }];
  await cli.apply({ apiVersion, kind: 'ClusterRole', metadata, rules });
  await cli.apply({
    apiVersion,
    kind: 'ClusterRoleBinding',
    metadata,
    roleRef: { kind: 'ClusterRole', ...metadata },
    subjects: [{ kind: 'User', name: 'ann' }],
  });
  expect((await cli.run(...args, '--as=ann')).stderr).toContain('configmaps "a" not found');
});
