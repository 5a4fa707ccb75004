import { ApiClient } from '../../../client/api-client.ts';
import { until } from '../../support/until.ts';
import { useCli } from '../in-process.ts';
import { configMap } from '../../support/objects/objects.ts';
import { onTestFinished } from '../../support/cleanup.ts';

const cli = useCli({ objects: [configMap('a'), configMap('b')] });
const remaining = async (): Promise<string[]> =>
  (await cli.run('get', 'cm', '-o', 'name')).stdout.match(/(?<=\/)\w$/gm) ?? [];

it.each([
  [['cm', ''], 'resource name may not be empty'],
  [['cm', 'a', ''], 'resource name may not be empty'],
  [['cm/a', 'cm/'], 'resource name may not be empty'],
  [['cm/a', 'cm'], 'expected RESOURCE/NAME, not "cm"'],
  [['cm/a/b'], 'expected RESOURCE/NAME, not "cm/a/b"'],
  [['cm', 'a', '..'], "may not be '..'"],
  [['cm', 'a', 'cm/b'], "may not contain '/'"],
  [['cm', 'a', '-n', '.'], 'invalid namespace "."'],
  [['cm', 'a', '-l', 'app'], 'either resource names or a selector'],
  [['cm', '-l', ' '], 'a selector may not be blank'],
  [['cm', '-l', 'app=web', '--selector=!canary'], '--selector may be given only once'],
  [
    ['cm', '--field-selector=metadata.name=c', '--field-selector', 'metadata.namespace=default'],
    'only once',
  ],
  [['cm', 'a', '--force', '--grace-period=5'], 'cannot be specified together'],
  [['cm', 'a', '-A'], '--all-namespaces needs --all or a selector'],
  [
    ['cm', '--all', '-A', '-n', 'a'],
    'cannot set --all-namespaces and --namespace at the same time',
  ],
  [['-f', 'file', '-A'], '--all-namespaces needs --all or a selector'],
  [['-l', 'app'], 'specify the resource to delete'],
  [['cm', 'a', '-f', 'file'], 'either resource names or -f'],
])('delete %j is a usage error and deletes nothing', async (args, message) => {
  const result = await cli.run('delete', ...args);
  expect(result).toEqual({ code: 2, stdout: '', stderr: expect.stringContaining(message) });
  expect(await remaining()).toEqual(['a', 'b']);
});

it.each([
  ['client', 'configmap/a deleted (dry run)\n'],
  ['server', 'configmap/a deleted (server dry run)\n'],
])('delete --dry-run=%s deletes nothing', async (mode, stdout) => {
  expect(await cli.run('delete', 'cm', 'a', `--dry-run=${mode}`)).toMatchObject({
    code: 0,
    stdout,
  });
  expect(await remaining()).toEqual(['a', 'b']);
});

it('delete --all reaches another namespace only with -A', async () => {
  for (const namespace of ['default', 'kube-public'])
    await cli.run('create', 'secret', 'generic', namespace, '-n', namespace);
  expect((await cli.run('delete', 'secrets', '--all')).stdout).toBe('secret/default deleted\n');
  expect((await cli.run('delete', 'secrets', '--all', '-A')).stdout).toBe(
    'secret/kube-public deleted\n',
  );
  expect((await cli.run('get', 'secrets', '-A', '-o', 'name')).stdout).toBe('');
});

it('delete continues after an unknown kind or a missing object, and fails', async () => {
  const unknown = { apiVersion: 'gone.test/v1', kind: 'Gone', metadata: { name: 'g' } };
  const file = await cli.write('set.yaml', configMap('a'), unknown, configMap('missing'));
  const { code, stderr } = await cli.run('delete', '-f', file);
  expect(code).toBe(1);
  expect(stderr).toMatch(/document 2, line 3: Gone: .*\n.*document 3, line 5: .*not found\n$/);
  expect(await remaining()).toEqual(['b']);
});

it('delete --ignore-not-found succeeds for a missing object', async () => {
  const result = await cli.run('delete', 'cm', 'missing', 'a', '--ignore-not-found');
  expect(result).toEqual({ code: 0, stdout: 'configmap/a deleted\n', stderr: '' });
});

it('get rejects an empty name and accepts -o table', async () => {
  expect((await cli.run('get', 'cm', '')).stderr).toContain('resource name may not be empty');
  expect((await cli.run('get', 'cm', 'a', '-o', 'table')).stdout).toMatch(/^NAME +DATA +AGE\na /);
});

it('delete with a selector deletes only the objects that match', async () => {
  await cli.apply({ ...configMap('c'), metadata: { name: 'c', labels: { app: 'web' } } });
  expect((await cli.run('delete', 'cm,secrets', '-l', 'app=web')).stdout).toBe(
    'configmap/c deleted\n',
  );
  expect(await cli.run('delete', 'cm', '-l', 'app=web')).toMatchObject({
    code: 0,
    stdout: 'No resources found\n',
  });
  await cli.run('delete', 'cm', '--field-selector=metadata.name=a');
  expect(await remaining()).toEqual(['b']);
});

const held = { ...configMap('c'), metadata: { name: 'c', finalizers: ['example.com/hold'] } };

