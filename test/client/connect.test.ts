import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect } from '../../client/index.ts';
import { testClusterVariable } from '../../client/test-isolation.ts';
import { startCluster } from '../../cluster/index.ts';
import { systemTimeMs } from '../../runtime/time/clock.ts';

const directory = mkdtempSync(join(tmpdir(), 'frontdesk-connect-'));
const tokenFile = join(directory, 'token');

let cluster;
beforeAll(async () => {
  const tokenAuthFile = join(directory, 'tokens.csv');
  writeFileSync(tokenAuthFile, 'first,alice,1\nsecond,bob,2\n');
  cluster = await startCluster({ tokenAuthFile });
});
afterAll(async () => {
  await cluster.stop();
  rmSync(directory, { recursive: true });
});
beforeEach(() => {
  delete process.env['KUBECONFIG'];
  delete process.env['KUBERNETES_SERVICE_HOST'];
  Reflect.deleteProperty(process.env, testClusterVariable);
});
afterEach(() => jest.restoreAllMocks());

const review = { apiVersion: 'authentication.k8s.io/v1', kind: 'SelfSubjectReview' };
const userOf = async (client) => (await client.create(review)).status.userInfo.username;

function connectWithToken(token) {
  writeFileSync(tokenFile, token);
  const kubeconfig = cluster.kubeconfig.replace(
    /client-certificate-data:.*/,
    `tokenFile: ${tokenFile}`,
  );
  return connect({ kubeconfig });
}

describe('connect', () => {
  it('reads KUBECONFIG, unless an option names another kubeconfig', async () => {
    process.env['KUBECONFIG'] = join(directory, 'carol');
    writeFileSync(process.env['KUBECONFIG'], await cluster.addUser({ name: 'carol' }));
    expect(await userOf(await connect())).toBe('carol');
    const { kubeconfigPath } = cluster;
    expect(await userOf(await connect({ kubeconfigPath }))).toBe(await userOf(cluster.client()));
  });

  it('fails an open watch from KUBECONFIG once a test cluster is declared', async () => {
    process.env['KUBECONFIG'] = cluster.kubeconfigPath;
    const kind = { apiVersion: 'v1', kind: 'ConfigMap', namespace: 'default' };
    const create = (name) =>
      cluster.client().create({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name } });
    await create('before');
    const events = (await connect())
      .watch(kind, { fieldSelector: 'metadata.name!=kube-root-ca.crt' })
      [Symbol.asyncIterator]();
    expect((await events.next()).value.object.metadata.name).toBe('before');
    process.env[testClusterVariable] = 'true';
    await create('after');
    await expect(events.next()).rejects.toThrow('created before the call of testCluster');
  });

  it.each(['kubeconfig', 'kubeconfigPath', 'context'])(
    'rejects an undefined %s instead of using KUBECONFIG',
    async (key) => {
      process.env['KUBECONFIG'] = cluster.kubeconfigPath;
      await expect(connect({ [key]: undefined })).rejects.toThrow(`the option ${key} is undefined`);
    },
  );

  it('accepts an undefined kubeconfigPath beside a kubeconfig', async () => {
    const client = await connect({ kubeconfig: cluster.kubeconfig, kubeconfigPath: undefined });
    expect(await userOf(client)).toBe(await userOf(cluster.client()));
  });

  it("writes to the namespace of the kubeconfig's context", async () => {
    const kubeconfig = cluster.kubeconfig
      .replace(/^ +namespace: .*\n/m, '')
      .replace(/^( +)user: \S+$/m, '$&\n$1namespace: kube-public');
    const { create } = await connect({ kubeconfig });
    const { metadata } = await create({
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { name: 'a' },
    });
    expect(metadata.namespace).toBe('kube-public');
  });

  it('reads a token file again after a minute', async () => {
    const client = await connectWithToken('first');
    writeFileSync(tokenFile, 'second');
    expect(await userOf(client)).toBe('alice');
    jest.spyOn(Date, 'now').mockImplementation(() => systemTimeMs() + 90_000);
    expect(await userOf(client)).toBe('bob');
  });

  it('reads a token file again as soon as the server rejects the token', async () => {
    const client = await connectWithToken('expired');
    await expect(userOf(client)).rejects.toMatchObject({ code: 401, reason: 'Unauthorized' });
    writeFileSync(tokenFile, 'second');
    expect(await userOf(client)).toBe('bob');
  });

  it('rejects a deleteCollection with a name or a misspelled selector', async () => {
    const { deleteCollection } = await connect({ kubeconfig: cluster.kubeconfig });
    const secrets = { apiVersion: 'v1', kind: 'Secret' };
    await expect(deleteCollection({ ...secrets, name: 'a' })).rejects.toThrow('not take "name"');
    await expect(deleteCollection(secrets, { labelselector: 'a' })).rejects.toThrow(
      'not take "labelselector"',
    );
  });

  it('rejects a name that would address another path', async () => {
    const client = await connect({ kubeconfig: cluster.kubeconfig });
    await expect(
      client.delete({ apiVersion: 'v1', kind: 'Secret', name: '..' }),
    ).rejects.toMatchObject({ code: 400 });
  });

  it.each([
    [{}, 'no kubeconfig: set KUBECONFIG'],
    [{ kubeconfig: './kubeconfig' }, 'for a path, use kubeconfigPath'],
    [{ kubeconfig: '{}', kubeconfigPath: 'a' }, 'but not both'],
    [{ kubeconfig: '{}', context: 'other' }, 'context "other" was not found'],
    [{ kubeConfig: '{}' }, 'unknown option: kubeConfig'],
    ['apiVersion: v1', 'connect expects an options object'],
  ])('rejects the options %j', async (options, message) => {
    await expect(connect(options)).rejects.toThrow(message);
  });
});
