// Tests which cluster a command reaches if the user has named no kubeconfig.
import fs, { chmodSync, renameSync, rmSync, symlinkSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { resolve } from 'node:path';
import {
  readClientConfig,
  readCurrentContext,
} from '../../../client/transport/kubeconfig-loader.ts';
import { runCli } from '../../cli/in-process.ts';
import { onTestFinished } from '../../support/cleanup.ts';
import { useFiles } from '../../support/use-files.ts';

const [home, local] = ['home/.kube/config', 'frontdesk-data/kubeconfig'];

const kubeconfig = (name, user = {}, cluster = {}) => ({
  'current-context': name,
  contexts: [{ name, context: { cluster: name, user: name } }],
  clusters: [{ name, cluster: { server: `https://127.0.0.1:1/${name}`, ...cluster } }],
  users: [{ name, user }],
});

function setUp(localFile?: object): void {
  useFiles({ [home]: kubeconfig('prod'), ...(localFile && { [local]: localFile }) });
  Object.assign(process.env, {
    HOME: resolve('home'),
    USERPROFILE: resolve('home'),
    KUBECONFIG: '',
  });
  if (localFile) chmodSync(local, 0o600);
}

const reached = async (path?: string, context?: string) =>
  (await readClientConfig(path, { context })).cluster.server.split('/').at(-1);

it.each([
  'delete namespace shop',
  'get pods',
  'inspect',
  'member list',
  'log cm/a',
  'cluster-info',
  'config current-context',
  'kubeconfig --token=t',
])('frontdesk %s does not use ~/.kube/config', async (line) => {
  setUp();
  expect(await runCli(line.split(' '))).toMatchObject({
    code: 1,
    stderr: expect.stringMatching(/no kubeconfig.*KUBECONFIG.*--kubeconfig.*--context/),
  });
});

it('a path, KUBECONFIG or a context selects ~/.kube/config', async () => {
  setUp();
  expect([await reached(home), await reached(undefined, 'prod')]).toEqual(['prod', 'prod']);
  process.env.KUBECONFIG = home;
  expect(await reached()).toBe('prod');
});

it("a local server's file is the default, and leaves other contexts to ~/.kube/config", async () => {
  setUp(kubeconfig('frontdesk', { token: 'inline' }));
  expect([await reached(), await reached(undefined, 'frontdesk')]).toEqual([
    'frontdesk',
    'frontdesk',
  ]);
  expect(await reached(undefined, 'prod')).toBe('prod');
  process.env.KUBECONFIG = local;
  await expect(reached(undefined, 'prod')).rejects.toThrow('context "prod" was not found');
});

it.each([
  ['tokenFile', { tokenFile: '../../token' }, {}],
  ['client-key', { 'client-key': 'key' }, {}],
  ['client-certificate', { 'client-certificate': 'crt' }, {}],
  ['exec', { exec: { command: 'plugin' } }, {}],
  ['certificate-authority', {}, { 'certificate-authority': 'ca' }],
])('a local file with %s must be named', async (field, user, cluster) => {
  setUp(kubeconfig('prod', user, cluster));
  const problem = `has the field ${field}`;
  await expect(reached()).rejects.toThrow(problem);
  await expect(reached(undefined, 'prod')).rejects.toThrow(problem);
  await expect(readCurrentContext(undefined)).rejects.toThrow(problem);
  expect((await runCli(['kubeconfig'])).stderr).toContain(problem);
  expect(await reached(local)).toBe('prod');
});

it('a local file with the mode of a checkout must be named, except on Windows', async () => {
  setUp(kubeconfig('frontdesk'));
  chmodSync(local, 0o644);
  await expect(reached()).rejects.toThrow('does not have mode 0600');
  const { platform } = process;
  Object.defineProperty(process, 'platform', { value: 'win32' });
  onTestFinished(() => Object.defineProperty(process, 'platform', { value: platform }));
  expect(await reached()).toBe('frontdesk');
});

it('a local link to ~/.kube/config is not followed', async () => {
  setUp(kubeconfig('prod'));
  renameSync(local, home);
  symlinkSync(resolve(home), local);
  await expect(reached()).rejects.toThrow('is not a regular file');
});

describe('--as applies to the credentials', () => {
  const userOf = async (path?: string, context?: string) =>
    (await readClientConfig(path, { context, as: 'ann' })).user;

  it.each([
    ['of a named file', home, undefined],
    ['of a context', undefined, 'prod'],
    ["of a local server's file", undefined, undefined],
  ])('%s', async (_source, path, context) => {
    setUp(kubeconfig('frontdesk'));
    expect(await userOf(path, context)).toMatchObject({ as: 'ann' });
  });

  it("of a Pod's ServiceAccount", async () => {
    setUp();
    rmSync(home);
    const directory = '/var/run/secrets/kubernetes.io/serviceaccount';
    const tokenFile = `${directory}/token`;
    Object.assign(process.env, {
      KUBERNETES_SERVICE_HOST: '127.0.0.1',
      KUBERNETES_SERVICE_PORT: '1',
    });
    jest.spyOn(fs, 'existsSync').mockImplementation((path) => path === tokenFile);
    jest.spyOn(fs.promises, 'readFile').mockResolvedValue('shop\n');
    syncBuiltinESMExports();
    try {
      expect(await readClientConfig(undefined, { as: 'ann' })).toEqual({
        cluster: { server: 'https://127.0.0.1:1', 'certificate-authority': `${directory}/ca.crt` },
        user: { tokenFile, as: 'ann' },
        namespace: 'shop',
      });
    } finally {
      jest.restoreAllMocks();
      syncBuiltinESMExports();
    }
  });
});