/** Starts to delete `held`, and resolves when the command has found that it still exists. */
async function startWaiting() {
  await cli.client().create(held);
  const reads = jest.spyOn(ApiClient.prototype, 'json');
  onTestFinished(() => reads.mockRestore());
  const result = cli.run('delete', 'cm', 'c');
  await until(() => reads.mock.calls.filter(([{ path }]) => path.endsWith('/c')).length > 1);
  return { result };
}

it('delete waits until the finalizers are removed', async () => {
  const { result } = await startWaiting();
  await cli.client().patch(held, { metadata: { finalizers: null } });
  expect(await result).toEqual({ code: 0, stdout: 'configmap/c deleted\n', stderr: '' });
  expect(await remaining()).toEqual(['a', 'b']);
});

it('delete does not wait for a new object with the same name', async () => {
  const { result } = await startWaiting();
  await cli.client().patch(held, { metadata: { finalizers: null } });
  await cli.client().create(held);
  expect((await result).code).toBe(0);
  expect(await remaining()).toEqual(['a', 'b', 'c']);
});

it.each(['--wait=false', '--dry-run=server', '--dry-run=client'])(
  'delete %s does not wait',
  async (flag) => {
    await cli.client().create(held);
    expect((await cli.run('delete', 'cm', 'c', flag)).code).toBe(0);
    expect(await remaining()).toEqual(['a', 'b', 'c']);
  },
);

it('delete succeeds for a user who may not read the object, and says that it did not wait', async () => {
  const rbac = { apiVersion: 'rbac.authorization.k8s.io/v1', metadata: { name: 'deleter' } };
  const rules = [{ apiGroups: [''], resources: ['configmaps'], verbs: ['delete'] }];
  const roleRef = { kind: 'Role', name: 'deleter' };
  const subjects = [{ kind: 'User', name: 'bob' }];
  await cli.client().create({ ...rbac, kind: 'Role', rules });
  await cli.client().create({ ...rbac, kind: 'RoleBinding', roleRef, subjects });
  await cli.client().create(held);
  expect(await cli.run('delete', 'cm', 'c', '--as=bob')).toEqual({
    code: 0,
    stdout: 'configmap/c deleted\n',
    stderr: expect.stringMatching(/^Warning: cannot wait until configmap\/c is gone: .*Forbidden/),
  });
});

it('delete with -n refuses --all for a cluster-scoped resource, and warns of a selector', async () => {
  expect(await cli.run('delete', 'cm,clusterroles', '--all', '-n', 'default')).toEqual({
    code: 2,
    stdout: '',
    stderr: expect.stringContaining('clusterroles are cluster-scoped'),
  });
  expect(await remaining()).toEqual(['a', 'b']);
  const selector = '--field-selector=metadata.name=view';
  expect((await cli.run('delete', 'clusterroles', selector, '-n', 'default')).stderr).toBe(
    'Warning: deleting cluster-scoped resources, not scoped to the provided namespace\n',
  );
});

it('delete -o name prints only the names', async () => {
  expect((await cli.run('delete', 'cm', 'a', '-o', 'name')).stdout).toBe('configmap/a\n');
  expect((await cli.run('delete', 'cm', 'b', '-o', 'yaml')).code).toBe(2);
  expect(await remaining()).toEqual(['b']);
});

const scheduledPod = {
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'web' },
  spec: { nodeName: 'node', containers: [{ name: 'main', image: 'nginx' }] },
};

it.each(['--force', '--force --grace-period=0', '--grace-period 0 --force'])(
  'delete %s removes a Pod that is in its grace period',
  async (flags) => {
    await cli.apply(scheduledPod);
    await cli.run('delete', 'pod', 'web', '--wait=false');
    expect(await cli.run('delete', 'pod', 'web', ...flags.split(' '))).toEqual({
      code: 0,
      stdout: 'pod/web force deleted\n',
      stderr: expect.stringMatching(/^Warning: Immediate deletion does not wait/),
    });
    expect((await cli.run('get', 'pods', '-o', 'name')).stdout).toBe('');
  },
);

it('delete --grace-period shortens the grace period, but to 0 only with --force', async () => {
  await cli.apply(scheduledPod);
  const periods = [];
  for (const seconds of [-1, 5, 0]) {
    await cli.run('delete', 'pod', 'web', `--grace-period=${seconds}`, '--wait=false');
    const path = '-o=jsonpath={.metadata.deletionGracePeriodSeconds}';
    periods.push((await cli.run('get', 'pod', 'web', path)).stdout);
  }
  expect(periods).toEqual(['30', '5', '1']);
});

it('delete --timeout waits, and fails only for the objects that remain', async () => {
  await cli.apply({ ...configMap('c'), metadata: { name: 'c', finalizers: ['example.com/hold'] } });
  expect(await cli.run('delete', 'cm', 'c', 'a', '--timeout=1ms')).toEqual({
    code: 1,
    stdout: 'configmap/c deleted\nconfigmap/a deleted\n',
    stderr: 'frontdesk: timed out waiting for the condition on configmaps/c\n',
  });
  expect(await cli.run('delete', 'cm', 'c', '--timeout=1ms', '--wait=false')).toMatchObject({
    code: 0,
    stderr: expect.stringContaining('--timeout has no effect with --wait=false'),
  });
});
