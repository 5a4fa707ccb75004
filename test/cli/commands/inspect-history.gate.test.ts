import { copyFileSync, mkdirSync, rmSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { onTestFinished } from '../../support/cleanup.ts';
import { widgets } from '../../support/servers/cluster-in-process.ts';
import { TestServer } from '../../support/servers/running-server.ts';
import { runCli, useCli } from '../in-process.ts';
import { useFiles } from '../../support/use-files.ts';

const cli = useCli();

it.each([
  '--history configmap/settings',
  '--history cm settings',
  '--history cm/settings -n default',
  'cm/settings --history',
  'cm settings --history -n default',
  '/registry/configmaps/default/settings --history',
])('inspect %s shows the revisions of the object', async (line) => {
  for (const level of ['info', 'debug'])
    await cli.apply({
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name: 'settings' },
      data: { level },
    });
  const { stdout } = await cli.run('inspect', ...line.split(' '), '--limit=2', '-ojson');
  const { key, events } = JSON.parse(stdout);
  expect(key).toBe('/registry/configmaps/default/settings');
  expect(events.map(({ kv }) => kv.value.data.level)).toEqual(['info', 'debug']);
});

it('inspect --history finds the last object of a resource after its deletion', async () => {
  const name = `crd/${widgets.metadata.name}`;
  await cli.apply(widgets);
  await cli.run('delete', name, '--wait');
  expect((await cli.run('inspect', name, '--history')).stdout).toMatch(/^delete at revision/m);
});

it('inspect --history without a key is a usage error', async () => {
  expect(await cli.run('inspect', '--history')).toMatchObject({
    code: 2,
    stderr: 'frontdesk: --history needs a key or RESOURCE/NAME\n',
  });
});

it.each([
  ['ns/default --history --watch', '--watch has no effect with --history'],
  ['--history ns/default ns/kube-system', '--history shows one key, and ignores ns/kube-system'],
])('inspect %s warns of what it ignores', async (line, warning) => {
  expect(await cli.run('inspect', ...line.split(' '))).toMatchObject({
    code: 0,
    stderr: expect.stringContaining(`Warning: ${warning}\n`),
  });
});

it.each(['podz web', '--history podz web', 'podz/web --history -n default'])(
  'inspect %s names the unknown resource type',
  async (line) => {
    expect(await cli.run('inspect', ...line.split(' '))).toMatchObject({
      code: 2,
      stderr: 'frontdesk: the server has no resource type "podz"; did you mean pods?\n',
    });
  },
);

it('inspect --history, log and blame return if the store is compacted up to its current revision', async () => {
  const running = await TestServer.start();
  onTestFinished(() => running.stop());
  const { recorderSource, kubeconfigs } = running.server;
  process.env['KUBECONFIG'] = await cli.write('kubeconfig', kubeconfigs.forAdmin());
  const store = recorderSource.node.storeFor();
  const { revision } = await store.status();
  await store.compact(revision);
  const { stdout } = await runCli(['inspect', 'ns/default', '--history', '-ojson']);
  expect(JSON.parse(stdout)).toMatchObject({ compactRevision: revision, events: [] });
  expect(await runCli(['log', 'ns/default'])).toMatchObject({ code: 0 });
  expect((await runCli(['blame', 'ns/default'])).stdout).toContain('kind: Namespace');
});

it('after a compaction, inspect --history tells an unchanged key from a missing one', async () => {
  const running = await TestServer.start();
  onTestFinished(() => running.stop());
  const { recorderSource, kubeconfigs } = running.server;
  const store = recorderSource.node.storeFor();
  const put = { type: 'put', key: Buffer.from('services/web'), value: Buffer.from('up') } as const;
  const write = () => store.txn({ compare: [], success: [put], failure: [] });
  await store.compact((await write()).revision);
  await write();
  process.env['KUBECONFIG'] = await cli.write('kubeconfig', kubeconfigs.forAdmin());
  const history = (name: string) => runCli(['inspect', name, '--history']);
  expect((await history('ns/default')).stdout).toContain('no changes since the compaction');
  expect((await history('services/web')).stdout).toMatch(/^# services\/web at .*\nput at/);
  expect(await runCli(['inspect', '--history', '/registry/namespaces/gone'])).toMatchObject({
    code: 0,
    stdout: expect.stringContaining('no changes since the compaction; the key does not exist'),
  });
  expect(await history('ns/defaul')).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('no history for key /registry/namespaces/defaul since'),
  });
});

it('at now returns kubectl to a local server that was not named', async () => {
  useFiles({});
  mkdirSync('frontdesk-data');
  copyFileSync(cli.kubeconfigPath(), 'frontdesk-data/kubeconfig');
  process.env['KUBECONFIG'] = '';
  const { metadata } = await cli.client().list({ apiVersion: 'v1', kind: 'Namespace' });
  const past = (await runCli(['at', metadata.resourceVersion])).stdout.trim().split('=')[1];
  onTestFinished(() => rmSync(dirname(past), { recursive: true }));
  process.env['KUBECONFIG'] = past;
  expect((await runCli(['at', 'now'])).stdout).toContain(
    `=${resolve('frontdesk-data/kubeconfig')};`,
  );
});
