import { onTestFinished } from '../../support/cleanup.ts';
import { TestServer } from '../../support/servers/running-server.ts';
import { runCli, useCli } from '../in-process.ts';

const cli = useCli();
beforeEach(async () => {
  for (const name of ['web', 'web-2']) await cli.run('create', 'deploy', name, '--image=nginx');
});

it.each([
  ['deploy/web', ['/registry/deployments/default/web']],
  ['deployment web', ['/registry/deployments/default/web']],
  ['ns/default', ['/registry/namespaces/default']],
  ['deploy/we', []],
  ['deploy/web -n kube-system', []],
])('inspect %s shows only the key of that object', async (line, keys) => {
  const { stdout } = await cli.run('inspect', ...line.split(' '), '-o', 'json');
  expect(JSON.parse(stdout)).toMatchObject({
    count: keys.length,
    keys: keys.map((key) => ({ key })),
  });
});

it.each([
  ['/registry/deploy/web', 'frontdesk: the keys of deploy begin with /registry/deployments/\n'],
  ['/registry/pod/', 'frontdesk: the keys of pod begin with /registry/pods/\n'],
  ['deploy', 'frontdesk: keys begin with /registry/, such as /registry/deployments/\n'],
  [
    '/registry/services/specs/default',
    'frontdesk: services/specs/ belongs to --storage-layout=kubernetes; on this server, inspect /registry/services/default\n',
  ],
  [
    '/registry/minions/',
    'frontdesk: minions/ belongs to --storage-layout=kubernetes; on this server, inspect /registry/nodes/\n',
  ],
  ['/registry/pods/', ''],
])('inspect %s finds no key, and says which prefix has them', async (prefix, stderr) => {
  expect(await cli.run('inspect', prefix)).toMatchObject({ code: 0, stderr });
});

it('inspect RESOURCE/NAME lists the keys with that prefix, if an etcd client wrote any', async () => {
  const running = await TestServer.start();
  onTestFinished(() => running.stop());
  const { recorderSource, kubeconfigs } = running.server;
  const put = {
    type: 'put',
    key: Buffer.from('services/web/1'),
    value: Buffer.from('up'),
  } as const;
  await recorderSource.node.storeFor().txn({ compare: [], success: [put], failure: [] });
  const kubeconfig = `--kubeconfig=${await cli.write('kubeconfig', kubeconfigs.forAdmin())}`;
  const { stdout } = await runCli(['inspect', 'services/web', '-o', 'json', kubeconfig]);
  expect(JSON.parse(stdout)).toMatchObject({ count: 1, keys: [{ key: 'services/web/1' }] });
});

it.each([
  ['deploy/web -o pretty', true],
  ['--history /registry/deployments/default/web', true],
  ['deploy/web --show-managed-fields', false],
  ['deploy/web --keys-only', false],
])('inspect %s notes omitted managedFields: %s', async (line, isNoted) => {
  const { stderr } = await cli.run('inspect', ...line.split(' '));
  expect(stderr.includes('managedFields are stored too')).toBe(isNoted);
});
